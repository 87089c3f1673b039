/**
 * The ZooKeeper server's metrics, under the names that Apache ZooKeeper has used since 3.6 ({@code
 * mntr} adds the prefix {@code zk_}). They are grouped into classes by the thread that updates
 * them.
 *
 * <p>Apache ZooKeeper's request processor names are kept where Castellan does the same work. The
 * <i>prep processor</i> is the ensemble lane, which validates a request and prepares a transaction,
 * and its queue is the lane's queue. The <i>sync processor</i> is the txnlog lane. Times that
 * Apache ZooKeeper measures per request, but that are the same for a whole batch in Castellan
 * (dequeue, preparation, fsync), are measured once per batch and, for per-request metrics, recorded
 * once for each request in it.
 *
 * <p>Many Apache ZooKeeper metrics are deliberately missing. A metric is reported only if it can
 * change, and those of components that the server does not have, such as the commit processor, the
 * response cache and the optimized watch manager, would always be zero.
 */
@NullMarked
package io.castellan.server.zk.metrics;

import org.jspecify.annotations.NullMarked;
