/**
 * The partitions that this broker hosts. Each is owned by a storage lane; event loops reach it
 * through its {@code HostedPartitionHandle} and its published log view.
 *
 * <p>Reads stay on the event loop, which takes the current view and builds the response from it.
 * Only delayed fetches and changes to the log go to the lane.
 *
 * <p>Appends use group commit. Everything queued on the lane, or decoded from one socket read, is
 * written with one gathering write and acknowledged afterwards. An event loop that brings appends
 * to an idle lane runs the lane's tasks itself, unless the appends need an fsync or a recent write
 * was slow. An event loop therefore blocks on disk at most once per second.
 *
 * <p>A delayed fetch over many partitions stays, completed, in the queues of the partitions that
 * did not wake it until they are purged (see {@code DelayedFetchQueue}). A caught-up follower is
 * parked until the partition wakes it (see {@code CaughtUpFollowerRegistry}).
 */
@NullMarked
package io.castellan.server.kafka.partition;

import org.jspecify.annotations.NullMarked;
