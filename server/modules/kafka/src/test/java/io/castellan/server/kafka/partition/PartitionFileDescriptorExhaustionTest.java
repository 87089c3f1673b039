package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PartitionFileDescriptorExhaustionTest {
  private static final TopicPartition PARTITION = new TopicPartition("one", 0);
  private static final Map<String, String> CONFIG =
      Map.of("segment.bytes", "150", "flush.messages", "2");
  private static final Predicate<SimulatedFileOperation> OPENS =
      SimulatedFileOperation.of(Kind.OPEN)
          .or(SimulatedFileOperation.of(Kind.CREATE))
          .or(SimulatedFileOperation.of(Kind.LIST));

  @TempDir Path root;

  /** Exhausts the file descriptors at each step of a first append, a flush and a roll in turn. */
  @Test
  void runningOutOfFileDescriptorsKeepsDirectoryOnlineAndLosesNoAcknowledgedRecords()
      throws Exception {
    boolean failed = true;
    int allowed = 0;
    for (; failed; allowed++) {
      FaultyDisk disk = FaultyDisk.over(Files.createDirectory(root.resolve("run" + allowed)));
      Map<Long, String> acknowledged = new TreeMap<>();
      try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(disk.root()), CONFIG)) {
        broker.becomeLeader(PARTITION, 1);
        AtomicInteger remaining = new AtomicInteger(allowed);
        disk.failWhen(OPENS.and(any -> remaining.getAndDecrement() <= 0), "Too many open files");
        for (String value : List.of("a", "b", "c")) {
          var result = broker.append(PARTITION, value);
          if (result.error() == ErrorCode.NONE) {
            acknowledged.put(result.firstOffset(), value);
          }
        }
        failed = remaining.get() < 0;
        disk.heal();
        broker.assertAppends(PARTITION, "z");
        assertEquals(List.of(), broker.offline);
      }
      try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(disk.root()), CONFIG)) {
        broker.becomeLeader(PARTITION, 2);
        List<String> values = broker.values(PARTITION);
        acknowledged.forEach((offset, value) -> assertEquals(value, values.get(offset.intValue())));
        assertEquals("z", values.get(values.size() - 1));
      }
    }
    assertTrue(allowed > 10, "failure points tested: " + allowed);
  }

  @Test
  void truncationThatRanOutOfFileDescriptorsCompletesOnceTheyAreAvailable() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    try (ReplicaManagerFixture broker = new ReplicaManagerFixture(List.of(disk.root()), CONFIG)) {
      broker.becomeLeader(PARTITION, 1);
      List.of("a", "b", "c").forEach(value -> broker.assertAppends(PARTITION, value));
      disk.failWhen(OPENS, "Too many open files");
      broker.onLaneOf(
          PARTITION, () -> broker.hosted(PARTITION).runMaintenance(log -> log.truncateTo(1, 0)));
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.append(PARTITION, "refused").error());
      disk.heal();
      broker.assertAppends(PARTITION, "z");
      assertEquals(List.of("a", "z"), broker.values(PARTITION));
      assertFalse(Files.exists(root.resolve("one-0/00000000000000000002.snapshot")));
    }
  }
}
