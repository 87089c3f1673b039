package io.castellan.server.zk.pipeline;

import io.castellan.server.lane.Lane;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Passes transactions from the ensemble lane to the txnlog lane, and reports completed fsyncs back.
 *
 * <p>Transactions accumulate while the ensemble lane drains its queue, and are then passed on in
 * one task. One fsync covers everything appended since the previous one. Only the txnlog thread
 * appends and fsyncs, so a hung disk blocks no event loop.
 */
final class AsyncZkTxnLogAppender {
  /**
   * The largest batch of transactions that is applied to the data tree directly on the thread that
   * fsynced it. For a batch up to this size, that is about as fast as waking the ensemble lane's
   * thread, or faster.
   */
  private static final int MAX_INLINE_APPLY = 16;

  private final Lane ensemble;
  private final Lane txnlog;
  private final TxnLogAppender appender;
  private final LongConsumer onFsynced;
  private final Runnable onSnapshotDue;
  // The transactions not yet passed to the txnlog lane. Owned by the ensemble lane.
  private List<LoggedTxn> queuedTxns = new ArrayList<>();

  /**
   * Creates the appender and registers it to fsync whenever the txnlog lane drains its queue.
   *
   * @param onFsynced receives the last fsynced zxid on the ensemble lane
   * @param onSnapshotDue runs on the ensemble lane when the log has grown enough for a snapshot
   */
  AsyncZkTxnLogAppender(
      Lane ensemble, TxnLogAppender appender, LongConsumer onFsynced, Runnable onSnapshotDue) {
    this.ensemble = ensemble;
    this.txnlog = appender.lane();
    this.appender = appender;
    this.onFsynced = onFsynced;
    this.onSnapshotDue = onSnapshotDue;
    txnlog.onDrained(this::fsync);
  }

  /**
   * Queues a transaction to be passed to the txnlog lane with the next batch. Called on the
   * ensemble lane.
   */
  void append(LoggedTxn txn) {
    queuedTxns.add(txn);
  }

  /**
   * Runs a task on the txnlog lane once all transactions appended so far are fsynced. Called on the
   * ensemble lane.
   *
   * @param diskTask the task; the Runnable that it returns is then run on the ensemble lane
   * @param next runs on the ensemble lane after that Runnable
   */
  void runAfterFsync(Supplier<Runnable> diskTask, Runnable next) {
    handOff();
    txnlog.execute(() -> {
      fsync();
      Runnable followUp = diskTask.get();
      ensemble.execute(() -> {
        followUp.run();
        next.run();
      });
    });
  }

  /**
   * Rolls the transaction log, so that the next transaction is written to a new file. Called on the
   * ensemble lane.
   */
  void roll() {
    txnlog.execute(appender::roll);
  }

  /** Hands the queued transactions to the txnlog lane. Called on the ensemble lane. */
  void handOff() {
    if (!queuedTxns.isEmpty()) {
      List<LoggedTxn> batch = queuedTxns;
      queuedTxns = new ArrayList<>();
      long handOffNanos = ensemble.clock().nanoTime();
      txnlog.execute(() -> onAppend(batch, handOffNanos));
    }
  }

  private void onAppend(List<LoggedTxn> batch, long handOffNanos) {
    appender.append(batch, handOffNanos);
    if (appender.isBatchFull()) {
      fsync();
    }
  }

  /**
   * Fsyncs the transaction log and reports the last fsynced zxid to the ensemble lane. Runs on the
   * txnlog lane.
   */
  private void fsync() {
    int count = appender.unsyncedCount();
    if (count == 0) {
      return;
    }
    long zxid = appender.fsync();
    boolean snapshotDue = appender.takeSnapshotDue();
    Runnable task =
        () -> {
          onFsynced.accept(zxid);
          if (snapshotDue) {
            onSnapshotDue.run();
          }
        };
    boolean applyInline =
        count <= MAX_INLINE_APPLY && txnlog.depth() < TxnLogFsyncDelayPolicy.FULL_BATCH;
    if (applyInline) {
      // Applying a small batch of transactions on this thread is cheaper than waking the ensemble
      // lane's thread.
      ensemble.executeInline(task);
    } else {
      ensemble.execute(task);
    }
  }

  Lane lane() {
    return txnlog;
  }
}
