package io.castellan.server.zk.metrics;

import static io.castellan.server.metrics.Summary.Detail.ADVANCED;
import static io.castellan.server.metrics.Summary.Detail.BASIC;

import io.castellan.server.metrics.Counter;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.Summary;

/**
 * The transaction log metrics, which correspond to Apache ZooKeeper's sync processor. Owned by the
 * txnlog lane.
 */
public final class LogMetrics {
  private final Counter txnsTaken;
  private final Counter slowForces;
  private final Summary queueSize;
  private final Summary queueMs;
  private final Summary appendMs;
  private final Summary batchSize;
  private final Summary flushMs;
  private final Summary queueAndFlushMs;
  private final Summary forceMs;
  private volatile long lastForceMs;
  private long unforcedCount;
  private long firstHandedNanos;
  private long firstTakenNanos;

  LogMetrics(MetricRegistry registry) {
    txnsTaken = registry.counter("sync_processor_request_queued");
    slowForces = registry.unlistedCounter();
    queueSize = registry.summary("sync_processor_queue_size", BASIC);
    queueMs = registry.summary("sync_processor_queue_time_ms", ADVANCED);
    appendMs = registry.summary("sync_process_time", BASIC);
    batchSize = registry.summary("sync_processor_batch_size", BASIC);
    flushMs = registry.summary("sync_processor_queue_flush_time_ms", ADVANCED);
    queueAndFlushMs = registry.summary("sync_processor_queue_and_flush_time_ms", ADVANCED);
    forceMs = registry.summary("fsynctime", BASIC);
  }

  /**
   * Records a batch of transactions appended to the log. All times are on the monotonic clock.
   *
   * @param handedNanos when the ensemble lane enqueued the batch
   * @param takenNanos when the txnlog lane dequeued it
   * @param nowNanos when the last transaction was appended
   * @param queued the current length of the lane's queue
   */
  public void onAppended(int count, long handedNanos, long takenNanos, long nowNanos, int queued) {
    txnsTaken.add(count);
    queueSize.add(queued);
    queueMs.addMillis(takenNanos - handedNanos, count);
    appendMs.addMillis(nowNanos - takenNanos);
    if (unforcedCount == 0) {
      firstHandedNanos = handedNanos;
      firstTakenNanos = takenNanos;
    }
    unforcedCount += count;
  }

  /** Records that all appended transactions have been flushed to disk. */
  public void onFlushed(long nowNanos) {
    batchSize.add(unforcedCount);
    flushMs.addMillis(nowNanos - firstTakenNanos, unforcedCount);
    queueAndFlushMs.addMillis(nowNanos - firstHandedNanos, unforcedCount);
    unforcedCount = 0;
  }

  /**
   * Records an fsync of a log file.
   *
   * @param slow whether it took longer than {@code zookeeper.fsync.warningthresholdms}
   */
  public void onForced(long tookMs, boolean slow) {
    forceMs.add(tookMs);
    lastForceMs = tookMs;
    if (slow) {
      slowForces.increment();
    }
  }

  /** Returns the number of slow fsyncs since the last reset. May be called from any thread. */
  public long slowForceCount() {
    return slowForces.value();
  }

  /** Resets the count of slow fsyncs. May be called from any thread. */
  public void resetSlowForces() {
    slowForces.reset();
  }

  /** Returns the duration of the last fsync. May be called from any thread. */
  public long lastForceMs() {
    return lastForceMs;
  }
}
