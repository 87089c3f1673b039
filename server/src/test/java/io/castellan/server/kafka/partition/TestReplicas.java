package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.TopicLogs;
import io.castellan.server.lane.LaneGroup;

/** Opens a replica manager for a broker that has no cluster. */
public final class TestReplicas {
  private TestReplicas() {}

  /** Opens the logs; checkpoints are written on the first of the storage lanes. */
  public static Partitions open(int brokerId, LogDirectories directories, LaneGroup lanes) {
    return Partitions.open(
        new Partitions.Settings(
            brokerId, 2, TopicLogs.DEFAULTS, (topic, overrides) -> TopicLogs.with(overrides)),
        new LogManager(directories, lanes, lanes.of(0), Runnable::run),
        new PartitionTable(),
        ReplicaTerms.ALONE,
        new Partitions.Listener() {},
        () -> {});
  }
}
