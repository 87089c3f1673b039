/**
 * The replication state machines, which use no clock, disk or network. {@link
 * io.castellan.server.kafka.replication.core.IsrTracker} runs on the leader: it tracks followers
 * and derives the high watermark and ISR changes. {@link
 * io.castellan.server.kafka.replication.core.FollowerFetchStateMachine} runs on a follower: it
 * truncates the log to a prefix of the leader's. Each instance belongs to one partition and is
 * owned by its storage lane.
 *
 * <p>The high watermark is computed over the maximal ISR (KIP-497), which includes the followers
 * that a pending ISR change adds or removes. The leader cannot know whether the controller has
 * committed a pending change, so a committed record must be on the members of both the old and the
 * new ISR.
 *
 * <p>Three rules are stricter than Apache Kafka's in ZooKeeper mode. First, the high watermark does
 * not advance while the ISR is smaller than {@code min.insync.replicas} (as in KIP-966 and Apache
 * Kafka 3.7 and later). Second, a leader that is re-elected after missing a leader epoch resets its
 * follower state, because the followers may have truncated. Third, the rejection of an ISR change
 * is final only if no earlier request for that change can still reach the controller.
 */
@NullMarked
package io.castellan.server.kafka.replication.core;

import org.jspecify.annotations.NullMarked;
