/**
 * Many queues on one log. A shard's log is a partition of an internal topic, or for transient
 * queues a {@code SpillLog}. Every replica replays it, so that a follower can take over at once.
 * Each shard belongs to a lane.
 *
 * <p>The leader applies an operation at once, but holds back its events until its block of the log
 * is committed. A consumer therefore never sees a message that a failover could lose, and a message
 * that it has seen always comes back marked as redelivered.
 *
 * <p>Committed means what it does for a Kafka producer with {@code acks=all}: every in-sync replica
 * has the block. The guarantees hold as long as the next leader has every committed block.
 *
 * <p>A start loads the replica's snapshot and replays the rest. The snapshot is a local file, not a
 * record: in the log it would be replicated and copied, and its damage could lose messages.
 *
 * <p>The log records which messages exist, and whether each was delivered, requeued or
 * dead-lettered. It does not record consumers, or who holds an unacknowledged message. Sessions
 * tell each new leader that; see {@link io.castellan.server.amqp.shard.ShardApi}.
 */
@NullMarked
package io.castellan.server.amqp.shard;

import org.jspecify.annotations.NullMarked;
