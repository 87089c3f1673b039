package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.DecompressionCost;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.testing.Await;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class LaneTaskBatcherTest {
  @Test
  void runsTasksSubmittedBothDuringAndAfterSocketRead() throws Exception {
    LaneTaskBatcher batcher = new LaneTaskBatcher();
    try (Lane first = lane("first");
        Lane second = lane("second")) {
      for (int round = 0; round < 200; round++) {
        CountDownLatch ran = new CountDownLatch(100);
        batcher.begin();
        for (int i = 0; i < 98; i++) {
          batcher.execute(i % 3 == 0 ? first : second, ran::countDown, true);
        }
        batcher.end();
        batcher.execute(first, ran::countDown, true);
        batcher.execute(second, ran::countDown, false);
        ran.await(30, TimeUnit.SECONDS);
        assertEquals(0, ran.getCount());
      }
    }
  }

  @Test
  void taskThatMayBlockNeverRunsOnCallingThread() {
    LaneTaskBatcher batcher = new LaneTaskBatcher();
    try (Lane lane = lane("lent")) {
      for (int round = 0; round < 200; round++) {
        CompletableFuture<Boolean> ranInline = new CompletableFuture<>();
        batcher.begin();
        batcher.execute(lane, () -> ranInline.complete(lane.isRunningInline()), false);
        lane.runInline();
        batcher.end();
        assertFalse(ranInline.join());
      }
    }
  }

  @Test
  void compressedBytesAreLimitedPerSocketRead() {
    LaneTaskBatcher batcher = new LaneTaskBatcher();
    int half = DecompressionCost.MAX_COMPRESSED_BYTES / 2;
    for (int read = 0; read < 2; read++) {
      batcher.begin();
      assertTrue(batcher.reserveDecompression(half));
      assertTrue(batcher.reserveDecompression(half));
      assertFalse(batcher.reserveDecompression(1));
      batcher.end();
      assertTrue(batcher.reserveDecompression(half));
    }
  }

  @Test
  void batchContainingBlockingTaskDoesNotRunOnCallingThread() {
    LaneTaskBatcher batcher = new LaneTaskBatcher();
    AtomicReference<Thread> ranOn = new AtomicReference<>();
    try (Lane lane = lane("lent")) {
      // This is possible only once the lane's own thread is idle.
      Await.strictly(
          "a task to run on the calling thread",
          () -> {
            batcher.begin();
            batcher.execute(lane, () -> ranOn.set(Thread.currentThread()), true);
            batcher.end();
            return ranOn.get() == Thread.currentThread();
          });
      for (int round = 0; round < 100; round++) {
        CompletableFuture<Thread> slow = new CompletableFuture<>();
        batcher.begin();
        batcher.execute(lane, () -> {}, true);
        batcher.execute(lane, () -> slow.complete(Thread.currentThread()), false);
        batcher.end();
        assertNotEquals(Thread.currentThread(), slow.join());
      }
    }
  }

  private static Lane lane(String name) {
    Lane lane =
        new Lane(
            name,
            1000,
            Clock.SYSTEM,
            (failed, cause) -> {
              throw new AssertionError(cause);
            });
    lane.start();
    return lane;
  }
}
