/**
 * Hosts share partitions on the partition leader: runs them on lanes, reads the log for share
 * fetches, and calls the local or remote share coordinators.
 *
 * <p>{@link io.castellan.server.kafka.share.runtime.SharePartitionManager} has a {@link
 * io.castellan.server.kafka.share.runtime.CachedSharePartition} for each share partition on this
 * broker. The delivery logic is in {@code SharePartition}. A lane runs one task at a time,
 * including log reads, so two members never fetch the same records; Apache Kafka uses a lock for
 * that.
 */
@NullMarked
package io.castellan.server.kafka.share.runtime;

import org.jspecify.annotations.NullMarked;
