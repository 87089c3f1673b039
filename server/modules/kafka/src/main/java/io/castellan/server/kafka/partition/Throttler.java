package io.castellan.server.kafka.partition;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Limits the rate of background disk I/O. It compares the elapsed time with the time that the
 * recently transferred bytes should have taken at the rate limit.
 *
 * <p>An instance is used in one of two ways. A thread that may sleep, such as a log cleaner thread,
 * calls {@link #maybeThrottle}. A lane that must stay responsive calls {@link #record} and
 * schedules its next step after {@link #throttleTimeMs}.
 *
 * <p>Owned by that thread or lane, except for {@link #stop} and {@link #isStopped}.
 */
public final class Throttler {
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
  private static final double UNLIMITED = (double) Long.MAX_VALUE;

  private final DoubleSupplier bytesPerSecond;
  private final LongSupplier nanoTime;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private long periodStartNanos;
  private long bytes;

  /**
   * Creates a throttler.
   *
   * @param bytesPerSecond supplies the rate limit, which may change at any time; {@link
   *     Long#MAX_VALUE} or more disables throttling
   */
  public Throttler(DoubleSupplier bytesPerSecond, LongSupplier nanoTime) {
    this.bytesPerSecond = bytesPerSecond;
    this.nanoTime = nanoTime;
    this.periodStartNanos = nanoTime.getAsLong();
  }

  /**
   * Records bytes read or written. A few times per second, it checks the I/O rate and sleeps if the
   * rate exceeds the limit. It never sleeps once the throttler is stopped.
   */
  public void maybeThrottle(int count) {
    bytes += count;
    long now = nanoTime.getAsLong();
    if (now - periodStartNanos < CHECK_INTERVAL_NANOS) {
      return;
    }
    double excessNanos = excessNanos(now);
    if (excessNanos > 0) {
      await((long) excessNanos);
    }
    startPeriod(nanoTime.getAsLong());
  }

  /**
   * Records bytes read or written, without sleeping. Time spent idle does not allow a later burst
   * above the rate limit.
   */
  public void record(int count) {
    long now = nanoTime.getAsLong();
    if (excessNanos(now) == 0) {
      startPeriod(now);
    }
    bytes += count;
  }

  /** Returns how long to wait before more I/O at the current rate limit, or 0. */
  public long throttleTimeMs() {
    return (long) Math.ceil(excessNanos(nanoTime.getAsLong()) / TimeUnit.MILLISECONDS.toNanos(1));
  }

  /** Ends a sleep in {@link #maybeThrottle} at once, and prevents further ones. Thread-safe. */
  public void stop() {
    stopped.countDown();
  }

  public boolean isStopped() {
    return stopped.getCount() == 0;
  }

  /**
   * Returns how many nanoseconds to wait so that the recent I/O rate falls to the limit, or 0 if
   * the rate is within the limit.
   */
  private double excessNanos(long now) {
    double rate = bytesPerSecond.getAsDouble();
    if (rate >= UNLIMITED || bytes == 0) {
      return 0;
    }
    double requiredNanos = bytes / rate * TimeUnit.SECONDS.toNanos(1);
    return Math.max(0, requiredNanos - (now - periodStartNanos));
  }

  private void startPeriod(long now) {
    periodStartNanos = now;
    bytes = 0;
  }

  private void await(long nanos) {
    try {
      var _ = stopped.await(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      stop();
    }
  }
}
