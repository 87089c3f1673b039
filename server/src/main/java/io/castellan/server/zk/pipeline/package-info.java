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
 * <p>On a very fast disk, an fsync takes less time than passing work to another thread. The event
 * loop of a standalone server then also runs the txnlog lane's tasks, including the fsync, after it
 * has finished reading. This saves CPU time and latency. {@link
 * io.castellan.server.zk.pipeline.FsyncLatencyTracker} prevents it on a slow disk. An ensemble
 * member never fsyncs on an event loop: one unexpectedly slow fsync would leave heartbeats unread,
 * and the leader would expire healthy sessions.
 *
 * <p>A leader batches concurrent proposals to reduce the cost per write on all servers; see {@link
 * io.castellan.server.zk.pipeline.ProposalBatchPolicy}. Delaying every fsync would reduce the cost
 * equally, but would add latency for a single synchronous client.
 */
@NullMarked
package io.castellan.server.zk.pipeline;

import org.jspecify.annotations.NullMarked;
