package io.castellan.server.kafka.partition.move;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the combined rate of all log directory moves to {@code
 * replica.alter.log.dirs.io.max.bytes.per.second}, which can change at any time. Owned by the
 * mover's lane.
 */
final class LogMoveThrottler {
  private final LongSupplier bytesPerSecond;
  private long periodStartNanos;
  private long bytes;

  /**
   * Creates a throttler.
   *
   * @param bytesPerSecond a thread-safe supplier of the rate limit, {@link Long#MAX_VALUE} for none
   */
  LogMoveThrottler(LongSupplier bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Records bytes that were copied. */
  void record(int count, long nowNanos) {
    if (throttleTimeMs(nowNanos) == 0) {
      periodStartNanos = nowNanos;
      bytes = 0;
    }
    bytes += count;
  }

  /** Returns how long to wait before copying more at the current rate limit, or 0. */
  long throttleTimeMs(long nowNanos) {
    long rate = bytesPerSecond.getAsLong();
    if (rate == Long.MAX_VALUE || bytes == 0) {
      return 0;
    }
    double requiredNanos = (double) bytes / Math.max(0, rate) * TimeUnit.SECONDS.toNanos(1);
    double remainingNanos = requiredNanos - (nowNanos - periodStartNanos);
    return remainingNanos <= 0
        ? 0
        : (long) Math.ceil(remainingNanos / TimeUnit.MILLISECONDS.toNanos(1));
  }
}
