package io.castellan.server.kafka.handler.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.coordinator.CoordinatorLog;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.coordinator.CoordinatorShardLoader;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.handler.KafkaHandlerTestHarness;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.LaneGroup;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class SyncGroupHandlerTest {

  /** A coordinator log that has not been loaded yet. */
  private static final class UnloadedLog implements CoordinatorLog {
    @Override
    public void append(
        int partition, int leaderEpoch, ByteBuf batch, BiConsumer<ErrorCode, Long> whenCommitted) {
      throw new AssertionError("unexpected append before the log was loaded");
    }

    @Override
    public ErrorCode read(int partition, BatchSink sink) {
      throw new AssertionError("unexpected read");
    }

    @Override
    public void awaitReplication(int partition, Consumer<ErrorCode> whenSettled) {
      throw new AssertionError("unexpected call before the log was loaded");
    }
  }

  /** Java clients throw an exception if SyncGroup returns COORDINATOR_LOAD_IN_PROGRESS. */
  @Test
  void returnsRebalanceInProgressWhileCoordinatorLoads() throws Exception {
    LaneGroup lanes =
        new LaneGroup(
            "shard",
            1,
            100,
            Clock.SYSTEM,
            (lane, failure) -> {
              throw new IllegalStateException(failure);
            });
    CoordinatorLog log = new UnloadedLog();
    CoordinatorRuntime<GroupCoordinatorShard> runtime =
        new CoordinatorRuntime<>(
            lanes,
            new CoordinatorShardLoader<>(
                "topic",
                () -> {
                  throw new AssertionError("unexpected shard creation");
                },
                log,
                partition -> load -> {}),
            Compression.NONE);
    try (KafkaHandlerTestHarness harness = new KafkaHandlerTestHarness()) {
      lanes.start();
      runtime.onElection(0, 1);
      harness.table.register(
          SyncGroup.Request.class, new SyncGroupHandler(new CoordinatorRouter<>(runtime, () -> 1)));
      SyncGroup.Response response =
          harness.call(
              ApiKey.SYNC_GROUP,
              5,
              new SyncGroup.Request("g", 1, "m", null, "consumer", "range", List.of()));
      assertEquals(ErrorCode.REBALANCE_IN_PROGRESS.code(), response.errorCode());
    } finally {
      lanes.close();
    }
  }
}
