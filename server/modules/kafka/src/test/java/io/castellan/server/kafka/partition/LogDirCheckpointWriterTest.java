package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogDirCheckpointWriterTest {
  private static final TopicPartition PARTITION = new TopicPartition("one", 0);
  private static final int TOPIC_DELETED_EPOCH = -2;

  @TempDir Path root;

  private ReplicaManagerFixture start(Path... directories) {
    return new ReplicaManagerFixture(List.of(directories), Map.of());
  }

  /** Creates a log whose checkpointed log start offset is 3. */
  private void createLogWithAdvancedStartOffset(Path directory) throws IOException {
    try (ReplicaManagerFixture broker = start(directory)) {
      broker.becomeLeader(PARTITION, 1);
      for (int i = 0; i < 5; i++) {
        broker.assertAppends(PARTITION, "old " + i);
      }
      CompletableFuture<ErrorCode> deleted = new CompletableFuture<>();
      broker.find(PARTITION).deleteRecords(3, 1000, (error, start) -> deleted.complete(error));
      assertEquals(ErrorCode.NONE, ReplicaManagerFixture.await(deleted));
    }
    assertEquals(
        "0\n2\none 0 3\n#crc32c 0 3284378634\n", read(directory, "log-start-offset-checkpoint"));
  }

  private static String read(Path directory, String checkpoint) throws IOException {
    return Files.readString(directory.resolve(checkpoint));
  }

  @Test
  void recreatedTopicLosesNoRecordsAfterCrash() throws Exception {
    createLogWithAdvancedStartOffset(root);
    for (List<String> values : List.of(List.of("1"), List.of("1", "2", "3", "4", "5"))) {
      ReplicaManagerFixture broker = start(root);
      broker.becomeLeader(PARTITION, 2);
      assertEquals(
          ErrorCode.NONE,
          ReplicaManagerFixture.await(
              broker.replicaManager.stopReplica(PARTITION, TOPIC_DELETED_EPOCH, true)));
      broker.becomeLeader(PARTITION, 1);
      values.forEach(value -> broker.assertAppends(PARTITION, value));
      broker.kill();
      try (ReplicaManagerFixture restarted = start(root)) {
        restarted.becomeLeader(PARTITION, 2);
        assertEquals(values, restarted.values(PARTITION));
      }
      Files.delete(root.resolve(".kafka_cleanshutdown"));
      Files.writeString(root.resolve("log-start-offset-checkpoint"), "0\n1\none 0 3\n");
    }
  }

  /** Simulates a crash between the deletion of a log and the next checkpoint write. */
  private void createCheckpointsOfDeletedLog() throws IOException {
    createLogWithAdvancedStartOffset(root);
    Files.move(root.resolve("one-0"), root.resolve("one-0." + "0".repeat(32) + "-delete"));
  }

  @Test
  void startupRemovesCheckpointEntriesOfDeletedLog() throws Exception {
    createCheckpointsOfDeletedLog();
    try (ReplicaManagerFixture broker = start(root)) {
      for (String checkpoint : List.of("log-start", "recovery-point", "replication")) {
        assertEquals("0\n0\n", read(root, checkpoint + "-offset-checkpoint"));
      }
      broker.becomeLeader(PARTITION, 2);
      broker.assertAppends(PARTITION, "new");
    }
  }

  @Test
  void removesStaleCheckpointEntriesOnceDiskHasSpace() throws Exception {
    createCheckpointsOfDeletedLog();
    FaultyDisk disk = FaultyDisk.over(root);
    disk.failWhen(SimulatedFileOperation.of(Kind.WRITE, "checkpoint.tmp"), FaultyDisk.NO_SPACE);
    try (ReplicaManagerFixture broker = start(disk.root())) {
      assertTrue(checkpointContains(root, "log-start-offset-checkpoint", "one"));
      disk.heal();
      broker.becomeLeader(PARTITION, 2);
      Await.strictly(() -> !checkpointContains(root, "log-start-offset-checkpoint", "one"));
    }
  }

  /**
   * StopReplica must complete even on a full disk. The controller's other requests to this broker
   * wait for it, and the disk may stay full until the deleted log's files are removed.
   */
  @Test
  void fullDiskAllowsTopicDeletionButDelaysRecreatingTheTopic() throws Exception {
    createLogWithAdvancedStartOffset(root);
    FaultyDisk disk = FaultyDisk.over(root);
    try (ReplicaManagerFixture broker = start(disk.root())) {
      broker.becomeLeader(PARTITION, 2);
      disk.failWhen(SimulatedFileOperation.of(Kind.WRITE, "checkpoint.tmp"), FaultyDisk.NO_SPACE);
      assertEquals(
          ErrorCode.NONE,
          ReplicaManagerFixture.await(
              broker.replicaManager.stopReplica(PARTITION, TOPIC_DELETED_EPOCH, true)));
      assertTrue(checkpointContains(root, "log-start-offset-checkpoint", "one 0 3"));
      // Recreating the topic must fail while the checkpoint still lists the deleted log. After a
      // crash, that log's start offset would delete the new log's first records.
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.becomeLeader(PARTITION, 1));
      disk.heal();
      Await.strictly(() -> broker.replicaManager.registry().find(PARTITION) != null);
      assertEquals("0\n0\n", read(root, "log-start-offset-checkpoint"));
      Await.strictly(() -> broker.append(PARTITION, "new").error() == ErrorCode.NONE);
      assertEquals(List.of("new"), broker.values(PARTITION));
      assertEquals(List.of(), broker.offline);
    }
  }

  @Test
  void coalescesCheckpointWritesWhenDeletingManyPartitions() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    try (ReplicaManagerFixture broker = start(disk.root())) {
      List<TopicPartition> partitions = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        partitions.add(new TopicPartition("many", i));
      }
      partitions.forEach(item -> broker.becomeLeader(item, 1));
      long before = disk.count(SimulatedFileOperation.of(Kind.WRITE, "checkpoint.tmp"));
      List<CompletableFuture<ErrorCode>> stopped = new ArrayList<>();
      for (TopicPartition item : partitions) {
        stopped.add(
            broker
                .replicaManager
                .stopReplica(item, TOPIC_DELETED_EPOCH, true)
                .toCompletableFuture());
      }
      stopped.forEach(item -> assertEquals(ErrorCode.NONE, ReplicaManagerFixture.await(item)));
      long writes = disk.count(SimulatedFileOperation.of(Kind.WRITE, "checkpoint.tmp")) - before;
      assertTrue(writes < 100, () -> "checkpoint writes: " + writes);
    }
  }

  @Test
  void movedLogIsCheckpointedOnlyInNewDirectory() throws Exception {
    Path a = root.resolve("a");
    Path b = root.resolve("b");
    createLogWithAdvancedStartOffset(a);
    try (ReplicaManagerFixture broker = start(a, b)) {
      broker.becomeLeader(PARTITION, 2);
      assertEquals(ErrorCode.NONE, broker.mover.move(PARTITION, b.toString()));
      broker.awaitMoved(PARTITION, b);
      Await.strictly(() -> checkpointContains(b, "recovery-point-offset-checkpoint", "one 0 5"));
      Await.strictly(() -> !checkpointContains(a, "log-start-offset-checkpoint", "one"));
    }
  }

  private static boolean checkpointContains(Path directory, String checkpoint, String text) {
    try {
      Path file = directory.resolve(checkpoint);
      return Files.exists(file) && Files.readString(file).contains(text);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
