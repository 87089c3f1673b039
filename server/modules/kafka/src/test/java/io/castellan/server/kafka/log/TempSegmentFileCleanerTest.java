package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.kafka.log.segment.SegmentFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TempSegmentFileCleanerTest {
  @TempDir Path directory;

  @BeforeEach
  void createSegments() throws IOException {
    for (long offset = 0; offset <= 200; offset += 100) {
      Files.createFile(SegmentFiles.path(directory, offset, SegmentFiles.LOG));
      Files.createFile(SegmentFiles.path(directory, offset, SegmentFiles.OFFSET_INDEX));
    }
  }

  @Test
  void recordsNoLossIfCompactionWasInterruptedBetweenTwoRenames() throws IOException {
    Files.move(
        SegmentFiles.path(directory, 100, SegmentFiles.LOG),
        SegmentFiles.path(directory, 100, SegmentFiles.LOG + SegmentFiles.DELETED));

    assertEquals(2, TempSegmentFileCleaner.cleanUpAndListLogFiles(directory).size());

    assertEquals(OptionalLong.empty(), ReplicaDataLossMarkerFile.read(directory));
  }

  @ParameterizedTest
  @CsvSource({"0, false", "100, true", "200, false"})
  void recordsLossOfSegmentBetweenOthers(long deleted, boolean lost) throws IOException {
    Files.delete(SegmentFiles.path(directory, deleted, SegmentFiles.LOG));

    assertEquals(2, TempSegmentFileCleaner.cleanUpAndListLogFiles(directory).size());

    assertFalse(Files.exists(SegmentFiles.path(directory, deleted, SegmentFiles.OFFSET_INDEX)));
    assertEquals(
        lost ? OptionalLong.of(deleted) : OptionalLong.empty(),
        ReplicaDataLossMarkerFile.read(directory));
  }
}
