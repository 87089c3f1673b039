package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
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
   * below an offset, byte for byte.
   */
  static void assertIdenticalBelow(List<Path> nodes, String partition, long offset) {
    ByteBuffer first = ByteBuffer.wrap(concatenatedSegments(nodes.get(0), partition));
    int size = 0;
    long end = 0;
    for (RecordBatch batch : MemoryRecords.readableRecords(first).batches()) {
      if (batch.baseOffset() < offset) {
        size += batch.sizeInBytes();
        end = batch.nextOffset();
      }
    }
    assertTrue(end >= offset, partition + " ends at " + end + ", before " + offset);
    for (Path other : nodes) {
      assertArrayEquals(
          Arrays.copyOf(first.array(), size),
          Arrays.copyOf(concatenatedSegments(other, partition), size),
          partition + " in " + other);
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
