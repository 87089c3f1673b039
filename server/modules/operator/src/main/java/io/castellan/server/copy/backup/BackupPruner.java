package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.ExtentPacker;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Prints or executes a {@link PrunePlan}. The invariants of {@link io.castellan.server.copy.store}
 * say why it can run beside a backup or another prune. If one of those gets in the way, it plans
 * again.
 */
final class BackupPruner {
  private static final int ATTEMPTS = 5;

  private final BackupStore store;
  private final int objectBytes;
  private final CopyReport report;
  private int removedBackups;
  private long removedObjects;
  private long repackedBytes;

  BackupPruner(BackupStore store, int objectBytes, CopyReport report) {
    this.store = store;
    this.objectBytes = objectBytes;
    this.report = report;
  }

  /** Returns false if it met damage, which it leaves in place. */
  boolean prune(KeepPolicy policy, long nowMs, boolean isDryRun) throws IOException {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      try {
        PrunePlan plan = new PrunePlanner(store).plan(policy, nowMs);
        if (plan != null && (isDryRun ? preview(plan) : execute(plan))) {
          summarize(plan, isDryRun);
          return plan.damage().isEmpty();
        }
      } catch (BackupDamageException e) {
        // It could be read a moment ago, so another prune has removed it.
      }
    }
    throw new IOException(
        store + " keeps changing. Is another prune running? Repeat the command later");
  }

  private boolean preview(PrunePlan plan) {
    printVerdicts(plan, " would be removed.");
    removedBackups = plan.expired().size();
    tally(plan.garbage());
    plan.repacks().forEach(this::tally);
    return true;
  }

  /**
   * Deletes before it repacks, so that it frees a full disk. Returns false if it must plan again.
   */
  private boolean execute(PrunePlan plan) throws IOException {
    // A backup looks for its marker after it has written its manifest, so one sees the other.
    store.delete(plan.endedRuns());
    if (!store.manifests().equals(plan.manifests())) {
      return false;
    }
    printVerdicts(plan, " is removed.");
    Map<String, String> converted = new HashMap<>();
    for (BackupKeys.Version version : plan.conversions().values()) {
      converted.put(
          version.id(),
          store.putMetadata(version.indexStem(), plan.live().index(version.id()).content()));
    }
    store.delete(plan.expired());
    removedBackups += plan.expired().size();
    store.delete(plan.garbage());
    tally(plan.garbage());
    for (PrunePlan.Repack repack : plan.repacks()) {
      String id = repack.next().id();
      BackupStore.OpenIndex index =
          converted.containsKey(id) ? store.index(id, converted) : plan.live().index(id);
      if (repack(plan, index, repack.next())) {
        // A manifest that is also an index is kept for its own sake.
        store.delete(index.key().startsWith(BackupKeys.INDEXES) ? List.of(index.key()) : List.of());
        store.delete(repack.replaced());
        tally(repack);
      }
    }
    store.delete(plan.notes());
    try {
      store.abortUploads(
          key -> key.startsWith(BackupKeys.DATA) && BackupKeys.numberOf(key) <= plan.horizon());
    } catch (IOException e) {
      report.notice("Unfinished uploads stay. " + e.getMessage());
    }
    // What another prune has deleted is no damage.
    return plan.damage().isEmpty() || Set.copyOf(store.manifests()).containsAll(plan.kept());
  }

  /** Writes the new version, and returns false if an extent cannot be read. */
  private boolean repack(PrunePlan plan, BackupStore.OpenIndex index, BackupKeys.Version next)
      throws IOException {
    try (var packer = new ExtentPacker(store, next, objectBytes)) {
      for (List<Extent> object : plan.live().objects(index)) {
        for (BackupStore.Loaded each : store.read(index, object)) {
          if (each.damage() != null) {
            if (!store.isOutdated(index)) {
              plan.damage().add(each.damage());
              store.noteDamage(each.extent().blob().key());
            }
            return false;
          }
          move(each, plan.live().startOf(each.extent()), packer);
        }
      }
      packer.finish(null);
    }
    return true;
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

  private void tally(List<String> keys) {
    removedObjects += keys.stream().filter(key -> key.startsWith(BackupKeys.DATA)).count();
  }

  private void tally(PrunePlan.Repack repack) {
    tally(repack.replaced());
    repackedBytes += repack.bytes();
  }

  private void printVerdicts(PrunePlan plan, String removal) {
    for (KeepPolicy.Verdict each : plan.verdicts()) {
      report.notice(
          each.title + (each.reason == null ? removal : " is kept: " + each.reason + "."));
    }
  }

  private void summarize(PrunePlan plan, boolean isDryRun) {
    plan.damage().forEach(text -> report.line(text + ". Run castellan backup verify."));
    report.line(
        (isDryRun
                    ? "Would remove %s and %s, and repack %s."
                    : "Removed %s and %s, and repacked %s.")
                .formatted(
                    count(removedBackups, "backup"),
                    count(removedObjects, "data object"),
                    bytes(repackedBytes))
            + " The kept backups have "
            + bytes(plan.neededBytes())
            + " of records.");
    if (removedBackups + removedObjects > 0 && store.keepsVersions(plan.kept().get(0))) {
      report.line(
          "That frees no space yet, because the bucket keeps deleted objects as noncurrent versions. They go only when a lifecycle rule expires them (NoncurrentVersionExpiration), and not while they are locked.");
    }
  }
}
