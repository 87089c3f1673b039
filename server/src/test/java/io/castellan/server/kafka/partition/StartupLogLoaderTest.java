package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class StartupLogLoaderTest {
  @Test
  void progressReportsRateAndRemainingTime() {
    assertEquals(
        "done=50 total=200 perSecond=10 secondsLeft=15", StartupLogLoader.progress(50, 200, 5_000));
    assertEquals("done=0 total=200", StartupLogLoader.progress(0, 200, 5_000));
    assertEquals(
        "done=200 total=200 perSecond=40 secondsLeft=0",
        StartupLogLoader.progress(200, 200, 5_000));
  }
}
