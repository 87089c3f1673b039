package io.castellan.server.zk.peer;

import io.castellan.server.lane.Lane;
import io.castellan.zk.protocol.txn.LoggedTxn;
import org.jspecify.annotations.Nullable;

/**
 * Flushes the ensemble lane's output once the lane has drained its queue: messages to other servers
 * and transactions to the log. Owned by the ensemble lane.
 */
final class Outbound {
  private final Lane lane;
  private final TxnLogProxy log;
  private final ProposalPace pace = new ProposalPace();
  private @Nullable MemberSteps member;
  private boolean alarmed;

  Outbound(Lane lane, TxnLogProxy log) {
    this.lane = lane;
    this.log = log;
    lane.onDrained(this::flush);
  }

  /** Switches to quorum mode. */
  void join(MemberSteps others) {
    member = others;
  }

  /** Clears the batching state for a new role. */
  void reset() {
    pace.reset();
  }

  /** Queues a locally planned transaction for the log. Its proposals are queued afterwards. */
  void log(LoggedTxn txn) {
    log.append(txn);
    if (member != null) {
      pace.onPlanned(txn.zxid(), txn.header().sessionId());
    }
  }

  /**
   * Returns whether a locally planned transaction and its proposals are being held for batching.
   */
  boolean isWaiting(long zxid) {
    return pace.isWaiting(zxid);
  }

  /** Records that all transactions up to {@code zxid} are committed. */
  void onCommitted(long zxid) {
    pace.onCommitted(zxid);
  }

  private void flush() {
    MemberSteps others = member;
    if (others == null) {
      log.handOrLend();
      return;
    }
    long waitNanos = pace.waitNanos(lane.clock().nanoTime());
    if (waitNanos <= 0) {
      release();
      return;
    }
    others.flush(false);
    if (!alarmed) {
      alarmed = true;
      others.later(waitNanos, () -> lane.executeHere(this::onAlarm));
    }
  }

  /** Only wakes the lane; the held batch is re-evaluated when the lane drains. */
  private void onAlarm() {
    alarmed = false;
  }

  /** Flushes everything. Peers come first, so that their fsyncs overlap with the local one. */
  void release() {
    if (member != null) {
      pace.onSent(lane.clock().nanoTime());
      member.flush(true);
    }
    log.hand();
  }
}
