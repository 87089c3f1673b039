package io.castellan.server.kafka.zk.controller;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.NewLeader;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records metrics for leader elections once they are stored in ZooKeeper, and logs unclean
 * elections, which can lose records. Owned by the controller lane.
 */
final class ElectionMetrics {
  private static final Logger log = LoggerFactory.getLogger(ElectionMetrics.class);

  /** The maximum number of partitions listed in one log line. */
  private static final int MAX_LOGGED_PARTITIONS = 10;

  private final PartitionReplicationStats stats;
  private final Map<TopicPartition, PendingElection> pending = new HashMap<>();

  private record PendingElection(int leader, boolean unclean, long startNanos) {}

  ElectionMetrics(PartitionReplicationStats stats) {
    this.stats = stats;
  }

  /** Starts timing leader elections whose results are about to be written to ZooKeeper. */
  void onElectionsStarted(List<NewLeader> leaders, long nowNanos) {
    for (NewLeader leader : leaders) {
      pending.put(
          leader.topicPartition(),
          new PendingElection(leader.leader(), leader.unclean(), nowNanos));
    }
  }

  /**
   * Records the metrics of the pending leader elections of these partitions, whose new states are
   * now stored in ZooKeeper.
   */
  void onWritten(Collection<TopicPartition> partitions, long nowNanos) {
    if (pending.isEmpty()) {
      return;
    }
    List<TopicPartition> unclean = new ArrayList<>();
    for (TopicPartition partition : partitions) {
      PendingElection election = pending.remove(partition);
      if (election != null) {
        stats.onElected(
            TimeUnit.NANOSECONDS.toMicros(nowNanos - election.startNanos), election.unclean);
        if (election.unclean) {
          unclean.add(partition);
        }
      }
    }
    if (!unclean.isEmpty()) {
      log.warn(
          "Elected unclean leaders from outside the ISR, records may be lost count={}"
              + " partitions={}",
          unclean.size(),
          unclean.stream().limit(MAX_LOGGED_PARTITIONS).toList());
    }
  }

  /**
   * Handles a version conflict on a partition state write. The election is still counted in the
   * metrics if the znode already names the elected leader. That happens when the write succeeded
   * and only its response was lost.
   */
  void onConflict(TopicPartition partition, int leader, long nowNanos) {
    PendingElection election = pending.get(partition);
    if (election != null && election.leader == leader) {
      onWritten(List.of(partition), nowNanos);
    } else {
      pending.remove(partition);
    }
  }
}
