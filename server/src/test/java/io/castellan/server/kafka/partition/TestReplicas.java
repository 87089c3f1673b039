package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.TestLogConfigs;
import io.castellan.server.lane.LaneGroup;

/** Opens a replica manager for a broker that has no cluster. */
public final class TestReplicas {
  private TestReplicas() {}

  /** Opens the logs; checkpoints are written on the first of the storage lanes. */
  public static ReplicaManager open(int brokerId, LogDirectories directories, LaneGroup lanes) {
    return ReplicaManager.open(
        new ReplicaManager.Config(
            brokerId,
            2,
            TestLogConfigs.DEFAULTS,
            (topic, overrides) -> TestLogConfigs.with(overrides)),
        new LogManager(directories, lanes, lanes.forHash(0), Runnable::run),
        new PartitionTable(),
        ReplicationContext.STANDALONE,
        new ReplicaManager.Listener() {},
        () -> {});
  }
}
