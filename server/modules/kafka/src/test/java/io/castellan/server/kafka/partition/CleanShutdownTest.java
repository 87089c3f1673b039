package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Watchdog;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The shutdown of a directory with many logs, whose fsyncs overlap. */
class CleanShutdownTest {
  private static final String MARKER = ".kafka_cleanshutdown";
  private static final int LOGS = 40;

  private final Path root;
  private final FaultyDisk disk;
  private final ReplicaManagerFixture broker;

  CleanShutdownTest(@TempDir Path root) throws IOException {
    this.root = root;
    disk = FaultyDisk.over(Files.createDirectory(root.resolve("disk")));
    broker = new ReplicaManagerFixture(List.of(disk.root()), Map.of());
    for (int i = 0; i < LOGS; i++) {
      broker.becomeLeader(new TopicPartition("t", i), 1);
      broker.assertAppends(new TopicPartition("t", i), "first");
    }
    disk.clearOperations();
  }

  /**
   * The checkpoints and the marker let a start trust the files, so no power cut may change them.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void everyLogIsDurableBeforeTheFirstCheckpoint(long seed) throws IOException {
    Random random = new Random(seed);
    for (int step = 0; step < 4 * LOGS; step++) {
      TopicPartition id = new TopicPartition("t", random.nextInt(LOGS));
      switch (random.nextInt(5)) {
        case 0 -> broker.becomeLeader(id, 2 + step);
        case 1 -> broker.onLaneOf(id, () -> broker.hosted(id).log().flush());
        case 2 -> broker.onLaneOf(id, () -> broker.hosted(id).log().roll(0));
        default -> broker.assertAppends(id, "x".repeat(random.nextInt(6000)));
      }
    }
    Predicate<SimulatedFileOperation> checkpoint =
        SimulatedFileOperation.of(Kind.WRITE, "offset-checkpoint.tmp");
    disk.clearOperations();
    disk.hangWhen(checkpoint);
    CompletableFuture<Void> closed = CompletableFuture.runAsync(broker::close);
    Await.strictly(() -> disk.count(checkpoint) > 0);
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    replay.advanceTo(replay.end());
    disk.heal();
    closed.join();

    Path cut = Files.createDirectory(root.resolve("cut"));
    replay.afterPowerLoss(cut);
    for (int i = 0; i < LOGS; i++) {
      assertEquals(contents(root.resolve("disk/t-" + i)), contents(cut.resolve("t-" + i)));
    }
    assertFalse(Files.exists(cut.resolve(MARKER)));
    assertTrue(Files.exists(disk.root().resolve(MARKER)));
  }

  @Test
  void logsAreFsyncedTogetherAndOnce() {
    Predicate<SimulatedFileOperation> fsync = SimulatedFileOperation.of(Kind.FSYNC, ".log");
    disk.hangWhen(fsync);
    CompletableFuture<Void> closed = CompletableFuture.runAsync(broker::close);
    try {
      Await.strictly(() -> disk.count(fsync) >= 6);
    } finally {
      disk.heal();
    }
    closed.join();

    assertEquals(LOGS, disk.count(fsync));
  }

  /** The checkpoints and the marker describe the logs as they were closed. */
  @Test
  void stateChangesDuringTheShutdownTouchNoLog() throws IOException {
    Predicate<SimulatedFileOperation> fsync =
        SimulatedFileOperation.of(Kind.FSYNC, "t-0/00000000000000000000.log");
    TopicPartition first = new TopicPartition("t", 0);
    List<Integer> replicas = List.of(ReplicaManagerFixture.BROKER);
    disk.hangWhen(fsync);
    CompletableFuture<Void> closed = CompletableFuture.runAsync(broker::close);
    try {
      Await.strictly(() -> disk.count(fsync) > 0);
      broker.replicaManager.becomeLeaderOrFollower(
          new LeaderAndIsrPartitionState(
              first,
              ReplicaManagerFixture.TOPIC_ID,
              ReplicaManagerFixture.BROKER,
              77,
              replicas,
              replicas,
              0,
              false,
              Map.of()));
      broker.replicaManager.stopReplica(first, 78, true);
    } finally {
      disk.heal();
    }
    closed.join();

    assertEquals(
        contents(root.resolve("disk/t-1")).keySet(), contents(root.resolve("disk/t-0")).keySet());
    assertTrue(Files.exists(disk.root().resolve(MARKER)));
  }

  /** A lane that has closed its logs still runs its timers until the other lanes are done. */
  @Test
  void aLogThatAFullDiskRefusedIsNotRetriedDuringTheShutdown() {
    TopicPartition refused = new TopicPartition("refused", 0);
    StorageLane owner = broker.logManager.assigner().acquire(refused).owner();
    TopicPartition onOtherLane =
        IntStream.range(0, LOGS)
            .mapToObj(i -> new TopicPartition("t", i))
            .filter(id -> broker.find(id).lane() != owner.lane())
            .findFirst()
            .orElseThrow();
    Predicate<SimulatedFileOperation> create =
        SimulatedFileOperation.of(Kind.CREATE_DIRECTORY, "refused-0");
    disk.failWhen(create, FaultyDisk.NO_SPACE);
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.becomeLeader(refused, 1));
    Await.strictly(() -> disk.count(create) > 1);

    disk.hangWhen(SimulatedFileOperation.of(Kind.FSYNC, onOtherLane + "/00000000000000000000.log"));
    CompletableFuture<Void> closed = CompletableFuture.runAsync(broker::close);
    try {
      Await.strictly(() -> CompletableFuture.supplyAsync(owner::isClosed, owner.lane()).join());
      long attempts = disk.count(create);
      CompletableFuture<Void> retryDue = new CompletableFuture<>();
      Lane lane = owner.lane();
      lane.execute(
          () -> lane.schedule(LeaderAndIsrRetryQueue.RETRY_MS, () -> retryDue.complete(null)));
      ReplicaManagerFixture.await(retryDue);
      assertEquals(attempts, disk.count(create));
    } finally {
      disk.heal();
    }
    closed.join();
  }

  @Test
  void theWatchdogSeesTheFsyncsAndEachClosedLog() {
    Lane lane = broker.find(new TopicPartition("t", 0)).lane();
    Watchdog watchdog = new Watchdog();
    disk.hangWhen(SimulatedFileOperation.of(Kind.FSYNC, ".log"));
    CompletableFuture<Void> closed = CompletableFuture.runAsync(broker::close);
    long before;
    try {
      Await.strictly(
          () -> watchdog.check().stream().anyMatch(s -> s.thread().startsWith("log-close")));
      before = lane.progress();
    } finally {
      disk.heal();
    }
    closed.join();

    assertTrue(lane.progress() - before >= LOGS / 4);
  }

  @ParameterizedTest
  @ValueSource(strings = {".log", ".timeindex", ".snapshot", "epoch-checkpoint.tmp"})
  void oneFailedFsyncLeavesTheDirectoryUnclean(String file) {
    disk.failNth(LOGS, SimulatedFileOperation.of(Kind.FSYNC, file), FaultyDisk.INPUT_OUTPUT_ERROR);

    broker.close();

    assertFalse(Files.exists(disk.root().resolve(MARKER)));
  }

  private static Map<Path, ByteBuffer> contents(Path directory) throws IOException {
    Map<Path, ByteBuffer> contents = new TreeMap<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        contents.put(directory.relativize(file), ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    }
    return contents;
  }
}
