package io.castellan.server.zk.peer.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Test;

class NamesakesTest {
  private final Namesakes namesakes = new Namesakes();

  @Test
  void reportsDuplicateServerIdOncePerMinute() {
    String twice = "Duplicate server ID 2 is used by both b and a. Give each server a unique myid";
    assertNull(namesakes.onIntroduced(2, "a", 0));
    assertNull(namesakes.onIntroduced(2, "b", 100));
    assertEquals(twice, namesakes.onIntroduced(2, "a", 200));
    assertNull(namesakes.onIntroduced(2, "b", 300));
    assertNull(namesakes.onIntroduced(2, "a", Namesakes.LIMIT_MS));
    assertNull(namesakes.onIntroduced(2, "b", Namesakes.LIMIT_MS + 100));
    assertEquals(twice, namesakes.onIntroduced(2, "a", Namesakes.LIMIT_MS + 200));
  }

  @Test
  void ignoresServerThatReconnectsOrMoves() {
    for (String host : new String[] {"a", "a", "b", "b", "c"}) {
      assertNull(namesakes.onIntroduced(2, host, 0));
    }
    assertNull(
        namesakes.onIntroduced(2, "b", Namesakes.LIMIT_MS),
        "a return after the detection window is not a duplicate");
  }
}
