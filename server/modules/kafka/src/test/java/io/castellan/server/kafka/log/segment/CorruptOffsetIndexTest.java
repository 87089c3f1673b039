package io.castellan.server.kafka.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.PartitionLogFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
}
