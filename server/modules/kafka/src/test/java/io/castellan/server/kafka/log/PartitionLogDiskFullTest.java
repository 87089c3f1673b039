package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a log whose disk fills up and is freed again at arbitrary writes. */
class PartitionLogDiskFullTest {
  @TempDir Path root;

  @RepeatedTest(5)
  void appendThatHitsFullDiskIsRolledBack() throws Exception {
    long seed = Long.getLong("castellan.seed", System.nanoTime());
    Random random = new Random(seed);
    FaultyDisk disk = FaultyDisk.over(root);
    List<String> accepted = new ArrayList<>();
    int[] sequences = new int[3];
    int failures = 0;
    try (PartitionLogFixture test =
        PartitionLogFixture.create(
            disk.root(), "segment.bytes", "1500", "index.interval.bytes", "100")) {
      for (int i = 0; i < 300; i++) {
        disk.heal();
        if (random.nextInt(3) == 0) {
          disk.setFreeSpace(random.nextInt(400));
        }
        List<String> staged = new ArrayList<>();
        int[] before = sequences.clone();
        List<ByteBuf> buffers = new ArrayList<>();
        try {
          for (int j = random.nextInt(3); j >= 0; j--) {
            int producer = random.nextInt(3);
            String value = i + "." + j + " " + "x".repeat(random.nextInt(150));
            ByteBuf batch =
                PartitionLogFixture.producerBatch(producer, 0, sequences[producer]++, false, value);
            buffers.add(batch);
            LogAppendResult result =
                test.log.stage(batch, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT, null);
            assertEquals(ErrorCode.NONE, result.error(), () -> result.message() + " seed " + seed);
            staged.add(result.firstOffset() + ":" + value);
          }
          test.log.commit(PartitionLogFixture.NOW);
          accepted.addAll(staged);
        } catch (StorageException e) {
          assertTrue(e.isFull(), () -> e + " seed " + seed);
          failures++;
          // If the append rolled the segment, some queued batches may have been written before the
          // disk filled up. Expect them in the log, although they were never acknowledged.
          long written = test.log.logEndOffset() - accepted.size();
          accepted.addAll(staged.subList(0, (int) written));
          sequences = nextSequences(before, test);
        } finally {
          buffers.forEach(ByteBuf::release);
        }
        assertEquals(accepted, test.readAll(), "seed " + seed);
      }
      disk.heal();
      assertTrue(failures > 10, "failed appends: " + failures + " seed " + seed);
      assertEquals(
          0,
          test.log.view().truncationCount(),
          "rolling back unpublished appends does not count as a truncation");
      test.crash();
      assertEquals(accepted, test.readAll(), "seed " + seed);
      test.appendValues(PartitionLogFixture.NOW, "more");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {".log", ".index", ".timeindex"})
  void failedRollLeavesNoStraySegmentFile(String failingSuffix) throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    try (PartitionLogFixture test =
        PartitionLogFixture.create(disk.root(), "segment.bytes", "1000")) {
      test.appendValues(PartitionLogFixture.NOW, "x".repeat(500));
      disk.failNth(1, SimulatedFileOperation.of(Kind.CREATE, failingSuffix), FaultyDisk.NO_SPACE);
      ByteBuf large = PartitionLogFixture.batch(PartitionLogFixture.NOW, "y".repeat(500));
      assertThrows(
          StorageException.class,
          () -> test.log.append(large, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT));
      large.release();
      assertEquals(1, test.appendValues(PartitionLogFixture.NOW, "fits into the old one"));
      assertEquals(2, test.appendValues(PartitionLogFixture.NOW, "and so does this"));
      List<String> accepted = test.readAll();
      assertEquals(
          List.of("00000000000000000000.log"),
          test.files().stream().filter(name -> name.endsWith(".log")).toList());
      test.crash();
      assertEquals(accepted, test.readAll());
      test.restart();
      assertEquals(accepted, test.readAll());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recoveryDeletesEmptySegmentOverlappingPreviousOne(boolean clean) throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (int i = 0; i < 4; i++) {
        test.appendValues(PartitionLogFixture.NOW, "v" + i);
      }
      List<String> accepted = test.readAll();
      if (clean) {
        test.log.close();
      }
      Path strayFile = test.directory.resolve("00000000000000000002.log");
      Files.createFile(strayFile);
      if (clean) {
        test.restart();
      } else {
        test.crash();
      }
      assertFalse(Files.exists(strayFile));
      assertEquals(accepted, test.readAll());
      assertEquals(4, test.appendValues(PartitionLogFixture.NOW, "more"));
    }
  }

  @Test
  void retentionFreesSpaceEvenIfRollFails() throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    try (PartitionLogFixture test =
        PartitionLogFixture.create(disk.root(), "segment.bytes", "300", "retention.ms", "1000")) {
      for (int i = 0; i < 5; i++) {
        test.appendValues(PartitionLogFixture.NOW, "x".repeat(200));
      }
      disk.failWhen(SimulatedFileOperation.of(Kind.CREATE), FaultyDisk.NO_SPACE);
      assertThrows(
          StorageException.class,
          () -> test.log.applyRetention(PartitionLogFixture.NOW + 1_000_000));
      assertEquals(4, test.log.logStartOffset());
      assertEquals(List.of("4:" + "x".repeat(200)), test.readAll());
      disk.heal();
      assertEquals(1, test.log.applyRetention(PartitionLogFixture.NOW + 1_000_000));
      assertEquals(5, test.log.logStartOffset());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {".timeindex", ".snapshot", LeaderEpochFileCache.FILE + ".tmp"})
  void closeCanBeRetriedAfterDiskFull(String failingSuffix) throws Exception {
    FaultyDisk disk = FaultyDisk.over(root);
    try (PartitionLogFixture test = PartitionLogFixture.create(disk.root())) {
      test.appendValues(PartitionLogFixture.NOW, "x".repeat(500));
      disk.failWhen(SimulatedFileOperation.of(Kind.WRITE, failingSuffix), FaultyDisk.NO_SPACE);
      assertTrue(assertThrows(StorageException.class, test.log::close).isFull());
      assertFalse(test.log.isClosed());
      disk.heal();
      disk.clearOperations();
      test.log.close();
      assertTrue(test.log.isClosed());
      assertEquals(1, test.log.recoveryPoint());
      assertTrue(disk.count(SimulatedFileOperation.of(Kind.FSYNC, ".index")) > 0);
    }
  }

  /** Returns the next expected sequence number of each producer. */
  private static int[] nextSequences(int[] before, PartitionLogFixture test) {
    int[] next = before.clone();
    for (ActiveProducer producer : test.log.activeProducers()) {
      next[(int) producer.producerId()] = producer.lastSequence() + 1;
    }
    return next;
  }
}
