/**
 * The runtime that runs coordinators as replicated state machines.
 *
 * <p>A shard is the coordinator state of one partition of an internal topic. A request is processed
 * on the shard's lane. Durable changes become records that are appended to the partition with
 * acks=all, and only once they are committed does the change take effect and the response go out. A
 * broker that becomes leader of the partition replays the records to rebuild the same state.
 *
 * <p>There is no cache of that state on disk. Compaction keeps the replay short, and a second copy
 * would have to be verified against the log.
 *
 * <p>{@link io.castellan.server.kafka.coordinator.CoordinatorRuntime} provides the lanes, log
 * access and timers; the shards themselves do no I/O.
 */
@NullMarked
package io.castellan.server.kafka.coordinator;

import org.jspecify.annotations.NullMarked;
