package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a disk that is slow or busy, but responds, is not treated as stalled. */
class LogDirStallDetectorTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final int CHECKS_PER_TIMEOUT = 10;
  private static final int CHECK_INTERVAL_MS = 1000;

  /**
   * The number of slow file operations in a test. Together they take three times the stall timeout.
   */
  private static final int OPERATIONS = 3 * CHECKS_PER_TIMEOUT;

  private static final Predicate<SimulatedFileOperation> CHECKPOINT_WRITE =
      SimulatedFileOperation.changes()
          .and(operation -> operation.path().toString().contains("offset-checkpoint"));

  @TempDir Path root;
  private final ManualClock clock = new ManualClock();
  private final Lane detectorLane = new Lane("detector", 10, clock, (lane, error) -> {});
  private FaultyDisk disk;
  private ReplicaManagerFixture broker;
  private LogDirStallDetector detector;
  private StorageLane owner;

  @BeforeEach
  void startBroker() throws IOException {
    disk = FaultyDisk.over(root);
    broker = new ReplicaManagerFixture(List.of(disk.root()), Map.of("segment.bytes", "200"));
    broker.becomeLeader(PARTITION, 1);
    owner = broker.find(PARTITION).partition().storage();
    detector =
        new LogDirStallDetector(
            broker.logManager, detectorLane, CHECKS_PER_TIMEOUT * CHECK_INTERVAL_MS);
    detector.start();
  }

  @AfterEach
  void stopBroker() {
    disk.heal();
    broker.close();
  }

  @Test
  void deletingLogWithManySegmentsIsNotAStall() {
    appendSegments();
    assertEquals(
        ErrorCode.NONE,
        ReplicaManagerFixture.await(broker.replicaManager.stopReplica(PARTITION, 1, true)));
    assertNoStall(
        SimulatedFileOperation.of(Kind.DELETE, ".log"), () -> owner.runDeletions(Long.MAX_VALUE));
  }

  @Test
  void truncatingManySegmentsIsNotAStall() {
    appendSegments();
    assertNoStall(
        SimulatedFileOperation.of(Kind.RENAME).or(SimulatedFileOperation.of(Kind.DELETE)),
        () -> broker.hosted(PARTITION).log().truncateTo(1, 0));
  }

  @Test
  void flushingManyLogsInOneTaskIsNotAStall() {
    for (int index = 0; index < 2 * OPERATIONS; index++) {
      TopicPartition partition = new TopicPartition("many", index);
      broker.becomeLeader(partition, 1);
      broker.assertAppends(partition, "value");
    }
    assertNoStall(
        SimulatedFileOperation.of(Kind.FSYNC, ".log"),
        () -> owner.all().forEach(entry -> entry.partition().runMaintenance(PartitionLog::flush)));
  }

  @Test
  void leaderAndIsrFailsOnlyAfterTimeoutIfCheckpointWriteHangs() {
    CompletableFuture<ErrorCode> result = becomeLeader(applierWithStalledCheckpoints());
    for (int i = 1; i < CHECKS_PER_TIMEOUT; i++) {
      broker.assertAppends(PARTITION, "value");
      broker.onLaneOf(PARTITION, () -> {});
      check();
      assertFalse(result.isDone(), "the change failed at check " + i);
    }
    check();
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, result.getNow(ErrorCode.NONE));
  }

  @Test
  void leaderAndIsrFailsBeforeTimeoutIfLogWriteHangs() {
    ReplicaStateChangeApplier applier = applierWithStalledCheckpoints();
    Predicate<SimulatedFileOperation> write = SimulatedFileOperation.of(Kind.WRITE, ".log");
    disk.hangWhen(write.or(CHECKPOINT_WRITE));
    var _ = broker.send(PARTITION, "value");
    Await.strictly(() -> disk.count(write) > 0);
    CompletableFuture<ErrorCode> result = becomeLeader(applier);
    check();
    check();
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, result.getNow(ErrorCode.NONE));
  }

  @Test
  void replicaDeletionFailsImmediatelyWhileCheckpointWriteHangs() {
    CompletableFuture<ErrorCode> result =
        applierWithStalledCheckpoints().stopReplica(PARTITION, 1, true).toCompletableFuture();
    check();
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, result.getNow(ErrorCode.NONE));
  }

  /**
   * Makes checkpoint writes hang until the log directory counts as stalled. Returns a state change
   * applier whose underlying LeaderAndIsr and StopReplica changes never complete.
   */
  private ReplicaStateChangeApplier applierWithStalledCheckpoints() {
    ReplicaStateChangeApplier applier =
        StalledDiskGuard.wrap(new NeverCompletingApplier(), broker.replicaManager, detector);
    disk.hangWhen(CHECKPOINT_WRITE);
    disk.clearOperations();
    broker.logManager.refreshCheckpoints(owner.directory());
    Await.strictly(() -> disk.count(CHECKPOINT_WRITE) > 0);
    for (int i = 0; i <= CHECKS_PER_TIMEOUT; i++) {
      check();
    }
    assertTrue(broker.logManager.isStalled(PARTITION));
    return applier;
  }

  private static CompletableFuture<ErrorCode> becomeLeader(ReplicaStateChangeApplier applier) {
    List<Integer> replicas = List.of(ReplicaManagerFixture.BROKER);
    return applier
        .becomeLeaderOrFollower(
            new LeaderAndIsrPartitionState(
                PARTITION, Uuid.ZERO, replicas.get(0), 2, replicas, replicas, 0, false, Map.of()))
        .toCompletableFuture();
  }

  private void appendSegments() {
    for (int i = 0; i <= OPERATIONS; i++) {
      broker.assertAppends(PARTITION, "x".repeat(100));
    }
  }

  /**
   * Runs a task on the storage lane and asserts that no stall is detected, although each file
   * operation that matches {@code slow} takes a tenth of the stall timeout.
   */
  private void assertNoStall(Predicate<SimulatedFileOperation> slow, Runnable task) {
    AtomicInteger operations = new AtomicInteger();
    AtomicBoolean stalled = new AtomicBoolean();
    disk.hangWhen(operation -> {
      if (slow.test(operation) && owner.lane().isOwner()) {
        operations.incrementAndGet();
        check();
        stalled.compareAndSet(false, owner.isStalled());
      }
      return false;
    });
    ReplicaManagerFixture.await(CompletableFuture.runAsync(task, owner.lane()));
    assertTrue(operations.get() >= OPERATIONS, () -> "slow operations: " + operations);
    assertFalse(stalled.get(), "the lane was reported as stalled");
  }

  private void check() {
    clock.advanceMs(CHECK_INTERVAL_MS);
    detectorLane.runOnce();
  }

  private static final class NeverCompletingApplier implements ReplicaStateChangeApplier {
    @Override
    public CompletionStage<ErrorCode> becomeLeaderOrFollower(LeaderAndIsrPartitionState state) {
      return new CompletableFuture<>();
    }

    @Override
    public CompletionStage<ErrorCode> stopReplica(
        TopicPartition topicPartition, int leaderEpoch, boolean delete) {
      return new CompletableFuture<>();
    }

    @Override
    public void updateTopicConfig(String topic, Map<String, String> topicConfig) {}
  }
}
