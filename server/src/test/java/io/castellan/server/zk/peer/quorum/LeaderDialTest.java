package io.castellan.server.zk.peer.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderDialTest {
  private static final int PAUSE_MS = 100;
  private static final InetSocketAddress LEADER = InetSocketAddress.createUnresolved("a", 2888);

  private final HandLane hand = new HandLane();
  private int attempts;
  private boolean failed;

  private void dialInVain(long limitMs) {
    LeaderDial dial =
        new LeaderDial(
            hand.lane(),
            (leader, timeoutMs, connected) -> {
              attempts++;
              connected.accept(null);
            },
            PAUSE_MS,
            PAUSE_MS,
            limitMs);
    dial.dial(List.of(LEADER), connection -> {}, () -> failed = true);
  }

  @Test
  void failsWhenTotalTimeoutExpires() {
    dialInVain(350);
    hand.runUntil(399);
    assertFalse(failed);
    hand.runUntil(400);
    assertTrue(failed);
    assertEquals(4, attempts);
  }

  @Test
  void failsAfterTenRoundsDespiteLongTimeout() {
    dialInVain(1_000_000);
    hand.runUntil(10 * PAUSE_MS);
    assertTrue(failed);
    assertEquals(10, attempts);
  }
}
