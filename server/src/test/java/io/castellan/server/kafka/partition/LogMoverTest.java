package io.castellan.server.kafka.partition;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.DeletionQueue;
import io.castellan.server.kafka.log.LogContents;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.MachineStart;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.simulation.files.CrashReplay;
import io.castellan.server.simulation.files.FaultyDisk;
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

class LogMoverTest {
  private static final TopicPartition ONE = new TopicPartition("one", 0);
  private static final Map<String, String> SMALL = Map.of("segment.bytes", "2000");

  @TempDir Path root;

  private List<Path> dirs(Path under) {
    return List.of(under.resolve("a"), under.resolve("b"));
  }

  private static Path otherThan(Path directory) {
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
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 1);
      for (int i = 0; i < 200; i++) {
        values.add("value " + i);
        broker.assertServes(ONE, "value " + i);
      }
      Path from = broker.find(ONE).logDirectory();
      to = otherThan(from);
      assertEquals(ErrorCode.NONE, broker.mover.move(ONE, to.toString()));
      for (int i = 200; i < 400; i++) {
        values.add("value " + i);
        broker.assertServes(ONE, "value " + i);
      }
      broker.awaitMoved(ONE, to);
      broker.assertServes(ONE, "after");
      values.add("after");
      assertEquals(values, broker.values(ONE));
      assertEquals(List.of("one-0"), names(to));
      assertTrue(
          names(from).get(0).endsWith("-delete"),
          () -> "the old log must be marked for deletion in " + from);
      assertTrue(Files.exists(to.resolve("one-0/partition.metadata")));
      assertEquals(
          ErrorCode.NONE,
          broker.mover.move(ONE, to.toString()),
          "moving to the current directory is a no-op");
      assertTrue(broker.mover.moves().isEmpty());
    }
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 2);
      assertEquals(to, broker.find(ONE).logDirectory());
      assertEquals(values, broker.values(ONE));
    }
  }

  @Test
  void movesLogThatStartsInsideBatch() {
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 1);
      broker.append(ONE, "a", "b", "c");
      CompletableFuture<ErrorCode> deleted = new CompletableFuture<>();
      broker.find(ONE).deleteRecords(2, 1000, (error, start) -> deleted.complete(error));
      assertEquals(ErrorCode.NONE, RunningPartitions.await(deleted));
      Path to = otherThan(broker.find(ONE).logDirectory());
      assertEquals(ErrorCode.NONE, broker.mover.move(ONE, to.toString()));
      broker.awaitMoved(ONE, to);
      LogView moved = broker.find(ONE).view();
      assertEquals(2, moved.logStartOffset());
      assertEquals(3, moved.highWatermark());
      broker.assertServes(ONE, "d");
    }
  }

  @Test
  void moveRespectsRateLimit() {
    try (RunningPartitions broker = new RunningPartitions(dirs(root), Map.of())) {
      broker.lead(ONE, 1);
      for (int i = 0; i < 30; i++) {
        broker.assertServes(ONE, i + "x".repeat(100_000));
      }
      Path to = otherThan(broker.find(ONE).logDirectory());
      broker.moveBytesPerSecond.set(1);
      assertEquals(ErrorCode.NONE, broker.mover.move(ONE, to.toString()));
      LogMove move = broker.mover.moves().iterator().next();
      RunningPartitions.await(() -> copied(move) > 0);
      broker.awaitMover(20);
      assertTrue(copied(move) < 2_000_000, () -> "bytes copied: " + copied(move));
      assertEquals(1, broker.mover.moves().size());
      broker.moveBytesPerSecond.set(Long.MAX_VALUE);
      broker.awaitMoved(ONE, to);
      assertEquals(30, broker.values(ONE).size());
    }
  }

  private static long copied(LogMove move) {
    LogView copy = move.view();
    return copy == null ? 0 : copy.sizeInBytes();
  }

  @Test
  void staleViewReadsFromNewLogAfterMove() {
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 1);
      broker.assertServes(ONE, "value");
      LogView before = broker.find(ONE).view();
      Path to = otherThan(broker.find(ONE).logDirectory());
      assertEquals(ErrorCode.NONE, broker.mover.move(ONE, to.toString()));
      broker.awaitMoved(ONE, to);
      assertEquals(List.of("value"), LogContents.values(before));
    }
  }

  @Test
  void rejectsUnknownDirectoryAndRemembersPreferredOne() {
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 1);
      String none = root.resolve("c").toString();
      assertEquals(ErrorCode.LOG_DIR_NOT_FOUND, broker.mover.move(ONE, none));
      assertEquals(ErrorCode.LOG_DIR_NOT_FOUND, broker.mover.move(ONE, "a"));
      TopicPartition later = new TopicPartition("later", 0);
      Path b = root.resolve("b");
      assertEquals(ErrorCode.REPLICA_NOT_AVAILABLE, broker.mover.move(later, b.toString()));
      broker.lead(later, 1);
      assertEquals(
          b,
          broker.find(later).logDirectory(),
          "the partition is created in the preferred directory");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void keepsLongerOfTwoDuplicateLogs(String name) throws Exception {
    Path stale = root.resolve("stale");
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 1);
      broker.assertServes(ONE, "first");
    }
    Path live = root.resolve(Files.exists(root.resolve("a/one-0")) ? "a" : "b");
    copy(live.resolve("one-0"), stale);
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 2);
      broker.assertServes(ONE, "second");
    }
    Path there = root.resolve(name);
    if (!there.equals(live)) {
      Files.move(live.resolve("one-0"), there.resolve("one-0"));
    }
    Files.move(stale, otherThan(there).resolve("one-0"));
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 3);
      assertEquals(there, broker.find(ONE).logDirectory());
      assertEquals(List.of("first", "second"), broker.values(ONE));
    }
  }

  /** Simulates a power loss between the two renames that complete a move. */
  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void ignoresTornTailWhenComparingDuplicateLogs(String name) throws Exception {
    leaveTwoLogs();
    Path torn = root.resolve(name).resolve("one-0/00000000000000000000.log");
    byte[] batch = Files.readAllBytes(torn);
    Files.write(torn, Arrays.copyOf(batch, batch.length - 1), StandardOpenOption.APPEND);
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 2);
      assertEquals(List.of("first"), broker.values(ONE));
      Path there = broker.find(ONE).logDirectory();
      assertFalse(Files.exists(otherThan(there).resolve("one-0")));
    }
  }

  /** A disk failed before its log could be deleted, and has come back. */
  @Test
  void divergingDuplicateLogsTakeOnlyTheirPartitionOffline() throws Exception {
    leaveTwoLogs();
    for (Path alone : dirs(root)) {
      try (RunningPartitions broker = new RunningPartitions(List.of(alone), SMALL)) {
        broker.lead(ONE, 2);
        broker.assertServes(ONE, "in " + alone);
      }
    }
    TopicPartition other = new TopicPartition("other", 0);
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(other, 1);
      broker.assertServes(other, "value");
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.lead(ONE, 3));
      assertEquals(List.of(), broker.offline);
    }
    for (Path directory : dirs(root)) {
      assertTrue(Files.exists(directory.resolve("one-0")));
      assertFalse(Files.exists(directory.resolve(".kafka_cleanshutdown")));
    }
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      assertEquals(
          ErrorCode.NONE, RunningPartitions.await(broker.partitions.stopReplica(ONE, -2, true)));
      for (Path directory : dirs(root)) {
        assertFalse(Files.exists(directory.resolve("one-0")));
      }
      broker.lead(ONE, 1);
      assertEquals(List.of(), broker.values(ONE));
    }
  }

  /** Creates the same log in both directories. */
  private void leaveTwoLogs() throws IOException {
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(ONE, 1);
      broker.assertServes(ONE, "first");
    }
    Path there = root.resolve(Files.exists(root.resolve("a/one-0")) ? "a" : "b");
    copy(there.resolve("one-0"), otherThan(there).resolve("one-0"));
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
    Path left = root.resolve("b").resolve("one-0." + "0123456789abcdef".repeat(2) + "-future");
    Files.createDirectories(left);
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      assertEquals(
          ErrorCode.NONE, RunningPartitions.await(broker.partitions.stopReplica(ONE, -2, true)));
      assertFalse(Files.exists(left));
    }
  }

  @Test
  void rejectsMoveIfFutureLogNameIsTooLong() {
    TopicPartition longest = new TopicPartition("t".repeat(249), 0);
    try (RunningPartitions broker = new RunningPartitions(dirs(root), SMALL)) {
      broker.lead(longest, 1);
      Path to = otherThan(broker.find(longest).logDirectory());
      assertEquals(ErrorCode.INVALID_TOPIC_EXCEPTION, broker.mover.move(longest, to.toString()));
      assertEquals(List.of(), broker.offline);
      broker.assertServes(longest, "value");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void moveResumesWithoutDataLossAfterCrashAtAnyPoint(boolean powerCut) throws Exception {
    long seed = Long.getLong("castellan.seed", System.nanoTime());
    int every = Integer.getInteger("castellan.crash.every", 12);
    Random random = new Random(seed);
    Path work = Files.createDirectory(root.resolve("work"));
    FaultyDisk disk = FaultyDisk.over(work);
    List<Integer> acknowledged = new ArrayList<>();
    List<String> values = new ArrayList<>();
    int begun = 0;
    try (RunningPartitions broker = new RunningPartitions(dirs(disk.root()), SMALL)) {
      broker.lead(ONE, 1);
      Path target = otherThan(broker.find(ONE).logDirectory());
      for (int i = 0; i < 60; i++) {
        if (i == 40) {
          broker.onLaneOf(ONE, () -> broker.hosted(ONE).log().flush());
          begun = disk.journal().now();
          broker.mover.move(ONE, target.toString());
        }
        broker.assertServes(ONE, "value " + i);
        values.add("value " + i);
        acknowledged.add(disk.journal().now());
      }
      broker.awaitMoved(ONE, target);
    }
    CrashReplay replay = new CrashReplay(disk.journal());
    int known = 0;
    for (int moment = begun; moment <= replay.end(); moment++) {
      while (known < acknowledged.size() && acknowledged.get(known) <= moment) {
        known++;
      }
      replay.advanceTo(moment);
      if (random.nextInt(every) > 0) {
        continue;
      }
      Path left = Files.createDirectory(root.resolve("left" + moment));
      if (powerCut) {
        replay.afterPowerCut(random.nextLong(), left);
        for (Path directory : dirs(left)) {
          Files.writeString(directory.resolve(MachineStart.MARK), "another start");
        }
      } else {
        replay.afterKill(left);
      }
      Path quick = FaultyDisk.over(left).root();
      try (RunningPartitions broker = new RunningPartitions(dirs(quick), SMALL)) {
        String at = "seed " + seed + " crash point " + moment;
        assertEquals(ErrorCode.NONE, broker.lead(ONE, 2), at);
        List<String> found = broker.values(ONE);
        int kept = powerCut ? 40 : known;
        assertTrue(found.size() >= kept && found.size() <= known + 1, () -> found + ", " + at);
        assertEquals(values.subList(0, found.size()), found, at);
        RunningPartitions.await(() -> broker.mover.moves().isEmpty());
        assertEquals(found, broker.values(ONE), at);
        broker.assertServes(ONE, "after");
        for (Path directory : dirs(left)) {
          assertFalse(names(directory).stream().anyMatch(name -> name.endsWith("-future")), at);
        }
      }
    }
  }

  /** A follower can truncate to a new leader's log during a long move. */
  @Test
  void futureLogIsTruncatedWithSourceLog() {
    try (RunningPartitions broker = new RunningPartitions(dirs(root), Map.of())) {
      for (int epoch = 1; epoch < 3; epoch++) {
        broker.lead(ONE, epoch);
        for (int i = 0; i < 15; i++) {
          broker.assertServes(ONE, epoch + "." + i + "x".repeat(100_000));
        }
      }
      List<String> values = broker.values(ONE);
      Partition partition = broker.find(ONE).partition();
      LogDirectory target =
          requireNonNull(broker.directories.online(otherThan(partition.logDirectory())));
      LogMove move = new LogMove(partition, target, null, partition.lane());
      broker.onLaneOf(
          ONE,
          () -> {
            PartitionLog log = partition.log();
            LogCopier copier = new LogCopier();
            PartitionLog copy =
                target.openFuture(
                    ONE, null, partition.config(), new DeletionQueue(), move::assertOwner, 0);
            move.opened(copy);
            copier.agree(move);
            copyAll(copier, move);
            log.truncateTo(28, 0);
            copier.copySome(move, 0);
            assertEquals(28, copy.logEndOffset());
            log.truncateTo(14, 0); // removes all of the second epoch and one earlier record
            log.becomeLeader(3);
            copier.copySome(move, 0);
            assertEquals(14, copy.logEndOffset());
            copyAll(copier, move);
            assertEquals(values.subList(0, 14), LogContents.values(copy.view()));
            copy.abandon();
          });
    }
  }

  private static void copyAll(LogCopier copier, LogMove move) {
    while (copier.copySome(move, 0) != LogCopier.NOTHING_LEFT) {}
  }
}
