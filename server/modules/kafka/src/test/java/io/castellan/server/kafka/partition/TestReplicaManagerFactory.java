package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogConfigFixtures;
import io.castellan.server.kafka.log.segment.OpenSegmentCache;
import io.castellan.server.kafka.replication.core.IsrEligibilityChecker;
import io.castellan.server.lane.LaneGroup;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;

/** Opens a replica manager for a broker that has no cluster. */
public final class TestReplicaManagerFactory {
  /**
   * The replication context of a standalone broker, which has no followers and fetches from no
   * leader.
   */
  static final ReplicationContext STANDALONE =
      new ReplicationContext(
          30_000,
          IsrEligibilityChecker.ALLOW_ALL,
          (topicPartition, topicId, change, callback) ->
              callback.accept(new AlterPartitionResult.Unknown()),
          new ReplicaFetcherService() {
            @Override
            public boolean truncateOnFetch() {
              return true;
            }

            @Override
            public void addPartition(FollowerHandle follower) {}

            @Override
            public void onPartitionRemoved(TopicPartition partition, int leader) {}
          },
          new PartitionReplicationStats());

  private TestReplicaManagerFactory() {}

  /**
   * Opens the logs and returns a replica manager that uses the first storage lane to write
   * checkpoints.
   */
  public static ReplicaManager open(int brokerId, LogDirectories directories, LaneGroup lanes) {
    return open(brokerId, directories, lanes, ForkJoinPool.commonPool());
  }

  /** Opens the logs and returns a replica manager that runs disk reads on the given executor. */
  public static ReplicaManager open(
      int brokerId, LogDirectories directories, LaneGroup lanes, Executor reads) {
    return ReplicaManager.open(
        new ReplicaManager.Config(
            brokerId,
            2,
            LogConfigFixtures.DEFAULTS,
            (topic, overrides) -> LogConfigFixtures.with(overrides)),
        new LogManager(
            directories,
            directory -> new LogDirLanes(lanes, lanes.forHash(0), Runnable::run, reads),
            lanes.forHash(0),
            OpenSegmentCache.defaultMaxOpenSegments()),
        new HostedPartitionRegistry(),
        STANDALONE,
        new ReplicaManager.Listener() {},
        () -> {});
  }
}
