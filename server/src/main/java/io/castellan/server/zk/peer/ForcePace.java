package io.castellan.server.zk.peer;

/**
 * Tracks whether an fsync of the transaction log is faster than a hand-off to another thread and
 * back. Updated by the thread that holds the txnlog lane; {@link #isQuick} is thread-safe.
 *
 * <p>An event loop that fsyncs inline delays unrelated clients. A slow fsync therefore disables
 * inline fsyncs for 1000 times its duration, which limits such stalls to 0.1% of the time.
 */
final class ForcePace {
  /** The approximate cost of two thread wake-ups and their system calls. */
  static final long QUICK_NANOS = 200_000;

  /** An fsync of at least this duration counts as slow. */
  static final long SLOW_NANOS = 1_000_000;

  static final long DOUBT_FACTOR = 1000;

  /** The number of fsyncs to observe before the disk can count as fast. */
  static final int FIRST_COUNT = 32;

  private static final int WEIGHT = 16;

  private int seen;
  private long averageNanos;
  private long doubtUntilNanos;
  private boolean doubted;
  private volatile boolean quick;

  /** Returns whether the next fsync is expected to be fast enough to run inline. */
  boolean isQuick() {
    return quick;
  }

  /**
   * Records a completed fsync.
   *
   * @param tookNanos its duration
   * @param nowNanos the monotonic clock
   */
  void onForced(long tookNanos, long nowNanos) {
    seen = Math.min(seen + 1, FIRST_COUNT);
    averageNanos += (Math.min(tookNanos, SLOW_NANOS) - averageNanos) / WEIGHT;
    if (doubted && nowNanos - doubtUntilNanos >= 0) {
      doubted = false;
    }
    if (tookNanos >= SLOW_NANOS) {
      long until = nowNanos + DOUBT_FACTOR * tookNanos;
      doubtUntilNanos = doubted && doubtUntilNanos - until > 0 ? doubtUntilNanos : until;
      doubted = true;
    }
    boolean now = seen == FIRST_COUNT && !doubted && averageNanos <= QUICK_NANOS;
    if (now != quick) {
      quick = now;
    }
  }
}
