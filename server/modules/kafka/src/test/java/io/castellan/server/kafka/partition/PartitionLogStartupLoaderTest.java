package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class PartitionLogStartupLoaderTest {
  @Test
  void logLoadingProgressMessageShowsRateAndRemainingTime() {
    assertEquals(
        "done=50 total=200 perSecond=10 secondsLeft=15",
        PartitionLogStartupLoader.progress(50, 200, 5_000));
    assertEquals("done=0 total=200", PartitionLogStartupLoader.progress(0, 200, 5_000));
    assertEquals(
        "done=200 total=200 perSecond=40 secondsLeft=0",
        PartitionLogStartupLoader.progress(200, 200, 5_000));
  }
}
