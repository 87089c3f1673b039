package io.castellan.server.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PacedExecutorTest {
  private final ManualClock clock = new ManualClock();
  private final Lane lane =
      new Lane(
          "test",
          8,
          clock,
          (failed, broken) -> {
            throw new AssertionError(broken);
          });
  private final PacedExecutor paced = new PacedExecutor(lane, 1000);
  private final List<Integer> ran = new ArrayList<>();

  @Test
  void pausesBetweenTimeSlices() {
    for (int i = 0; i < 4; i++) {
      int task = i;
      paced.execute(
          () -> {
            clock.advanceMs(3);
            ran.add(task);
          });
    }
    passMs(999);
    assertEquals(List.of(), ran);
    passMs(1);
    assertEquals(List.of(0, 1), ran);
    passMs(23);
    assertEquals(List.of(0, 1), ran);
    passMs(1);
    assertEquals(List.of(0, 1, 2, 3), ran);
  }

  @Test
  void waitsForQuietPeriodAfterLastSubmission() {
    paced.execute(() -> ran.add(1));
    passMs(600);
    paced.execute(() -> ran.add(2));
    passMs(999);
    assertEquals(List.of(), ran);
    passMs(1);
    assertEquals(List.of(1, 2), ran);
  }

  @Test
  void laterTaskStartsNewQuietPeriod() {
    paced.execute(() -> ran.add(1));
    passMs(1000);
    paced.execute(() -> ran.add(2));
    passMs(999);
    assertEquals(List.of(1), ran);
    passMs(1);
    assertEquals(List.of(1, 2), ran);
  }

  private void passMs(long ms) {
    lane.runOnce();
    clock.advanceMs(ms);
    lane.runOnce();
  }
}
