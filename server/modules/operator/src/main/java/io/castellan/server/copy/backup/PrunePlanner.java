package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupStore;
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
import org.jspecify.annotations.Nullable;

/** Computes one {@link PrunePlan}. It only reads. */
final class PrunePlanner {
  /** An index is repacked if its objects are larger than this many times the needed extents. */
  private static final double MAX_OVERHEAD = 1.5;

  private final BackupStore store;
  private final Set<String> damage = new LinkedHashSet<>();
  private final List<String> endedRuns = new ArrayList<>();
  private final Map<String, BackupKeys.Version> conversions = new TreeMap<>();
  private final List<String> garbage = new ArrayList<>();
  private final List<PrunePlan.Repack> repacks = new ArrayList<>();
  private int horizon;
  private long neededBytes;

  PrunePlanner(BackupStore store) {
    this.store = store;
  }

  /** Returns null if the location has changed meanwhile. */
  @Nullable PrunePlan plan(KeepPolicy policy, long nowMs) throws IOException {
    List<String> manifests = store.manifests();
    List<KeepPolicy.Verdict> verdicts = policy.judge(store, manifests, nowMs);
    requireNoArchivedManifest();
    KeepPolicy.Verdict newest =
        verdicts.stream().filter(each -> each.isReadable).findFirst().orElse(null);
    if (newest != null) {
      findHorizon(store.manifest(newest.key));
    }
    if (!store.manifests().equals(manifests)) {
      return null;
    } else if (newest == null) {
      throw new IOException(
          store + " has no finished backup" + (manifests.isEmpty() ? "" : " that can be read"));
    }
    newest.keep("it is the newest");
    keepFromHorizon(verdicts, "a running or interrupted backup may need it");
    protectDamaged(verdicts);
    var live = new LiveExtents(store, PrunePlan.kept(verdicts));
    protectLegacy(verdicts);
    convertLegacy(verdicts, live);
    List<String> notes = sweep(live);
    for (String id : live.unreadable().keySet()) {
      try {
        store.index(id);
        return null; // Another prune has repacked it.
      } catch (BackupDamageException e) {
        damage.add(String.valueOf(e.getMessage()));
      }
    }
    return new PrunePlan(
        manifests,
        endedRuns,
        verdicts,
        conversions,
        garbage,
        repacks,
        notes,
        horizon,
        live,
        neededBytes,
        damage);
  }

  /** It would expire like a damaged one, although the policy may keep it. */
  private void requireNoArchivedManifest() throws IOException {
    if (store.archived().stream().anyMatch(key -> key.startsWith(BackupKeys.MANIFESTS))) {
      throw new IOException(store.archiveAdvice() + " Nothing was removed");
    }
  }

  private void findHorizon(BackupManifest newest) throws IOException {
    horizon = newest.number();
    for (String marker : store.list(BackupKeys.RUNS)) {
      if (newest.endedRuns().contains(marker)) {
        endedRuns.add(marker);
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

  /** A manifest of format 1 is also an index, which later backups may need. */
  private void convertLegacy(List<KeepPolicy.Verdict> verdicts, LiveExtents live)
      throws IOException {
    for (KeepPolicy.Verdict each : verdicts) {
      String id = requireNonNull(BackupKeys.versionOf(each.key)).id();
      if (!each.isReadable && live.unreadable().containsKey(id)) {
        each.keep("later backups need the records that it lists");
      } else if (each.reason == null
          && live.indexes().contains(id)
          && live.index(id).key().equals(each.key)) {
        // It shares the manifest's objects, so every repacked version must be higher.
        conversions.put(each.key, BackupKeys.Version.first(id));
      }
    }
  }

  /** Finds the garbage and the indexes to repack. Returns the notes that become needless. */
  private List<String> sweep(LiveExtents live) throws IOException {
    Set<String> attachments =
        live.attachments().stream().map(Blob::key).collect(Collectors.toSet());
    Set<String> needed = new HashSet<>(attachments);
    Map<String, BackupKeys.Version> versions = new HashMap<>();
    Map<String, BackupKeys.Version> toRepack = new TreeMap<>();
    for (String id : live.indexes()) {
      BackupStore.OpenIndex index = live.index(id);
      versions.put(id, index.version());
      live.objects(index).forEach(object -> needed.add(keyOf(object)));
      long size = neededSize(live, index);
      neededBytes += size;
      long storedSize =
          index.content().extents().stream()
              .filter(each -> needed.contains(each.blob().key()))
              .mapToLong(each -> each.blob().length())
              .sum();
      if (storedSize > MAX_OVERHEAD * size) {
        toRepack.put(id, index.version());
      }
    }

    Set<Integer> unknown =
        live.unreadable().keySet().stream().map(BackupKeys::numberOf).collect(Collectors.toSet());
    Map<String, Boolean> data = store.listData();
    Map<String, List<String>> leftovers = new HashMap<>();
    for (String key :
        Stream.concat(data.keySet().stream(), store.list(BackupKeys.INDEXES).stream()).toList()) {
      BackupKeys.Version own = BackupKeys.versionOf(key);
      BackupKeys.Version used = own == null ? null : versions.get(own.id());
      if (own != null && used != null && own.isAfter(used)) {
        // Another prune wrote it. If that was killed, only a higher version makes it garbage.
        toRepack.merge(own.id(), own, (one, other) -> one.isAfter(other) ? one : other);
        leftovers.computeIfAbsent(own.id(), id -> new ArrayList<>()).add(key);
      } else if (BackupKeys.numberOf(key) <= horizon
          && !unknown.contains(BackupKeys.numberOf(key))
          && !(key.startsWith(BackupKeys.DATA)
              ? needed.contains(key)
              : Objects.equals(own, used))) {
        garbage.add(key);
      }
    }

    for (var each : toRepack.entrySet()) {
      BackupStore.OpenIndex index = live.index(each.getKey());
      List<String> replaced =
          live.objects(index).stream()
              .map(PrunePlanner::keyOf)
              .collect(Collectors.toCollection(ArrayList::new));
      boolean isArchived = replaced.stream().anyMatch(key -> data.getOrDefault(key, false));
      if (BackupKeys.numberOf(each.getKey()) <= horizon && !isArchived) {
        replaced.addAll(leftovers.getOrDefault(each.getKey(), List.of()));
        replaced.removeAll(attachments);
        repacks.add(
            new PrunePlan.Repack(each.getValue().next(), neededSize(live, index), replaced));
      }
    }

    garbage.forEach(data::remove);
    return store.list(BackupKeys.DAMAGE).stream()
        .filter(note -> {
          String key = note.substring(BackupKeys.DAMAGE.length());
          return !needed.contains(key) && !data.containsKey(key);
        })
        .toList();
  }

  private static String keyOf(List<Extent> object) {
    return object.get(0).blob().key();
  }

  private static long neededSize(LiveExtents live, BackupStore.OpenIndex index) {
    return live.objects(index).stream().mapToLong(live::sizeOf).sum();
  }
}
