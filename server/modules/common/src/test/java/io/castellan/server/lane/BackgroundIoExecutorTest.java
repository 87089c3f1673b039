package io.castellan.server.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackgroundIoExecutorTest {
  private final ManualClock clock = new ManualClock();
  private final Lane lane =
      new Lane(
          "test",
          8,
          clock,
          (failed, cause) -> {
            throw new AssertionError(cause);
          });
  private final BackgroundIoExecutor executor = new BackgroundIoExecutor(lane, 1000);
  private final List<Integer> ran = new ArrayList<>();

  @Test
  void pausesBetweenTasksAfterRunningForSeveralMilliseconds() {
    for (int i = 0; i < 4; i++) {
      int task = i;
      executor.execute(() -> {
        clock.advanceMs(3);
        ran.add(task);
      });
    }
    advanceMs(999);
    assertEquals(List.of(), ran);
    advanceMs(1);
    assertEquals(List.of(0, 1), ran);
    advanceMs(23);
    assertEquals(List.of(0, 1), ran);
    advanceMs(1);
    assertEquals(List.of(0, 1, 2, 3), ran);
  }

  @Test
  void runsTasksOnlyAfterNoNewTaskHasArrivedForOneSecond() {
    executor.execute(() -> ran.add(1));
    advanceMs(600);
    executor.execute(() -> ran.add(2));
    advanceMs(999);
    assertEquals(List.of(), ran);
    advanceMs(1);
    assertEquals(List.of(1, 2), ran);
  }

  @Test
  void taskSubmittedToIdleExecutorStartsAfterOneSecond() {
    executor.execute(() -> ran.add(1));
    advanceMs(1000);
    executor.execute(() -> ran.add(2));
    advanceMs(999);
    assertEquals(List.of(1), ran);
    advanceMs(1);
    assertEquals(List.of(1, 2), ran);
  }

  private void advanceMs(long ms) {
    lane.runOnce();
    clock.advanceMs(ms);
    lane.runOnce();
  }
}
