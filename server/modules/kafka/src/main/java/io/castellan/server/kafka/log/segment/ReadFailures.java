package io.castellan.server.kafka.log.segment;

import org.jspecify.annotations.Nullable;

/**
 * A series of failed reads of one segment, which a minute without any ends.
 *
 * @param isReportDue whether the last one is the first of its half minute, because clients retry at
 *     once
 */
public record ReadFailures(long firstMs, long lastMs, long count, boolean isReportDue) {
  private static final long PERIOD_MS = 30_000;

  /** Reads may have succeeded between fewer failures than these. */
  private static final int MIN_LASTING_COUNT = 10;

  static ReadFailures add(@Nullable ReadFailures series, long nowMs) {
    return series == null || nowMs - series.lastMs > 2 * PERIOD_MS
        ? new ReadFailures(nowMs, nowMs, 1, true)
        : new ReadFailures(
            series.firstMs,
            nowMs,
            series.count + 1,
            series.period(nowMs) > series.period(series.lastMs));
  }

  /** Returns whether retries have failed for too long to blame a passing fault of the disk. */
  public boolean isLasting() {
    return period(lastMs) > 0 && count >= MIN_LASTING_COUNT;
  }

  private long period(long timeMs) {
    return (timeMs - firstMs) / PERIOD_MS;
  }
}
