package io.castellan.server.zk.peer.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class AlarmTest {
  private final HandLane hand = new HandLane();
  private long deadlineMs = Long.MAX_VALUE;
  private int rung;

  private final Alarm alarm = new Alarm(hand.lane(), () -> deadlineMs, this::ring);

  private void ring() {
    rung++;
    deadlineMs = Long.MAX_VALUE;
  }

  /** Every vote from a flooding peer postpones the deadline. */
  @Test
  void usesOneTimerForRepeatedlyPostponedDeadline() {
    for (int i = 0; i < 1000; i++) {
      hand.runUntil(i);
      deadlineMs = i + 60_000L;
      alarm.set();
    }
    assertEquals(1, hand.runUntil(60_998));
    assertEquals(0, rung, "the deadline was postponed");
    assertEquals(1, hand.runUntil(60_999));
    assertEquals(1, rung);
    assertEquals(0, hand.runUntil(200_000));
  }

  @Test
  void firesEarlierWhenDeadlineMovesCloser() {
    deadlineMs = 60_000;
    alarm.set();
    deadlineMs = 200;
    alarm.set();
    hand.runUntil(199);
    assertEquals(0, rung);
    hand.runUntil(200);
    assertEquals(1, rung);
    hand.runUntil(60_000);
    assertEquals(1, rung);
  }
}
