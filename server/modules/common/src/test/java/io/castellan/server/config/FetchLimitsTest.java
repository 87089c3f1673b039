package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class FetchLimitsTest {
  @Test
  void catchUpFetchPercentageDefaultsTo25AndRejectsZero() {
    assertEquals(25, FetchLimits.backfillPercent(null));
    assertEquals(100, FetchLimits.backfillPercent("100"));
    assertEquals(
        "-Dcastellan.backfill.percent: 0 is not a number from 1 to 100",
        assertThrows(ConfigException.class, () -> FetchLimits.backfillPercent("0")).getMessage());
  }
}
