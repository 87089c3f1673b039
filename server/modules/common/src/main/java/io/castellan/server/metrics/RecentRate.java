package io.castellan.server.metrics;

import io.castellan.server.lane.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The recent rate of a counter, computed from the values that readers have seen. It costs nothing
 * between reads. Thread-safe.
 */
public final class RecentRate {
  /** The rate covers at least this long, once the counter is that old. */
  private static final long MIN_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(30);

  private record Sample(long count, long nanos) {}

  private final LongSupplier count;
  private final Clock clock;
  private Sample periodStart;
  private Sample nextPeriodStart;

  /** Starts to measure a counter, which any thread must be allowed to read. */
  public RecentRate(LongSupplier count, Clock clock) {
    this.count = count;
    this.clock = clock;
    this.periodStart = new Sample(count.getAsLong(), clock.nanoTime());
    this.nextPeriodStart = periodStart;
  }

  public synchronized double perSecond() {
    Sample now = new Sample(count.getAsLong(), clock.nanoTime());
    if (now.nanos - nextPeriodStart.nanos >= MIN_PERIOD_NANOS) {
      periodStart = nextPeriodStart;
      nextPeriodStart = now;
    }
    return Math.max(0, now.count - periodStart.count)
        * 1e9
        / (double) Math.max(1, now.nanos - periodStart.nanos);
  }
}
