package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.FileDeletionQueue;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.SegmentFlushTask;
import io.castellan.server.kafka.log.cleaner.CleanableRange;
import io.castellan.server.kafka.log.cleaner.LogCleanerBuffers;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.partition.cleaner.CompactionTask;
import io.castellan.server.kafka.partition.cleaner.LogCleanerManager;
import io.castellan.server.kafka.partition.move.FutureLogCopier;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests operations that are in progress while a log is moved to another directory. */
class LogDirMoveConcurrencyTest {
  private static final TopicPartition PARTITION = new TopicPartition("one", 0);
  private static final long NOW = 1_700_000_000_000L;

  private final Path root;
  private ReplicaManagerFixture broker;
  private Partition partition;
  private Path target;

  LogDirMoveConcurrencyTest(@TempDir Path root) {
    this.root = root;
  }

  @BeforeEach
  void createMultiSegmentLog() {
    List<Path> dirs = List.of(root.resolve("a"), root.resolve("b"));
    broker = new ReplicaManagerFixture(dirs, Map.of("segment.bytes", "2000"));
    broker.becomeLeader(PARTITION, 1);
    for (int i = 0; i < 100; i++) {
      broker.assertAppends(PARTITION, "value " + i);
    }
    partition = broker.find(PARTITION).partition();
    target = root.resolve(partition.logDirectory().endsWith("a") ? "b" : "a");
  }

  @AfterEach
  void assertOnlineAndServing() {
    try (ReplicaManagerFixture closing = broker) {
      assertEquals(List.of(), closing.offline);
      assertEquals(target, closing.find(PARTITION).logDirectory());
      closing.assertAppends(PARTITION, "after");
      assertEquals(101, partition.view().logEndOffset());
    }
  }

  private void move() {
    assertEquals(ErrorCode.NONE, broker.mover.move(PARTITION, target.toString()));
    broker.awaitMoved(PARTITION, target);
  }

  private <T> T onLane(Supplier<T> work) {
    CompletableFuture<T> outcome = new CompletableFuture<>();
    partition
        .executor()
        .execute(() -> {
          try {
            outcome.complete(work.get());
          } catch (RuntimeException | Error failed) {
            outcome.completeExceptionally(failed);
          }
        });
    return ReplicaManagerFixture.await(outcome);
  }

  @Test
  void flushOfOldLogAfterMoveDoesNotTakeDirectoryOffline() {
    PartitionLog oldLog = partition.log();
    SegmentFlushTask task = onLane(oldLog::pendingFlush);
    assertNotNull(task);
    move();
    LogMaintenanceScheduler.flush(partition, oldLog, task);
    assertTrue(onLane(() -> true), "the lane has processed the flush result");
  }

  @Test
  void movingLogToAnotherLogDirAbortsRunningCompaction() {
    AtomicBoolean moved = new AtomicBoolean();
    LogCleanerBuffers resources =
        new LogCleanerBuffers(
            new LogCleanerBuffers.Limits(1 << 20, 0.9, 1000),
            bytes -> {
              if (moved.compareAndSet(false, true)) {
                move();
              }
            },
            () -> false);
    CleanableRange range = CleanableRange.of(partition.view(), partition.config(), NOW);
    CompletableFuture<CompactionTask.Outcome> outcome = new CompletableFuture<>();
    try (Lane lane =
        new Lane(
            "cleaner", 10, Clock.SYSTEM, (any, error) -> outcome.completeExceptionally(error))) {
      lane.start();
      CompactionTask task =
          new CompactionTask(
              lane,
              new LogCleanerManager.LogToClean(partition, range),
              resources,
              broker.logManager,
              outcome::complete);
      lane.execute(task::start);
      assertEquals(CompactionTask.Outcome.ABORTED, ReplicaManagerFixture.await(outcome));
    }
    assertTrue(moved.get());
  }

  @Test
  void logStartOffsetAdvancedDuringMoveIsKeptInNewDirectory() {
    LogDirectory directory = broker.directories.online(target);
    assertNotNull(directory);
    LogDirMove move = new LogDirMove(partition, directory, null, partition.lane());
    CompletableFuture<FutureLogPromotion.Outcome> outcome = new CompletableFuture<>();
    long start =
        onLane(() -> {
          FutureLogCopier copier = new FutureLogCopier();
          move.setFutureLog(
              directory.openFuture(
                  PARTITION,
                  null,
                  partition.config(),
                  new FileDeletionQueue(),
                  move::assertOwner,
                  NOW));
          copier.truncateToSource(move);
          while (copier.copyChunk(move, NOW) != FutureLogCopier.CAUGHT_UP) {}
          List<Long> bases =
              partition.view().segmentOffsetsBefore(-1, 100, FetchIsolation.LOG_END, 0);
          long base = bases.get(bases.size() / 2);
          partition
              .delayedDeleteRecords()
              .deleteRecords(base, 0, (error, lowWatermark) -> assertEquals(ErrorCode.NONE, error));
          assertEquals(
              -1,
              partition.log().checkpointOffsets().logStartOffset(),
              "the first segment's name implies the log start offset");
          FutureLogPromotion.start(broker.logManager, move, () -> true, outcome::complete);
          return base;
        });
    assertTrue(ReplicaManagerFixture.await(outcome).promoted());
    assertTrue(start > 0);
    assertEquals(start, partition.view().logStartOffset());
  }
}
