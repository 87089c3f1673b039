package io.castellan.server.kafka.log;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.producer.ProducerStateEntry;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the background CRC check of batches that crash recovery skipped. The check detects
 * unflushed data that was lost without a host reboot, for example because a volume was detached.
 */
class LogBackgroundCrcCheckTest {
  private static final int BATCH_BYTES = 72;

  @TempDir Path root;
  private final List<Long> losses = new ArrayList<>();

  @Test
  void corruptBatchIsNotServedEvenBeforeBackgroundCrcCheckReachesIt() throws Exception {
    try (PartitionLogFixture test = crashWithCorruptBatch(2)) {
      LogView view = test.log.view();
      assertNull(
          view.read(0, 1 << 20, FetchIsolation.LOG_END, true, false),
          "a non-blocking read must not verify batches");
      LogSegmentSlice before =
          requireNonNull(view.read(0, 1 << 20, FetchIsolation.LOG_END, true).slice());
      assertEquals(2 * BATCH_BYTES, PartitionLogFixture.bytes(before).length);
      assertThrows(
          StorageException.class, () -> view.read(2, 1 << 20, FetchIsolation.LOG_END, true));
      test.log.repair();
      assertEquals(List.of("0:a", "1:b", "3:d", "4:e"), test.readAll());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 4})
  void batchThatFailsBackgroundCrcCheckIsRemovedAndLaterRecordsAreKept(int corruptIndex)
      throws Exception {
    try (PartitionLogFixture test = crashWithCorruptBatch(corruptIndex)) {
      assertEquals(5, test.appendValues(PartitionLogFixture.NOW, "f"));
      test.log.flush();
      assertEquals(
          0,
          test.log.checkpointOffsets().recoveryPoint(),
          "the recovery point must not pass unverified batches");
      requireNonNull(test.log.pendingVerification()).verifyNextChunk();
      test.log.repair();
      assertEquals(List.of((long) corruptIndex), losses);
      List<String> expected = new ArrayList<>(List.of("0:a", "1:b", "2:c", "3:d", "4:e", "5:f"));
      expected.remove(corruptIndex);
      assertEquals(expected, test.readAll());
      assertEquals(6, test.log.recoveryPoint());
      test.crashHost();
      assertEquals(expected, test.readAll());
      assertEquals(6, test.appendValues(PartitionLogFixture.NOW, "g"));
    }
  }

  /**
   * Recovery must detect a corrupt base offset without the CRC, which does not cover that field.
   */
  @Test
  void repairRemovesOnlyTheBatchWhoseBaseOffsetIsCorrupt() throws Exception {
    try (PartitionLogFixture test = crashWithCorruptBatch(-1)) {
      try (FileChannel file =
          FileChannel.open(
              SegmentFiles.path(test.directory, 0, SegmentFiles.LOG), StandardOpenOption.WRITE)) {
        file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, 1000), BATCH_BYTES);
      }
      requireNonNull(test.log.pendingVerification()).verifyNextChunk();
      test.log.repair();
      assertEquals(List.of(1L), losses);
      assertEquals(List.of("0:a", "2:c", "3:d", "4:e"), test.readAll());
    }
  }

  @Test
  void recoveryPointAdvancesOnceBackgroundCrcCheckFindsNoCorruption() throws Exception {
    try (PartitionLogFixture test = crashWithCorruptBatch(-1)) {
      requireNonNull(test.log.pendingVerification()).verifyNextChunk();
      assertNull(test.log.pendingVerification());
      test.log.flush();
      assertEquals(5, test.log.recoveryPoint());
      assertEquals(5, test.readAll().size());
    }
  }

  @Test
  void generatesUniqueBootIdIfSystemHasNone() throws Exception {
    Path bootId = root.resolve("boot_id");
    assertNotEquals(HostCrashDetector.readBootId(bootId), HostCrashDetector.readBootId(bootId));
    Files.writeString(bootId, "abc\n");
    assertEquals("abc", HostCrashDetector.readBootId(bootId));
  }

  @Test
  void readsVersion0FormatOfActiveSegmentRecoveryCheckpointFile() throws Exception {
    Files.write(
        root.resolve(RecoveryMark.FILE),
        HexFormat.of()
            .parseHex(
                "4cac65b800000004626f6f74000000000000002a000000010000000300000000000000"
                    + "000000000100000000000000070002ffffffff00000000000003e8ffffffffffffffff"
                    + "010000000400000000000000290000000100000000000003e8"));
    RecoveryMark mark = requireNonNull(RecoveryMark.read(root, "boot"));
    assertEquals(42, mark.offset());
    assertEquals(List.of(new LeaderEpochFileCache.Entry(3, 0)), mark.epochs());
    assertEquals(
        List.of(new ProducerStateEntry.BatchMetadata(4, 41, 1, 1000)),
        mark.producers().get(0).batches());
    assertNull(RecoveryMark.read(root, "another boot"));
  }

  /**
   * Writes five batches and saves the log end as the starting point for recovery. Then zeroes the
   * records of the batch at {@code corruptIndex}, unless that is negative, and simulates a crash.
   */
  private PartitionLogFixture crashWithCorruptBatch(int corruptIndex) throws IOException {
    PartitionLogFixture test = PartitionLogFixture.create(root);
    for (String value : List.of("a", "b", "c", "d", "e")) {
      test.appendValues(PartitionLogFixture.NOW, value);
    }
    assertTrue(test.log.maybeWriteRecoveryMark(0));
    if (corruptIndex >= 0) {
      Path file = SegmentFiles.path(test.directory, 0, SegmentFiles.LOG);
      byte[] bytes = Files.readAllBytes(file);
      Arrays.fill(
          bytes,
          corruptIndex * BATCH_BYTES + RecordBatch.HEADER_SIZE,
          (corruptIndex + 1) * BATCH_BYTES,
          (byte) 0);
      Files.write(file, bytes);
    }
    test.crash();
    test.log.setOwner(
        new PartitionLogEventListener() {
          @Override
          public RateLimitedPartitionLogger logger() {
            return PartitionLogEventListener.NONE.logger();
          }

          @Override
          public boolean allowsRepair() {
            return true;
          }

          @Override
          public void onRecordsLost(long fromOffset) {
            losses.add(fromOffset);
          }

          @Override
          public void onRepaired() {}
        });
    return test;
  }
}
