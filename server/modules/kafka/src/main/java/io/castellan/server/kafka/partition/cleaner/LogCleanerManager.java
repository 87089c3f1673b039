package io.castellan.server.kafka.partition.cleaner;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.cleaner.CleanableRange;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.Partition;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the next log to compact, and tracks which logs are in progress or uncleanable. Owned by
 * the first cleaner lane.
 */
public final class LogCleanerManager {
  private static final Logger log = LoggerFactory.getLogger(LogCleanerManager.class);

  /** A log selected for compaction and its cleanable range. */
  public record LogToClean(Partition partition, CleanableRange range) {}

  private final Lane lane;
  private final HostedPartitionRegistry registry;
  private final Set<TopicPartition> inProgress;
  private final Predicate<TopicPartition> isStalled;

  /** The logs that this manager has selected, until it has recorded their outcome. */
  private final Set<TopicPartition> selected = new HashSet<>();

  /**
   * For each log whose compaction was aborted, the time until which the cleaner does not select
   * that log again.
   */
  private final Map<TopicPartition, Long> backoffUntilMs = new HashMap<>();

  /**
   * The uncleanable logs. Keyed by instance, so that a recreated partition with the same name is
   * cleaned again.
   */
  private final Map<Partition, String> uncleanable = new WeakHashMap<>();

  private double maxDirtyRatio;

  /**
   * Creates a manager.
   *
   * @param inProgress the logs that are being compacted; thread-safe, and shared with the managers
   *     of stopped threads whose compactions have not ended
   * @param isStalled tests whether a partition's log directory is stalled
   */
  LogCleanerManager(
      Lane lane,
      HostedPartitionRegistry registry,
      Set<TopicPartition> inProgress,
      Predicate<TopicPartition> isStalled) {
    this.inProgress = inProgress;
    this.isStalled = isStalled;
    this.lane = lane;
    this.registry = registry;
  }

  /**
   * Marks the log with the highest dirty ratio as in progress and returns it, or returns null if no
   * log needs cleaning.
   */
  @Nullable LogToClean grabDirtiestLog(long nowMs) {
    lane.assertOwner();
    backoffUntilMs.values().removeIf(until -> until <= lane.clock().monotonicMs());
    LogToClean dirtiest = null;
    maxDirtyRatio = 0;
    for (PartitionHandle handle : (Iterable<PartitionHandle>) registry.all()::iterator) {
      LogToClean candidate = toCandidate(handle.partition(), nowMs);
      if (candidate != null
          && (dirtiest == null || candidate.range.dirtyRatio() > dirtiest.range.dirtyRatio())) {
        dirtiest = candidate;
      }
    }
    if (dirtiest == null || !inProgress.add(dirtiest.partition.topicPartition())) {
      return null;
    }
    selected.add(dirtiest.partition.topicPartition());
    return dirtiest;
  }

  private @Nullable LogToClean toCandidate(Partition partition, long nowMs) {
    if (!partition.config().compact()
        || inProgress.contains(partition.topicPartition())
        || selected.contains(partition.topicPartition())
        || backoffUntilMs.containsKey(partition.topicPartition())
        || uncleanable.containsKey(partition)
        || isStalled.test(partition.topicPartition())
        || partition.isMoving()
        || partition.isOffline()) {
      return null;
    }
    try {
      CleanableRange range = CleanableRange.of(partition.view(), partition.config(), nowMs);
      maxDirtyRatio = Math.max(maxDirtyRatio, range.dirtyRatio());
      return range.needsCleaning(partition.config()) ? new LogToClean(partition, range) : null;
    } catch (StorageException e) {
      if (e.isMissing()) {
        partition.onReadFailure();
      } else if (!e.isFull()) {
        markUncleanable(partition, e);
      }
      return null;
    }
  }

  /** Lets the managers of other cleaner threads select a log. Thread-safe. */
  void onCompactionEnded(Partition partition) {
    inProgress.remove(partition.topicPartition());
  }

  /** Lets this manager select a log again. */
  void release(Partition partition) {
    lane.assertOwner();
    selected.remove(partition.topicPartition());
  }

  /**
   * Skips a log for a while, for example because its disk is full, so that other logs are cleaned
   * first.
   */
  void backOff(Partition partition, long delayMs) {
    lane.assertOwner();
    backoffUntilMs.put(partition.topicPartition(), lane.clock().monotonicMs() + delayMs);
  }

  /** Marks a log as uncleanable until it is reopened, and logs the error once. */
  void markUncleanable(Partition partition, Exception cause) {
    lane.assertOwner();
    if (uncleanable.putIfAbsent(partition, String.valueOf(cause.getMessage())) == null) {
      log.error(
          "Log is uncleanable and will grow without compaction until the broker restarts"
              + " partition={} reason={}",
          partition.topicPartition(),
          cause.getMessage());
    }
  }

  /** Returns the largest dirty ratio that the last {@link #grabDirtiestLog} saw. */
  double maxDirtyRatio() {
    lane.assertOwner();
    return maxDirtyRatio;
  }

  /** Returns the uncleanable logs that are still on this broker. */
  List<LogCleanerStats.UncleanableLog> uncleanableLogs() {
    lane.assertOwner();
    List<LogCleanerStats.UncleanableLog> logs = new ArrayList<>();
    for (Partition partition : uncleanable.keySet()) {
      PartitionHandle hosted = registry.find(partition.topicPartition());
      if (hosted != null && hosted.partition() == partition) {
        logs.add(
            new LogCleanerStats.UncleanableLog(
                partition.logDirectory(), CleanableRange.uncompactedBytes(partition.view())));
      }
    }
    return logs;
  }
}
