package io.castellan.server.zk.admin;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Allows at most one operation per interval. Thread-safe. */
final class IntervalRateLimiter {
  private static final long NEVER = Long.MIN_VALUE;

  private final long intervalNanos;
  private final LongSupplier nanoTime;
  private final AtomicLong lastNanos = new AtomicLong(NEVER);

  /**
   * Creates a rate limiter that allows one operation per interval.
   *
   * @param nanoTime a monotonic clock
   */
  IntervalRateLimiter(long intervalNanos, LongSupplier nanoTime) {
    this.intervalNanos = intervalNanos;
    this.nanoTime = nanoTime;
  }

  /**
   * Returns true if a full interval has passed since the last allowed operation, and in that case
   * records the current time as the start of the next interval.
   */
  boolean tryAcquire() {
    long last = lastNanos.get();
    long now = nanoTime.getAsLong();
    return (last == NEVER || now - last >= intervalNanos) && lastNanos.compareAndSet(last, now);
  }
}
