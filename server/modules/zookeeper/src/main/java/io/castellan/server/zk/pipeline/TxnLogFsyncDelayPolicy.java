package io.castellan.server.zk.pipeline;

import io.castellan.server.config.ZooFlush;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long to delay an fsync of the transaction log so that it covers more writes. Owned by
 * the txnlog lane.
 *
 * <p>When writes are concurrent, consecutive fsyncs are spaced apart by three times the average
 * fsync latency, but by at most 750 microseconds. This saves system calls and thread wake-ups, and
 * adds about as much latency as a busy disk would. The fsync is never delayed for a single
 * synchronous client, or when many writes are already waiting.
 */
public final class TxnLogFsyncDelayPolicy {
  /** Batch size at which the fsync is no longer delayed. */
  static final int FULL_BATCH = 8;

  static final long MAX_DELAY_NANOS = TimeUnit.MICROSECONDS.toNanos(750);

  private static final int DELAY_IN_FSYNCS = 3;

  /**
   * The fsync is not delayed while the average number of concurrent writes per fsync is below this
   * value.
   */
  private static final double MIN_CONCURRENCY = 0.5;

  private static final int EWMA_DIVISOR = 16;

  private final ZooFlush flushConfig;
  private int arrivals;
  private double averageConcurrency;
  private long averageFsyncNanos;
  private long lastFsyncNanos;

  /**
   * Creates a policy that delays each fsync by {@code flushDelay} if that is configured, and
   * otherwise chooses the delay adaptively.
   */
  public TxnLogFsyncDelayPolicy(ZooFlush flushConfig) {
    this.flushConfig = flushConfig;
  }

  /**
   * Returns how long to delay the fsync so that it covers more writes; 0 or less means no delay.
   *
   * @param count the number of writes or batches waiting for the fsync
   * @param nowNanos the monotonic clock
   */
  long waitNanos(int count, long nowNanos) {
    long sinceNanos = nowNanos - lastFsyncNanos;
    if (flushConfig.delayMs() > 0) {
      long remainingNanos = TimeUnit.MILLISECONDS.toNanos(flushConfig.delayMs()) - sinceNanos;
      long pollNanos = TimeUnit.MILLISECONDS.toNanos(flushConfig.pollMs());
      return count >= flushConfig.maxCount() ? 0 : Math.min(pollNanos, remainingNanos);
    }
    if (averageConcurrency < MIN_CONCURRENCY || count >= FULL_BATCH) {
      return 0;
    }
    return Math.min(DELAY_IN_FSYNCS * averageFsyncNanos, MAX_DELAY_NANOS) - sinceNanos;
  }

  /**
   * Returns whether the number of unsynced transactions has reached {@code maxBatchSize}, so that
   * the log must be fsynced now.
   */
  boolean isFull(int count) {
    return count >= flushConfig.maxCount();
  }

  /** Counts one batch of transactions that was appended to the log since the last fsync. */
  void onAppended() {
    arrivals++;
  }

  /**
   * Updates the moving averages after an fsync.
   *
   * @param tookNanos the duration of the fsync
   * @param queued the number of batches that arrived during it
   * @param nowNanos the monotonic clock
   */
  void onFsynced(long tookNanos, int queued, long nowNanos) {
    averageConcurrency +=
        (Math.min(arrivals - 1 + queued, FULL_BATCH) - averageConcurrency) / EWMA_DIVISOR;
    averageFsyncNanos += (Math.min(tookNanos, MAX_DELAY_NANOS) - averageFsyncNanos) / EWMA_DIVISOR;
    lastFsyncNanos = nowNanos;
    arrivals = 0;
  }
}
