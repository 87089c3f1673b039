package io.castellan.compat.soak;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.testing.FullMatrix;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Runs a three-minute soak test, but only when the full compatibility test matrix is enabled.
 * {@code bin/castellan bench soak} runs the same test for an hour.
 */
class SoakTest {
  @Test
  @FullMatrix
  void acknowledgedWritesSurviveNetworkFaultsAndKills() {
    assumeTrue(SoakLauncher.isSupported(), SoakLauncher.REQUIREMENTS);
    SoakLauncher.run(Duration.ofMinutes(3), Long.getLong("castellan.seed", System.nanoTime()));
  }
}
