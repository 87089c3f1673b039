package io.castellan.server.kafka.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.lane.ManualClock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests when a broker acts as coordinator, depending on the results of LeaderAndIsr and
 * StopReplica.
 */
class CoordinatorLeadershipListenerTest {
  private static final TopicPartition PARTITION = new TopicPartition("internal", 0);
  private static final int BROKER = 1;
  private static final int OTHER_BROKER = 2;

  private final LaneGroup lanes =
      new LaneGroup(
          "shard",
          1,
          10,
          new ManualClock(),
          (lane, broken) -> {
            throw new IllegalStateException(broken);
          });
  private final FakeCoordinatorLog log = new FakeCoordinatorLog();
  private final CoordinatorRuntime<CoordinatorShard> runtime =
      new CoordinatorRuntime<>(
          lanes,
          new CoordinatorShardLoader<>(
              "internal", EmptyShard::new, log, partition -> Runnable::run),
          Compression.NONE);
  private final FakeHost host = new FakeHost();
  private final CoordinatorLeadershipListener leadership =
      new CoordinatorLeadershipListener(host, BROKER, Map.of("internal", runtime));

  @BeforeEach
  void lead() {
    assertEquals(ErrorCode.NONE, applyLeaderAndIsr(BROKER, 5));
  }

  @AfterEach
  void release() {
    log.content.release();
  }

  @Test
  void followerReturnsNotCoordinator() {
    assertEquals(ErrorCode.NOT_COORDINATOR, applyLeaderAndIsr(OTHER_BROKER, 6));
  }

  @Test
  void ignoresLeaderAndIsrFromStaleController() {
    host.outcome = ErrorCode.STALE_CONTROLLER_EPOCH;
    assertEquals(ErrorCode.NONE, applyLeaderAndIsr(OTHER_BROKER, 4));
  }

  @Test
  void coordinatorResignsOnStorageErrorAndResumesWhenElectedAgain() {
    host.outcome = ErrorCode.KAFKA_STORAGE_ERROR;
    assertEquals(ErrorCode.NOT_COORDINATOR, applyLeaderAndIsr(OTHER_BROKER, 6));
    host.outcome = ErrorCode.NONE;
    assertEquals(ErrorCode.NONE, applyLeaderAndIsr(BROKER, 6));
  }

  @Test
  void coordinatorResignsWhenStopReplicaFailsWithStorageError() {
    host.outcome = ErrorCode.KAFKA_STORAGE_ERROR;
    leadership.stopReplica(PARTITION, 5, false);
    assertEquals(ErrorCode.NOT_COORDINATOR, submitRequest());
  }

  private ErrorCode applyLeaderAndIsr(int leader, int epoch) {
    leadership.becomeLeaderOrFollower(
        new LeaderAndIsrPartitionState(
            PARTITION,
            new Uuid(1, 2),
            leader,
            epoch,
            List.of(BROKER, OTHER_BROKER),
            List.of(BROKER, OTHER_BROKER),
            0,
            false,
            Map.of()));
    return submitRequest();
  }

  /** Submits a request and returns the error that a client would get. */
  private ErrorCode submitRequest() {
    List<ErrorCode> responses = new ArrayList<>();
    drain();
    runtime.submit(0, (shard, nowMs, out) -> responses.add(ErrorCode.NONE), responses::add);
    drain();
    return responses.get(0);
  }

  private void drain() {
    while (lanes.all().get(0).runOnce() > 0) {
      Thread.onSpinWait();
    }
  }

  private static final class FakeHost implements ReplicaStateChangeApplier {
    ErrorCode outcome = ErrorCode.NONE;

    @Override
    public CompletionStage<ErrorCode> becomeLeaderOrFollower(LeaderAndIsrPartitionState state) {
      return CompletableFuture.completedFuture(outcome);
    }

    @Override
    public CompletionStage<ErrorCode> stopReplica(
        TopicPartition topicPartition, int leaderEpoch, boolean delete) {
      return CompletableFuture.completedFuture(outcome);
    }

    @Override
    public void updateTopicConfig(String topic, Map<String, String> topicConfig) {}
  }

  private static final class EmptyShard implements CoordinatorShard {
    @Override
    public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {}

    @Override
    public boolean waitsForReplicas() {
      return false;
    }

    @Override
    public boolean reloadsOnClockJump() {
      return false;
    }

    @Override
    public void onLoaded(int leaderEpoch, OpenTxnKeys pending, long nowMs, CoordinatorResult out) {}

    @Override
    public void onTransactionCommitted(long nowMs) {}

    @Override
    public void onUnloaded(long nowMs, CoordinatorResult out) {}

    @Override
    public long wakeAtMs() {
      return Long.MAX_VALUE;
    }

    @Override
    public void onTime(long nowMs, CoordinatorResult out) {}
  }
}
