/**
 * Record delivery for share groups (KIP-932). Members consume a partition together: each record is
 * acquired by one member, which accepts it, releases it, rejects it, or lets its lock expire.
 *
 * <p>{@link io.castellan.server.kafka.share.partition.SharePartition} is the partition leader's
 * state for one group: the in-flight window from the share-partition start offset to the last
 * acquired record. State changes are written to the share coordinator before an acknowledgement
 * succeeds. As in Apache Kafka, acquisitions are not persisted, so a new leader delivers acquired
 * records again.
 *
 * <p>These classes do no I/O: events and the current time are passed in, and writes go out through
 * an interface.
 */
@NullMarked
package io.castellan.server.kafka.share.partition;

import org.jspecify.annotations.NullMarked;
