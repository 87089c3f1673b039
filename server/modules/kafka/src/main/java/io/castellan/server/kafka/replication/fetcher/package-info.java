/**
 * Replica fetchers, which copy records from leaders to follower partitions.
 *
 * <p>A follower partition decides what it needs next and changes its log on its own lane ({@link
 * io.castellan.server.kafka.partition.FollowerHandle}). A fetcher runs on an event loop and sends
 * requests to one leader for many partitions. Fetched batches are appended byte for byte.
 *
 * <p>Partitions are not removed from a fetcher synchronously. The fetcher drops stale partitions
 * before its next request, and a partition discards any response that belongs to an older leader
 * epoch.
 */
@NullMarked
package io.castellan.server.kafka.replication.fetcher;

import org.jspecify.annotations.NullMarked;
