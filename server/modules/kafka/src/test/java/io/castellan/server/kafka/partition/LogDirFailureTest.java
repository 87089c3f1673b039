package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogConfigFixtures;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.cleaner.LogCleanerBuffers;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.partition.cleaner.LogCleaner;
import io.castellan.server.kafka.partition.move.FutureLogCopier;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import io.castellan.server.storage.StorageException;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests partitions whose disk fails or fills up. */
class LogDirFailureTest {
  private static final TopicPartition PARTITION = new TopicPartition("one", 0);
  private static final TopicPartition OTHER = new TopicPartition("other", 0);

  @TempDir Path root;

  @Test
  void failedDirectoryGoesOfflineWhileOthersKeepServing() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    Path b = disk.root().resolve("b");
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(a, b), Map.of())) {
      broker.becomeLeader(PARTITION, 1);
      broker.becomeLeader(OTHER, 1);
      broker.assertAppends(PARTITION, "1");
      broker.assertAppends(OTHER, "2");
      Path failing = broker.find(PARTITION).logDirectory();
      disk.failWhen(
          SimulatedFileOperation.below(failing).and(SimulatedFileOperation.changes()),
          FaultyDisk.INPUT_OUTPUT_ERROR);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.append(PARTITION, "lost").error());
      Await.strictly(() -> broker.find(PARTITION).role().error() == ErrorCode.KAFKA_STORAGE_ERROR);
      assertEquals(List.of(failing), broker.offline);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.becomeLeader(PARTITION, 2));
      broker.assertAppends(OTHER, "3");
      disk.heal();
    }
    // After the disk is repaired, all acknowledged records are still there.
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(a, b), Map.of())) {
      broker.becomeLeader(PARTITION, 3);
      broker.becomeLeader(OTHER, 3);
      assertEquals(List.of("1"), broker.values(PARTITION));
      assertEquals(List.of("2", "3"), broker.values(OTHER));
    }
  }

  @Test
  void fullDiskRejectsProduceServesFetchAndRecovers() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    List<String> accepted = new ArrayList<>();
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(a), Map.of())) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "first");
      accepted.add("first");
      disk.setFreeSpace(100);
      for (int i = 0; i < 20; i++) {
        if (broker.append(PARTITION, "while full " + i).error() == ErrorCode.NONE) {
          accepted.add("while full " + i);
        }
      }
      assertTrue(accepted.size() < 4, "accepted: " + accepted);
      assertEquals(accepted, broker.values(PARTITION));
      assertTrue(broker.offline.isEmpty(), "the directory stays online");
      long writes = disk.count(SimulatedFileOperation.of(Kind.WRITE, ".log"));
      assertTrue(writes < 10, "rejected appends must not reach the disk, writes: " + writes);
      disk.heal();
      Await.strictly(() -> broker.append(PARTITION, "again").error() == ErrorCode.NONE);
      accepted.add("again");
      broker.assertAppends(PARTITION, "last");
      accepted.add("last");
      assertEquals(accepted, broker.values(PARTITION));
    }
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(a), Map.of())) {
      broker.becomeLeader(PARTITION, 2);
      assertEquals(accepted, broker.values(PARTITION));
    }
  }

  @Test
  void fullDiskDoesNotTakeDirectoryOffline() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(a), Map.of())) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "first");
      disk.setFreeSpace(0);
      assertEquals(
          ErrorCode.NONE, broker.becomeLeader(OTHER, 1), "an empty log needs no disk space");
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.append(OTHER, "refused").error());
      assertTrue(broker.offline.isEmpty());
      assertEquals(List.of("first"), broker.values(PARTITION));
      disk.heal();
      Await.strictly(() -> broker.append(OTHER, "taken").error() == ErrorCode.NONE);
      assertEquals(List.of("taken"), broker.values(OTHER));
    }
  }

  @Test
  void bufferedAppendFailsWithStorageErrorIfDiskFillsBeforeItIsWritten() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(a), Map.of())) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "first");
      Lane lane = broker.find(PARTITION).lane();
      CountDownLatch gate = new CountDownLatch(1);
      lane.execute(() -> assertDoesNotThrow(() -> gate.await(20, TimeUnit.SECONDS)));
      CompletableFuture<LogAppendResult> lost = broker.send(PARTITION, "staged when upkeep comes");
      CompletableFuture<Void> maintenance = new CompletableFuture<>();
      lane.execute(() -> {
        broker.hosted(PARTITION).runMaintenance(log -> log.applyRetention(0));
        maintenance.complete(null);
      });
      disk.setFreeSpace(10);
      gate.countDown();
      ReplicaManagerFixture.await(maintenance);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, ReplicaManagerFixture.await(lost).error());
      assertEquals(List.of("first"), broker.values(PARTITION));
      disk.heal();
    }
  }

  @Test
  void topicCreatedOnFullDiskIsServedOnceSpaceIsFreed() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(a), Map.of())) {
      AtomicInteger reports = broker.leaderAndIsrRequests;
      disk.failWhen(SimulatedFileOperation.of(Kind.CREATE_DIRECTORY), FaultyDisk.NO_SPACE);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.becomeLeader(PARTITION, 1));
      disk.heal();
      // The controller considers the replica offline and must be notified that it is back.
      Await.strictly(() -> reports.get() == 1);
      Await.strictly(() -> broker.replicaManager.registry().find(PARTITION) != null);
      Await.strictly(() -> broker.append(PARTITION, "first").error() == ErrorCode.NONE);
      assertEquals(List.of("first"), broker.values(PARTITION));
    }
  }

  @Test
  void shutdownAndRecoveryOnFullDiskKeepDirectoryOnline() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    Map<String, String> smallSegments = Map.of("segment.bytes", "300");
    List<String> accepted = new ArrayList<>();
    ReplicaManagerFixture first = new ReplicaManagerFixture(List.of(a), smallSegments);
    first.becomeLeader(PARTITION, 1);
    for (int i = 0; i < 5; i++) {
      accepted.add(i + "x".repeat(200));
      first.assertAppends(PARTITION, accepted.get(i));
    }
    disk.setFreeSpace(0);
    first.close();
    assertEquals(List.of(), first.offline);
    assertFalse(Files.exists(a.resolve(".kafka_cleanshutdown")));

    disk.failWhen(SimulatedFileOperation.of(Kind.WRITE, "index"), FaultyDisk.NO_SPACE);
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(a), smallSegments)) {
      assertEquals(1, broker.directories.online().size());
      broker.becomeLeader(PARTITION, 2);
      disk.heal();
      Await.strictly(() -> broker.replicaManager.registry().find(PARTITION) != null);
      assertEquals(accepted, broker.values(PARTITION));
      Await.strictly(() -> broker.append(PARTITION, "more").error() == ErrorCode.NONE);
    }
    assertTrue(Files.exists(a.resolve(".kafka_cleanshutdown")));
  }

  /**
   * The missing log may be in the offline directory. An empty replacement could become leader and
   * make the other replicas truncate their logs.
   */
  @Test
  void doesNotRecreateMissingLogIfLogDirectoryWasOfflineAtStartup() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    Path lost;
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, Map.of())) {
      broker.becomeLeader(PARTITION, 1);
      broker.becomeLeader(OTHER, 1);
      broker.assertAppends(PARTITION, "1");
      broker.assertAppends(OTHER, "2");
      lost = broker.find(PARTITION).logDirectory();
    }
    disk.failWhen(SimulatedFileOperation.below(lost), FaultyDisk.INPUT_OUTPUT_ERROR);
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, Map.of())) {
      List<Integer> both = List.of(ReplicaManagerFixture.BROKER, 8);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.becomeLeader(PARTITION, 2));
      assertEquals(
          ErrorCode.KAFKA_STORAGE_ERROR, broker.applyLeaderAndIsr(PARTITION, 8, 3, both, both));
      assertEquals(ErrorCode.NONE, broker.becomeLeader(OTHER, 2));
      assertEquals(ErrorCode.NONE, broker.becomeLeader(new TopicPartition("new", 0), 1));
      broker.assertAppends(OTHER, "3");
    }
    disk.heal();
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, Map.of())) {
      broker.becomeLeader(PARTITION, 4);
      assertEquals(lost, broker.find(PARTITION).logDirectory());
      assertEquals(List.of("1"), broker.values(PARTITION));
    }
  }

  /**
   * In this test, a segment roll writes the buffered appends and then fails to create the next
   * segment because the disk is full.
   */
  @Test
  void appendsWrittenBeforeFailedSegmentRollAreAcknowledged() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Map<String, String> smallSegments = Map.of("segment.bytes", "500");
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(disk.root().resolve("a")), smallSegments)) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "first");
      CountDownLatch gate = new CountDownLatch(1);
      broker
          .find(PARTITION)
          .lane()
          .execute(() -> assertDoesNotThrow(() -> gate.await(20, TimeUnit.SECONDS)));
      List<CompletableFuture<LogAppendResult>> burst = new ArrayList<>();
      List<String> values = List.of("second", "third", "large".repeat(80));
      values.forEach(value -> burst.add(broker.send(PARTITION, value)));
      disk.failWhen(SimulatedFileOperation.of(Kind.CREATE), FaultyDisk.NO_SPACE);
      gate.countDown();
      List<String> acknowledged = new ArrayList<>(List.of("first"));
      for (int i = 0; i < burst.size(); i++) {
        if (ReplicaManagerFixture.await(burst.get(i)).error() == ErrorCode.NONE) {
          acknowledged.add(values.get(i));
        }
      }
      assertEquals(List.of("first", "second", "third"), acknowledged);
      assertEquals(acknowledged, broker.values(PARTITION));
      assertEquals(3, broker.find(PARTITION).view().highWatermark());
      disk.heal();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void fullDirectoryDoesNotBlockCompactionInAnother(String fullDirectory) throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    Map<String, String> smallSegments = Map.of("segment.bytes", "300");
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, smallSegments);
        Lane maintenance = lane("upkeep")) {
      maintenance.start();
      PartitionHandle healthy = null;
      for (TopicPartition partition : List.of(PARTITION, OTHER)) {
        broker.becomeLeader(partition, 1);
        for (int i = 0; i < 10; i++) {
          broker.assertAppends(partition, "x".repeat(100));
        }
        PartitionHandle handle = broker.find(partition);
        handle.updateConfig(
            LogConfigFixtures.with(Map.of("segment.bytes", "300", "cleanup.policy", "compact")));
        healthy = handle.logDirectory().endsWith(fullDirectory) ? healthy : handle;
      }
      assertNotNull(healthy);
      LogView log = healthy.view();
      disk.failWhen(
          SimulatedFileOperation.below(root.resolve(fullDirectory))
              .and(SimulatedFileOperation.of(Kind.WRITE, "offset-checkpoint.tmp")),
          FaultyDisk.NO_SPACE);
      try (LogCleaner cleaner =
          new LogCleaner(
              broker.logManager,
              broker.replicaManager.registry(),
              maintenance,
              threads -> new LaneGroup("cleaner", threads, 100, Clock.SYSTEM, this::fail),
              directory -> {})) {
        cleaner.update(
            new LogCleaner.Config(
                1, 50, new LogCleanerBuffers.Limits(1 << 20, 0.9, 1 << 16), Double.MAX_VALUE));
        PartitionHandle compacted = healthy;
        Await.strictly(() -> compacted.view().sizeInBytes() < log.sizeInBytes());
      }
      disk.heal();
    }
  }

  /**
   * A slow segment fsync must not delay checkpoint writes. StopReplica requests wait for these
   * writes, and so do followers that have truncated their log.
   */
  @Test
  void slowSegmentFsyncDoesNotBlockPartitionDeletion() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    long never = Long.MAX_VALUE;
    try (ReplicaManagerFixture broker =
            new ReplicaManagerFixture(dirs, Map.of("segment.bytes", "300"));
        Lane lane = lane("upkeep");
        LaneGroup flushLanes = new LaneGroup("force", 2, 100, Clock.SYSTEM, this::fail)) {
      lane.start();
      flushLanes.start();
      broker.becomeLeader(PARTITION, 1);
      broker.becomeLeader(OTHER, 1);
      for (int i = 0; i < 5; i++) {
        broker.assertAppends(PARTITION, "x".repeat(200));
      }
      Predicate<SimulatedFileOperation> segmentFsync =
          SimulatedFileOperation.below(broker.find(PARTITION).logDirectory())
              .and(SimulatedFileOperation.of(Kind.FSYNC, ".log"));
      disk.hangWhen(segmentFsync);
      new LogMaintenanceScheduler(
              new LogMaintenanceScheduler.Config(never, never, never, 10, never, never, never),
              () -> never,
              broker.logManager,
              lane,
              flushLanes)
          .start();
      Await.strictly(() -> disk.count(segmentFsync) > 0);
      assertEquals(
          ErrorCode.NONE,
          ReplicaManagerFixture.await(broker.replicaManager.stopReplica(OTHER, -2, true)));
      disk.heal();
    }
  }

  /** One unreadable block must not take the whole directory offline. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void readErrorTakesDirectoryOfflineOnlyIfWritesFailToo(boolean writesFail) throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, Map.of())) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "1");
      Path failing = broker.find(PARTITION).logDirectory();
      LogDirectory directory = broker.directories.online(failing);
      assertNotNull(directory);
      refreshCheckpoints(broker, directory);
      disk.failWhen(
          SimulatedFileOperation.below(failing)
              .and(operation -> writesFail || operation.kind() == Kind.READ),
          FaultyDisk.INPUT_OUTPUT_ERROR);
      refreshCheckpoints(broker, directory);
      assertEquals(
          List.of(),
          broker.offline,
          "unchanged checkpoints are not rewritten, so the failure is not detected yet");
      broker.find(PARTITION).onReadFailure();
      broker.onLaneOf(PARTITION, () -> {});
      refreshCheckpoints(broker, directory);
      assertEquals(writesFail ? List.of(failing) : List.of(), broker.offline);
      disk.heal();
    }
  }

  private static void refreshCheckpoints(ReplicaManagerFixture broker, LogDirectory directory) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    broker.logManager.refreshCheckpoints(directory, () -> done.complete(null), null);
    ReplicaManagerFixture.await(done);
  }

  @Test
  void compactionContinuesInOtherLogDirectoryWhileOneDiskHangs() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    TopicConfig compact =
        LogConfigFixtures.with(Map.of("segment.bytes", "300", "cleanup.policy", "compact"));
    Lane maintenance = lane("maintenance");
    try (ReplicaManagerFixture broker =
            new ReplicaManagerFixture(dirs, Map.of("segment.bytes", "300"));
        LogCleaner cleaner =
            new LogCleaner(
                broker.logManager,
                broker.replicaManager.registry(),
                maintenance,
                threads -> new LaneGroup("cleaner", threads, 100, Clock.SYSTEM, this::fail),
                directory -> {});
        maintenance) {
      maintenance.start();
      for (TopicPartition partition : List.of(PARTITION, OTHER)) {
        broker.becomeLeader(partition, 1);
        for (int i = 0; i < 10; i++) {
          broker.assertAppends(partition, "x".repeat(100));
        }
      }
      PartitionHandle stalled = broker.find(PARTITION);
      PartitionHandle healthy = broker.find(OTHER);
      long bytes = healthy.view().sizeInBytes();
      Predicate<SimulatedFileOperation> fsync =
          SimulatedFileOperation.below(stalled.logDirectory())
              .and(SimulatedFileOperation.of(Kind.FSYNC, ".log"));
      try {
        disk.clearOperations();
        disk.hangWhen(fsync);
        stalled.updateConfig(compact);
        cleaner.update(
            new LogCleaner.Config(
                1, 50, new LogCleanerBuffers.Limits(1 << 20, 0.9, 1 << 16), Double.MAX_VALUE));
        Await.strictly(() -> disk.count(fsync) > 0);
        // While a compaction is blocked, the cleaner must trigger checkpoint writes to the same
        // disk. Those writes let the broker detect a stalled disk.
        LogDirectory directory =
            Objects.requireNonNull(broker.directories.online(stalled.logDirectory()));
        refreshCheckpoints(broker, directory);
        disk.clearOperations();
        cleaner.probeDisksEvery(10);
        Await.strictly(() -> {
          refreshCheckpoints(broker, directory);
          return disk.count(SimulatedFileOperation.of(Kind.RENAME, "replication-offset-checkpoint"))
              > 0;
        });
        healthy.updateConfig(compact);
        maintenance.execute(() -> cleaner.onStalledLanesChanged(1));
        Await.strictly(() -> healthy.view().sizeInBytes() < bytes);
      } finally {
        disk.heal();
      }
      Await.strictly(() -> stalled.view().sizeInBytes() < bytes);
    }
  }

  @Test
  void blockedCleanerThreadDoesNotKeepOtherDirectorysLogInProgress() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    Map<String, String> delete = Map.of("segment.bytes", "300");
    TopicConfig compact =
        LogConfigFixtures.with(Map.of("segment.bytes", "300", "cleanup.policy", "compact"));
    Lane maintenance = lane("maintenance");
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, delete);
        LogCleaner cleaner =
            new LogCleaner(
                broker.logManager,
                broker.replicaManager.registry(),
                maintenance,
                threads -> new LaneGroup("cleaner", threads, 100, Clock.SYSTEM, this::fail),
                directory -> {});
        maintenance) {
      maintenance.start();
      for (TopicPartition partition : List.of(PARTITION, OTHER)) {
        broker.becomeLeader(partition, 1);
        appendSegments(broker, partition);
        broker.find(partition).updateConfig(compact);
        broker.onLaneOf(partition, () -> {});
      }
      // The logs are equally dirty, so the first cleaner thread takes the first one.
      List<PartitionHandle> logs = broker.replicaManager.registry().all().toList();
      PartitionHandle stalled = logs.get(0);
      PartitionHandle healthy = logs.get(1);
      try {
        disk.hangWhen(
            SimulatedFileOperation.below(stalled.logDirectory())
                .and(SimulatedFileOperation.of(Kind.FSYNC, ".log")));
        cleaner.update(
            new LogCleaner.Config(
                2, 50, new LogCleanerBuffers.Limits(1 << 20, 0.9, 1 << 16), Double.MAX_VALUE));
        Await.strictly(() -> healthy.view().cleanerOffset() > 0);
        long cleanedUntil = healthy.view().cleanerOffset();
        maintenance.execute(() -> cleaner.onStalledLanesChanged(1));

        // A compacted topic would reject these records, because they have no keys.
        healthy.updateConfig(LogConfigFixtures.with(delete));
        appendSegments(broker, healthy.topicPartition());
        healthy.updateConfig(compact);
        Await.strictly(() -> healthy.view().cleanerOffset() > cleanedUntil);
      } finally {
        disk.heal();
      }
      Await.strictly(() -> stalled.view().cleanerOffset() > 0);
    }
  }

  private static void appendSegments(ReplicaManagerFixture broker, TopicPartition partition) {
    for (int i = 0; i < 10; i++) {
      broker.assertAppends(partition, "x".repeat(100));
    }
  }

  @Test
  void moveKeepsOldLogIfTargetDirectoryFailsRightAfterSwap() {
    List<Path> dirs = List.of(root.resolve("a"), root.resolve("b"));
    Path source;
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, Map.of())) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "acknowledged");
      Partition partition = broker.find(PARTITION).partition();
      Lane sourceLane = partition.lane();
      source = partition.logDirectory();
      LogDirectory target =
          Objects.requireNonNull(broker.directories.online(dirs.get(1 - dirs.indexOf(source))));
      Runnable failAfterSwap =
          () -> {
            Await.strictly(() -> partition.logDirectory().equals(target.path()));
            broker.logManager.onDiskFailure(
                target, StorageException.failed("write", target.path(), new IOException("EIO")));
          };
      CompletableFuture<FutureLogPromotion.Outcome> outcome = new CompletableFuture<>();
      partition
          .executor()
          .execute(() -> {
            LogDirMove move = new LogDirMove(partition, target, null, sourceLane);
            move.setFutureLog(
                target.openFuture(
                    PARTITION, null, partition.config(), move.deletions(), () -> {}, 0));
            FutureLogCopier copier = new FutureLogCopier();
            copier.truncateToSource(move);
            while (copier.copyChunk(move, 0) != FutureLogCopier.CAUGHT_UP) {}
            // This task precedes the deletion of the old log on the same lane.
            sourceLane.execute(failAfterSwap);
            FutureLogPromotion.start(broker.logManager, move, () -> true, outcome::complete);
          });
      assertTrue(ReplicaManagerFixture.await(outcome).promoted());
      assertTrue(partition.isOffline());
    }
    try (ReplicaManagerFixture restarted = new ReplicaManagerFixture(List.of(source), Map.of())) {
      restarted.becomeLeader(PARTITION, 2);
      assertEquals(List.of("acknowledged"), restarted.values(PARTITION));
    }
  }

  private Lane lane(String name) {
    return new Lane(name, 100, Clock.SYSTEM, this::fail);
  }

  private void fail(Lane lane, Throwable error) {
    throw new AssertionError(lane.name(), error);
  }
}
