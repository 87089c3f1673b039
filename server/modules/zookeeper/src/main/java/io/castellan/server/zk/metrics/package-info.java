/**
 * The ZooKeeper server's metrics, under the names that Apache ZooKeeper has used since 3.6 ({@code
 * mntr} adds the prefix {@code zk_}). They are grouped into classes by the thread that updates
 * them.
 *
 * <p>Metrics keep the names of Apache ZooKeeper's request processors where Castellan does the same
 * work. The <i>prep processor</i> metrics describe the ensemble lane, which validates requests and
 * prepares transactions, and that lane's queue. The <i>sync processor</i> metrics describe the
 * txnlog lane.
 *
 * <p>Castellan measures dequeue, preparation and fsync times once per batch of requests. A
 * per-request metric records the batch's time once for each request in the batch.
 *
 * <p>A metric that would always be zero is omitted. Castellan has no commit processor, response
 * cache or optimized watch manager, for example, so it does not report their metrics. The exception
 * is {@code unrecoverable_error_count}, which alert rules read.
 */
@NullMarked
package io.castellan.server.zk.metrics;

import org.jspecify.annotations.NullMarked;
