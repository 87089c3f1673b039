package io.castellan.server.copy.core;

import java.util.Map;

/**
 * Says whether retention may soon delete records of a new copy. Retention deletes whole segments,
 * so a log that is beyond its limits need not lose any.
 *
 * @param config the topic's, with {@code segment.ms} and {@code segment.bytes}
 */
public record RetentionForecast(Map<String, String> config) {
  /** The time that consumers should get to read them, unless the retention itself is short. */
  private static final long GRACE_MS = 3_600_000;

  /** A partition's records. The timestamps are -1 if they have none. */
  public record LogContent(long oldestMs, long newestMs, long size) {}

  public boolean deletesByAge(LogContent log, long nowMs) {
    long maxAgeMs = CopiedConfig.retentionMs(config);
    long decisiveMs = firstSegmentBytes(log) < log.size ? log.oldestMs : log.newestMs;
    return decisiveMs >= 0 && nowMs - decisiveMs > maxAgeMs - Math.min(GRACE_MS, maxAgeMs / 10);
  }

  public boolean deletesBySize(LogContent log) {
    return log.size > 0 && log.size - firstSegmentBytes(log) >= CopiedConfig.retentionBytes(config);
  }

  /** Returns the least that the first segment holds. */
  private long firstSegmentBytes(LogContent log) {
    if (log.newestMs - log.oldestMs > number("segment.ms") - number("segment.jitter.ms")) {
      return 1;
    }
    long full = number("segment.bytes");
    return log.size <= full ? log.size : Math.max(1, full - number("max.message.bytes"));
  }

  private long number(String key) {
    return Long.parseLong(config.getOrDefault(key, "0").strip());
  }
}
