package io.castellan.server.kafka.partition.move;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FileDeletionQueue;
import io.castellan.server.kafka.log.HostCrashDetector;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogTestReader;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.partition.LogDirMove;
import io.castellan.server.kafka.partition.Partition;
import io.castellan.server.kafka.partition.ReplicaManagerFixture;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaAlterLogDirsManagerTest {
  private static final TopicPartition PARTITION = new TopicPartition("one", 0);
  private static final Map<String, String> SMALL_SEGMENTS = Map.of("segment.bytes", "2000");

  @TempDir Path root;

  private List<Path> dirs(Path parent) {
    return List.of(parent.resolve("a"), parent.resolve("b"));
  }

  private static Path otherDirectory(Path directory) {
    return directory.resolveSibling(directory.endsWith("a") ? "b" : "a");
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(Files::isDirectory)
          .map(file -> file.getFileName().toString())
          .sorted()
          .toList();
    }
  }

  @Test
  void movesLogDuringAppends() throws Exception {
    List<String> values = new ArrayList<>();
    Path to;
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 1);
      for (int i = 0; i < 200; i++) {
        values.add("value " + i);
        broker.assertAppends(PARTITION, "value " + i);
      }
      Path from = broker.find(PARTITION).logDirectory();
      to = otherDirectory(from);
      assertEquals(ErrorCode.NONE, broker.mover.move(PARTITION, to.toString()));
      for (int i = 200; i < 400; i++) {
        values.add("value " + i);
        broker.assertAppends(PARTITION, "value " + i);
      }
      broker.awaitMoved(PARTITION, to);
      broker.assertAppends(PARTITION, "after");
      values.add("after");
      assertEquals(values, broker.values(PARTITION));
      assertEquals(List.of("one-0"), names(to));
      assertTrue(
          names(from).get(0).endsWith("-delete"),
          () -> "the old log must be marked for deletion in " + from);
      assertTrue(Files.exists(to.resolve("one-0/partition.metadata")));
      assertEquals(
          ErrorCode.NONE,
          broker.mover.move(PARTITION, to.toString()),
          "moving to the current directory is a no-op");
      assertTrue(broker.mover.moves().isEmpty());
    }
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 2);
      assertEquals(to, broker.find(PARTITION).logDirectory());
      assertEquals(values, broker.values(PARTITION));
    }
  }

  @Test
  void movesLogWhoseStartOffsetIsInsideBatch() {
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 1);
      broker.append(PARTITION, "a", "b", "c");
      CompletableFuture<ErrorCode> deleted = new CompletableFuture<>();
      broker.find(PARTITION).deleteRecords(2, 1000, (error, start) -> deleted.complete(error));
      assertEquals(ErrorCode.NONE, ReplicaManagerFixture.await(deleted));
      Path to = otherDirectory(broker.find(PARTITION).logDirectory());
      assertEquals(ErrorCode.NONE, broker.mover.move(PARTITION, to.toString()));
      broker.awaitMoved(PARTITION, to);
      LogView moved = broker.find(PARTITION).view();
      assertEquals(2, moved.logStartOffset());
      assertEquals(3, moved.highWatermark());
      broker.assertAppends(PARTITION, "d");
    }
  }

  @Test
  void moveRespectsRateLimit() {
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), Map.of())) {
      broker.becomeLeader(PARTITION, 1);
      for (int i = 0; i < 30; i++) {
        broker.assertAppends(PARTITION, i + "x".repeat(100_000));
      }
      Path to = otherDirectory(broker.find(PARTITION).logDirectory());
      broker.moveBytesPerSecond.set(1);
      assertEquals(ErrorCode.NONE, broker.mover.move(PARTITION, to.toString()));
      LogDirMove move = broker.mover.moves().iterator().next();
      Await.strictly(() -> copied(move) > 0);
      broker.awaitMover(20);
      assertTrue(copied(move) < 2_000_000, () -> "bytes copied: " + copied(move));
      assertEquals(1, broker.mover.moves().size());
      broker.moveBytesPerSecond.set(Long.MAX_VALUE);
      broker.awaitMoved(PARTITION, to);
      assertEquals(30, broker.values(PARTITION).size());
    }
  }

  private static long copied(LogDirMove move) {
    LogView copy = move.view();
    return copy == null ? 0 : copy.sizeInBytes();
  }

  @Test
  void readerThatStartedBeforeLogDirMoveCanStillReadAfterMove() {
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "value");
      LogView before = broker.find(PARTITION).view();
      Path to = otherDirectory(broker.find(PARTITION).logDirectory());
      assertEquals(ErrorCode.NONE, broker.mover.move(PARTITION, to.toString()));
      broker.awaitMoved(PARTITION, to);
      assertEquals(List.of("value"), PartitionLogTestReader.values(before));
    }
  }

  @Test
  void rejectsMoveToUnknownLogDirAndCreatesNewPartitionInRequestedLogDir() {
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 1);
      String unknownDirectory = root.resolve("c").toString();
      assertEquals(ErrorCode.LOG_DIR_NOT_FOUND, broker.mover.move(PARTITION, unknownDirectory));
      assertEquals(ErrorCode.LOG_DIR_NOT_FOUND, broker.mover.move(PARTITION, "a"));
      TopicPartition later = new TopicPartition("later", 0);
      Path b = root.resolve("b");
      assertEquals(ErrorCode.REPLICA_NOT_AVAILABLE, broker.mover.move(later, b.toString()));
      broker.becomeLeader(later, 1);
      assertEquals(
          b,
          broker.find(later).logDirectory(),
          "the partition is created in the preferred directory");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void keepsLongerLogWhenPartitionExistsInTwoLogDirs(String name) throws Exception {
    Path stale = root.resolve("stale");
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "first");
    }
    Path live = root.resolve(Files.exists(root.resolve("a/one-0")) ? "a" : "b");
    copy(live.resolve("one-0"), stale);
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 2);
      broker.assertAppends(PARTITION, "second");
    }
    Path location = root.resolve(name);
    if (!location.equals(live)) {
      Files.move(live.resolve("one-0"), location.resolve("one-0"));
    }
    Files.move(stale, otherDirectory(location).resolve("one-0"));
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 3);
      assertEquals(location, broker.find(PARTITION).logDirectory());
      assertEquals(List.of("first", "second"), broker.values(PARTITION));
    }
  }

  /** Simulates a power loss between the two renames that complete a move. */
  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void tornBatchDoesNotMakeTwoCopiesOfLogCountAsDiverged(String name) throws Exception {
    createLogInBothDirectories();
    Path torn = root.resolve(name).resolve("one-0/00000000000000000000.log");
    byte[] batch = Files.readAllBytes(torn);
    Files.write(torn, Arrays.copyOf(batch, batch.length - 1), StandardOpenOption.APPEND);
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 2);
      assertEquals(List.of("first"), broker.values(PARTITION));
      Path location = broker.find(PARTITION).logDirectory();
      assertFalse(Files.exists(otherDirectory(location).resolve("one-0")));
    }
  }

  /**
   * A partition can have two diverging logs if a disk failed before its log could be deleted and
   * later came back.
   */
  @Test
  void divergingLogsInTwoLogDirsTakeOnlyThatPartitionOffline() throws Exception {
    createLogInBothDirectories();
    for (Path directory : dirs(root)) {
      try (ReplicaManagerFixture broker =
          new ReplicaManagerFixture(List.of(directory), SMALL_SEGMENTS)) {
        broker.becomeLeader(PARTITION, 2);
        broker.assertAppends(PARTITION, "in " + directory);
      }
    }
    TopicPartition other = new TopicPartition("other", 0);
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(other, 1);
      broker.assertAppends(other, "value");
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.becomeLeader(PARTITION, 3));
      assertEquals(List.of(), broker.offline);
    }
    for (Path directory : dirs(root)) {
      assertTrue(Files.exists(directory.resolve("one-0")));
      assertFalse(Files.exists(directory.resolve(".kafka_cleanshutdown")));
    }
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      assertEquals(
          ErrorCode.NONE,
          ReplicaManagerFixture.await(broker.replicaManager.stopReplica(PARTITION, -2, true)));
      for (Path directory : dirs(root)) {
        assertFalse(Files.exists(directory.resolve("one-0")));
      }
      broker.becomeLeader(PARTITION, 1);
      assertEquals(List.of(), broker.values(PARTITION));
    }
  }

  /** Creates the same log in both directories. */
  private void createLogInBothDirectories() throws IOException {
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 1);
      broker.assertAppends(PARTITION, "first");
    }
    Path location = root.resolve(Files.exists(root.resolve("a/one-0")) ? "a" : "b");
    copy(location.resolve("one-0"), otherDirectory(location).resolve("one-0"));
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectory(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  @Test
  void deletingTopicDeletesLeftoverFutureLog() throws Exception {
    Path futureLogDirectory =
        root.resolve("b").resolve("one-0." + "0123456789abcdef".repeat(2) + "-future");
    Files.createDirectories(futureLogDirectory);
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      assertEquals(
          ErrorCode.NONE,
          ReplicaManagerFixture.await(broker.replicaManager.stopReplica(PARTITION, -2, true)));
      assertFalse(Files.exists(futureLogDirectory));
    }
  }

  @Test
  void rejectsMoveIfFutureLogNameIsTooLong() {
    TopicPartition longest = new TopicPartition("t".repeat(249), 0);
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), SMALL_SEGMENTS)) {
      broker.becomeLeader(longest, 1);
      Path to = otherDirectory(broker.find(longest).logDirectory());
      assertEquals(ErrorCode.INVALID_TOPIC_EXCEPTION, broker.mover.move(longest, to.toString()));
      assertEquals(
          ErrorCode.INVALID_TOPIC_EXCEPTION,
          broker.mover.move(longest, broker.find(longest).logDirectory().toString()));
      assertEquals(List.of(), broker.offline);
      broker.assertAppends(longest, "value");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void moveResumesWithoutDataLossAfterCrashAtAnyPoint(boolean powerLoss) throws Exception {
    long seed = Long.getLong("castellan.seed", System.nanoTime());
    int sampleInterval = Integer.getInteger("castellan.crash.every", 12);
    Random random = new Random(seed);
    Path work = Files.createDirectory(root.resolve("work"));
    FaultyDisk disk = FaultyDisk.over(work);
    List<Integer> acknowledged = new ArrayList<>();
    List<String> values = new ArrayList<>();
    int firstCrashPoint = 0;
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(dirs(disk.root()), SMALL_SEGMENTS)) {
      broker.becomeLeader(PARTITION, 1);
      Path target = otherDirectory(broker.find(PARTITION).logDirectory());
      for (int i = 0; i < 60; i++) {
        if (i == 40) {
          broker.onLaneOf(PARTITION, () -> broker.hosted(PARTITION).log().flush());
          firstCrashPoint = disk.journal().now();
          broker.mover.move(PARTITION, target.toString());
        }
        broker.assertAppends(PARTITION, "value " + i);
        values.add("value " + i);
        acknowledged.add(disk.journal().now());
      }
      broker.awaitMoved(PARTITION, target);
    }
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    int acknowledgedCount = 0;
    for (int crashPoint = firstCrashPoint; crashPoint <= replay.end(); crashPoint++) {
      while (acknowledgedCount < acknowledged.size()
          && acknowledged.get(acknowledgedCount) <= crashPoint) {
        acknowledgedCount++;
      }
      replay.advanceTo(crashPoint);
      if (random.nextInt(sampleInterval) > 0) {
        continue;
      }
      Path crashedDirectory = Files.createDirectory(root.resolve("left" + crashPoint));
      if (powerLoss) {
        replay.afterPowerLoss(random.nextLong(), crashedDirectory);
        for (Path directory : dirs(crashedDirectory)) {
          Files.writeString(directory.resolve(HostCrashDetector.FILE), "another start");
        }
      } else {
        replay.afterKill(crashedDirectory);
      }
      Path fastDirectory = FaultyDisk.over(crashedDirectory).root();
      try (ReplicaManagerFixture broker =
          new ReplicaManagerFixture(dirs(fastDirectory), SMALL_SEGMENTS)) {
        String context = "seed " + seed + " crash point " + crashPoint;
        assertEquals(ErrorCode.NONE, broker.becomeLeader(PARTITION, 2), context);
        List<String> found = broker.values(PARTITION);
        int minRecords = powerLoss ? 40 : acknowledgedCount;
        assertTrue(
            found.size() >= minRecords && found.size() <= acknowledgedCount + 1,
            () -> found + ", " + context);
        assertEquals(values.subList(0, found.size()), found, context);
        Await.strictly(() -> broker.mover.moves().isEmpty());
        assertEquals(found, broker.values(PARTITION), context);
        broker.assertAppends(PARTITION, "after");
        for (Path directory : dirs(crashedDirectory)) {
          assertFalse(
              names(directory).stream().anyMatch(name -> name.endsWith("-future")), context);
        }
      }
    }
  }

  /**
   * The source log may be truncated during a long move, when a follower truncates to match a new
   * leader.
   */
  @Test
  void futureLogIsTruncatedWithSourceLog() {
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs(root), Map.of())) {
      for (int epoch = 1; epoch < 3; epoch++) {
        broker.becomeLeader(PARTITION, epoch);
        for (int i = 0; i < 15; i++) {
          broker.assertAppends(PARTITION, epoch + "." + i + "x".repeat(100_000));
        }
      }
      List<String> values = broker.values(PARTITION);
      Partition partition = broker.find(PARTITION).partition();
      LogDirectory target =
          requireNonNull(broker.directories.online(otherDirectory(partition.logDirectory())));
      LogDirMove move = new LogDirMove(partition, target, null, partition.lane());
      broker.onLaneOf(
          PARTITION,
          () -> {
            PartitionLog log = partition.log();
            FutureLogCopier copier = new FutureLogCopier();
            PartitionLog copy =
                target.openFuture(
                    PARTITION,
                    null,
                    partition.config(),
                    new FileDeletionQueue(),
                    move::assertOwner,
                    0);
            move.setFutureLog(copy);
            copier.truncateToSource(move);
            copyAll(copier, move);
            log.truncateTo(28, 0);
            copier.copyChunk(move, 0);
            assertEquals(28, copy.logEndOffset());
            // This truncation removes all records of the second leader epoch and one record of the
            // first.
            log.truncateTo(14, 0);
            log.becomeLeader(3);
            copier.copyChunk(move, 0);
            assertEquals(14, copy.logEndOffset());
            copyAll(copier, move);
            assertEquals(values.subList(0, 14), PartitionLogTestReader.values(copy.view()));
            copy.closeWithoutFlush();
          });
    }
  }

  private static void copyAll(FutureLogCopier copier, LogDirMove move) {
    while (copier.copyChunk(move, 0) != FutureLogCopier.CAUGHT_UP) {}
  }
}
