package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogMaintenanceSchedulerTest {
  private static final TopicPartition IDLE = new TopicPartition("idle", 0);
  private static final TopicPartition LARGE = new TopicPartition("large", 0);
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

  /** The one segment holds all the space, so the roll that precedes its deletion has none. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFullDiskIsFreedWithoutWaitingForTheCheckOrTheDelay(boolean trims, @TempDir Path dir)
      throws Exception {
    FaultyDisk disk = FaultyDisk.over(dir);
    List<Path> dirs = List.of(disk.root().resolve("a"));
    Map<String, String> keeping = Map.of("retention.ms", "-1", "file.delete.delay.ms", "3600000");
    var failure = new AtomicReference<Throwable>();
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, keeping);
        LaneGroup lanes =
            new LaneGroup("maintenance", 1, 100, Clock.SYSTEM, (lane, e) -> failure.set(e))) {
      lanes.start();
      for (TopicPartition each : List.of(LARGE, IDLE)) {
        broker.becomeLeader(each, 1);
      }
      broker.assertAppends(LARGE, "x".repeat(300_000));
      broker.assertAppends(IDLE, "kept");
      disk.setFreeSpace(0);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.append(IDLE, "refused").error());
      var config =
          new LogMaintenanceScheduler.Config(0, 3_600_000, NEVER, NEVER, NEVER, NEVER, NEVER);
      new LogMaintenanceScheduler(config, () -> NEVER, broker.logManager, lanes.forHash(0), lanes)
          .start();

      if (trims) {
        broker.onLaneOf(
            LARGE,
            () -> broker.hosted(LARGE).runMaintenance(log -> log.advanceLogStartOffset(1, 0)));
      } else {
        broker.replicaManager.updateTopicConfig(LARGE.topic(), Map.of("retention.ms", "1"));
      }

      Await.strictly(() -> broker.append(IDLE, "resumed").error() == ErrorCode.NONE);
      assertEquals(List.of("kept", "resumed"), broker.values(IDLE));
      assertNull(failure.get());
    }
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, keeping)) {
      broker.becomeLeader(LARGE, 2);
      assertEquals(1, broker.append(LARGE, "next").firstOffset());
    }
  }

  private static int queuedFetches(ReplicaManagerFixture broker) {
    AtomicInteger size = new AtomicInteger();
    broker.onLaneOf(IDLE, () -> size.set(broker.hosted(IDLE).delayedFetches().size()));
    return size.get();
  }
}
