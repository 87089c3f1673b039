package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests log recovery after crashes and file corruption. */
class PartitionLogRecoveryTest {
  private static final String FIRST_SEGMENT = "00000000000000000000";

  private final Path root;

  PartitionLogRecoveryTest(@TempDir Path root) {
    this.root = root;
  }

  @Test
  void truncatesTornSegmentToLastCompleteBatch() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "500", "index.interval.bytes", "50")) {
      List<String> all = new ArrayList<>();
      for (int i = 0; i < 17; i++) {
        test.appendValues(PartitionLogFixture.NOW + i, "a" + i, "b" + i);
        all.add(2 * i + ":a" + i);
        all.add(2 * i + 1 + ":b" + i);
      }
      assertTrue(test.log.view().segmentCount() > 2);
      Path last = lastSegment(test);
      byte[] bytes = Files.readAllBytes(last);
      int base = Integer.parseInt(last.getFileName().toString().substring(0, 20));
      int batchBytes = bytes.length / ((34 - base) / 2);
      assertEquals(0, bytes.length % batchBytes);
      for (int length = bytes.length; length >= 0; length--) {
        test.log.closeWithoutFlush();
        Files.write(last, Arrays.copyOf(bytes, length));
        test.crash();
        int survivors = base + 2 * (length / batchBytes);
        assertEquals(survivors, test.log.logEndOffset(), "file length " + length);
        assertEquals(all.subList(0, survivors), test.readAll(), "file length " + length);
        assertEquals(length - length % batchBytes, Files.size(last));
      }
      assertEquals(base, test.appendValues(PartitionLogFixture.NOW, "on it goes"));
    }
  }

  @ParameterizedTest
  @CsvSource({"true, delete", "false, delete", "true, compact"})
  void recordsLossOfSegmentThatWasDeletedWithItsIndexes(boolean clean, String policy)
      throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "300", "cleanup.policy", policy)) {
      for (int i = 0; i < 4; i++) {
        test.appendValues(PartitionLogFixture.NOW, "x".repeat(200));
      }
      Runnable reopen = clean ? test::restart : test::crash;
      Path directory = test.log.directory();
      reopen.run();
      assertEquals(OptionalLong.empty(), ReplicaDataLossMarkerFile.read(directory));
      for (String name : test.files()) {
        if (name.startsWith("00000000000000000002.")) {
          Files.delete(directory.resolve(name));
        }
      }

      reopen.run();

      assertEquals(
          policy.equals("compact") ? OptionalLong.empty() : OptionalLong.of(2),
          ReplicaDataLossMarkerFile.read(directory));
    }
  }

  @Test
  void gapInTheAmqpDefinitionsIsNoLossEvenWithoutTheirConfig() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      removeLastBatchOfFirstSegment(test);
      test.log.closeWithoutFlush();

      PartitionLogRecovery.open(
          new TopicPartition("__amqp_definitions", 0),
          test.directory,
          test.config,
          PartitionLogRecovery.CheckpointState.NONE,
          PartitionLogRecovery.ProgressListener.NONE,
          PartitionLogFixture.NOW);

      assertEquals(OptionalLong.empty(), ReplicaDataLossMarkerFile.read(test.directory));
    }
  }

  @Test
  void secondPowerCutDoesNotBringATornTailBack() throws Exception {
    Path first = root.resolve("first");
    Path segment;
    try (PartitionLogFixture test = PartitionLogFixture.create(first)) {
      test.appendValues(PartitionLogFixture.NOW, "whole");
      segment = lastSegment(test);
    }
    byte[] whole = Files.readAllBytes(segment);
    Files.write(segment, Arrays.copyOf(whole, 13), StandardOpenOption.APPEND);

    FaultyDisk disk = FaultyDisk.over(first);
    PartitionLogFixture.create(disk.root()).log.closeWithoutFlush();
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    replay.advanceTo(replay.end());
    Path second = Files.createDirectory(root.resolve("second"));
    replay.afterPowerLoss(second);

    assertArrayEquals(whole, Files.readAllBytes(second.resolve(first.relativize(segment))));
  }

  @Test
  void recordValueOfZerosIsNotMistakenForPowerLossDamage() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(PartitionLogFixture.NOW, "one");
      long secondBatchPosition = Files.size(lastSegment(test));
      test.appendValues(PartitionLogFixture.NOW, "\0".repeat(20_000));
      test.appendValues(PartitionLogFixture.NOW, "three");
      byte[] bytes = Files.readAllBytes(lastSegment(test));
      // Corrupt the second batch's base offset, changing it from 1 to 0.
      bytes[(int) secondBatchPosition + 7] = 0;
      Files.write(lastSegment(test), bytes);
      StorageException failure = assertThrows(StorageException.class, test::crash);
      assertTrue(
          String.valueOf(failure.getMessage()).contains("records follow"), failure.getMessage());
      assertArrayEquals(bytes, Files.readAllBytes(lastSegment(test)));
    }
  }

  @Test
  void truncatesLogAtSegmentMissingBatchesAfterPowerLoss() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      removeLastBatchOfFirstSegment(test);
      test.crashHost();
      assertEquals(List.of("0:a", "1:b"), test.readAll());
      assertEquals(2, test.appendValues(PartitionLogFixture.NOW, "on it goes"));
    }
  }

  /**
   * Compaction leaves offset gaps below the recovery point, so recovery must not mistake them for
   * data lost in a power failure.
   */
  @Test
  void recoveryDoesNotTruncateAtOffsetGapBelowRecoveryPoint() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      removeLastBatchOfFirstSegment(test);
      test.crash();
      assertEquals(List.of("0:a", "1:b", "3:d"), test.readAll());
      test.log.flush();
      test.crashHost();
      assertEquals(List.of("0:a", "1:b", "3:d"), test.readAll());
    }
  }

  /**
   * Apache Kafka can compact segments above the recovery point, so recovery must not mistake an
   * offset gap below the cleaner offset for data loss.
   */
  @Test
  void recoveryDoesNotTruncateAtOffsetGapInAlreadyCompactedPartOfLog() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      removeLastBatchOfFirstSegment(test);
      test.log.closeWithoutFlush();
      test.log = test.open(new PartitionLogRecovery.CheckpointState(false, true, -1, 0, -1, 3));
      assertEquals(List.of("0:a", "1:b", "3:d"), test.readAll());
      test.log.closeWithoutFlush();
      test.log = test.open(new PartitionLogRecovery.CheckpointState(false, true, -1, 0, -1, 2));
      assertEquals(List.of("0:a", "1:b"), test.readAll());
    }
  }

  @Test
  void recoveryDoesNotTruncateAtOffsetGapBelowLogStartOffset() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      removeLastBatchOfFirstSegment(test);
      test.log.closeWithoutFlush();
      test.log = test.open(new PartitionLogRecovery.CheckpointState(false, true, -1, 3, -1, -1));
      assertEquals(List.of("3:d"), test.readAll());
    }
  }

  /** Writes two segments and removes the last of the first segment's three equal-sized batches. */
  private static void removeLastBatchOfFirstSegment(PartitionLogFixture test) throws IOException {
    for (String value : List.of("a", "b", "c")) {
      test.appendValues(PartitionLogFixture.NOW, value);
    }
    Path first = lastSegment(test);
    test.log.roll(PartitionLogFixture.NOW);
    test.appendValues(PartitionLogFixture.NOW, "d");
    byte[] bytes = Files.readAllBytes(first);
    Files.write(first, Arrays.copyOf(bytes, bytes.length / 3 * 2));
  }

  @Test
  void neverServesRecordsWithFlippedBits() throws Exception {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "700", "index.interval.bytes", "50")) {
      for (int i = 0; i < 30; i++) {
        test.appendValues(PartitionLogFixture.NOW + i, "v" + i + "x".repeat(random.nextInt(40)));
      }
      List<String> all = test.readAll();
      List<Path> files = new ArrayList<>();
      for (String name : test.files()) {
        if (name.endsWith(".log")) {
          files.add(test.directory.resolve(name));
        }
      }
      test.log.closeWithoutFlush();
      int failedToOpen = 0;
      int truncated = 0;
      for (int round = 0; round < 300; round++) {
        Path file = files.get(random.nextInt(files.size()));
        byte[] good = Files.readAllBytes(file);
        byte[] bad = good.clone();
        int at = random.nextInt(bad.length);
        bad[at] ^= (byte) (1 << random.nextInt(8));
        Files.write(file, bad);
        try {
          test.crash();
          List<String> remaining = test.readAll();
          // Recovery may drop records but must never add any. Only the number of records is
          // compared, because recovery may accept a corrupt base offset: the CRC does not cover
          // that field.
          assertTrue(remaining.size() <= all.size(), "seed " + seed);
          if (remaining.size() < all.size()) {
            truncated++;
          }
          test.log.closeWithoutFlush();
        } catch (StorageException e) {
          assertTrue(
              e.getMessage() != null && e.getMessage().contains(file.toString()),
              () -> "the error must name the file: " + e.getMessage());
          failedToOpen++;
        }
        Files.write(file, good);
        for (Path index : indexes(test)) {
          Files.delete(index);
        }
      }
      assertTrue(
          failedToOpen > 100 && truncated > 0,
          "seed " + seed + " failed to open " + failedToOpen + " truncated " + truncated);
      test.crash();
      assertEquals(all, test.readAll(), "seed " + seed);
    }
  }

  @Test
  void recoveryAfterProcessCrashScansOnlyBatchesAfterRecoveryCheckpoint() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "index.interval.bytes", "50")) {
      test.append(PartitionLogFixture.producerBatch(7, 0, 0, false, "a", "b"), 3);
      test.appendValues(PartitionLogFixture.NOW + 9, "latest");
      // The test later resends these two batches, as a producer that received no responses would.
      test.append(PartitionLogFixture.producerBatch(7, 0, 2, false, "c"), 5);
      test.append(PartitionLogFixture.producerBatch(7, 0, 3, false, "d"), 5);
      test.log.maybeWriteRecoveryMark(0);
      test.append(PartitionLogFixture.batch(PartitionLogFixture.NOW, "after"), 6);
      List<String> all = test.readAll();
      // Corrupt the first record. Recovery would notice this only if it scanned the whole segment.
      flipBit(test, 70);
      test.crash();
      assertEquals(6, test.log.logEndOffset());
      assertEquals(new LeaderEpochFileCache.Entry(3, 3), test.log.view().endOffsetForEpoch(4));
      assertEquals(new LeaderEpochFileCache.Entry(5, 5), test.log.view().endOffsetForEpoch(5));
      TimestampAndOffset latest = test.log.view().offsetOfMaxTimestamp();
      assertEquals(2, latest == null ? -1 : latest.offset());
      assertTrue(test.append(PartitionLogFixture.producerBatch(7, 0, 2, false, "c")).duplicate());
      assertTrue(test.append(PartitionLogFixture.producerBatch(7, 0, 3, false, "d")).duplicate());
      flipBit(test, 70);
      assertEquals(all, test.readAll());
      flipBit(test, 70);
      assertThrows(
          StorageException.class,
          test::crashHost,
          "a power loss forces a full scan, which detects the corruption");
      flipBit(test, 70);
      test.crash();
    }
  }

  @Test
  void recoveryOfPreallocatedSegmentSkipsAlreadyCheckpointedBatches() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "100000", "preallocate", "true")) {
      test.appendValues(PartitionLogFixture.NOW, "a");
      test.appendValues(PartitionLogFixture.NOW, "b");
      test.log.maybeWriteRecoveryMark(0);
      flipBit(test, 70);
      test.crash();
      assertEquals(2, test.log.logEndOffset());
      flipBit(test, 70);
      assertEquals(List.of("0:a", "1:b"), test.readAll());
      assertEquals(2, test.appendValues(PartitionLogFixture.NOW, "c"));
    }
  }

  /**
   * Writing the crash recovery checkpoint can fail, for example when client connections have
   * exhausted the file descriptors.
   */
  @Test
  void recoveryUsesOlderCheckpointAfterFailedCheckpointWrite() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(PartitionLogFixture.NOW, "a");
      assertTrue(test.log.maybeWriteRecoveryMark(0));
      test.appendValues(PartitionLogFixture.NOW, "b");
      Files.createDirectory(test.directory.resolve(RecoveryMark.FILE + ".tmp"));
      assertFalse(test.log.maybeWriteRecoveryMark(0));
      test.appendValues(PartitionLogFixture.NOW, "c");
      // Corrupt a batch before the checkpointed offset at which recovery starts. Recovery would
      // notice the corruption only if it scanned the whole segment.
      flipBit(test, 70);
      test.crash();
      assertEquals(3, test.log.logEndOffset());
    }
  }

  /**
   * Recovery must keep a producer's state even if DeleteRecords removed its records. Otherwise a
   * retry would append those records again.
   */
  @Test
  void crashRecoveryKeepsStateOfProducerWhoseRecordsWereDeleted() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.producerBatch(7, 0, 0, false, "a"));
      test.append(PartitionLogFixture.producerBatch(8, 0, 0, false, "b"));
      test.log.maybeWriteRecoveryMark(0);
      test.log.closeWithoutFlush();
      test.log = test.open(new PartitionLogRecovery.CheckpointState(false, false, 0, 1, 2, -1));
      assertEquals(List.of("1:b"), test.readAll());
      assertTrue(test.append(PartitionLogFixture.producerBatch(7, 0, 0, false, "a")).duplicate());
    }
  }

  @Test
  void recoveryIgnoresCheckpointThatPredatesLogTruncation() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.batch(PartitionLogFixture.NOW, "a"), 3);
      test.append(PartitionLogFixture.producerBatch(7, 0, 0, false, "lost"), 3);
      test.log.maybeWriteRecoveryMark(0);
      Path file = test.directory.resolve(RecoveryMark.FILE);
      byte[] mark = Files.readAllBytes(file);
      test.log.truncateTo(1, PartitionLogFixture.NOW);
      assertFalse(Files.exists(file));
      test.append(PartitionLogFixture.batch(PartitionLogFixture.NOW, "b"), 4);
      // Put back the file that stores where crash recovery starts. This simulates a truncation by
      // Apache Kafka, which does not know that file and so does not delete it.
      Files.write(file, mark);
      test.crash();
      assertEquals(List.of("0:a", "1:b"), test.readAll());
      assertTrue(test.log.activeProducers().isEmpty());
    }
  }

  private static void flipBit(PartitionLogFixture test, int position) throws IOException {
    Path file = lastSegment(test);
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void corruptionInMiddleOfSegmentFailsRecoveryWithErrorNamingFileAndPosition() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (int i = 0; i < 5; i++) {
        test.appendValues(PartitionLogFixture.NOW, "value " + i);
      }
      test.log.closeWithoutFlush();
      Path file = test.directory.resolve(FIRST_SEGMENT + ".log");
      byte[] bytes = Files.readAllBytes(file);
      int batchBytes = bytes.length / 5;
      bytes[2 * batchBytes + 70] ^= 1;
      Files.write(file, bytes);
      StorageException e = assertThrows(StorageException.class, test::crash);
      assertTrue(
          e.getMessage() != null
              && e.getMessage().contains(file + " at position " + 2 * batchBytes),
          () -> String.valueOf(e.getMessage()));
      assertArrayEquals(
          bytes, Files.readAllBytes(file), "a log that fails to open must not be modified");
    }
  }

  @Test
  void preallocatesEveryNewSegment() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "100000", "preallocate", "true")) {
      test.appendValues(PartitionLogFixture.NOW, "a");
      assertEquals(100000, Files.size(lastSegment(test)));
      test.log.truncateFullyAndStartAt(7, PartitionLogFixture.NOW);
      assertEquals(100000, Files.size(lastSegment(test)));
      assertEquals(7, test.appendValues(PartitionLogFixture.NOW, "b"));
      test.crash();
      assertEquals(List.of("7:b"), test.readAll());
    }
  }

  @Test
  void truncatesPreallocatedZerosAfterCrash() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "100000", "preallocate", "true")) {
      test.log.roll(PartitionLogFixture.NOW);
      test.appendValues(PartitionLogFixture.NOW, "a");
      test.log.roll(PartitionLogFixture.NOW);
      test.appendValues(PartitionLogFixture.NOW, "b");
      Path file = lastSegment(test);
      assertEquals(100000, Files.size(file));
      test.crash();
      assertEquals(List.of("0:a", "1:b"), test.readAll());
      assertTrue(Files.size(file) < 200);
      assertEquals(2, test.appendValues(PartitionLogFixture.NOW, "c"));
    }
  }

  /**
   * Scanning 1 GiB of preallocated space for each of thousands of partitions would make startup far
   * too slow.
   */
  @Test
  void recoveryDoesNotScanPreallocatedTail() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    try (PartitionLogFixture test =
        PartitionLogFixture.create(
            disk.root(), "segment.bytes", "50000000", "preallocate", "true")) {
      test.appendValues(PartitionLogFixture.NOW, "a");
      disk.clearOperations();
      test.crash();
      assertEquals(List.of("0:a"), test.readAll());
      long read =
          disk.operations().stream()
              .filter(operation -> operation.kind() == SimulatedFileOperation.Kind.READ)
              .mapToLong(SimulatedFileOperation::bytes)
              .sum();
      assertTrue(read < 10_000_000, () -> "bytes read: " + read);
    }
  }

  @Test
  void rebuildsMissingAndCorruptIndexes() throws Exception {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "2000", "index.interval.bytes", "50")) {
      for (int i = 0; i < 100; i++) {
        test.appendValues(PartitionLogFixture.NOW + i, "v" + i);
      }
      List<String> all = test.readAll();
      for (int round = 0; round < 40; round++) {
        test.log.close();
        byte[] validIndex = Files.readAllBytes(test.directory.resolve(FIRST_SEGMENT + ".index"));
        byte[] validTimeIndex =
            Files.readAllBytes(test.directory.resolve(FIRST_SEGMENT + ".timeindex"));
        String suffix = random.nextBoolean() ? ".index" : ".timeindex";
        Path index = test.directory.resolve(FIRST_SEGMENT + suffix);
        switch (random.nextInt(3)) {
          case 0 -> Files.delete(index);
          case 1 -> Files.write(index, new byte[10485760 / 24 * 24]);
          default -> Files.write(index, new byte[] {1, 2, 3}, StandardOpenOption.APPEND);
        }
        test.restart();
        assertEquals(all, test.readAll(), "seed " + seed);
        for (int i = 0; i < 100; i++) {
          TimestampAndOffset found =
              test.log.view().offsetForTimestamp(PartitionLogFixture.NOW + i);
          assertNotNull(found);
          assertEquals(i, found.offset(), "seed " + seed);
        }
        assertArrayEquals(
            validIndex,
            Files.readAllBytes(test.directory.resolve(FIRST_SEGMENT + ".index")),
            "seed " + seed);
        assertArrayEquals(
            validTimeIndex,
            Files.readAllBytes(test.directory.resolve(FIRST_SEGMENT + ".timeindex")),
            "seed " + seed);
      }
    }
  }

  @Test
  void rebuildsLostTransactionIndex() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "400")) {
      for (int i = 0; i < 6; i++) {
        test.append(PartitionLogFixture.producerBatch(7, 0, i, true, "t" + i));
        ByteBuf marker = Unpooled.directBuffer();
        new RecordBatchBuilder(marker)
            .producer(7, (short) 0, -1, true)
            .marker(PartitionLogFixture.NOW, new ControlRecord(ControlRecord.Type.ABORT, 0))
            .finish();
        assertTrue(
            test.log
                .append(marker, 0, PartitionLogFixture.NOW, AppendOrigin.COORDINATOR)
                .isAppended());
        marker.release();
        test.log.updateHighWatermark(test.log.logEndOffset());
      }
      List<AbortedTxn> aborted = abortedTxns(test);
      assertEquals(6, aborted.size());
      test.log.close();
      for (String name : test.files()) {
        if (name.endsWith("index")) {
          Files.delete(test.directory.resolve(name));
        }
      }
      test.restart();
      assertEquals(aborted, abortedTxns(test));
      test.crash();
      assertEquals(aborted, abortedTxns(test));
    }
  }

  private static List<AbortedTxn> abortedTxns(PartitionLogFixture test) {
    List<AbortedTxn> found = new ArrayList<>();
    for (long at = 0; at < test.log.logEndOffset(); at += 2) {
      LogSegmentSlice slice =
          test.log.view().read(at, 1, FetchIsolation.TXN_COMMITTED, true).slice();
      assertNotNull(slice);
      for (AbortedTxn txn : slice.abortedTxns(at)) {
        if (!found.contains(txn)) {
          found.add(txn);
        }
      }
      slice.release();
    }
    return found;
  }

  @Test
  void cleansUpTemporaryFilesAfterCrash() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "500")) {
      for (int i = 0; i < 12; i++) {
        test.appendValues(PartitionLogFixture.NOW, "v" + i);
      }
      List<String> all = test.readAll();
      test.log.close();
      byte[] first = Files.readAllBytes(test.directory.resolve(FIRST_SEGMENT + ".log"));
      for (String leftover :
          List.of(
              FIRST_SEGMENT + ".log.deleted",
              "00000000000000000002.index.deleted",
              "00000000000000000099.timeindex",
              FIRST_SEGMENT + ".log.cleaned",
              FIRST_SEGMENT + ".index.cleaned")) {
        Files.write(test.directory.resolve(leftover), first);
      }
      // A .swap file is discarded if a .cleaned file shows that the compaction did not finish
      // renaming.
      Files.write(
          test.directory.resolve(FIRST_SEGMENT + ".log.swap"),
          "rubbish".getBytes(StandardCharsets.UTF_8));
      test.restart();
      assertEquals(all, test.readAll());
      for (String name : test.files()) {
        assertFalse(
            name.endsWith(".deleted")
                || name.endsWith(".cleaned")
                || name.endsWith(".swap")
                || name.contains("99."),
            name);
      }
      // If no .cleaned file remains, the .swap file replaces the original segment, even if the
      // original is corrupt.
      test.log.close();
      Files.move(
          test.directory.resolve(FIRST_SEGMENT + ".log"),
          test.directory.resolve(FIRST_SEGMENT + ".log.swap"));
      Files.write(
          test.directory.resolve(FIRST_SEGMENT + ".log"),
          "rubbish".getBytes(StandardCharsets.UTF_8));
      test.restart();
      assertEquals(all, test.readAll());
    }
  }

  @Test
  void restoresLogStartOffsetFromCheckpoint() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(PartitionLogFixture.NOW, "a", "b", "c");
      test.log.advanceLogStartOffset(2, PartitionLogFixture.NOW);
      assertEquals(2, test.log.checkpointOffsets().logStartOffset());
      test.restart();
      assertEquals(List.of("2:c"), test.readAll());
      test.log.close();
      test.log = test.open(new PartitionLogRecovery.CheckpointState(true, false, 0, 50, -1, -1));
      assertEquals(50, test.log.logStartOffset());
      assertEquals(50, test.appendValues(PartitionLogFixture.NOW, "d"));
    }
  }

  @Test
  void truncatedEmptyLeaderEpochDoesNotReappearAfterCrash() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.batch(PartitionLogFixture.NOW, "one"), 5);
      test.log.becomeLeader(7);
      // The flush writes the leader epoch checkpoint, including the empty epoch 7.
      test.log.flush();
      // The broker loses leadership before any append, and then follows a leader with epoch 6.
      test.log.truncateTo(1, PartitionLogFixture.NOW);
      test.append(PartitionLogFixture.batch(PartitionLogFixture.NOW, "two"), 6);
      test.crash();
      assertEquals(6, test.log.view().latestLeaderEpoch());
      assertEquals(6, test.log.view().leaderEpochForOffset(1));
    }
  }

  @Test
  void leaderEpochsWithRecordsSurviveCrash() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (int epoch = 3; epoch < 9; epoch += 2) {
        test.log.becomeLeader(epoch);
        test.append(PartitionLogFixture.batch(PartitionLogFixture.NOW, "v" + epoch), epoch);
      }
      test.log.becomeLeader(20);
      assertEquals(20, test.log.view().latestLeaderEpoch());
      test.crash();
      // Epoch 20 has no records, so it can safely be lost.
      assertEquals(7, test.log.view().latestLeaderEpoch());
      assertEquals(new LeaderEpochFileCache.Entry(3, 1), test.log.view().endOffsetForEpoch(4));
      test.restart();
      assertEquals(new LeaderEpochFileCache.Entry(5, 2), test.log.view().endOffsetForEpoch(6));
      assertEquals(
          "0\n3\n3 0\n5 1\n7 2\n",
          Files.readString(
              test.directory.resolve(LeaderEpochFileCache.FILE), StandardCharsets.UTF_8));
    }
  }

  private static List<Path> indexes(PartitionLogFixture test) throws IOException {
    return test.files().stream()
        .filter(name -> name.endsWith("index"))
        .map(test.directory::resolve)
        .toList();
  }

  private static Path lastSegment(PartitionLogFixture test) throws IOException {
    String last = "";
    for (String name : test.files()) {
      last = name.endsWith(".log") ? name : last;
    }
    return test.directory.resolve(last);
  }
}
