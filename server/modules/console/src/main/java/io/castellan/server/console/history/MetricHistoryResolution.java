package io.castellan.server.console.history;

import java.time.Duration;

/**
 * A time resolution at which metric history is archived. Coarser resolutions are retained longer.
 */
enum MetricHistoryResolution {
  RAW(Duration.ofMillis(1), Duration.ofHours(1), Duration.ofHours(6)),
  FIVE_MINUTES(Duration.ofMinutes(5), Duration.ofHours(6), Duration.ofDays(2)),
  HALF_HOUR(Duration.ofMinutes(30), Duration.ofDays(1), Duration.ofMillis(Long.MAX_VALUE));

  /** The time between two downsampled metric samples. It must divide an hour evenly. */
  final long stepMs;

  /**
   * The length of the time interval whose samples are stored together in one entry of the metric
   * archive.
   */
  final long blockMs;

  /**
   * How long metric samples are kept at this resolution, unless the configured retention is
   * shorter.
   */
  final long maxAgeMs;

  MetricHistoryResolution(Duration step, Duration block, Duration maxAge) {
    stepMs = step.toMillis();
    blockMs = block.toMillis();
    maxAgeMs = maxAge.toMillis();
  }

  /**
   * Returns the finest resolution tier whose retention covers the last {@code rangeMs}
   * milliseconds.
   */
  static MetricHistoryResolution covering(long rangeMs) {
    return rangeMs <= RAW.maxAgeMs
        ? RAW
        : rangeMs <= FIVE_MINUTES.maxAgeMs ? FIVE_MINUTES : HALF_HOUR;
  }

  long blockStartMs(long timeMs) {
    return timeMs / blockMs * blockMs;
  }
}
