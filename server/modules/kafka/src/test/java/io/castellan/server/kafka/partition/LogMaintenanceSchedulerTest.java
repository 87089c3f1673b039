package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.LaneGroup;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogMaintenanceSchedulerTest {
  private static final TopicPartition IDLE = new TopicPartition("idle", 0);
  private static final long NEVER = Long.MAX_VALUE;

  @Test
  void anIdlePartitionForgetsClosedFetchSessions(@TempDir Path dir) throws Exception {
    CompletableFuture<Void> woken = new CompletableFuture<>();
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(dir), Map.of());
        LaneGroup lanes =
            new LaneGroup(
                "maintenance",
                1,
                100,
                Clock.SYSTEM,
                (lane, failure) -> woken.completeExceptionally(failure))) {
      lanes.start();
      broker.becomeLeader(IDLE, 1);
      var config = new LogMaintenanceScheduler.Config(NEVER, NEVER, NEVER, NEVER, NEVER, NEVER, 10);
      new LogMaintenanceScheduler(config, () -> NEVER, broker.logManager, lanes.forHash(0), lanes)
          .start();
      var watches = List.of(new DelayedFetchTrigger.Watch(broker.find(IDLE), 0, false, -1, false));
      AtomicBoolean open = new AtomicBoolean(true);
      new DelayedFetchTrigger(1, watches, () -> {}, open::get).start();
      new DelayedFetchTrigger(1, watches, () -> woken.complete(null)).start();
      Await.strictly(() -> queuedFetches(broker) == 2);

      open.set(false);
      Await.strictly(() -> queuedFetches(broker) == 1);
      broker.assertAppends(IDLE, "wakes the remaining fetch");
      ReplicaManagerFixture.await(woken);
    }
  }

  private static int queuedFetches(ReplicaManagerFixture broker) {
    AtomicInteger size = new AtomicInteger();
    broker.onLaneOf(IDLE, () -> size.set(broker.hosted(IDLE).delayedFetches().size()));
    return size.get();
  }
}
