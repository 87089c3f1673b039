/**
 * Drives the Zab state machines on the ensemble lane and executes the actions that they return,
 * using the txnlog and snapshot lanes for disk I/O.
 *
 * <p>The ensemble lane never waits for a disk. It passes transactions to the txnlog lane, which
 * appends everything queued and fsyncs once. The completion returns as a task on the ensemble lane,
 * which applies the transactions, triggers watches and responds. Under light load the thread that
 * submits a task runs the lane itself: an event loop turns the requests it has read into
 * transactions, and an otherwise idle txnlog thread applies what it has fsynced.
 *
 * <p>Surprising decision: when an fsync is faster than a hand-off between two threads, the event
 * loop of a standalone server borrows the txnlog lane and fsyncs its own writes after it has
 * finished reading. This saves CPU time and latency. {@link
 * io.castellan.server.zk.pipeline.FsyncLatencyTracker} keeps event loops from doing so on a slow
 * disk.
 *
 * <p>A leader batches concurrent proposals to reduce the cost per write on all servers; see {@link
 * io.castellan.server.zk.pipeline.ProposalBatchPolicy}.
 *
 * <p>Rejected alternatives: delaying every fsync saves as much, but adds latency for a single
 * synchronous client. A member of an ensemble also never fsyncs on a thread that reads from its
 * leader or clients: one unexpectedly slow fsync would leave heartbeats unread, and the leader
 * would expire healthy sessions.
 */
@NullMarked
package io.castellan.server.zk.pipeline;

import org.jspecify.annotations.NullMarked;
