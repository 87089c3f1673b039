/**
 * The replication state machines. The leader side tracks followers and derives the high watermark
 * and ISR changes; the follower side truncates its log to a prefix of the leader's. Both are pure:
 * they use no clock, disk or network.
 *
 * <p>{@link io.castellan.server.kafka.replication.core.IsrAndHighWatermarkTracker} is the leader
 * side and {@link io.castellan.server.kafka.replication.core.FollowerFetchStateMachine} the
 * follower side. Each instance belongs to one partition and is owned by its storage lane.
 *
 * <p>The high watermark uses the maximal ISR (KIP-497): a follower being added counts before the
 * controller has confirmed it, and one being removed counts until then. The controller may have
 * committed either change even if its response is lost, and a record is committed only if it is on
 * every ISR that may be in ZooKeeper.
 *
 * <p>Three rules are stricter than Apache Kafka's in ZooKeeper mode. The high watermark does not
 * advance while the ISR is smaller than {@code min.insync.replicas} (the idea of KIP-966, in Apache
 * Kafka since 3.7), so consumed records are on that many replicas. A leader that is re-elected
 * after missing a leader epoch resets its follower state, because the followers may have truncated.
 * A rejected ISR change is treated as final only if no earlier request for it can still arrive.
 */
@NullMarked
package io.castellan.server.kafka.replication.core;

import org.jspecify.annotations.NullMarked;
