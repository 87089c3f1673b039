package io.castellan.server.kafka.log;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a repair keeps the outcome of transactions whose markers were in the lost range. */
class GapMarkersTest {
  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void markerOfDamagedRangeIsWrittenAgain(boolean committed) throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "index.interval.bytes", "1")) {
      test.append(PartitionLogFixture.producerBatch(1, 0, 0, true, "marker follows the gap"));
      test.append(PartitionLogFixture.producerBatch(2, 0, 0, true, "marker is lost"));
      int from = (int) test.log.view().sizeInBytes();
      test.appendMarker(2, committed, 0);
      int until = (int) test.log.view().sizeInBytes();
      test.appendMarker(1, true, 0);
      test.append(PartitionLogFixture.producerBatch(2, 0, 1, true, "next"));
      test.appendMarker(2, !committed, 0);
      List<AbortedTxn> aborted = aborted(test);
      assertTrue(test.log.maybeWriteRecoveryMark(0));
      Path file = SegmentFiles.path(test.directory, 0, SegmentFiles.LOG);
      byte[] bytes = Files.readAllBytes(file);
      Arrays.fill(bytes, from, until, (byte) 0);
      Files.write(file, bytes);
      test.crash();
      requireNonNull(test.log.pendingVerification()).verifyNextChunk();
      repairAndReindex(test);
      assertEquals(aborted, aborted(test));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void markerOfDeletedSegmentIsWrittenAgain(boolean committed) throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.producerBatch(2, 0, 0, true, "marker is lost"));
      test.log.roll(PartitionLogFixture.NOW);
      test.appendMarker(2, committed, 0);
      test.log.roll(PartitionLogFixture.NOW);
      test.append(PartitionLogFixture.producerBatch(2, 0, 1, true, "next"));
      test.appendMarker(2, !committed, 0);
      List<AbortedTxn> aborted = aborted(test);
      Files.delete(SegmentFiles.path(test.directory, 1, SegmentFiles.LOG));
      repairAndReindex(test);
      assertEquals(aborted, aborted(test));
    }
  }

  /** Repairs the log, and then derives the aborted transactions from its batches alone. */
  private static void repairAndReindex(PartitionLogFixture test) throws IOException {
    test.allowRepair();
    test.log.repair();
    test.log.closeWithoutFlush();
    for (String name : test.files()) {
      if (!name.endsWith(SegmentFiles.LOG)) {
        Files.delete(test.directory.resolve(name));
      }
    }
    test.log = test.open(PartitionLogRecovery.CheckpointState.NONE);
  }

  private static List<AbortedTxn> aborted(PartitionLogFixture test) {
    return test.log.view().abortedTxns(0, 0, test.log.logEndOffset());
  }
}
