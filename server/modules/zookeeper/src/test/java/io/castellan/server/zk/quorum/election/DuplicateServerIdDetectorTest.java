package io.castellan.server.zk.quorum.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Test;

class DuplicateServerIdDetectorTest {
  private final DuplicateServerIdDetector duplicateIdDetector = new DuplicateServerIdDetector();

  @Test
  void reportsDuplicateServerIdOncePerMinute() {
    String expected =
        "Duplicate server ID 2 is used by both b and a. Give each server a unique myid fault=DUPLICATE_SERVER_ID";
    assertNull(duplicateIdDetector.onConnected(2, "a", 0));
    assertNull(duplicateIdDetector.onConnected(2, "b", 100));
    assertEquals(expected, duplicateIdDetector.onConnected(2, "a", 200));
    assertNull(duplicateIdDetector.onConnected(2, "b", 300));
    assertNull(duplicateIdDetector.onConnected(2, "a", DuplicateServerIdDetector.WINDOW_MS));
    assertNull(duplicateIdDetector.onConnected(2, "b", DuplicateServerIdDetector.WINDOW_MS + 100));
    assertEquals(
        expected,
        duplicateIdDetector.onConnected(2, "a", DuplicateServerIdDetector.WINDOW_MS + 200));
  }

  @Test
  void doesNotReportDuplicateIdWhenServerReconnectsOrChangesAddress() {
    for (String host : new String[] {"a", "a", "b", "b", "c"}) {
      assertNull(duplicateIdDetector.onConnected(2, host, 0));
    }
    assertNull(
        duplicateIdDetector.onConnected(2, "b", DuplicateServerIdDetector.WINDOW_MS),
        "a return after the detection window is not a duplicate");
  }
}
