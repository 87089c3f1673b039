package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.TopicPartition;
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
final class PostponedDecisions {
  private static final long RETRY_MS = 1000;

  private final Lane lane;
  private final Map<TopicPartition, LeaderAndIsr> waiting = new LinkedHashMap<>();
  private boolean scheduled;
  private boolean retrying;

  PostponedDecisions(Lane lane) {
    this.lane = lane;
  }

  /**
   * Queues a partition state for a retry.
   *
   * @param retry applies the state or queues it again, and returns true if the log is now available
   * @param onRecovered runs after a retry round in which any state was applied
   * @return false if this is a repeated failure of a queued state
   */
  boolean add(LeaderAndIsr decision, Predicate<LeaderAndIsr> retry, Runnable onServed) {
    lane.assertOwner();
    waiting.put(decision.topicPartition(), decision);
    if (!scheduled) {
      scheduled = true;
      lane.schedule(RETRY_MS, () -> retryAll(retry, onServed));
    }
    return !retrying;
  }

  /** Drops a partition's queued state, because a newer request supersedes it. */
  void remove(TopicPartition topicPartition) {
    lane.assertOwner();
    waiting.remove(topicPartition);
  }

  private void retryAll(Predicate<LeaderAndIsr> retry, Runnable onServed) {
    scheduled = false;
    List<LeaderAndIsr> all = List.copyOf(waiting.values());
    waiting.clear();
    retrying = true;
    boolean served = false;
    try {
      for (LeaderAndIsr decision : all) {
        served |= retry.test(decision);
      }
    } finally {
      retrying = false;
    }
    if (served) {
      onServed.run();
    }
  }
}
