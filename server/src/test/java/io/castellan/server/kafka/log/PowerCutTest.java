package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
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

/** Tests power losses at specific critical points. {@link CrashPointsTest} covers random ones. */
class PowerCutTest {
  private final Path root;
  private FaultyDisk disk;

  PowerCutTest(@TempDir Path root) {
    this.root = root;
  }

  @BeforeEach
  void makeDisk() throws IOException {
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
    try (TestLog after = TestLog.create(afterPowerCut())) {
      assertEquals(List.of("0:kept", "1:instead"), after.readAll());
    }
  }

  @Test
  void flushedTransactionIndexSurvivesPowerLoss() throws Exception {
    try (TestLog test = TestLog.create(disk.root())) {
      abortTransaction(test);
    }
    Path file = Path.of(TestLog.PARTITION.toString(), "00000000000000000000.txnindex");
    assertTrue(Files.exists(afterPowerCut().resolve(file)));
  }

  /** A segment's index is missing, and the power fails while recovery rebuilds it. */
  @Test
  void abortedTransactionSurvivesPowerLossDuringIndexRebuild() throws Exception {
    LogRecovery.Checkpoints behind = new LogRecovery.Checkpoints(false, true, 3, 0, 3, -1);
    try (TestLog test = TestLog.create(disk.root())) {
      abortTransaction(test);
      test.log.roll(TestLog.NOW);
      test.appendValues(TestLog.NOW, "in the next segment");
      test.log.flush();
      Files.delete(test.directory.resolve("00000000000000000000.index"));
    }
    int begun = disk.journal().now();
    TestLog.recover(disk.root(), behind).close();
    CrashReplay replay = new CrashReplay(disk.journal());
    Random seeds = new Random(1);
    for (int moment = begun; moment <= replay.end(); moment++) {
      replay.advanceTo(moment);
      for (int chance = 0; chance < 5; chance++) {
        Path left = Files.createDirectory(root.resolve("left-" + moment + "-" + chance));
        replay.afterPowerCut(seeds.nextLong(), left);
        try (TestLog after = TestLog.recover(left, behind)) {
          LogView view = after.log.view();
          LogSlice slice = view.read(0, 1 << 20, Isolation.COMMITTED, true).slice();
          assertNotNull(slice);
          assertEquals(1, view.abortedTxns(0, slice).size(), "crash point " + moment);
          slice.release();
        }
      }
    }
  }

  private static void abortTransaction(TestLog test) {
    test.append(TestLog.produced(7, 0, 0, true, "aborted"));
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
  private Path afterPowerCut() throws IOException {
    CrashReplay replay = new CrashReplay(disk.journal());
    replay.advanceTo(replay.end());
    Path left = Files.createDirectory(root.resolve("left"));
    replay.afterPowerCut(left);
    return left;
  }
}
