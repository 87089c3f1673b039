/**
 * Drives the Zab state machines on the ensemble lane and executes the actions that they return,
 * using the txnlog and snapshot lanes for disk I/O.
 *
 * <p>The ensemble lane never waits for a disk. It passes transactions to the txnlog lane, which
 * appends everything queued and fsyncs once. The ensemble lane then applies the transactions,
 * triggers watches and responds. Under light load, the submitting thread runs the ensemble lane's
 * tasks itself. An event loop then prepares the transactions for the requests that it has read, and
 * the txnlog thread applies the transactions that it has fsynced.
 *
 * <p>An event loop never appends or fsyncs, although that would save a thread switch on a fast
 * disk. One hung fsync would freeze every connection on the loop, and leave their heartbeats
 * unread.
 *
 * <p>A leader batches concurrent proposals to reduce the cost per write on all servers; see {@link
 * io.castellan.server.zk.pipeline.ProposalBatchPolicy}. Delaying every fsync would reduce the cost
 * equally, but would add latency for a single synchronous client.
 */
@NullMarked
package io.castellan.server.zk.pipeline;

import org.jspecify.annotations.NullMarked;
