package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.lane.MovableExecutor;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DelayedProduceQueueTest {
  private final ManualClock clock = new ManualClock();
  private final Lane lane = new Lane("storage-test", 100, clock, (l, e) -> {});
  private final DelayedProduceQueue queue = new DelayedProduceQueue(MovableExecutor.fixedTo(lane));
  private final List<String> results = new ArrayList<>();

  @Test
  void delayedProduceCompletesWhenHighWatermarkReachesItsOffset() {
    await("a", 10, 1000);
    await("b", 20, 1000);

    queue.onHighWatermark(9, ErrorCode.NONE);
    assertEquals(List.of(), results);
    queue.onHighWatermark(10, ErrorCode.NONE);
    assertEquals(List.of("a NONE"), results);
    queue.onHighWatermark(25, ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    assertEquals(List.of("a NONE", "b NOT_ENOUGH_REPLICAS_AFTER_APPEND"), results);
    assertEquals(0, queue.size());
  }

  @Test
  void delayedProduceThatTimesOutIsCompletedOnlyOnce() {
    await("slow", 10, 500);
    await("patient", 20, 2000);

    clock.advanceMs(499);
    lane.runOnce();
    assertEquals(List.of(), results);
    clock.advanceMs(1);
    lane.runOnce();
    assertEquals(List.of("slow REQUEST_TIMED_OUT"), results);
    queue.onHighWatermark(20, ErrorCode.NONE);
    assertEquals(List.of("slow REQUEST_TIMED_OUT", "patient NONE"), results);
    clock.advanceMs(5000);
    lane.runOnce();
    assertEquals(2, results.size());
  }

  @Test
  void failsAllAppendsOnLossOfLeadership() {
    await("a", 10, 1000);
    await("b", 20, 1000);

    queue.failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER);

    assertEquals(List.of("a NOT_LEADER_OR_FOLLOWER", "b NOT_LEADER_OR_FOLLOWER"), results);
    clock.advanceMs(2000);
    lane.runOnce();
    assertEquals(2, results.size());
  }

  private void await(String name, long required, int timeoutMs) {
    queue.await(required, timeoutMs, error -> results.add(name + " " + error.name()));
  }
}
