package io.castellan.server.zk.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class DeadlineTimerTest {
  private final ManualTestExecutor lane = new ManualTestExecutor();
  private long deadlineMs = Long.MAX_VALUE;
  private int fired;

  private final DeadlineTimer timer =
      new DeadlineTimer(lane.lane(), () -> deadlineMs, this::onDeadline);

  private void onDeadline() {
    fired++;
    deadlineMs = Long.MAX_VALUE;
  }

  /**
   * Models a leader election in which a peer sends a flood of votes, each of which postpones the
   * election timer's deadline.
   */
  @Test
  void usesOneTimerForRepeatedlyPostponedDeadline() {
    for (int i = 0; i < 1000; i++) {
      lane.runUntil(i);
      deadlineMs = i + 60_000L;
      timer.reschedule();
    }
    assertEquals(1, lane.runUntil(60_998));
    assertEquals(0, fired, "the deadline was postponed");
    assertEquals(1, lane.runUntil(60_999));
    assertEquals(1, fired);
    assertEquals(0, lane.runUntil(200_000));
  }

  @Test
  void firesEarlierWhenDeadlineMovesCloser() {
    deadlineMs = 60_000;
    timer.reschedule();
    deadlineMs = 200;
    timer.reschedule();
    lane.runUntil(199);
    assertEquals(0, fired);
    lane.runUntil(200);
    assertEquals(1, fired);
    lane.runUntil(60_000);
    assertEquals(1, fired);
  }
}
