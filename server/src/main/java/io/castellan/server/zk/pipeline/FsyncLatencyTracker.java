package io.castellan.server.zk.pipeline;

/**
 * Tracks whether an fsync of the transaction log is faster than a hand-off to another thread and
 * back. Updated by the thread that holds the txnlog lane; {@link #isFast} is thread-safe.
 *
 * <p>An event loop that fsyncs inline delays unrelated clients. A slow fsync therefore disables
 * inline fsyncs for 1000 times its duration, which limits such stalls to 0.1% of the time.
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

  /** Returns whether the next fsync is expected to be fast enough to run inline. */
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
