package io.castellan.server.zk.metrics;

import static io.castellan.server.metrics.SummaryMetric.Detail.ADVANCED;
import static io.castellan.server.metrics.SummaryMetric.Detail.BASIC;

import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SingleWriterCounter;
import io.castellan.server.metrics.SummaryMetric;

/**
 * The transaction log metrics, which correspond to Apache ZooKeeper's sync processor. Owned by the
 * txnlog lane.
 */
public final class ZkTxnLogMetrics {
  private final SingleWriterCounter txnsDequeued;
  private final SingleWriterCounter slowFsyncs;
  private final SummaryMetric queueSize;
  private final SummaryMetric queueMs;
  private final SummaryMetric appendMs;
  private final SummaryMetric batchSize;
  private final SummaryMetric flushMs;
  private final SummaryMetric queueAndFlushMs;
  private final SummaryMetric fsyncMs;
  private volatile long lastFsyncMs;
  private long unflushedCount;
  private long firstEnqueuedNanos;
  private long firstDequeuedNanos;

  ZkTxnLogMetrics(MetricRegistry registry) {
    txnsDequeued = registry.counter("sync_processor_request_queued");
    slowFsyncs = registry.unlistedCounter();
    queueSize = registry.summary("sync_processor_queue_size", BASIC);
    queueMs = registry.summary("sync_processor_queue_time_ms", ADVANCED);
    appendMs = registry.summary("sync_process_time", BASIC);
    batchSize = registry.summary("sync_processor_batch_size", BASIC);
    flushMs = registry.summary("sync_processor_queue_flush_time_ms", ADVANCED);
    queueAndFlushMs = registry.summary("sync_processor_queue_and_flush_time_ms", ADVANCED);
    fsyncMs = registry.summary("fsynctime", BASIC);
  }

  /**
   * Records a batch of transactions appended to the log. All times are on the monotonic clock.
   *
   * @param enqueuedNanos when the ensemble lane enqueued the batch
   * @param dequeuedNanos when the txnlog lane dequeued it
   * @param nowNanos when the last transaction was appended
   * @param queued the current length of the lane's queue
   */
  public void onAppended(
      int count, long enqueuedNanos, long dequeuedNanos, long nowNanos, int queued) {
    txnsDequeued.add(count);
    queueSize.add(queued);
    queueMs.addMillis(dequeuedNanos - enqueuedNanos, count);
    appendMs.addMillis(nowNanos - dequeuedNanos);
    if (unflushedCount == 0) {
      firstEnqueuedNanos = enqueuedNanos;
      firstDequeuedNanos = dequeuedNanos;
    }
    unflushedCount += count;
  }

  /** Records that all appended transactions have been flushed to disk. */
  public void onFlushed(long nowNanos) {
    batchSize.add(unflushedCount);
    flushMs.addMillis(nowNanos - firstDequeuedNanos, unflushedCount);
    queueAndFlushMs.addMillis(nowNanos - firstEnqueuedNanos, unflushedCount);
    unflushedCount = 0;
  }

  /**
   * Records an fsync of a log file.
   *
   * @param slow whether it took longer than {@code zookeeper.fsync.warningthresholdms}
   */
  public void onFsync(long elapsedMs, boolean slow) {
    fsyncMs.add(elapsedMs);
    lastFsyncMs = elapsedMs;
    if (slow) {
      slowFsyncs.increment();
    }
  }

  /** Returns the number of slow fsyncs since the last reset. May be called from any thread. */
  public long slowFsyncCount() {
    return slowFsyncs.value();
  }

  /** Resets the count of slow fsyncs. May be called from any thread. */
  public void resetSlowFsyncCount() {
    slowFsyncs.reset();
  }

  /** Returns the duration of the last fsync. May be called from any thread. */
  public long lastFsyncMs() {
    return lastFsyncMs;
  }
}
