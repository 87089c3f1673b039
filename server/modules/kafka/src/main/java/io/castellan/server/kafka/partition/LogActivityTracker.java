package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogCheckpointOffsets;
import io.castellan.server.kafka.log.PartitionLog;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks which logs of a storage lane are active, so that the tasks that run every few seconds can
 * skip the idle ones. A log is active from a change until its maintenance is complete. Owned by the
 * storage lane.
 */
final class LogActivityTracker {
  private final Map<TopicPartition, Partition> active = new LinkedHashMap<>();

  /** The checkpoint offsets of every log. Those of an active log may be outdated. */
  private final Map<TopicPartition, LogCheckpointOffsets> offsets = new LinkedHashMap<>();

  private volatile boolean hasActive;

  /** Starts tracking a partition's log, which is active at first. */
  void add(Partition partition) {
    active.put(partition.topicPartition(), partition);
    hasActive = true;
  }

  /** Returns whether any log is active. Thread-safe. */
  boolean hasActive() {
    return hasActive;
  }

  void remove(Partition partition) {
    partition.log().setNextChangeListener(null);
    active.remove(partition.topicPartition());
    hasActive = !active.isEmpty();
    offsets.remove(partition.topicPartition());
  }

  /** Returns a copy of the partitions whose logs are active. */
  List<Partition> activePartitions() {
    return List.copyOf(active.values());
  }

  /** Marks an active log as idle until its next change, unless it has maintenance pending. */
  void maybeMarkIdle(Partition partition) {
    PartitionLog log = partition.log();
    if (!log.hasPendingMaintenance() && active.remove(partition.topicPartition(), partition)) {
      hasActive = !active.isEmpty();
      captureOffsets(partition);
      log.setNextChangeListener(() -> add(partition));
    }
  }

  /**
   * Returns the current checkpoint offsets of all logs. Their order is stable, and an idle log
   * always yields the same instance, so two results are cheap to compare.
   */
  List<LogCheckpointOffsets> checkpointOffsets() {
    active.values().forEach(this::captureOffsets);
    return new ArrayList<>(offsets.values());
  }

  private void captureOffsets(Partition partition) {
    offsets.put(partition.topicPartition(), partition.log().checkpointOffsets());
  }
}
