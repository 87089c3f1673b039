package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.AppendResult;
import io.castellan.server.kafka.log.CleanerBench;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.TopicLogs;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.FileOperation;
import io.castellan.server.simulation.files.FileOperation.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
class FailingDirectoriesTest {
  private static final TopicPartition ONE = new TopicPartition("one", 0);
  private static final TopicPartition OTHER = new TopicPartition("other", 0);

  @TempDir Path root;

  @Test
  void failedDirectoryGoesOfflineWhileOthersKeepServing() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    Path b = disk.root().resolve("b");
    try (RunningPartitions broker = new RunningPartitions(List.of(a, b), Map.of())) {
      broker.lead(ONE, 1);
      broker.lead(OTHER, 1);
      broker.assertServes(ONE, "1");
      broker.assertServes(OTHER, "2");
      Path failing = broker.find(ONE).logDirectory();
      disk.failWhen(
          FileOperation.below(failing).and(FileOperation.changes()), FaultyDisk.INPUT_OUTPUT_ERROR);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.append(ONE, "lost").error());
      RunningPartitions.await(
          () -> broker.find(ONE).role().error() == ErrorCode.KAFKA_STORAGE_ERROR);
      assertEquals(List.of(failing), broker.offline);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.lead(ONE, 2));
      broker.assertServes(OTHER, "3");
      disk.heal();
    }
    // After the disk is repaired, all acknowledged records are still there.
    try (RunningPartitions broker = new RunningPartitions(List.of(a, b), Map.of())) {
      broker.lead(ONE, 3);
      broker.lead(OTHER, 3);
      assertEquals(List.of("1"), broker.values(ONE));
      assertEquals(List.of("2", "3"), broker.values(OTHER));
    }
  }

  @Test
  void fullDiskRejectsProduceServesFetchAndRecovers() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    List<String> accepted = new ArrayList<>();
    try (RunningPartitions broker = new RunningPartitions(List.of(a), Map.of())) {
      broker.lead(ONE, 1);
      broker.assertServes(ONE, "first");
      accepted.add("first");
      disk.leaveRoom(100);
      for (int i = 0; i < 20; i++) {
        if (broker.append(ONE, "while full " + i).error() == ErrorCode.NONE) {
          accepted.add("while full " + i);
        }
      }
      assertTrue(accepted.size() < 4, "accepted: " + accepted);
      assertEquals(accepted, broker.values(ONE));
      assertTrue(broker.offline.isEmpty(), "the directory stays online");
      long writes = disk.count(FileOperation.of(Kind.WRITE, ".log"));
      assertTrue(writes < 10, "rejected appends must not reach the disk, writes: " + writes);
      disk.heal();
      RunningPartitions.await(() -> broker.append(ONE, "again").error() == ErrorCode.NONE);
      accepted.add("again");
      broker.assertServes(ONE, "last");
      accepted.add("last");
      assertEquals(accepted, broker.values(ONE));
    }
    try (RunningPartitions broker = new RunningPartitions(List.of(a), Map.of())) {
      broker.lead(ONE, 2);
      assertEquals(accepted, broker.values(ONE));
    }
  }

  @Test
  void fullDiskDoesNotTakeDirectoryOffline() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    try (RunningPartitions broker = new RunningPartitions(List.of(a), Map.of())) {
      broker.lead(ONE, 1);
      broker.assertServes(ONE, "first");
      disk.leaveRoom(0);
      assertEquals(ErrorCode.NONE, broker.lead(OTHER, 1), "an empty log needs no disk space");
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.append(OTHER, "refused").error());
      assertTrue(broker.offline.isEmpty());
      assertEquals(List.of("first"), broker.values(ONE));
      disk.heal();
      RunningPartitions.await(() -> broker.append(OTHER, "taken").error() == ErrorCode.NONE);
      assertEquals(List.of("taken"), broker.values(OTHER));
    }
  }

  @Test
  void stagedAppendFailsIfMaintenanceCommitHitsFullDisk() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    try (RunningPartitions broker = new RunningPartitions(List.of(a), Map.of())) {
      broker.lead(ONE, 1);
      broker.assertServes(ONE, "first");
      Lane lane = broker.find(ONE).lane();
      CountDownLatch gate = new CountDownLatch(1);
      lane.execute(() -> assertDoesNotThrow(() -> gate.await(20, TimeUnit.SECONDS)));
      CompletableFuture<AppendResult> lost = broker.send(ONE, "staged when upkeep comes");
      CompletableFuture<Void> upkeep = new CompletableFuture<>();
      lane.execute(
          () -> {
            broker.hosted(ONE).onUpkeep(log -> log.applyRetention(System.currentTimeMillis()));
            upkeep.complete(null);
          });
      disk.leaveRoom(10);
      gate.countDown();
      RunningPartitions.await(upkeep);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, RunningPartitions.await(lost).error());
      assertEquals(List.of("first"), broker.values(ONE));
      disk.heal();
    }
  }

  @Test
  void topicCreatedOnFullDiskIsServedOnceSpaceIsFreed() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    try (RunningPartitions broker = new RunningPartitions(List.of(a), Map.of())) {
      AtomicInteger reports = broker.roleRequests;
      disk.failWhen(FileOperation.of(Kind.CREATE_DIRECTORY), FaultyDisk.NO_SPACE);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.lead(ONE, 1));
      disk.heal();
      // The controller considers the replica offline and must be notified that it is back.
      RunningPartitions.await(() -> reports.get() == 1);
      RunningPartitions.await(() -> broker.partitions.table().find(ONE) != null);
      RunningPartitions.await(() -> broker.append(ONE, "first").error() == ErrorCode.NONE);
      assertEquals(List.of("first"), broker.values(ONE));
    }
  }

  @Test
  void shutdownAndRecoveryOnFullDiskKeepDirectoryOnline() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path a = disk.root().resolve("a");
    Map<String, String> small = Map.of("segment.bytes", "300");
    List<String> accepted = new ArrayList<>();
    RunningPartitions first = new RunningPartitions(List.of(a), small);
    first.lead(ONE, 1);
    for (int i = 0; i < 5; i++) {
      accepted.add(i + "x".repeat(200));
      first.assertServes(ONE, accepted.get(i));
    }
    disk.leaveRoom(0);
    first.close();
    assertEquals(List.of(), first.offline);
    assertFalse(Files.exists(a.resolve(".kafka_cleanshutdown")));

    disk.failWhen(FileOperation.of(Kind.WRITE, "index"), FaultyDisk.NO_SPACE);
    try (RunningPartitions broker = new RunningPartitions(List.of(a), small)) {
      assertEquals(1, broker.directories.online().size());
      broker.lead(ONE, 2);
      disk.heal();
      RunningPartitions.await(() -> broker.partitions.table().find(ONE) != null);
      assertEquals(accepted, broker.values(ONE));
      RunningPartitions.await(() -> broker.append(ONE, "more").error() == ErrorCode.NONE);
    }
    assertTrue(Files.exists(a.resolve(".kafka_cleanshutdown")));
  }

  /** An empty replacement log would become leader and truncate the other replicas. */
  @Test
  void doesNotRecreateLogWhileDirectoryIsOfflineSinceStartup() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    Path lost;
    try (RunningPartitions broker = new RunningPartitions(dirs, Map.of())) {
      broker.lead(ONE, 1);
      broker.lead(OTHER, 1);
      broker.assertServes(ONE, "1");
      broker.assertServes(OTHER, "2");
      lost = broker.find(ONE).logDirectory();
    }
    disk.failWhen(FileOperation.below(lost), FaultyDisk.INPUT_OUTPUT_ERROR);
    try (RunningPartitions broker = new RunningPartitions(dirs, Map.of())) {
      List<Integer> both = List.of(RunningPartitions.BROKER, 8);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.lead(ONE, 2));
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.decide(ONE, 8, 3, both, both));
      assertEquals(ErrorCode.NONE, broker.lead(OTHER, 2));
      assertEquals(ErrorCode.NONE, broker.lead(new TopicPartition("new", 0), 1));
      broker.assertServes(OTHER, "3");
    }
    disk.heal();
    try (RunningPartitions broker = new RunningPartitions(dirs, Map.of())) {
      broker.lead(ONE, 4);
      assertEquals(lost, broker.find(ONE).logDirectory());
      assertEquals(List.of("1"), broker.values(ONE));
    }
  }

  /** A roll writes the staged appends and then fails to create the next segment. */
  @Test
  void acknowledgesAppendsWrittenBeforeRollHitsFullDisk() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Map<String, String> small = Map.of("segment.bytes", "500");
    try (RunningPartitions broker =
        new RunningPartitions(List.of(disk.root().resolve("a")), small)) {
      broker.lead(ONE, 1);
      broker.assertServes(ONE, "first");
      CountDownLatch gate = new CountDownLatch(1);
      broker
          .find(ONE)
          .lane()
          .execute(() -> assertDoesNotThrow(() -> gate.await(20, TimeUnit.SECONDS)));
      List<CompletableFuture<AppendResult>> burst = new ArrayList<>();
      List<String> values = List.of("second", "third", "large".repeat(80));
      values.forEach(value -> burst.add(broker.send(ONE, value)));
      disk.failWhen(FileOperation.of(Kind.CREATE), FaultyDisk.NO_SPACE);
      gate.countDown();
      List<String> known = new ArrayList<>(List.of("first"));
      for (int i = 0; i < burst.size(); i++) {
        if (RunningPartitions.await(burst.get(i)).error() == ErrorCode.NONE) {
          known.add(values.get(i));
        }
      }
      assertEquals(List.of("first", "second", "third"), known);
      assertEquals(known, broker.values(ONE));
      assertEquals(3, broker.find(ONE).view().highWatermark());
      disk.heal();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void fullDirectoryDoesNotBlockCompactionInAnother(String full) throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    Map<String, String> small = Map.of("segment.bytes", "300");
    try (RunningPartitions broker = new RunningPartitions(dirs, small);
        Lane upkeep = lane("upkeep")) {
      upkeep.start();
      PartitionProxy healthy = null;
      for (TopicPartition partition : List.of(ONE, OTHER)) {
        broker.lead(partition, 1);
        for (int i = 0; i < 10; i++) {
          broker.assertServes(partition, "x".repeat(100));
        }
        PartitionProxy proxy = broker.find(partition);
        proxy.updateConfig(
            TopicLogs.with(Map.of("segment.bytes", "300", "cleanup.policy", "compact")));
        healthy = proxy.logDirectory().endsWith(full) ? healthy : proxy;
      }
      assertNotNull(healthy);
      LogView log = healthy.view();
      disk.failWhen(
          FileOperation.below(root.resolve(full))
              .and(FileOperation.of(Kind.WRITE, "offset-checkpoint.tmp")),
          FaultyDisk.NO_SPACE);
      try (Cleaner cleaner =
          new Cleaner(
              broker.logManager,
              broker.partitions.table(),
              upkeep,
              threads -> new LaneGroup("cleaner", threads, 100, Clock.SYSTEM, this::fail),
              directory -> {})) {
        cleaner.update(
            new Cleaner.Settings(
                1, 50, new CleanerBench.Share(1 << 20, 0.9, 1 << 16), Double.MAX_VALUE));
        PartitionProxy compacted = healthy;
        RunningPartitions.await(() -> compacted.view().sizeInBytes() < log.sizeInBytes());
      }
      disk.heal();
    }
  }

  /** The controller and truncating followers both wait for checkpoint writes. */
  @Test
  void slowSegmentFsyncDoesNotBlockPartitionDeletion() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    long never = Long.MAX_VALUE;
    try (RunningPartitions broker = new RunningPartitions(dirs, Map.of("segment.bytes", "300"));
        Lane lane = lane("upkeep");
        LaneGroup forces = new LaneGroup("force", 2, 100, Clock.SYSTEM, this::fail)) {
      lane.start();
      forces.start();
      broker.lead(ONE, 1);
      broker.lead(OTHER, 1);
      for (int i = 0; i < 5; i++) {
        broker.assertServes(ONE, "x".repeat(200));
      }
      Predicate<FileOperation> force =
          FileOperation.below(broker.find(ONE).logDirectory())
              .and(FileOperation.of(Kind.FORCE, ".log"));
      disk.hangWhen(force);
      new Upkeep(
              new Upkeep.Settings(never, never, never, 10, never, never, never),
              () -> never,
              broker.logManager,
              lane,
              forces)
          .start();
      RunningPartitions.await(() -> disk.count(force) > 0);
      assertEquals(
          ErrorCode.NONE, RunningPartitions.await(broker.partitions.stopReplica(OTHER, -2, true)));
      disk.heal();
    }
  }

  /** One unreadable block must not take the whole directory offline. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void readErrorTakesDirectoryOfflineOnlyIfWritesFailToo(boolean takesNothing) throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    List<Path> dirs = List.of(disk.root().resolve("a"), disk.root().resolve("b"));
    try (RunningPartitions broker = new RunningPartitions(dirs, Map.of())) {
      broker.lead(ONE, 1);
      broker.assertServes(ONE, "1");
      Path failing = broker.find(ONE).logDirectory();
      LogDirectory directory = broker.directories.online(failing);
      assertNotNull(directory);
      renewCheckpoints(broker, directory);
      disk.failWhen(
          FileOperation.below(failing)
              .and(operation -> takesNothing || operation.kind() == Kind.READ),
          FaultyDisk.INPUT_OUTPUT_ERROR);
      renewCheckpoints(broker, directory);
      assertEquals(
          List.of(),
          broker.offline,
          "unchanged checkpoints are not rewritten, so the failure is not detected yet");
      broker.find(ONE).onUnreadable();
      broker.onLaneOf(ONE, () -> {});
      renewCheckpoints(broker, directory);
      assertEquals(takesNothing ? List.of(failing) : List.of(), broker.offline);
      disk.heal();
    }
  }

  private static void renewCheckpoints(RunningPartitions broker, LogDirectory directory) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    broker.checkpoints.renew(directory, () -> done.complete(null), null);
    RunningPartitions.await(done);
  }

  private Lane lane(String name) {
    return new Lane(name, 100, Clock.SYSTEM, this::fail);
  }

  private void fail(Lane lane, Throwable broken) {
    throw new AssertionError(lane.name(), broken);
  }
}
