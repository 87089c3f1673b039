package io.castellan.server.zk.peer;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.metrics.LogMetrics;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes transactions from the ensemble lane to the txnlog lane, and fsync completions back.
 *
 * <p>Transactions accumulate while the ensemble lane drains its queue and are handed off in one
 * task. One fsync then covers everything appended since the previous one. If the disk is faster
 * than the hand-off, the calling thread may borrow the txnlog lane; see {@link ForcePace}.
 */
final class TxnLogProxy {
  /** The number of writes that can be applied in the time it takes to wake another thread. */
  private static final int FEW = 16;

  private final Lane ensemble;
  private final Lane txnlog;
  private final TxnLogWriter log;
  private final SnapshotTrigger trigger;
  private final Company company;
  private final LogMetrics metrics;
  private final LongConsumer onForced;
  private final Runnable onSnapshotDue;
  private final ForcePace pace = new ForcePace();
  private final HeldTime held = new HeldTime();
  // Owned by the ensemble lane.
  private List<LoggedTxn> collected = new ArrayList<>();
  // Owned by the txnlog lane.
  private long appendedZxid;
  private int appendedCount;
  private boolean dirty;
  private boolean snapshotDue;

  /**
   * Creates the proxy.
   *
   * @param onForced receives the last fsynced zxid on the ensemble lane
   * @param onSnapshotDue runs on the ensemble lane when the log has grown enough for a snapshot
   */
  TxnLogProxy(
      Lane ensemble,
      Lane txnlog,
      TxnLogWriter log,
      SnapshotTrigger trigger,
      Company company,
      LogMetrics metrics,
      LongConsumer onForced,
      Runnable onSnapshotDue) {
    this.ensemble = ensemble;
    this.txnlog = txnlog;
    this.log = log;
    this.trigger = trigger;
    this.company = company;
    this.metrics = metrics;
    this.onForced = onForced;
    this.onSnapshotDue = onSnapshotDue;
    txnlog.onDrained(this::force);
  }

  /** Queues a transaction for the next hand-off. Called on the ensemble lane. */
  void append(LoggedTxn txn) {
    collected.add(txn);
  }

  /**
   * Runs a task on the txnlog lane after everything appended so far is fsynced. Called on the
   * ensemble lane.
   *
   * @param onDisk the task, which returns a follow-up to run on the ensemble lane
   * @param next runs after the follow-up
   */
  void afterwards(Supplier<Runnable> onDisk, Runnable next) {
    hand();
    txnlog.execute(
        () -> {
          force();
          Runnable then = onDisk.get();
          ensemble.execute(
              () -> {
                then.run();
                next.run();
              });
        });
  }

  /**
   * Returns how many milliseconds event loops were blocked by slow fsyncs since the last call.
   * Called on the ensemble lane.
   */
  long takeHeldMs() {
    return TimeUnit.NANOSECONDS.toMillis(held.take(ensemble.clock().nanoTime()));
  }

  /** Starts a new log file with the next transaction. Called on the ensemble lane. */
  void roll() {
    txnlog.execute(log::roll);
  }

  /** Hands the queued transactions to the txnlog lane. Called on the ensemble lane. */
  void hand() {
    hand(null);
  }

  /**
   * Hands off the queued transactions, letting the calling thread fsync them if the disk is fast.
   * Called on the ensemble lane.
   */
  void handOrLend() {
    hand(pace.isQuick() ? ensemble.borrowerLater() : null);
  }

  private void hand(@Nullable Executor later) {
    if (!collected.isEmpty()) {
      List<LoggedTxn> batch = collected;
      collected = new ArrayList<>();
      long handedNanos = ensemble.clock().nanoTime();
      Runnable task = () -> onAppend(batch, handedNanos);
      if (later == null) {
        txnlog.execute(task);
      } else {
        forceLater(task, later);
      }
    }
  }

  /**
   * Has the calling event loop run the txnlog lane after it finishes reading, so that one fsync
   * covers all its writes and no thread is woken.
   */
  private void forceLater(Runnable task, Executor later) {
    txnlog.enqueue(task);
    try {
      later.execute(txnlog::runHere);
    } catch (RejectedExecutionException ended) {
      txnlog.wake();
    }
  }

  private void onAppend(List<LoggedTxn> batch, long handedNanos) {
    if (!dirty) {
      gather(batch.size());
    }
    long takenNanos = txnlog.clock().nanoTime();
    for (LoggedTxn txn : batch) {
      if (trigger.onAppend(log.append(txn))) {
        log.roll();
        snapshotDue = true;
      }
      appendedZxid = txn.zxid();
    }
    dirty = true;
    appendedCount += batch.size();
    company.onAppended();
    metrics.onAppended(
        batch.size(), handedNanos, takenNanos, txnlog.clock().nanoTime(), txnlog.depth());
    if (company.isFull(appendedCount)) {
      force();
    }
  }

  /**
   * Waits for more writes to share the fsync, as long as the policy allows and writes keep
   * arriving.
   */
  private void gather(int taken) {
    int before = 0;
    int count = taken + txnlog.depth();
    while (count > before) {
      long waitNanos = company.waitNanos(count, txnlog.clock().nanoTime());
      if (waitNanos <= 0) {
        return;
      }
      txnlog.linger(waitNanos);
      before = count;
      count = taken + txnlog.depth();
    }
  }

  private void force() {
    if (!dirty) {
      return;
    }
    long beforeNanos = txnlog.clock().nanoTime();
    boolean lent = txnlog.isLent();
    if (lent) {
      held.begin(beforeNanos);
    }
    log.force();
    long forcedNanos = txnlog.clock().nanoTime();
    if (lent) {
      held.end(forcedNanos);
    }
    pace.onForced(forcedNanos - beforeNanos, forcedNanos);
    company.onForced(forcedNanos - beforeNanos, txnlog.depth(), forcedNanos);
    metrics.onFlushed(forcedNanos);
    dirty = false;
    long zxid = appendedZxid;
    boolean due = snapshotDue;
    snapshotDue = false;
    Runnable task =
        () -> {
          onForced.accept(zxid);
          if (due) {
            onSnapshotDue.run();
          }
        };
    boolean few = appendedCount <= FEW && txnlog.depth() < Company.ENOUGH;
    appendedCount = 0;
    if (few) {
      ensemble.executeHere(task); // cheaper than waking another thread
    } else {
      ensemble.execute(task);
    }
  }
}
