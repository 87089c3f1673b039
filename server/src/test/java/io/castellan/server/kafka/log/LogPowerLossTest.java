package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.simulation.files.CrashReplay;
import io.castellan.server.simulation.files.FaultyDisk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests power losses at specific critical points. {@link LogCrashConsistencyTest} covers random
 * ones.
 */
class LogPowerLossTest {
  private final Path root;
  private FaultyDisk disk;

  LogPowerLossTest(@TempDir Path root) {
    this.root = root;
  }

  @BeforeEach
  void createDisk() throws IOException {
    disk = FaultyDisk.over(Files.createDirectory(root.resolve("work")));
  }

  @Test
  void truncatedRecordsDoNotReappearAfterRollAndPowerLoss() throws Exception {
    try (TestLog test = TestLog.create(disk.root())) {
      test.appendValues(TestLog.NOW, "kept");
      test.appendValues(TestLog.NOW, "cut off");
      test.log.flush();
      test.log.truncateTo(1, TestLog.NOW);
      test.log.roll(TestLog.NOW);
      test.appendValues(TestLog.NOW, "instead");
      test.log.flush();
    }
    try (TestLog after = TestLog.create(afterPowerLoss())) {
      assertEquals(List.of("0:kept", "1:instead"), after.readAll());
    }
  }

  @Test
  void flushedTransactionIndexSurvivesPowerLoss() throws Exception {
    try (TestLog test = TestLog.create(disk.root())) {
      abortTransaction(test);
    }
    Path file = Path.of(TestLog.PARTITION.toString(), "00000000000000000000.txnindex");
    assertTrue(Files.exists(afterPowerLoss().resolve(file)));
  }

  /** A segment's index is missing, and the power fails while recovery rebuilds it. */
  @Test
  void abortedTransactionSurvivesPowerLossDuringIndexRebuild() throws Exception {
    LogRecovery.CheckpointState checkpoints =
        new LogRecovery.CheckpointState(false, true, 3, 0, 3, -1);
    try (TestLog test = TestLog.create(disk.root())) {
      abortTransaction(test);
      test.log.roll(TestLog.NOW);
      test.appendValues(TestLog.NOW, "in the next segment");
      test.log.flush();
      Files.delete(test.directory.resolve("00000000000000000000.index"));
    }
    int firstCrashPoint = disk.journal().now();
    TestLog.recover(disk.root(), checkpoints).close();
    CrashReplay replay = new CrashReplay(disk.journal());
    Random seeds = new Random(1);
    for (int crashPoint = firstCrashPoint; crashPoint <= replay.end(); crashPoint++) {
      replay.advanceTo(crashPoint);
      for (int attempt = 0; attempt < 5; attempt++) {
        Path crashedDirectory =
            Files.createDirectory(root.resolve("left-" + crashPoint + "-" + attempt));
        replay.afterPowerLoss(seeds.nextLong(), crashedDirectory);
        try (TestLog after = TestLog.recover(crashedDirectory, checkpoints)) {
          LogView view = after.log.view();
          LogSlice slice = view.read(0, 1 << 20, FetchIsolation.TXN_COMMITTED, true).slice();
          assertNotNull(slice);
          assertEquals(1, view.abortedTxns(0, slice).size(), "crash point " + crashPoint);
          slice.release();
        }
      }
    }
  }

  private static void abortTransaction(TestLog test) {
    test.append(TestLog.producerBatch(7, 0, 0, true, "aborted"));
    test.log.flush();
    ByteBuf marker = Unpooled.directBuffer();
    new RecordBatchBuilder(marker)
        .producer(7, (short) 0, -1, true)
        .marker(TestLog.NOW, new ControlRecord(ControlRecord.Type.ABORT, 0))
        .finish();
    AppendResult result = test.log.append(marker, 0, TestLog.NOW, AppendOrigin.COORDINATOR);
    marker.release();
    assertEquals(ErrorCode.NONE, result.error());
    test.log.flush();
  }

  /** Returns a directory with only the fsynced data. */
  private Path afterPowerLoss() throws IOException {
    CrashReplay replay = new CrashReplay(disk.journal());
    replay.advanceTo(replay.end());
    Path crashedDirectory = Files.createDirectory(root.resolve("left"));
    replay.afterPowerLoss(crashedDirectory);
    return crashedDirectory;
  }
}
