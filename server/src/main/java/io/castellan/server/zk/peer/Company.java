package io.castellan.server.zk.peer;

import io.castellan.server.config.ZooFlush;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long to delay an fsync of the transaction log so that it covers more writes. Owned by
 * the txnlog lane.
 *
 * <p>When writes are concurrent, an fsync is delayed until three average fsync times have passed
 * since the previous one, up to 750 microseconds. This saves system calls and thread wake-ups at a
 * latency comparable to a busy disk's. A single synchronous client never waits, and neither does a
 * large batch.
 */
public final class Company {
  /** Batch size at which the fsync is no longer delayed. */
  static final int ENOUGH = 8;

  static final long MOST_NANOS = TimeUnit.MICROSECONDS.toNanos(750);

  private static final int FORCES = 3;

  /** Average number of concurrent writes per fsync below which there is no delay. */
  private static final double EXPECTED = 0.5;

  private static final int WEIGHT = 16;

  private final ZooFlush told;
  private int arrivals;
  private double met;
  private long forceNanos;
  private long forcedNanos;

  /** Uses {@code flushDelay} if it is configured, and the adaptive delay otherwise. */
  public Company(ZooFlush told) {
    this.told = told;
  }

  /**
   * Returns how long to wait for more writes; 0 or less means no wait.
   *
   * @param count the number of writes or batches waiting for the fsync
   * @param nowNanos the monotonic clock
   */
  long waitNanos(int count, long nowNanos) {
    long sinceNanos = nowNanos - forcedNanos;
    if (told.delayMs() > 0) {
      long leftNanos = TimeUnit.MILLISECONDS.toNanos(told.delayMs()) - sinceNanos;
      long pollNanos = TimeUnit.MILLISECONDS.toNanos(told.pollMs());
      return count >= told.maxCount() ? 0 : Math.min(pollNanos, leftNanos);
    }
    if (met < EXPECTED || count >= ENOUGH) {
      return 0;
    }
    return Math.min(FORCES * forceNanos, MOST_NANOS) - sinceNanos;
  }

  /** Returns whether the batch has reached {@code maxBatchSize} and must be fsynced now. */
  boolean isFull(int count) {
    return count >= told.maxCount();
  }

  /** Counts one appended batch. */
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
  void onForced(long tookNanos, int queued, long nowNanos) {
    met += (Math.min(arrivals - 1 + queued, ENOUGH) - met) / WEIGHT;
    forceNanos += (Math.min(tookNanos, MOST_NANOS) - forceNanos) / WEIGHT;
    forcedNanos = nowNanos;
    arrivals = 0;
  }
}
