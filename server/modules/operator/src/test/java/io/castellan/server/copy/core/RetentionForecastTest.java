package io.castellan.server.copy.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionForecastTest {
  private static final long NOW_MS = 1_000_000;

  @ParameterizedTest
  @CsvSource({
    "fresh, delete, 500, 0, 10, false, false",
    "all expired, delete, 1200, 1100, 10, true, false",
    "about to expire, delete, 990, 990, 10, true, false",
    "kept by a fresh record in its segment, delete, 1200, 800, 10, false, false",
    "rolled by time, delete, 1200, 0, 10, true, false",
    "rolled by size, delete, 1200, 800, 101, true, false",
    "less than a segment too large, delete, 0, 0, 550, false, false",
    "a segment too large, delete, 0, 0, 600, false, true",
    "only compacted, compact, 9000, 9000, 9000, false, false"
  })
  void onlyWholeSegmentsAreDeleted(
      String name,
      String policy,
      long oldestAgeMs,
      long newestAgeMs,
      long size,
      boolean byAge,
      boolean bySize) {
    var forecast =
        new RetentionForecast(
            Map.of(
                "cleanup.policy",
                policy,
                "retention.ms",
                "1000",
                "retention.bytes",
                "500",
                "segment.ms",
                "600",
                "segment.bytes",
                "100"));
    var log = new RetentionForecast.LogContent(NOW_MS - oldestAgeMs, NOW_MS - newestAgeMs, size);
    assertEquals(
        List.of(byAge, bySize),
        List.of(forecast.deletesByAge(log, NOW_MS), forecast.deletesBySize(log)),
        name);
  }
}
