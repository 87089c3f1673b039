package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class WrongEnsembleDataDetectorTest {
  private static final long INIT_AND_SYNC_MS = 3000;

  private final WrongEnsembleDataDetector detector =
      new WrongEnsembleDataDetector(new QuorumTimeouts(100, 20, 10));

  @Test
  void reportsDataFromAnotherEnsembleIfLeaderEpochStaysTooLow() {
    for (long nowMs = 0; nowMs <= INIT_AND_SYNC_MS; nowMs += 1000) {
      assertFalse(detector.onStaleLeaderEpoch(nowMs));
    }
    assertTrue(detector.onStaleLeaderEpoch(INIT_AND_SYNC_MS + 1));
  }

  @Test
  void resetForgetsPreviouslySeenStaleLeaderEpochs() {
    assertFalse(detector.onStaleLeaderEpoch(0));
    assertFalse(detector.onStaleLeaderEpoch(2000));
    detector.reset();
    assertFalse(detector.onStaleLeaderEpoch(4000));
  }

  @Test
  void twoStaleLeaderEpochsFarApartDoNotIndicateForeignData() {
    assertFalse(detector.onStaleLeaderEpoch(0));
    assertFalse(detector.onStaleLeaderEpoch(INIT_AND_SYNC_MS + 1));
    assertFalse(detector.onStaleLeaderEpoch(INIT_AND_SYNC_MS + 2));
  }
}
