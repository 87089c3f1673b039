package io.castellan.server.zk.ensemble;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class EstrangementTest {
  private static final long INIT_AND_SYNC_MS = 3000;

  private final Estrangement estrangement = new Estrangement(new EnsembleTimes(100, 20, 10));

  @Test
  void detectsForeignEpochAfterInitLimitPlusSyncLimit() {
    for (long nowMs = 0; nowMs <= INIT_AND_SYNC_MS; nowMs += 1000) {
      assertFalse(estrangement.onTold(nowMs));
    }
    assertTrue(estrangement.onTold(INIT_AND_SYNC_MS + 1));
  }

  @Test
  void resetsAfterServerJoinsLeader() {
    assertFalse(estrangement.onTold(0));
    assertFalse(estrangement.onTold(2000));
    estrangement.end();
    assertFalse(estrangement.onTold(4000));
  }

  @Test
  void restartsTimerAfterLongGapBetweenStaleEpochs() {
    assertFalse(estrangement.onTold(0));
    assertFalse(estrangement.onTold(INIT_AND_SYNC_MS + 1));
    assertFalse(estrangement.onTold(INIT_AND_SYNC_MS + 2));
  }
}
