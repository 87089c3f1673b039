package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.ExtentPacker;
import io.castellan.server.copy.store.ExtentScan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Removes backups, and then what no other needs. The package's invariants say why it can run beside
 * a backup or another prune.
 */
final class BackupPruner {
  /** An index is repacked if its objects are larger than this many times the needed extents. */
  private static final double MAX_OVERHEAD = 1.5;

  private static final int ATTEMPTS = 5;

  private final BackupStore store;
  private final int objectBytes;
  private final boolean isDryRun;
  private final CopyReport report;
  private final Set<String> damage = new LinkedHashSet<>();
  private int horizon;
  private int removed;
  private long deletedObjects;
  private long repackedBytes;
  private long neededBytes;

  BackupPruner(BackupStore store, int objectBytes, boolean isDryRun, CopyReport report) {
    this.store = store;
    this.objectBytes = objectBytes;
    this.isDryRun = isDryRun;
    this.report = report;
  }

  /** Returns false if it met damage, which it leaves in place. */
  boolean prune(KeepPolicy policy, long nowMs) throws IOException {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      damage.clear();
      neededBytes = 0;
      try {
        if (tryPrune(policy, nowMs)) {
          damage.forEach(text -> report.line(text + ". Run castellan backup verify."));
          report.line(
              "%s %s and %s, and %s %s. The kept backups have %s of records."
                  .formatted(
                      isDryRun ? "Would remove" : "Removed",
                      count(removed, "backup"),
                      count(deletedObjects, "data object"),
                      isDryRun ? "repack" : "repacked",
                      bytes(repackedBytes),
                      bytes(neededBytes)));
          return damage.isEmpty();
        }
      } catch (BackupDamageException e) {
        // It could be read a moment ago, so another prune has removed it.
      }
    }
    throw new IOException(
        store + " keeps changing. Is another prune running? Repeat the command later");
  }

  /** Returns false if the location changed under it. */
  private boolean tryPrune(KeepPolicy policy, long nowMs) throws IOException {
    List<String> manifests = store.manifests();
    List<KeepPolicy.Verdict> verdicts = policy.judge(store, manifests, nowMs);
    KeepPolicy.Verdict newest =
        verdicts.stream().filter(each -> each.isReadable).findFirst().orElse(null);
    if (newest != null) {
      findHorizon(store.manifest(newest.key));
    }
    if (!store.manifests().equals(manifests)) {
      return false;
    } else if (newest == null) {
      throw new IOException(
          store + " has no finished backup" + (manifests.isEmpty() ? "" : " that can be read"));
    }
    newest.keep("it is the newest");
    keepFromHorizon(verdicts, "a running or interrupted backup may need it");
    protectDamaged(verdicts);
    List<String> kept =
        verdicts.stream()
            .filter(each -> each.isReadable && each.reason != null)
            .map(each -> each.key)
            .toList();
    var live = new LiveExtents(store, kept);
    protectLegacy(verdicts);
    if (convertLegacy(verdicts, live)) {
      return false;
    }
    for (KeepPolicy.Verdict each : verdicts) {
      report.notice(
          each.title
              + (each.reason != null
                  ? " is kept: " + each.reason
                  : isDryRun ? " would be removed" : " is removed")
              + ".");
    }
    List<String> expired =
        verdicts.stream().filter(each -> each.reason == null).map(each -> each.key).toList();
    delete(expired);
    removed += expired.size();
    // What another prune has deleted is no damage.
    return sweep(live) && (damage.isEmpty() || Set.copyOf(store.manifests()).containsAll(kept));
  }

  private void findHorizon(BackupManifest newest) throws IOException {
    horizon = newest.number();
    for (String marker : store.list(BackupKeys.RUNS)) {
      if (newest.endedRuns().contains(marker)) {
        delete(List.of(marker));
      } else {
        horizon = Math.min(horizon, BackupKeys.numberOf(marker));
      }
    }
  }

  private void keepFromHorizon(List<KeepPolicy.Verdict> verdicts, String reason) {
    verdicts.stream().filter(each -> each.number() >= horizon).forEach(each -> each.keep(reason));
  }

  /** A damaged manifest may be put back. It expires with the one before it, on which it built. */
  private void protectDamaged(List<KeepPolicy.Verdict> verdicts) {
    KeepPolicy.Verdict older = null;
    for (int i = verdicts.size() - 1; i >= 0; i--) {
      KeepPolicy.Verdict each = verdicts.get(i);
      if (each.isReadable) {
        older = each;
      } else if (older != null && older.reason != null) {
        damage.add(each.key + " in " + store + " is damaged");
        horizon = Math.min(horizon, older.number());
      }
    }
    keepFromHorizon(verdicts, "nothing is removed after a damaged manifest");
  }

  /** Format 1 does not name its indexes, so the records of a lost one would look unneeded. */
  private void protectLegacy(List<KeepPolicy.Verdict> verdicts) throws IOException {
    for (KeepPolicy.Verdict each : verdicts) {
      if (each.isLegacy && each.reason != null) {
        BackupManifest manifest = store.manifest(each.key);
        for (ExtentScan.Loss loss :
            new ExtentScan(store, manifest.indexes(), BackupManifest.logsOf(manifest.topics()))
                .losses()) {
          damage.add(each.title + " lacks records, because " + loss.cause());
          horizon = 0;
        }
      }
    }
  }

  /** Saves the indexes in expiring manifests of format 1. Returns whether there were any. */
  private boolean convertLegacy(List<KeepPolicy.Verdict> verdicts, LiveExtents live)
      throws IOException {
    boolean hasConverted = false;
    for (KeepPolicy.Verdict each : verdicts) {
      BackupKeys.Version version = requireNonNull(BackupKeys.versionOf(each.key));
      if (!each.isReadable && live.unreadable().containsKey(version.id())) {
        each.keep("later backups need the records that it lists");
      } else if (each.reason == null && !isDryRun && live.indexes().contains(version.id())) {
        BackupStore.OpenIndex index = live.index(version.id());
        if (index.key().equals(each.key)) {
          // It shares the manifest's objects, so every repacked version must be higher.
          store.putMetadata(BackupKeys.Version.first(version.id()).indexStem(), index.content());
          hasConverted = true;
        }
      }
    }
    return hasConverted;
  }

  /** Deletes before it repacks, so that it frees space on a full disk. */
  private boolean sweep(LiveExtents live) throws IOException {
    Set<String> attachments =
        live.attachments().stream().map(Blob::key).collect(Collectors.toSet());
    Set<String> needed = new HashSet<>(attachments);
    Map<String, BackupKeys.Version> versions = new HashMap<>();
    Map<String, BackupKeys.Version> toRepack = new TreeMap<>();
    for (String id : live.indexes()) {
      BackupStore.OpenIndex index = live.index(id);
      versions.put(id, index.version());
      live.objects(index).forEach(object -> needed.add(object.get(0).blob().key()));
      long size = live.objects(index).stream().mapToLong(live::sizeOf).sum();
      neededBytes += size;
      if (sizeOf(
              index.content().extents().stream().filter(each -> needed.contains(each.blob().key())))
          > MAX_OVERHEAD * size) {
        toRepack.put(id, index.version());
      }
    }
    Set<Integer> unknown =
        live.unreadable().keySet().stream().map(BackupKeys::numberOf).collect(Collectors.toSet());
    List<String> data = store.list(BackupKeys.DATA);
    List<String> indexes = store.list(BackupKeys.INDEXES);
    List<String> garbage = new ArrayList<>();
    Map<String, List<String>> filesOf = new HashMap<>();
    for (String key : Stream.concat(data.stream(), indexes.stream()).toList()) {
      BackupKeys.Version own = BackupKeys.versionOf(key);
      BackupKeys.Version used = own == null ? null : versions.get(own.id());
      if (own != null && used != null && own.isAfter(used)) {
        // Another prune wrote it. If that was killed, only a higher version makes it garbage.
        toRepack.merge(own.id(), own, (one, other) -> one.isAfter(other) ? one : other);
        filesOf.computeIfAbsent(own.id(), id -> new ArrayList<>()).add(key);
      } else if (BackupKeys.numberOf(key) <= horizon
          && !unknown.contains(BackupKeys.numberOf(key))
          && !(key.startsWith(BackupKeys.DATA)
              ? needed.contains(key)
              : Objects.equals(own, used))) {
        garbage.add(key);
      }
    }
    deleteObjects(garbage);
    for (var each : toRepack.entrySet()) {
      if (BackupKeys.numberOf(each.getKey()) <= horizon) {
        List<String> replaced = repack(live, live.index(each.getKey()), each.getValue().next());
        if (!replaced.isEmpty()) {
          replaced.addAll(filesOf.getOrDefault(each.getKey(), List.of()));
          replaced.removeIf(
              key -> attachments.contains(key) || key.startsWith(BackupKeys.MANIFESTS));
          deleteObjects(replaced);
        }
      }
    }
    cleanUp(needed);
    for (String id : live.unreadable().keySet()) {
      try {
        store.index(id);
        return false;
      } catch (BackupDamageException e) {
        damage.add(String.valueOf(e.getMessage()));
      }
    }
    return true;
  }

  private static long sizeOf(Stream<Extent> extents) {
    return extents.mapToLong(each -> each.blob().length()).sum();
  }

  /** Returns the objects that the new version replaces, or none if an extent is damaged. */
  private List<String> repack(
      LiveExtents live, BackupStore.OpenIndex index, BackupKeys.Version next) throws IOException {
    List<String> replaced = new ArrayList<>(List.of(index.key()));
    try (var packer = new ExtentPacker(store, next, objectBytes)) {
      for (List<Extent> object : live.objects(index)) {
        String key = object.get(0).blob().key();
        replaced.add(key);
        for (BackupStore.Loaded each :
            isDryRun ? List.<BackupStore.Loaded>of() : store.read(index, object)) {
          if (each.damage() != null) {
            if (!store.isOutdated(index)) {
              damage.add(each.damage());
              store.noteDamage(key);
            }
            return new ArrayList<>();
          }
          move(each, live.startOf(each.extent()), packer);
        }
        repackedBytes += live.sizeOf(object);
      }
      if (!isDryRun) {
        packer.finish(null);
      }
    }
    return replaced;
  }

  private static void move(BackupStore.Loaded loaded, long start, ExtentPacker packer)
      throws IOException {
    Extent extent = loaded.extent();
    try {
      Chunk rest =
          ChunkBuilder.build(loaded.batches(), List.of(), new OffsetRange(start, extent.to()));
      // In a copy, an aborted record looks like a hole.
      Chunk chunk = rest.withFirstHole(extent.firstHole());
      packer.add(extent.id(), extent.generation(), chunk);
    } catch (InvalidRecordException e) {
      throw new IOException(extent.blob().key() + " has an invalid batch: " + e.getMessage(), e);
    }
  }

  private void cleanUp(Set<String> needed) throws IOException {
    for (String note : store.list(BackupKeys.DAMAGE)) {
      String key = note.substring(BackupKeys.DAMAGE.length());
      if (!needed.contains(key) && store.list(key).isEmpty()) {
        delete(List.of(note));
      }
    }
    try {
      store.abortUploads(
          key ->
              !isDryRun && key.startsWith(BackupKeys.DATA) && BackupKeys.numberOf(key) <= horizon);
    } catch (IOException e) {
      report.notice("Unfinished uploads stay. " + e.getMessage());
    }
  }

  private void deleteObjects(List<String> keys) throws IOException {
    delete(keys);
    deletedObjects += keys.stream().filter(key -> key.startsWith(BackupKeys.DATA)).count();
  }

  private void delete(List<String> keys) throws IOException {
    if (!isDryRun && !keys.isEmpty()) {
      store.delete(keys);
    }
  }
}
