package io.castellan.server.kafka.handler;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.log.Isolation;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.shard.LogPrefix;
import io.castellan.server.kafka.shard.ShardCheckpoints;
import io.castellan.server.kafka.shard.ShardLog;
import io.castellan.server.kafka.shard.ShardRuntime;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.LaneGroup;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SyncGroupHandlerTest {

  /** A coordinator log that has not been loaded yet. */
  private static final class UnreadLog implements ShardLog {
    @Override
    public void append(
        int partition, int leaderEpoch, ByteBuf batch, BiConsumer<ErrorCode, Long> whenCommitted) {
      throw new AssertionError("unexpected append before the log was loaded");
    }

    @Override
    public ErrorCode read(int partition, long fromOffset, Isolation until, BatchSink sink) {
      throw new AssertionError("unexpected read");
    }

    @Override
    public void settle(int partition, Consumer<ErrorCode> whenSettled) {
      throw new AssertionError("unexpected call before the log was loaded");
    }

    @Override
    public @Nullable LogPrefix prefix(int partition, long offset) {
      return null;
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
            (lane, broken) -> {
              throw new IllegalStateException(broken);
            });
    ShardLog log = new UnreadLog();
    ShardRuntime<GroupShard> runtime =
        new ShardRuntime<>(
            "topic",
            lanes,
            load -> {},
            () -> {
              throw new AssertionError("unexpected shard creation");
            },
            log,
            ShardCheckpoints.none("topic", log),
            Compression.NONE);
    try (ClusterCalls calls = new ClusterCalls()) {
      lanes.start();
      runtime.onLeading(0, 1);
      calls.table.serve(
          SyncGroup.Request.class, new SyncGroupHandler(new KeyedShards<>(runtime, () -> 1)));
      SyncGroup.Response answer =
          calls.call(
              ApiKey.SYNC_GROUP,
              5,
              new SyncGroup.Request("g", 1, "m", null, "consumer", "range", List.of()));
      assertEquals(ErrorCode.REBALANCE_IN_PROGRESS.code(), answer.errorCode());
    } finally {
      lanes.close();
    }
  }
}
