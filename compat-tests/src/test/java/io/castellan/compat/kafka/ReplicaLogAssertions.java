package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Compares the log files of a partition's replicas in their brokers' directories. */
final class ReplicaLogAssertions {
  private ReplicaLogAssertions() {}

  /** Asserts that the replicas of every partition of a topic are byte-identical and not empty. */
  static void assertReplicasIdentical(List<Path> brokers, String topic, int partitions) {
    for (int partition = 0; partition < partitions; partition++) {
      assertReplicasIdentical(brokers, topic + "-" + partition);
    }
  }

  /** Asserts that the replicas of a partition are byte-identical and not empty. */
  static void assertReplicasIdentical(List<Path> brokers, String partition) {
    byte[] first = concatenatedSegments(brokers.get(0), partition);
    assertTrue(first.length > 0, partition + " is empty");
    for (Path other : brokers) {
      assertArrayEquals(first, concatenatedSegments(other, partition), partition + " in " + other);
    }
  }

  /**
   * Asserts that the replicas of a partition that was still being written have the same batches
   * below an offset, byte for byte. A replica that began with a snapshot lacks the first ones.
   */
  static void assertIdenticalBelow(List<Path> nodes, String partition, long offset) {
    Map<Long, RecordBatch> seen = new HashMap<>();
    for (Path node : nodes) {
      long next = -1;
      ByteBuffer log = ByteBuffer.wrap(concatenatedSegments(node, partition));
      for (RecordBatch batch : MemoryRecords.readableRecords(log).batches()) {
        if (batch.baseOffset() < offset) {
          String where = partition + " in " + node + " at offset " + batch.baseOffset();
          assertTrue(next < 0 || next == batch.baseOffset(), "a gap in " + where);
          next = batch.nextOffset();
          // Batches are equal if their bytes are.
          for (long covered = batch.baseOffset(); covered < next; covered++) {
            assertEquals(seen.computeIfAbsent(covered, _ -> batch), batch, where);
          }
        }
      }
      assertTrue(next >= offset, partition + " in " + node + " ends before offset " + offset);
    }
  }

  /**
   * Returns whether the broker has a directory for the partition that is not marked for deletion.
   */
  static boolean hasReplica(Path broker, String partition) {
    try (Stream<Path> files = Files.walk(broker)) {
      return files.anyMatch(file -> file.endsWith(partition));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the partition's segments concatenated in offset order. */
  private static byte[] concatenatedSegments(Path broker, String partition) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    try (Stream<Path> files = Files.walk(broker)) {
      for (Path segment :
          files
              .filter(file -> file.toString().endsWith(".log"))
              .filter(file -> String.valueOf(file.getParent()).endsWith("/" + partition))
              .sorted()
              .toList()) {
        all.write(Files.readAllBytes(segment));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return all.toByteArray();
  }
}
