package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.Cleanable;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the next log to compact, and tracks which logs are in progress or uncleanable. Owned by
 * the first cleaner lane.
 */
final class CleanerBoard {
  private static final Logger log = LoggerFactory.getLogger(CleanerBoard.class);

  /** A log selected for compaction and its cleanable range. */
  record Pick(Partition partition, Cleanable range) {}

  private final Lane lane;
  private final PartitionTable table;
  private final Set<TopicPartition> busy = new HashSet<>();

  /** The time until which each log with an aborted compaction is skipped. */
  private final Map<TopicPartition, Long> putOffUntilMs = new HashMap<>();

  /**
   * The uncleanable logs. Keyed by instance, so that a recreated partition with the same name is
   * cleaned again.
   */
  private final Map<Partition, String> uncleanable = new WeakHashMap<>();

  CleanerBoard(Lane lane, PartitionTable table) {
    this.lane = lane;
    this.table = table;
  }

  /**
   * Marks the log with the highest dirty ratio as in progress and returns it, or returns null if no
   * log needs cleaning.
   */
  @Nullable Pick take(long nowMs) {
    lane.assertOwner();
    putOffUntilMs.values().removeIf(until -> until <= lane.clock().monotonicMs());
    Pick best = null;
    for (PartitionProxy proxy : (Iterable<PartitionProxy>) table.all()::iterator) {
      Pick pick = consider(proxy.partition(), nowMs);
      if (pick != null && (best == null || pick.range.dirtyRatio() > best.range.dirtyRatio())) {
        best = pick;
      }
    }
    if (best != null) {
      busy.add(best.partition.topicPartition());
    }
    return best;
  }

  private @Nullable Pick consider(Partition partition, long nowMs) {
    if (!partition.config().cleanupCompact()
        || busy.contains(partition.topicPartition())
        || putOffUntilMs.containsKey(partition.topicPartition())
        || uncleanable.containsKey(partition)
        || partition.isMoving()
        || partition.isOffline()) {
      return null;
    }
    try {
      Cleanable range = Cleanable.of(partition.view(), partition.config(), nowMs);
      return range.isDue(partition.config()) ? new Pick(partition, range) : null;
    } catch (StorageException unreadable) {
      if (unreadable.isMissing()) {
        partition.onUnreadable();
      } else if (!unreadable.isFull()) {
        setAside(partition, unreadable);
      }
      return null;
    }
  }

  /** Marks a log as no longer in progress. */
  void release(Partition partition) {
    lane.assertOwner();
    busy.remove(partition.topicPartition());
  }

  /**
   * Skips a log for a while, for example because its disk is full, so that other logs are cleaned
   * first.
   */
  void putOff(Partition partition, long forMs) {
    lane.assertOwner();
    putOffUntilMs.put(partition.topicPartition(), lane.clock().monotonicMs() + forMs);
  }

  /** Marks a log as uncleanable until it is reopened, and logs the error once. */
  void setAside(Partition partition, Exception why) {
    lane.assertOwner();
    if (uncleanable.putIfAbsent(partition, String.valueOf(why.getMessage())) == null) {
      log.error(
          "Log is uncleanable and will grow without compaction until the broker restarts"
              + " partition={} reason={}",
          partition.topicPartition(),
          why.getMessage());
    }
  }

  /** Returns the number of uncleanable logs. */
  int uncleanableCount() {
    lane.assertOwner();
    return uncleanable.size();
  }
}
