package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ControllerOutput.NewLeader;
import io.castellan.server.kafka.partition.ReplicationCounts;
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
final class ElectedLeaders {
  private static final Logger log = LoggerFactory.getLogger(ElectedLeaders.class);

  /** The maximum number of partitions listed in one log line. */
  private static final int MOST_NAMED = 10;

  private final ReplicationCounts counts;
  private final Map<TopicPartition, Wanted> wanted = new HashMap<>();

  private record Wanted(int leader, boolean unclean, long sinceNanos) {}

  ElectedLeaders(ReplicationCounts counts) {
    this.counts = counts;
  }

  /** Starts tracking leader changes that are about to be written. */
  void onDecided(List<NewLeader> leaders, long nowNanos) {
    for (NewLeader leader : leaders) {
      wanted.put(leader.topicPartition(), new Wanted(leader.leader(), leader.unclean(), nowNanos));
    }
  }

  /** Completes the elections of partitions whose states were written. */
  void onWritten(Collection<TopicPartition> partitions, long nowNanos) {
    if (wanted.isEmpty()) {
      return;
    }
    List<TopicPartition> unclean = new ArrayList<>();
    for (TopicPartition partition : partitions) {
      Wanted elected = wanted.remove(partition);
      if (elected != null) {
        counts.onElected(
            TimeUnit.NANOSECONDS.toMicros(nowNanos - elected.sinceNanos), elected.unclean);
        if (elected.unclean) {
          unclean.add(partition);
        }
      }
    }
    if (!unclean.isEmpty()) {
      log.warn(
          "Elected unclean leaders from outside the ISR, records may be lost count={}"
              + " partitions={}",
          unclean.size(),
          unclean.stream().limit(MOST_NAMED).toList());
    }
  }

  /**
   * Handles a version conflict. The election counts if the stored leader matches, which happens
   * when only the write's response was lost.
   */
  void onFound(TopicPartition partition, int leader, long nowNanos) {
    Wanted elected = wanted.get(partition);
    if (elected != null && elected.leader == leader) {
      onWritten(List.of(partition), nowNanos);
    } else {
      wanted.remove(partition);
    }
  }
}
