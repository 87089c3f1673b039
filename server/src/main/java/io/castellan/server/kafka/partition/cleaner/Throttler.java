package io.castellan.server.kafka.partition.cleaner;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the I/O rate of one cleaner thread. It checks the rate a few times per second and sleeps
 * to make up for any excess. Owned by that thread, except for {@link #stop}, which ends a sleep at
 * once.
 */
final class Throttler {
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private final double bytesPerSecond;
  private final LongSupplier nanoTime;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private long periodStartNanos;
  private long bytes;

  /**
   * Creates a throttler.
   *
   * @param bytesPerSecond the rate limit; a very large value disables throttling
   */
  Throttler(double bytesPerSecond, LongSupplier nanoTime) {
    this.bytesPerSecond = bytesPerSecond;
    this.nanoTime = nanoTime;
    this.periodStartNanos = nanoTime.getAsLong();
  }

  /**
   * Records bytes read or written, and blocks until the rate allows more or the throttler is
   * stopped.
   */
  void maybeThrottle(int count) {
    bytes += count;
    long now = nanoTime.getAsLong();
    long elapsed = now - periodStartNanos;
    if (elapsed < CHECK_INTERVAL_NANOS) {
      return;
    }
    double requiredNanos = bytes / bytesPerSecond * TimeUnit.SECONDS.toNanos(1);
    if (requiredNanos > elapsed) {
      await((long) Math.min(requiredNanos - elapsed, Long.MAX_VALUE));
    }
    periodStartNanos = nanoTime.getAsLong();
    bytes = 0;
  }

  private void await(long nanos) {
    try {
      if (stopped.await(nanos, TimeUnit.NANOSECONDS)) {
        bytes = 0;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      stop();
    }
  }

  /** Signals the cleaner thread to stop. Thread-safe. */
  void stop() {
    stopped.countDown();
  }

  boolean isStopped() {
    return stopped.getCount() == 0;
  }
}
