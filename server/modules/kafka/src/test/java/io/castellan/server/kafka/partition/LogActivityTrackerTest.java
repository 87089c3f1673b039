package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogCheckpointOffsets;
import io.castellan.server.kafka.log.PartitionLog;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogActivityTrackerTest {
  private static final TopicPartition PARTITION = new TopicPartition("one", 0);
  private static final int TOPIC_DELETED_EPOCH = -2;

  @TempDir Path root;
  private ReplicaManagerFixture broker;

  @BeforeEach
  void startWithIdleLogOfTwoRecords() {
    broker = new ReplicaManagerFixture(List.of(root.resolve("a"), root.resolve("b")), Map.of());
    broker.becomeLeader(PARTITION, 1);
    broker.assertAppends(PARTITION, "first");
    broker.assertAppends(PARTITION, "second");
    onLog(PartitionLog::checkAppendedFile);
    assertTrue(becomesIdle());
  }

  @AfterEach
  void stop() {
    broker.close();
  }

  private <T> T onLane(Function<Partition, T> task) {
    Partition partition = broker.find(PARTITION).partition();
    return ReplicaManagerFixture.await(
        CompletableFuture.supplyAsync(() -> task.apply(partition), partition.executor()));
  }

  private void onLog(Consumer<PartitionLog> task) {
    broker.onLaneOf(PARTITION, () -> broker.hosted(PARTITION).runMaintenance(task));
  }

  private boolean isActive() {
    boolean active =
        onLane(partition -> partition.storage().activity().activePartitions().contains(partition));
    assertEquals(active, onLane(partition -> partition.storage().hasActiveLogs()));
    return active;
  }

  private boolean becomesIdle() {
    broker.onLaneOf(
        PARTITION,
        () -> {
          Partition partition = broker.hosted(PARTITION);
          partition.storage().activity().maybeMarkIdle(partition);
        });
    return !isActive();
  }

  private LogCheckpointOffsets checkpointOffsets() {
    return onLane(partition -> partition.storage().checkpointOffsets()).get(0);
  }

  private static List<LogCheckpointOffsets> checkpointOffsets(StorageLane owner) {
    return ReplicaManagerFixture.await(
        CompletableFuture.supplyAsync(owner::checkpointOffsets, owner.lane()));
  }

  @Test
  void appendKeepsLogActiveUntilItsFileIsChecked() {
    broker.assertAppends(PARTITION, "third");
    assertFalse(becomesIdle());
    onLog(PartitionLog::checkAppendedFile);
    assertTrue(becomesIdle());
    assertEquals(3, checkpointOffsets().highWatermark());
  }

  @Test
  void rollKeepsLogActiveUntilTheClosedSegmentIsFlushed() {
    onLog(log -> log.roll(0));
    assertFalse(becomesIdle());
    onLog(PartitionLog::flush);
    assertTrue(becomesIdle());
  }

  @Test
  void checkpointsRecoveryPointAfterIdleLogIsFlushed() {
    assertEquals(0, checkpointOffsets().recoveryPoint());
    onLog(PartitionLog::flush);
    assertEquals(2, checkpointOffsets().recoveryPoint());
  }

  @Test
  void checkpointsLogStartOffsetAfterRecordsOfIdleLogAreDeleted() {
    onLog(log -> log.advanceLogStartOffset(1, 0));
    assertEquals(1, checkpointOffsets().logStartOffset());
  }

  @Test
  void checkpointsOmitDeletedIdleLog() {
    StorageLane owner = onLane(Partition::storage);
    assertEquals(
        ErrorCode.NONE,
        ReplicaManagerFixture.await(
            broker.replicaManager.stopReplica(PARTITION, TOPIC_DELETED_EPOCH, true)));
    assertEquals(List.of(), checkpointOffsets(owner));
  }

  @Test
  void movedIdleLogIsTrackedOnlyByItsNewLane() {
    StorageLane source = onLane(Partition::storage);
    Path target = root.resolve(source.directory().path().endsWith("a") ? "b" : "a");
    assertEquals(ErrorCode.NONE, broker.mover.move(PARTITION, target.toString()));
    broker.awaitMoved(PARTITION, target);
    broker.assertAppends(PARTITION, "third");
    assertEquals(3, checkpointOffsets().highWatermark());
    assertEquals(List.of(), checkpointOffsets(source));
  }
}
