/**
 * Partition logs on disk, in Apache Kafka's formats: segments and their indexes, leader epochs,
 * producer snapshots and checkpoints.
 *
 * <p>{@link io.castellan.server.kafka.log.PartitionLog} is the mutable log, used only on its lane.
 * All other threads read through {@link io.castellan.server.kafka.log.LogView}, an immutable
 * snapshot. {@link io.castellan.server.kafka.log.dir.LogDirectory} is one of the {@code log.dirs}.
 * This package has no locks or threads, and only the page cache estimator reads a clock.
 *
 * <h2>Design notes</h2>
 *
 * <ul>
 *   <li>An empty log is an empty directory. Both Apache Kafka and Castellan load it correctly, and
 *       topics with many partitions are created faster.
 *   <li>Index entries of the active segment are buffered until a few hundred accumulate or the
 *       segment is closed. The index file matters only after a clean shutdown; otherwise recovery
 *       scans the segment and rebuilds the index, as in Apache Kafka. An idle partition therefore
 *       costs one file descriptor and a few hundred bytes, where Apache Kafka maps 20 MiB of sparse
 *       files.
 *   <li>A read may end in a partial batch. Clients expect this, and finding the last complete batch
 *       would cost more than sending the extra bytes.
 *   <li>Recovery truncates a torn tail, but refuses to open a log in which valid batches follow the
 *       corruption. Apache Kafka truncates in both cases and relies on the other replicas.
 *   <li>Compaction reads the segments of a view, off the log's lane, and never blocks retention or
 *       truncation. Its output is discarded if the source segments are gone when it finishes.
 *       Replaced segments stay readable while they are retained.
 *   <li>A compacted segment gets an index entry every {@code index.interval.bytes}, where Apache
 *       Kafka adds one per write buffer. Records and offsets are the same, but lookups read less.
 *   <li>As in Apache Kafka, records are not fsynced before they are acknowledged unless {@code
 *       flush.messages} requires it. The page cache survives a process crash, and replication
 *       covers a host crash.
 * </ul>
 *
 * <h2>Rejected alternatives</h2>
 *
 * <p>Memory-mapped indexes: a page fault stalls a lane or event loop invisibly, and a full disk
 * raises SIGBUS instead of an error. Instead, a lookup in a closed segment costs a few small page
 * cache reads per fetch.
 */
@NullMarked
package io.castellan.server.kafka.log;

import org.jspecify.annotations.NullMarked;
