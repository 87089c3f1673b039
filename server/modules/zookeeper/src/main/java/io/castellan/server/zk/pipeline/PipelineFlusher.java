package io.castellan.server.zk.pipeline;

import io.castellan.server.lane.Lane;
import io.castellan.zk.protocol.txn.LoggedTxn;
import org.jspecify.annotations.Nullable;

/**
 * Sends the queued messages to other servers, and passes the queued transactions to the log, each
 * time the ensemble lane has emptied its task queue. Owned by the ensemble lane.
 */
final class PipelineFlusher {
  private final Lane lane;
  private final AsyncZkTxnLogAppender log;
  private final ProposalBatchPolicy batchPolicy = new ProposalBatchPolicy();
  private @Nullable QuorumActionExecutor actionExecutor;
  private boolean timerScheduled;

  PipelineFlusher(Lane lane, AsyncZkTxnLogAppender log) {
    this.lane = lane;
    this.log = log;
    lane.onDrained(this::flush);
  }

  /**
   * Switches from standalone to quorum mode. From then on, each flush sends the queued Zab messages
   * in addition to passing transactions to the log.
   */
  void join(QuorumActionExecutor executor) {
    actionExecutor = executor;
  }

  /** Clears the proposal batching state when the server changes its quorum role. */
  void reset() {
    batchPolicy.reset();
  }

  /**
   * Appends a transaction that this server has prepared to the transaction log's queue. The caller
   * then queues the Zab proposals for the transaction.
   */
  void log(LoggedTxn txn) {
    log.append(txn);
    if (actionExecutor != null) {
      batchPolicy.onPlanned(txn.zxid(), txn.header().sessionId());
    }
  }

  /**
   * Returns whether the leader is delaying the proposal of this transaction in order to form a
   * larger batch.
   */
  boolean isHeldForBatching(long zxid) {
    return batchPolicy.isHeld(zxid);
  }

  /** Records that all transactions up to {@code zxid} are committed. */
  void onCommitted(long zxid) {
    batchPolicy.onCommitted(zxid);
  }

  private void flush() {
    QuorumActionExecutor executor = actionExecutor;
    if (executor == null) {
      log.handOff();
      return;
    }
    long waitNanos = batchPolicy.waitNanos(lane.clock().nanoTime());
    if (waitNanos <= 0) {
      flushAll();
      return;
    }
    executor.flush(false);
    if (!timerScheduled) {
      timerScheduled = true;
      executor.schedule(waitNanos, () -> lane.executeInline(this::onTimer));
    }
  }

  /**
   * Called when the proposal batching delay has elapsed. This method sends nothing itself: the
   * timer wakes the lane, and the lane sends all due proposals after running its tasks.
   */
  private void onTimer() {
    timerScheduled = false;
  }

  /**
   * Flushes all Zab messages and transactions that were delayed for batching. The messages are sent
   * first, so that the followers fsync at the same time as this server.
   */
  void flushAll() {
    if (actionExecutor != null) {
      batchPolicy.onSent(lane.clock().nanoTime());
      actionExecutor.flush(true);
    }
    log.handOff();
  }
}
