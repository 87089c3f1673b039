package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.replica.Membership;

/**
 * The replication config and services shared by all partitions of a broker. All components are
 * thread-safe.
 *
 * @param maxLagMs {@code replica.lag.time.max.ms}
 * @param isrEligibility decides which brokers may join an ISR
 * @param isrChangeSubmitter persists ISR changes
 * @param fetchers fetch from leaders for follower partitions
 * @param stats the replication metrics
 */
public record ReplicaTerms(
    long lagLimitMs,
    Membership members,
    IsrRequests requests,
    Followers fetchers,
    ReplicationCounts counts) {
  /** The context of a broker that does not replicate. */
  static final ReplicaTerms ALONE =
      new ReplicaTerms(
          30_000,
          Membership.ALL,
          (topicPartition, topicId, change, whenDone) -> whenDone.accept(new IsrAnswer.Lost()),
          new Followers() {
            @Override
            public boolean truncateOnFetch() {
              return true;
            }

            @Override
            public void follow(FollowerProxy follower) {}

            @Override
            public void left(TopicPartition partition, int leader) {}
          },
          new ReplicationCounts());
}
