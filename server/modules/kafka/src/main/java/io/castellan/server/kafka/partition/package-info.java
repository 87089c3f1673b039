/**
 * The partitions that this broker hosts. Each is owned by a storage lane. Event loops access it
 * through its {@code PartitionHandle} and a published snapshot of its log.
 *
 * <p>An event loop serves reads itself, from the current snapshot. Only delayed fetches and changes
 * to the log go to the lane.
 *
 * <p>Appends use group commit: all appends queued on the lane are written with one gathering write
 * and acknowledged afterwards. If the lane is idle, the event loop that submitted the appends runs
 * them itself, unless they need an fsync or a segment roll, or a write was slow within the last
 * second. An event loop therefore blocks on disk at most once per second.
 *
 * <p>A completed multi-partition fetch stays in the queues of its other partitions until those
 * queues are purged (see {@code DelayedFetchQueue}). The fetches of a caught-up follower skip a
 * partition until it changes (see {@code CaughtUpFollowerRegistry}).
 */
@NullMarked
package io.castellan.server.kafka.partition;

import org.jspecify.annotations.NullMarked;
