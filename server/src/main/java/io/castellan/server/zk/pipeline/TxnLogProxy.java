package io.castellan.server.zk.pipeline;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.metrics.TxnLogMetrics;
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
 * than the hand-off, the calling thread may borrow the txnlog lane; see {@link
 * FsyncLatencyTracker}.
 */
final class TxnLogProxy {
  /** The number of writes that can be applied in the time it takes to wake another thread. */
  private static final int MAX_INLINE_APPLY = 16;

  private final Lane ensemble;
  private final Lane txnlog;
  private final TxnLogWriter log;
  private final SnapshotTrigger trigger;
  private final GroupCommitPolicy groupCommitPolicy;
  private final TxnLogMetrics metrics;
  private final LongConsumer onFsynced;
  private final Runnable onSnapshotDue;
  private final FsyncLatencyTracker fsyncLatency = new FsyncLatencyTracker();
  private final BlockedTimeTracker blockedTime = new BlockedTimeTracker();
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
   * @param onFsynced receives the last fsynced zxid on the ensemble lane
   * @param onSnapshotDue runs on the ensemble lane when the log has grown enough for a snapshot
   */
  TxnLogProxy(
      Lane ensemble,
      Lane txnlog,
      TxnLogWriter log,
      SnapshotTrigger trigger,
      GroupCommitPolicy groupCommitPolicy,
      TxnLogMetrics metrics,
      LongConsumer onFsynced,
      Runnable onSnapshotDue) {
    this.ensemble = ensemble;
    this.txnlog = txnlog;
    this.log = log;
    this.trigger = trigger;
    this.groupCommitPolicy = groupCommitPolicy;
    this.metrics = metrics;
    this.onFsynced = onFsynced;
    this.onSnapshotDue = onSnapshotDue;
    txnlog.onDrained(this::fsync);
  }

  /** Queues a transaction for the next hand-off. Called on the ensemble lane. */
  void append(LoggedTxn txn) {
    collected.add(txn);
  }

  /**
   * Runs a task on the txnlog lane after everything appended so far is fsynced. Called on the
   * ensemble lane.
   *
   * @param diskTask the task, which returns a follow-up to run on the ensemble lane
   * @param next runs after the follow-up
   */
  void runAfterFsync(Supplier<Runnable> diskTask, Runnable next) {
    handOff();
    txnlog.execute(
        () -> {
          fsync();
          Runnable followUp = diskTask.get();
          ensemble.execute(
              () -> {
                followUp.run();
                next.run();
              });
        });
  }

  /**
   * Returns how many milliseconds event loops were blocked by slow fsyncs since the last call.
   * Called on the ensemble lane.
   */
  long takeBlockedMs() {
    return TimeUnit.NANOSECONDS.toMillis(blockedTime.take(ensemble.clock().nanoTime()));
  }

  /** Starts a new log file with the next transaction. Called on the ensemble lane. */
  void roll() {
    txnlog.execute(log::roll);
  }

  /** Hands the queued transactions to the txnlog lane. Called on the ensemble lane. */
  void handOff() {
    handOff(null);
  }

  /**
   * Hands off the queued transactions, letting the calling thread fsync them if the disk is fast.
   * Called on the ensemble lane.
   */
  void handOffOrRunInline() {
    handOff(fsyncLatency.isFast() ? ensemble.inlineCallerExecutor() : null);
  }

  private void handOff(@Nullable Executor inlineExecutor) {
    if (!collected.isEmpty()) {
      List<LoggedTxn> batch = collected;
      collected = new ArrayList<>();
      long handOffNanos = ensemble.clock().nanoTime();
      Runnable task = () -> onAppend(batch, handOffNanos);
      if (inlineExecutor == null) {
        txnlog.execute(task);
      } else {
        fsyncInline(task, inlineExecutor);
      }
    }
  }

  /**
   * Has the calling event loop run the txnlog lane after it finishes reading, so that one fsync
   * covers all its writes and no thread is woken.
   */
  private void fsyncInline(Runnable task, Executor inlineExecutor) {
    txnlog.enqueue(task);
    try {
      inlineExecutor.execute(txnlog::runInline);
    } catch (RejectedExecutionException shutDown) {
      txnlog.wake();
    }
  }

  private void onAppend(List<LoggedTxn> batch, long handOffNanos) {
    if (!dirty) {
      lingerForBatch(batch.size());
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
    groupCommitPolicy.onAppended();
    metrics.onAppended(
        batch.size(), handOffNanos, takenNanos, txnlog.clock().nanoTime(), txnlog.depth());
    if (groupCommitPolicy.isFull(appendedCount)) {
      fsync();
    }
  }

  /**
   * Waits for more writes to share the fsync, as long as the policy allows and writes keep
   * arriving.
   */
  private void lingerForBatch(int taken) {
    int before = 0;
    int count = taken + txnlog.depth();
    while (count > before) {
      long waitNanos = groupCommitPolicy.waitNanos(count, txnlog.clock().nanoTime());
      if (waitNanos <= 0) {
        return;
      }
      txnlog.linger(waitNanos);
      before = count;
      count = taken + txnlog.depth();
    }
  }

  private void fsync() {
    if (!dirty) {
      return;
    }
    long beforeNanos = txnlog.clock().nanoTime();
    boolean borrowed = txnlog.isRunningInline();
    if (borrowed) {
      blockedTime.begin(beforeNanos);
    }
    log.fsync();
    long fsyncedNanos = txnlog.clock().nanoTime();
    if (borrowed) {
      blockedTime.end(fsyncedNanos);
    }
    fsyncLatency.onFsynced(fsyncedNanos - beforeNanos, fsyncedNanos);
    groupCommitPolicy.onFsynced(fsyncedNanos - beforeNanos, txnlog.depth(), fsyncedNanos);
    metrics.onFlushed(fsyncedNanos);
    dirty = false;
    long zxid = appendedZxid;
    boolean due = snapshotDue;
    snapshotDue = false;
    Runnable task =
        () -> {
          onFsynced.accept(zxid);
          if (due) {
            onSnapshotDue.run();
          }
        };
    boolean applyInline =
        appendedCount <= MAX_INLINE_APPLY && txnlog.depth() < GroupCommitPolicy.FULL_BATCH;
    appendedCount = 0;
    if (applyInline) {
      ensemble.executeInline(task); // cheaper than waking another thread
    } else {
      ensemble.execute(task);
    }
  }
}
