package io.castellan.server.zk.pipeline;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.metrics.ZkTxnLogMetrics;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.List;

/**
 * Appends transactions to the log, groups their fsyncs, and rolls the log when a snapshot is due,
 * like Apache ZooKeeper's SyncRequestProcessor. Owned by the txnlog lane; the ensemble lane reaches
 * it through {@link AsyncZkTxnLogAppender}.
 */
public final class TxnLogAppender {
  private final Lane lane;
  private final ZkTxnLogWriter log;
  private final ZkSnapshotThresholdPolicy snapshotPolicy;
  private final TxnLogFsyncDelayPolicy groupCommitPolicy;
  private final ZkTxnLogMetrics metrics;
  private long appendedZxid;
  private int unsyncedCount;
  private boolean snapshotDue;

  /**
   * Creates the transaction log appender.
   *
   * @param lane the txnlog lane, not yet started
   */
  public TxnLogAppender(
      Lane lane,
      ZkTxnLogWriter log,
      ZkSnapshotThresholdPolicy snapshotPolicy,
      TxnLogFsyncDelayPolicy groupCommitPolicy,
      ZkTxnLogMetrics metrics) {
    this.lane = lane;
    this.log = log;
    this.snapshotPolicy = snapshotPolicy;
    this.groupCommitPolicy = groupCommitPolicy;
    this.metrics = metrics;
  }

  Lane lane() {
    return lane;
  }

  /**
   * Appends a batch of transactions to the log without an fsync.
   *
   * @param batch at least one transaction
   * @param handOffNanos the time at which the ensemble lane submitted the batch
   */
  void append(List<LoggedTxn> batch, long handOffNanos) {
    if (unsyncedCount == 0) {
      lingerForBatch(batch.size());
    }
    long takenNanos = lane.clock().nanoTime();
    for (LoggedTxn txn : batch) {
      if (snapshotPolicy.onAppend(log.append(txn))) {
        log.roll();
        snapshotDue = true;
      }
      appendedZxid = txn.zxid();
    }
    unsyncedCount += batch.size();
    groupCommitPolicy.onAppended();
    metrics.onAppended(
        batch.size(), handOffNanos, takenNanos, lane.clock().nanoTime(), lane.depth());
  }

  /**
   * Delays the fsync so that it covers more writes. The wait ends when the group commit policy
   * allows no further delay, or when no more writes arrive.
   */
  private void lingerForBatch(int batchSize) {
    int previousCount = 0;
    int count = batchSize + lane.depth();
    while (count > previousCount) {
      long waitNanos = groupCommitPolicy.waitNanos(count, lane.clock().nanoTime());
      if (waitNanos <= 0) {
        return;
      }
      lane.linger(waitNanos);
      previousCount = count;
      count = batchSize + lane.depth();
    }
  }

  /** Returns the number of transactions appended since the last fsync. */
  int unsyncedCount() {
    return unsyncedCount;
  }

  /**
   * Returns whether the number of unsynced transactions has reached the maximum batch size. If so,
   * the log must be fsynced now, even if more transactions are queued.
   */
  boolean isBatchFull() {
    return groupCommitPolicy.isFull(unsyncedCount);
  }

  /** Fsyncs the log and returns the last zxid in it. */
  long fsync() {
    long beforeNanos = lane.clock().nanoTime();
    log.fsync();
    long fsyncedNanos = lane.clock().nanoTime();
    groupCommitPolicy.onFsynced(fsyncedNanos - beforeNanos, lane.depth(), fsyncedNanos);
    metrics.onFlushed(fsyncedNanos);
    unsyncedCount = 0;
    return appendedZxid;
  }

  /** Returns whether a snapshot has become due since the last call. */
  boolean takeSnapshotDue() {
    boolean due = snapshotDue;
    snapshotDue = false;
    return due;
  }

  /** Rolls the transaction log, so that the next transaction is written to a new file. */
  void roll() {
    log.roll();
  }
}
