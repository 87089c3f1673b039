package io.castellan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * Limits of reading.
 *
 * @param maxBytes the most bytes that one Fetch answers, beyond the first batch
 * @param sessionSlots how many fetch sessions are kept (KIP-227)
 * @param backfillPercent how much of an event loop's time goes to sending consumers what comes from
 *     the disk, while others on that loop read what has just been written; 1 to 100
 */
public record FetchLimits(int maxBytes, int sessionSlots, int backfillPercent) {
  private static final String BACKFILL = "castellan.backfill.percent";
  private static final int USUAL_BACKFILL_PERCENT = 25;

  static FetchLimits of(Settings settings) {
    return new FetchLimits(
        settings.getInt("fetch.max.bytes"),
        settings.getInt("max.incremental.fetch.session.cache.slots"),
        backfillPercent(System.getProperty(BACKFILL)));
  }

  /**
   * @param asked what the system property says
   */
  static int backfillPercent(@Nullable String asked) {
    if (asked == null) {
      return USUAL_BACKFILL_PERCENT;
    }
    if (!asked.matches("100|[1-9][0-9]?")) {
      throw new ConfigException(
          "-D" + BACKFILL + ": " + asked + " (expected: a number from 1 to 100)");
    }
    return Integer.parseInt(asked);
  }
}
