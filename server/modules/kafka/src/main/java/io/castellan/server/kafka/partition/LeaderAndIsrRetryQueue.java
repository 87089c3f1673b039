package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.lane.Lane;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Retries LeaderAndIsr partition states that failed because the disk was too full to create or open
 * the log. The controller does not resend them: it considers these replicas offline until notified
 * otherwise. Owned by a storage lane.
 */
final class LeaderAndIsrRetryQueue {
  static final long RETRY_MS = 1000;

  private final Lane lane;
  private final Map<TopicPartition, LeaderAndIsrPartitionState> pending = new LinkedHashMap<>();
  private boolean scheduled;
  private boolean retrying;

  LeaderAndIsrRetryQueue(Lane lane) {
    this.lane = lane;
  }

  /**
   * Queues one partition's state from a LeaderAndIsr request, to be applied again later.
   *
   * @param retry tries to apply a queued state, and queues it again on failure; returns true if the
   *     log is now available
   * @param onRecovered runs after a round of retries in which at least one succeeded
   * @return true if this is the first failure, false if a retry has failed
   */
  boolean add(
      LeaderAndIsrPartitionState partitionState,
      Predicate<LeaderAndIsrPartitionState> retry,
      Runnable onRecovered) {
    lane.assertOwner();
    pending.put(partitionState.topicPartition(), partitionState);
    if (!scheduled) {
      scheduled = true;
      lane.schedule(RETRY_MS, () -> retryAll(retry, onRecovered));
    }
    return !retrying;
  }

  /**
   * Drops the LeaderAndIsr state that is queued for a retry for this partition, for example because
   * a newer request supersedes it. Returns true if there was one.
   */
  boolean remove(TopicPartition topicPartition) {
    lane.assertOwner();
    return pending.remove(topicPartition) != null;
  }

  void clear() {
    lane.assertOwner();
    pending.clear();
  }

  private void retryAll(Predicate<LeaderAndIsrPartitionState> retry, Runnable onRecovered) {
    scheduled = false;
    List<LeaderAndIsrPartitionState> all = List.copyOf(pending.values());
    pending.clear();
    retrying = true;
    boolean anySucceeded = false;
    try {
      for (LeaderAndIsrPartitionState partitionState : all) {
        anySucceeded |= retry.test(partitionState);
      }
    } finally {
      retrying = false;
    }
    if (anySucceeded) {
      onRecovered.run();
    }
  }
}
