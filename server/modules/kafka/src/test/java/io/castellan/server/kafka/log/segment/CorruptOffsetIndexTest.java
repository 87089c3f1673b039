package io.castellan.server.kafka.log.segment;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.PartitionLogFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests reads through a corrupt offset index. Index entries have no checksum, and startup checks
 * only the first and last.
 */
class CorruptOffsetIndexTest {
  @TempDir Path root;

  /**
   * Shifts the position in one index entry so that it points to a later batch, into a batch, past
   * the end of the file or before its start.
   */
  @ParameterizedTest
  @ValueSource(ints = {72, 1, 20, 1 << 20, -(1 << 20)})
  void corruptIndexPositionDoesNotSkipRecords(int positionShift) throws IOException {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "index.interval.bytes", "1")) {
      for (String value : List.of("a", "b", "c", "d", "e")) {
        test.appendValues(PartitionLogFixture.NOW, value);
      }
      test.restart();
      Path index = SegmentFiles.path(test.directory, 0, SegmentFiles.OFFSET_INDEX);
      ByteBuffer entries = ByteBuffer.wrap(Files.readAllBytes(index));
      assertEquals(2, entries.getInt(8), "offset of the second entry");
      assertEquals(2 * 72, entries.getInt(12), "position of the second entry");
      Files.write(index, entries.putInt(12, 2 * 72 + positionShift).array());
      test.restart();

      assertEquals(List.of("2:c", "3:d", "4:e"), test.read(2, FetchIsolation.LOG_END));
    }
  }

  /**
   * Apache Kafka 0.10 indexes a compressed set by its first offset, and its header has the last.
   */
  @Test
  void entryBelowItsBatchHeaderIsNotDamage() throws IOException {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "index.interval.bytes", "1")) {
      test.appendValues(PartitionLogFixture.NOW, "a");
      test.appendValues(PartitionLogFixture.NOW, "b");
      test.log.close();
      Path file = SegmentFiles.path(test.directory, 0, SegmentFiles.LOG);
      Files.write(file, ByteBuffer.wrap(Files.readAllBytes(file)).putLong(72, 5).array());

      LogSegment segment = LogSegment.open(file, 0, PartitionLogFixture.NOW);
      assertTrue(segment.loadIndexes(Long.MAX_VALUE));
      assertEquals(72, requireNonNull(segment.find(1, segment.sizeInBytes())).position());
      assertNull(segment.damagedIndex());
      segment.release();
    }
  }

  /** A binary search would cost a start about nine more cold reads for each full segment. */
  @Test
  void endsOfALoadedIndexAreFoundWithoutReadingItsMiddle() throws IOException {
    int count = 4096;
    ByteBuffer entries = ByteBuffer.allocate(count * OffsetIndex.ENTRY_BYTES);
    for (int i = 1; i <= count; i++) {
      // A search that reads an entry in the middle goes astray.
      entries.putInt(i == 1 || i == count ? i : i < count / 4 ? Integer.MAX_VALUE : 0).putInt(i);
    }
    OffsetIndex index =
        new OffsetIndex(Files.write(root.resolve("i"), entries.array()), 0, () -> {});
    assertTrue(index.load());
    assertEquals(count, index.lookup(count));
    assertEquals(0, index.lookup(0));
    index.close();
  }
}
