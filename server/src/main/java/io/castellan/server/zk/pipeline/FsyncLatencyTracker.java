package io.castellan.server.zk.pipeline;

/**
 * Tracks whether an fsync of the transaction log takes less time than passing work to another
 * thread and back. If so, an event loop may run the fsync itself. Updated on the txnlog lane;
 * {@link #isFast} is thread-safe.
 *
 * <p>An event loop that runs an fsync delays its other clients. After a slow fsync, the disk
 * therefore counts as slow for 1000 times that fsync's duration. This limits such stalls to 0.1% of
 * the time.
 */
final class FsyncLatencyTracker {
  /**
   * The average fsync latency below which the disk counts as fast. It is roughly the cost of
   * handing the fsync to another thread and back.
   */
  static final long FAST_NANOS = 200_000;

  /** An fsync of at least this duration counts as slow. */
  static final long SLOW_NANOS = 1_000_000;

  static final long PENALTY_FACTOR = 1000;

  /** The number of fsyncs to observe before the disk can count as fast. */
  static final int MIN_SAMPLES = 32;

  private static final int EWMA_DIVISOR = 16;

  private int samples;
  private long averageNanos;
  private long penaltyUntilNanos;
  private boolean penalized;
  private volatile boolean fast;

  /** Returns whether the next fsync is expected to be fast enough to run on the calling thread. */
  boolean isFast() {
    return fast;
  }

  /**
   * Records a completed fsync.
   *
   * @param tookNanos its duration
   * @param nowNanos the monotonic clock
   */
  void onFsynced(long tookNanos, long nowNanos) {
    samples = Math.min(samples + 1, MIN_SAMPLES);
    averageNanos += (Math.min(tookNanos, SLOW_NANOS) - averageNanos) / EWMA_DIVISOR;
    if (penalized && nowNanos - penaltyUntilNanos >= 0) {
      penalized = false;
    }
    if (tookNanos >= SLOW_NANOS) {
      long until = nowNanos + PENALTY_FACTOR * tookNanos;
      penaltyUntilNanos = penalized && penaltyUntilNanos - until > 0 ? penaltyUntilNanos : until;
      penalized = true;
    }
    boolean fastNow = samples == MIN_SAMPLES && !penalized && averageNanos <= FAST_NANOS;
    if (fastNow != fast) {
      fast = fastNow;
    }
  }
}
