package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.lane.Lane;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.storage.StorageException;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how partitions are placed on the lanes of their log directories, and passed between them.
 */
class PartitionToLaneAssignmentTest {
  private static final TopicPartition MOVED = new TopicPartition("moved", 0);

  @TempDir Path root;

  @Test
  void topicPartitionsAreSpreadEvenlyOverLanesBeforeAndAfterRestart() {
    List<Path> dirs = List.of(root.resolve("a"), root.resolve("b"));
    for (int epoch = 1; epoch <= 2; epoch++) {
      try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, Map.of())) {
        Map<Lane, Path> directories = new HashMap<>();
        for (String topic : List.of("x", "y")) {
          Map<Lane, Integer> counts = new HashMap<>();
          // Use every fourth partition number. If lanes were chosen by hashing, these partitions
          // would all share one lane.
          for (int index = 0; index < 32; index += 4) {
            TopicPartition partition = new TopicPartition(topic, index);
            assertEquals(ErrorCode.NONE, broker.becomeLeader(partition, epoch));
            PartitionHandle hosted = broker.find(partition);
            counts.merge(hosted.lane(), 1, Integer::sum);
            assertEquals(
                hosted.logDirectory(),
                directories.computeIfAbsent(hosted.lane(), lane -> hosted.logDirectory()));
          }
          assertEquals(List.of(2, 2, 2, 2), List.copyOf(counts.values()));
        }
      }
    }
  }

  @Test
  void pipelinedAppendsKeepTheirOrderWhileTheLogMovesBackAndForth() {
    List<Path> dirs = List.of(root.resolve("a"), root.resolve("b"));
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(dirs, Map.of())) {
      broker.becomeLeader(MOVED, 1);
      List<CompletableFuture<LogAppendResult>> sent = new ArrayList<>();
      for (int round = 1; round <= 6; round++) {
        Path target = dirs.get(round % 2);
        Lane before = broker.find(MOVED).lane();
        assertEquals(ErrorCode.NONE, broker.mover.move(MOVED, target.toString()));
        while (!broker.mover.moves().isEmpty()) {
          sent.add(broker.send(MOVED, Integer.toString(sent.size())));
          ReplicaManagerFixture.await(sent.get(Math.max(0, sent.size() - 50)));
        }
        assertEquals(target, broker.find(MOVED).logDirectory());
        assertNotSame(before, broker.find(MOVED).lane());
      }
      sent.forEach(
          result -> assertEquals(ErrorCode.NONE, ReplicaManagerFixture.await(result).error()));
      assertEquals(
          IntStream.range(0, sent.size()).mapToObj(Integer::toString).toList(),
          broker.values(MOVED));
    }
  }

  @Test
  void logIsNotMovedToDirectoryThatGoesOfflineDuringTheCopy() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path source = disk.root().resolve("a");
    Path target = disk.root().resolve("b");
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(source, target), Map.of())) {
      broker.becomeLeader(MOVED, 1);
      broker.assertAppends(MOVED, "before");
      Predicate<SimulatedFileOperation> copy =
          SimulatedFileOperation.below(target)
              .and(SimulatedFileOperation.of(SimulatedFileOperation.Kind.WRITE, ".log"));
      try {
        disk.hangWhen(copy);
        broker.mover.move(MOVED, target.toString());
        Await.strictly(() -> disk.count(copy) > 0);
        // Simulate an I/O error in another partition that takes the destination directory offline,
        // although the writes of this move still succeed.
        broker.logManager.onDiskFailure(
            Objects.requireNonNull(broker.directories.online(target)),
            StorageException.failed(
                "write", target, new IOException(FaultyDisk.INPUT_OUTPUT_ERROR)));
      } finally {
        disk.heal();
      }
      Await.strictly(() -> broker.mover.moves().isEmpty());
      assertEquals(source, broker.find(MOVED).logDirectory());
      broker.assertAppends(MOVED, "after");
      assertEquals(List.of("before", "after"), broker.values(MOVED));
      Await.strictly(() -> !broker.find(MOVED).partition().isMoving());
    }
  }

  @Test
  void stalledDestinationDiskBlocksOnlyThePartitionBeingMoved() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    Path source = disk.root().resolve("a");
    Path target = disk.root().resolve("b");
    try (ReplicaManagerFixture broker =
        new ReplicaManagerFixture(List.of(source, target), Map.of())) {
      List<TopicPartition> neighbors = new ArrayList<>();
      broker.becomeLeader(MOVED, 1);
      for (int index = 0; index < 4; index++) {
        TopicPartition partition = new TopicPartition("other", index);
        broker.becomeLeader(partition, 1);
        if (broker.find(partition).logDirectory().equals(source)) {
          neighbors.add(partition);
        }
      }
      assertEquals(2, neighbors.size(), "one partition on each lane of the source");
      broker.assertAppends(MOVED, "before");
      Predicate<SimulatedFileOperation> promotion =
          SimulatedFileOperation.below(target)
              .and(SimulatedFileOperation.of(SimulatedFileOperation.Kind.RENAME, "moved-0"));
      CompletableFuture<LogAppendResult> during;
      try {
        disk.hangWhen(promotion);
        broker.mover.move(MOVED, target.toString());
        Await.strictly(() -> disk.count(promotion) > 0);
        during = broker.send(MOVED, "during");
        neighbors.forEach(partition -> broker.assertAppends(partition, "value"));
        CompletableFuture<Void> written = new CompletableFuture<>();
        broker.logManager.refreshCheckpoints(
            Objects.requireNonNull(broker.directories.online(source)),
            () -> written.complete(null),
            null);
        ReplicaManagerFixture.await(written);
        assertTrue(
            Files.readAllLines(source.resolve("replication-offset-checkpoint"))
                .contains("moved 0 1"),
            "the source still lists the log that it holds");
        assertFalse(during.isDone());
      } finally {
        disk.heal();
      }
      assertEquals(ErrorCode.NONE, ReplicaManagerFixture.await(during).error());
      broker.awaitMoved(MOVED, target);
      assertEquals(List.of("before", "during"), broker.values(MOVED));
    }
  }
}
