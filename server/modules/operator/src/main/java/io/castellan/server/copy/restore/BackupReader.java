package io.castellan.server.copy.restore;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.BatchSource;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupIndex;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads chosen topics of a backup, under their names in the target. It goes through the objects in
 * the order in which they were written, and through them again for the partitions that were not
 * ready.
 *
 * <p>A partition stops at damage, and the others go on. So a restore can resume once the object has
 * been put back, and no repeated restore hides the loss. With {@link #skipLosses} it goes on too.
 */
public final class BackupReader implements BatchSource {
  private final BackupStore store;
  private final String key;

  /** From the name in the backup to that in the target. */
  private final Map<String, String> names;

  private final RecordSelection selection;
  private final Map<PartitionId, RecordSelection.Part> parts = new HashMap<>();
  private final List<String> indexes;
  private final Deque<List<Extent>> objects = new ArrayDeque<>();
  private final Set<PartitionId> begun = new HashSet<>();
  private Predicate<Difference> skips = loss -> false;
  private BackupStore.@Nullable OpenIndex index;
  private int nextIndex;

  /**
   * Finds the records to restore, and changes nothing.
   *
   * @param untilMs each partition ends before its first record that is later, and starts where the
   *     last backup before that time does
   * @param cutsAtBest whether it rather ends where the fewest records are on the wrong side
   */
  public BackupReader(
      BackupStore store,
      String key,
      BackupManifest backup,
      Map<String, String> names,
      long untilMs,
      boolean cutsAtBest)
      throws IOException {
    this.store = store;
    this.key = key;
    this.names = names;
    selection =
        new RecordSelection(
            store,
            backup,
            names.keySet(),
            untilMs,
            cutsAtBest ? TimeCut.Rule.BEST : TimeCut.Rule.FIRST);
    selection.parts().forEach((id, part) -> parts.put(inTarget(id), part));
    indexes = selection.indexes();
    requireBackup();
  }

  /** Returns each partition's range, cut and timestamps, by its name in the target. */
  public Map<PartitionId, RecordSelection.Part> parts() {
    return parts;
  }

  /**
   * Returns what the records lack: gaps, damage, and states that a partition may never have had.
   * Topics have their names in the backup. Reading may find further damage.
   */
  public List<Difference> differences() {
    return selection.differences();
  }

  /** Leaves out the offsets of these losses, and goes on behind them. */
  public void skipLosses(Predicate<Difference> accepted) {
    skips = accepted;
  }

  private PartitionId inTarget(PartitionId id) {
    return new PartitionId(requireNonNull(names.get(id.topic())), id.partition());
  }

  private RecordSelection.Part part(PartitionId id) {
    return requireNonNull(parts.get(id));
  }

  @Override
  public Map<PartitionId, SourceLog> open(
      Map<PartitionId, Long> copyEnds, PartitionFailures failures) throws IOException {
    selection.noteDamage();
    Map<PartitionId, Long> resumed = new HashMap<>(copyEnds);
    resumed.entrySet().removeIf(each -> each.getValue() == 0 || begun.contains(each.getKey()));
    Map<PartitionId, Long> fingerprints = resumed.isEmpty() ? Map.of() : fingerprints(resumed);
    Map<PartitionId, SourceLog> logs = new HashMap<>();
    for (PartitionId id : copyEnds.keySet()) {
      OffsetRange range = part(id).range();
      logs.put(
          id,
          new SourceLog(
              range.from(),
              range.to(),
              range.to(),
              fingerprints.getOrDefault(id, CopyTail.UNKNOWN)));
    }
    return logs;
  }

  /** An interrupted restore may have used a backup in which the topic had other records. */
  private Map<PartitionId, Long> fingerprints(Map<PartitionId, Long> ends) throws IOException {
    Map<PartitionId, Long> fingerprints = new HashMap<>();
    for (String id : indexes) {
      BackupStore.OpenIndex open = tryIndex(id);
      for (Extent extent : chosenIn(open).toList()) {
        PartitionId target = inTarget(extent.id());
        long last = ends.getOrDefault(target, 0L) - 1;
        if (part(target).shareOf(extent, last) != null) {
          try {
            fingerprints.put(
                target,
                CopyTail.fingerprintOf(
                    store.read(requireNonNull(open), List.of(extent)).get(0).batches(), last));
          } catch (InvalidRecordException e) {
            throw invalid(extent, e);
          }
        }
      }
    }
    return fingerprints;
  }

  private BackupStore.@Nullable OpenIndex tryIndex(String id) throws IOException {
    try {
      return store.index(id);
    } catch (BackupDamageException e) {
      requireBackup();
      return null; // The selection has its offsets as losses.
    }
  }

  private void requireBackup() throws IOException {
    if (store.list(key).isEmpty()) {
      throw new IOException(
          "Backup " + BackupKeys.numberOf(key) + " was pruned while it was being restored");
    }
  }

  private Stream<Extent> chosenIn(BackupStore.@Nullable OpenIndex open) {
    return open == null
        ? Stream.empty()
        : open.content().extents().stream()
            .filter(each -> selection.parts().containsKey(each.id()));
  }

  @Override
  public Map<PartitionId, Chunk> read(
      Map<PartitionId, OffsetRange> wanted, PartitionFailures failures) throws IOException {
    Map<PartitionId, Chunk> gaps = gaps(wanted, failures);
    if (!gaps.isEmpty() || indexes.isEmpty()) {
      return gaps;
    }
    if (objects.isEmpty()) {
      enter(indexes.get(nextIndex));
      nextIndex = (nextIndex + 1) % indexes.size();
    }
    // An object stays until nothing in it is due, since a partition may go on behind a loss.
    for (; !objects.isEmpty(); objects.remove()) {
      Map<Extent, OffsetRange> due = new LinkedHashMap<>();
      Map<PartitionId, Long> reached = new HashMap<>();
      for (Extent extent : objects.element()) {
        PartitionId id = inTarget(extent.id());
        OffsetRange range = wanted.get(id);
        long next = range == null ? -1 : reached.getOrDefault(id, range.from());
        OffsetRange share = part(id).shareOf(extent, next);
        if (share != null && part(id).lossAt(next) == null) {
          due.put(extent, share);
          reached.put(id, share.to());
        }
      }
      if (!due.isEmpty()) {
        return load(requireNonNull(index), due);
      }
    }
    return Map.of();
  }

  private void enter(String id) throws IOException {
    index = tryIndex(id);
    objects.clear();
    objects.addAll(BackupIndex.byObject(chosenIn(index)));
  }

  private Map<PartitionId, Chunk> gaps(
      Map<PartitionId, OffsetRange> wanted, PartitionFailures failures) {
    Map<PartitionId, Chunk> gaps = new HashMap<>();
    wanted.forEach((id, range) -> {
      OffsetRange gap = part(id).gap();
      ExtentScan.Loss loss = part(id).lossAt(range.from());
      if (gap != null && gap.from() <= range.from() && range.from() < gap.to()) {
        gaps.put(id, ChunkBuilder.gap(range.from(), gap.to()));
      } else if (loss != null && skips.test(loss.difference())) {
        gaps.put(id, ChunkBuilder.gap(range.from(), loss.to()));
      } else if (loss != null) {
        begun.add(id);
        failures.onFailure(
            id, new ClusterException(ErrorCode.INVALID_RECORD, loss.difference().text()));
      }
    });
    return gaps;
  }

  private Map<PartitionId, Chunk> load(BackupStore.OpenIndex open, Map<Extent, OffsetRange> due)
      throws IOException {
    List<BackupStore.Loaded> contents = store.read(open, List.copyOf(due.keySet()));
    if (contents.stream().anyMatch(each -> each.damage() != null)) {
      requireBackup();
      if (store.isOutdated(open)) {
        enter(open.version().id());
        return Map.of();
      }
      store.noteDamage(contents.get(0).extent().blob().key());
    }
    Map<PartitionId, List<Chunk>> pieces = new HashMap<>();
    Set<PartitionId> damaged = new HashSet<>();
    for (BackupStore.Loaded each : contents) {
      PartitionId id = inTarget(each.extent().id());
      OffsetRange share = requireNonNull(due.get(each.extent()));
      if (each.damage() != null) {
        damaged.add(id);
        part(id)
            .lose(new ExtentScan.Loss(each.extent().id(), share.from(), share.to(), each.damage()));
      } else if (!damaged.contains(id)) {
        try {
          pieces
              .computeIfAbsent(id, any -> new ArrayList<>())
              .add(ChunkBuilder.build(each.batches(), List.of(), share));
        } catch (InvalidRecordException e) {
          throw invalid(each.extent(), e);
        }
      }
    }
    begun.addAll(pieces.keySet());
    Map<PartitionId, Chunk> chunks = new HashMap<>();
    pieces.forEach((id, adjacent) -> chunks.put(id, Chunk.join(adjacent)));
    return chunks;
  }

  private IOException invalid(Extent extent, InvalidRecordException e) {
    return new IOException(
        extent.blob().key() + " in " + store + " has an invalid batch: " + e.getMessage(), e);
  }
}
