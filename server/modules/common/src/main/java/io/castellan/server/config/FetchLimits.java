package io.castellan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * Limits on fetch requests.
 *
 * @param maxBytes maximum size of a Fetch response, except that the first batch is always returned
 * @param sessionSlots the number of cached fetch sessions (KIP-227)
 * @param backfillPercent the percentage of an event loop's time, 1 to 100, that may go to sending
 *     old data from disk to lagging consumers. It applies only while the same event loop also
 *     serves caught-up consumers
 */
public record FetchLimits(int maxBytes, int sessionSlots, int backfillPercent) {
  private static final String BACKFILL_PROPERTY = "castellan.backfill.percent";
  private static final int DEFAULT_BACKFILL_PERCENT = 25;

  static FetchLimits of(Settings settings) {
    return new FetchLimits(
        settings.getInt("fetch.max.bytes"),
        settings.getInt("max.incremental.fetch.session.cache.slots"),
        backfillPercent(System.getProperty(BACKFILL_PROPERTY)));
  }

  /**
   * Parses the system property that sets the percentage of event loop time for lagging consumers.
   * Returns the default if the property is not set (null).
   */
  static int backfillPercent(@Nullable String configured) {
    if (configured == null) {
      return DEFAULT_BACKFILL_PERCENT;
    }
    if (!configured.matches("100|[1-9][0-9]?")) {
      throw new ConfigException(
          "-D" + BACKFILL_PROPERTY + ": " + configured + " is not a number from 1 to 100");
    }
    return Integer.parseInt(configured);
  }
}
