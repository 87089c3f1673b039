package io.castellan.server.zk.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class LearnerToLeaderConnectorTest {
  private static final int PAUSE_MS = 100;
  private static final InetSocketAddress LEADER = InetSocketAddress.createUnresolved("a", 2888);

  private final ManualTestExecutor lane = new ManualTestExecutor();
  private int attempts;
  private boolean failed;

  private void connectToUnreachableLeader(long limitMs) {
    LearnerToLeaderConnector connector =
        new LearnerToLeaderConnector(
            lane.lane(),
            (leader, timeoutMs, connected) -> {
              attempts++;
              connected.accept(null);
            },
            PAUSE_MS,
            PAUSE_MS,
            limitMs);
    connector.connect(List.of(LEADER), connection -> {}, () -> failed = true);
  }

  @Test
  void failsWhenTotalTimeoutExpires() {
    connectToUnreachableLeader(350);
    lane.runUntil(399);
    assertFalse(failed);
    lane.runUntil(400);
    assertTrue(failed);
    assertEquals(4, attempts);
  }

  @Test
  void stopsConnectingToUnreachableLeaderAfterTenAttemptsEvenIfTimeRemains() {
    connectToUnreachableLeader(1_000_000);
    lane.runUntil(10 * PAUSE_MS);
    assertTrue(failed);
    assertEquals(10, attempts);
  }
}
