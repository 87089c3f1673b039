package io.castellan.server.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SharedQueueExecutorTest {
  private static final int LANES = 3;

  @Test
  void idleThreadRunsQueuedTasksWhileAllOtherThreadsAreBlocked() throws Exception {
    CountDownLatch disk = new CountDownLatch(1);
    try (LaneGroup lanes = lanes()) {
      SharedQueueExecutor queue = new SharedQueueExecutor(lanes);
      for (int i = 1; i < LANES; i++) {
        queue.execute(() -> await(disk));
      }
      CountDownLatch quick = new CountDownLatch(20);
      for (int i = 0; i < 20; i++) {
        queue.execute(quick::countDown);
      }
      assertTrue(quick.await(20, TimeUnit.SECONDS), () -> "left: " + quick.getCount());
      disk.countDown();
    }
  }

  @Test
  void runsEveryTaskUnderConcurrentSubmission() throws Exception {
    int rounds = 20_000;
    try (LaneGroup lanes = lanes()) {
      SharedQueueExecutor queue = new SharedQueueExecutor(lanes);
      for (int i = 0; i < rounds; i++) {
        CountDownLatch ran = new CountDownLatch(2);
        queue.execute(ran::countDown);
        queue.execute(ran::countDown);
        assertTrue(ran.await(20, TimeUnit.SECONDS), "a task was lost in round " + i);
        assertEquals(0, ran.getCount());
      }
    }
  }

  private static LaneGroup lanes() {
    LaneGroup lanes =
        new LaneGroup(
            "shared",
            LANES,
            100,
            Clock.SYSTEM,
            (lane, cause) -> {
              throw new AssertionError(cause);
            });
    lanes.start();
    return lanes;
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
