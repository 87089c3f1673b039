package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests power losses at specific critical points. {@link PartitionLogCrashConsistencyTest} covers
 * random ones.
 */
class PartitionLogPowerLossTest {
  private final Path root;
  private FaultyDisk disk;

  PartitionLogPowerLossTest(@TempDir Path root) {
    this.root = root;
  }

  @BeforeEach
  void createDisk() throws IOException {
    disk = FaultyDisk.over(Files.createDirectory(root.resolve("work")));
  }

  @Test
  void truncatedRecordsDoNotReappearAfterRollAndPowerLoss() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(disk.root())) {
      test.appendValues(PartitionLogFixture.NOW, "kept");
      test.appendValues(PartitionLogFixture.NOW, "cut off");
      test.log.flush();
      test.log.truncateTo(1, PartitionLogFixture.NOW);
      test.log.roll(PartitionLogFixture.NOW);
      test.appendValues(PartitionLogFixture.NOW, "instead");
      test.log.flush();
    }
    try (PartitionLogFixture after = PartitionLogFixture.create(afterPowerLoss())) {
      assertEquals(List.of("0:kept", "1:instead"), after.readAll());
    }
  }

  @Test
  void flushedTransactionIndexSurvivesPowerLoss() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(disk.root())) {
      abortTransaction(test);
    }
    Path file = Path.of(PartitionLogFixture.PARTITION.toString(), "00000000000000000000.txnindex");
    assertTrue(Files.exists(afterPowerLoss().resolve(file)));
  }

  /**
   * Deletes a segment's offset index, then simulates a power loss at every point of the recovery
   * that rebuilds the indexes.
   */
  @Test
  void abortedTransactionSurvivesPowerLossDuringIndexRebuild() throws Exception {
    PartitionLogRecovery.CheckpointState checkpoints =
        new PartitionLogRecovery.CheckpointState(false, true, 3, 0, 3, -1);
    try (PartitionLogFixture test = PartitionLogFixture.create(disk.root())) {
      abortTransaction(test);
      test.log.roll(PartitionLogFixture.NOW);
      test.appendValues(PartitionLogFixture.NOW, "in the next segment");
      test.log.flush();
      Files.delete(test.directory.resolve("00000000000000000000.index"));
    }
    int firstCrashPoint = disk.journal().now();
    PartitionLogFixture.recover(disk.root(), checkpoints).close();
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    Random seeds = new Random(1);
    for (int crashPoint = firstCrashPoint; crashPoint <= replay.end(); crashPoint++) {
      replay.advanceTo(crashPoint);
      for (int attempt = 0; attempt < 5; attempt++) {
        Path crashedDirectory =
            Files.createDirectory(root.resolve("left-" + crashPoint + "-" + attempt));
        replay.afterPowerLoss(seeds.nextLong(), crashedDirectory);
        try (PartitionLogFixture after =
            PartitionLogFixture.recover(crashedDirectory, checkpoints)) {
          LogView view = after.log.view();
          LogSegmentSlice slice = view.read(0, 1 << 20, FetchIsolation.TXN_COMMITTED, true).slice();
          assertNotNull(slice);
          assertEquals(1, slice.abortedTxns(0).size(), "crash point " + crashPoint);
          slice.release();
        }
      }
    }
  }

  @Test
  void restartAfterRemoteRecordsIsAllOrNothing() throws Exception {
    LogPrefix prefix;
    try (PartitionLogFixture leader = PartitionLogFixture.create(root.resolve("leader"))) {
      leader.append(PartitionLogFixture.batch(PartitionLogFixture.NOW, "a", "b"), 1);
      leader.append(PartitionLogFixture.producerBatch(7, 0, 0, true, "open"), 4);
      leader.log.roll(PartitionLogFixture.NOW);
      prefix =
          new LogPrefix(
              3,
              leader.log.view().leaderEpochs(),
              Objects.requireNonNull(ProducerStateSnapshotFile.content(leader.directory, 3)));
    }
    try (PartitionLogFixture follower =
        PartitionLogFixture.tiered(disk.root(), PartitionLogRecovery.CheckpointState.NONE)) {
      follower.log.restartAfter(prefix, 0, PartitionLogFixture.NOW);
      assertEquals(2, follower.log.view().lastStableOffset());
      follower.log.flush();
    }

    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    Random seeds = new Random(1);
    Set<Long> endOffsets = new HashSet<>();
    for (int crashPoint = 1; crashPoint <= replay.end(); crashPoint++) {
      replay.advanceTo(crashPoint);
      for (int attempt = 0; attempt < 5; attempt++) {
        Path left = Files.createDirectory(root.resolve("left-" + crashPoint + "-" + attempt));
        replay.afterPowerLoss(seeds.nextLong(), left);
        try (PartitionLogFixture after =
            PartitionLogFixture.tiered(
                left, new PartitionLogRecovery.CheckpointState(false, true, -1, 0, -1, -1))) {
          LogView view = after.log.view();
          endOffsets.add(view.logEndOffset());
          assertEquals(0, view.logStartOffset());
          assertEquals(
              view.logEndOffset() == 0 ? List.of() : prefix.epochs(),
              view.leaderEpochs(),
              "crash point " + crashPoint);
          assertEquals(
              view.logEndOffset() > 0,
              after.log.openTransaction(7) != null,
              "crash point " + crashPoint);
        }
      }
    }
    assertEquals(Set.of(0L, 3L), endOffsets);
  }

  private static void abortTransaction(PartitionLogFixture test) {
    test.append(PartitionLogFixture.producerBatch(7, 0, 0, true, "aborted"));
    test.log.flush();
    ByteBuf marker = Unpooled.directBuffer();
    new RecordBatchBuilder(marker)
        .producer(7, (short) 0, -1, true)
        .marker(PartitionLogFixture.NOW, new ControlRecord(ControlRecord.Type.ABORT, 0))
        .finish();
    LogAppendResult result =
        test.log.append(marker, 0, PartitionLogFixture.NOW, AppendOrigin.COORDINATOR);
    marker.release();
    assertEquals(ErrorCode.NONE, result.error());
    test.log.flush();
  }

  /**
   * Simulates a power loss: returns a copy of the disk's contents that has only the fsynced data.
   */
  private Path afterPowerLoss() throws IOException {
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    replay.advanceTo(replay.end());
    Path crashedDirectory = Files.createDirectory(root.resolve("left"));
    replay.afterPowerLoss(crashedDirectory);
    return crashedDirectory;
  }
}
