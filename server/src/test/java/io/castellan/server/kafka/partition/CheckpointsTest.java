package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.FileOperation;
import io.castellan.server.simulation.files.FileOperation.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointsTest {
  private static final TopicPartition ONE = new TopicPartition("one", 0);
  private static final int DELETED = -2;

  @TempDir Path root;

  private RunningPartitions start(Path... directories) {
    return new RunningPartitions(List.of(directories), Map.of());
  }

  /** Creates a log whose checkpointed log start offset is 3. */
  private void leaveLogThatBeginsLater(Path directory) throws IOException {
    try (RunningPartitions broker = start(directory)) {
      broker.lead(ONE, 1);
      for (int i = 0; i < 5; i++) {
        broker.assertServes(ONE, "old " + i);
      }
      CompletableFuture<ErrorCode> deleted = new CompletableFuture<>();
      broker.find(ONE).deleteRecords(3, 1000, (error, start) -> deleted.complete(error));
      assertEquals(ErrorCode.NONE, RunningPartitions.await(deleted));
    }
    assertEquals("0\n1\none 0 3\n", read(directory, "log-start-offset-checkpoint"));
  }

  private static String read(Path directory, String checkpoint) throws IOException {
    return Files.readString(directory.resolve(checkpoint));
  }

  @Test
  void recreatedTopicLosesNoRecordsAfterCrash() throws Exception {
    leaveLogThatBeginsLater(root);
    for (List<String> values : List.of(List.of("1"), List.of("1", "2", "3", "4", "5"))) {
      RunningPartitions broker = start(root);
      broker.lead(ONE, 2);
      assertEquals(
          ErrorCode.NONE,
          RunningPartitions.await(broker.partitions.stopReplica(ONE, DELETED, true)));
      broker.lead(ONE, 1);
      values.forEach(value -> broker.assertServes(ONE, value));
      broker.kill();
      try (RunningPartitions next = start(root)) {
        next.lead(ONE, 2);
        assertEquals(values, next.values(ONE));
      }
      Files.delete(root.resolve(".kafka_cleanshutdown"));
      Files.writeString(root.resolve("log-start-offset-checkpoint"), "0\n1\none 0 3\n");
    }
  }

  /** Simulates a crash between the deletion of a log and the next checkpoint write. */
  private void leaveCheckpointsOfALogThatIsGone() throws IOException {
    leaveLogThatBeginsLater(root);
    Files.move(root.resolve("one-0"), root.resolve("one-0." + "0".repeat(32) + "-delete"));
  }

  @Test
  void startupRemovesCheckpointEntriesOfDeletedLog() throws Exception {
    leaveCheckpointsOfALogThatIsGone();
    try (RunningPartitions broker = start(root)) {
      for (String checkpoint : List.of("log-start", "recovery-point", "replication")) {
        assertEquals("0\n0\n", read(root, checkpoint + "-offset-checkpoint"));
      }
      broker.lead(ONE, 2);
      broker.assertServes(ONE, "new");
    }
  }

  @Test
  void removesStaleCheckpointEntriesOnceDiskHasSpace() throws Exception {
    leaveCheckpointsOfALogThatIsGone();
    FaultyDisk disk = FaultyDisk.over(root);
    disk.failWhen(FileOperation.of(Kind.WRITE, "checkpoint.tmp"), FaultyDisk.NO_SPACE);
    try (RunningPartitions broker = start(disk.root())) {
      assertTrue(names(root, "log-start-offset-checkpoint", "one"));
      disk.heal();
      broker.lead(ONE, 2);
      RunningPartitions.await(() -> !names(root, "log-start-offset-checkpoint", "one"));
    }
  }

  /**
   * The controller's other requests must not wait, and space may be freed only when the log's files
   * are removed.
   */
  @Test
  void fullDiskAllowsDeletionButDelaysRecreation() throws Exception {
    leaveLogThatBeginsLater(root);
    FaultyDisk disk = FaultyDisk.over(root);
    try (RunningPartitions broker = start(disk.root())) {
      broker.lead(ONE, 2);
      disk.failWhen(FileOperation.of(Kind.WRITE, "checkpoint.tmp"), FaultyDisk.NO_SPACE);
      assertEquals(
          ErrorCode.NONE,
          RunningPartitions.await(broker.partitions.stopReplica(ONE, DELETED, true)));
      assertTrue(names(root, "log-start-offset-checkpoint", "one 0 3"));
      // After a crash, the stale log start offset would delete the new log's first records.
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.lead(ONE, 1));
      disk.heal();
      RunningPartitions.await(() -> broker.partitions.table().find(ONE) != null);
      assertEquals("0\n0\n", read(root, "log-start-offset-checkpoint"));
      RunningPartitions.await(() -> broker.append(ONE, "new").error() == ErrorCode.NONE);
      assertEquals(List.of("new"), broker.values(ONE));
      assertEquals(List.of(), broker.offline);
    }
  }

  @Test
  void coalescesCheckpointWritesWhenDeletingManyPartitions() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    try (RunningPartitions broker = start(disk.root())) {
      List<TopicPartition> many = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        many.add(new TopicPartition("many", i));
      }
      many.forEach(one -> broker.lead(one, 1));
      long before = disk.count(FileOperation.of(Kind.WRITE, "checkpoint.tmp"));
      List<CompletableFuture<ErrorCode>> stopped = new ArrayList<>();
      for (TopicPartition one : many) {
        stopped.add(broker.partitions.stopReplica(one, DELETED, true).toCompletableFuture());
      }
      stopped.forEach(one -> assertEquals(ErrorCode.NONE, RunningPartitions.await(one)));
      long writes = disk.count(FileOperation.of(Kind.WRITE, "checkpoint.tmp")) - before;
      assertTrue(writes < 100, () -> "checkpoint writes: " + writes);
    }
  }

  @Test
  void movedLogIsCheckpointedOnlyInNewDirectory() throws Exception {
    Path a = root.resolve("a");
    Path b = root.resolve("b");
    leaveLogThatBeginsLater(a);
    try (RunningPartitions broker = start(a, b)) {
      broker.lead(ONE, 2);
      assertEquals(ErrorCode.NONE, broker.mover.move(ONE, b.toString()));
      broker.awaitMoved(ONE, b);
      RunningPartitions.await(() -> names(b, "recovery-point-offset-checkpoint", "one 0 5"));
      RunningPartitions.await(() -> !names(a, "log-start-offset-checkpoint", "one"));
    }
  }

  private static boolean names(Path directory, String checkpoint, String text) {
    try {
      Path file = directory.resolve(checkpoint);
      return Files.exists(file) && Files.readString(file).contains(text);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
