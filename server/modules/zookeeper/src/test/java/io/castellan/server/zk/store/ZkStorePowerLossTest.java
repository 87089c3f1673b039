package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.TxnDigest;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates a power loss at every point of a write workload, and checks that recovery finds every
 * transaction that was fsynced.
 */
class ZkStorePowerLossTest {
  private static final ZkTxnLogConfig LOG_CONFIG = new ZkTxnLogConfig(16 << 10, 60_000, true, 1000);

  @TempDir Path real;
  @TempDir Path scratch;

  /**
   * Maps a number of completed simulated disk operations to the last zxid that was acknowledged at
   * that point.
   */
  private final TreeMap<Integer, Long> acknowledged = new TreeMap<>();

  private int restored;

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  @Tag("slow")
  void recoversAllFsyncedTransactionsAfterCrashAtAnyPoint(long seed) throws IOException {
    FaultyDisk disk = FaultyDisk.over(real);
    runWorkload(disk, 0, new Random(seed), 12);
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    for (int journalPosition = disk.journal().beginning();
        journalPosition <= replay.end();
        journalPosition++) {
      replay.advanceTo(journalPosition);
      Path killed = newScratchDirectory();
      replay.afterKill(killed);
      assertRecoversAcknowledged(killed, journalPosition, "killed, seed " + seed);
      Path afterPowerLoss = newScratchDirectory();
      replay.afterPowerLoss(afterPowerLoss);
      assertRecoversAcknowledged(afterPowerLoss, journalPosition, "power cut, seed " + seed);
      for (long variant = 0; variant < 3; variant++) {
        Path torn = newScratchDirectory();
        replay.afterPowerLoss(seed * 1000 + variant, torn);
        assertRecoversAcknowledged(
            torn, journalPosition, "power cut, seed " + seed + ", variant " + variant);
      }
    }
  }

  /**
   * Recovery may read transactions that the killed process wrote but never fsynced. It must fsync
   * them, because the restarted server logs new transactions that depend on them.
   */
  @Test
  void transactionsRecoveredAfterProcessKillSurviveLaterPowerLoss() throws IOException {
    FaultyDisk disk = FaultyDisk.over(real);
    ZkDataDirLayout layout = runWorkload(disk, 0, new Random(7), 5);
    TxnLog unsynced = open(layout);
    for (long zxid = 1; zxid <= 40; zxid++) {
      unsynced.append(TxnLogFixtures.create(lastAcknowledged(Integer.MAX_VALUE) + zxid));
    }
    // Simulates a process that was killed before its fsync returned.
    disk.failWhen(SimulatedFileOperation.of(Kind.FSYNC), FaultyDisk.INPUT_OUTPUT_ERROR);
    assertThrows(StorageException.class, unsynced::fsync);
    unsynced.close();
    disk.heal();

    RecordingSnapshotAndTxnVisitor found = new RecordingSnapshotAndTxnVisitor();
    long last = recover(layout, found);
    assertEquals(lastAcknowledged(Integer.MAX_VALUE) + 40, last);
    int journalPosition = disk.journal().now();
    acknowledged.put(journalPosition, last);
    runWorkload(disk, last, new Random(8), 5);
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    for (; journalPosition <= replay.end(); journalPosition++) {
      replay.advanceTo(journalPosition);
      Path afterPowerCut = newScratchDirectory();
      replay.afterPowerLoss(afterPowerCut);
      assertRecoversAcknowledged(afterPowerCut, journalPosition, "after the second run");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {FaultyDisk.NO_SPACE, FaultyDisk.INPUT_OUTPUT_ERROR})
  void losesNoAcknowledgedTransactionWhenAnyDiskOperationFails(String reason) throws IOException {
    int changes = countChanges();
    for (int n = 1; n <= changes; n++) {
      Path directory = newScratchDirectory();
      FaultyDisk disk = FaultyDisk.over(directory);
      disk.failNth(n, SimulatedFileOperation.changes(), reason);
      acknowledged.clear();
      acknowledged.put(0, 0L);
      try {
        runWorkload(disk, 0, new Random(5), 6);
      } catch (StorageException failed) {
        String text = String.valueOf(failed.getMessage());
        assertTrue(text.endsWith(": " + reason) && text.contains(directory.toString()), text);
      }
      disk.heal();
      assertRecoversAcknowledged(directory, Integer.MAX_VALUE, "operation " + n + " failed");
    }
  }

  @Test
  void failedSnapshotLeavesNoSnapshotFile() throws IOException {
    FaultyDisk disk = FaultyDisk.over(real);
    ZkDataDirLayout layout = runWorkload(disk, 0, new Random(6), 2);
    disk.clearOperations();
    snapshot(layout, 1000);
    long changes = disk.count(SimulatedFileOperation.changes());
    Files.delete(layout.snapshot(1000, ZkSnapshotCompression.NONE));
    for (int n = 1; n <= changes; n++) {
      disk.failNth(n, SimulatedFileOperation.changes(), FaultyDisk.NO_SPACE);
      assertThrows(StorageException.class, () -> snapshot(layout, 1000), "operation " + n);
      disk.heal();
      assertFalse(
          layout.snapshots().stream().anyMatch(file -> file.zxid() == 1000), "operation " + n);
    }
  }

  /** Losing an fsynced page must not silently discard the entries after it. */
  @Test
  void failsRecoveryWhenFsyncedPageIsMissing() throws IOException {
    ZkDataDirLayout layout = ZkDataDirLayout.open(real, real);
    snapshot(layout, 0);
    try (TxnLog log = open(layout)) {
      for (long zxid = 1; zxid <= 300; zxid++) {
        log.append(TxnLogFixtures.create(zxid));
        if (zxid % 100 == 0) {
          log.fsync();
        }
      }
    }
    Path file = layout.log(1);
    byte[] original = Files.readAllBytes(file);
    List<Long> positions = TxnLogFixtures.positions(file);
    for (int page = 0; page * 4096L < positions.get(200); page++) {
      byte[] damaged = original.clone();
      Arrays.fill(damaged, page * 4096, (page + 1) * 4096, (byte) 0);
      Files.write(file, damaged);
      StorageException error =
          assertThrows(
              StorageException.class,
              () -> recover(layout, new RecordingSnapshotAndTxnVisitor()),
              "page " + page);
      assertTrue(String.valueOf(error.getMessage()).contains("a valid entry follows"));
    }
  }

  @Test
  void recoveryFailsWhenBitIsFlippedInLastFsyncedTransactions() throws IOException {
    ZkDataDirLayout layout = ZkDataDirLayout.open(real, real);
    snapshot(layout, 0);
    try (TxnLog log = open(layout)) {
      LongStream.rangeClosed(1, 200).mapToObj(TxnLogFixtures::create).forEach(log::append);
    }
    Path file = layout.log(1);
    byte[] original = Files.readAllBytes(file);
    for (int at = 5000; at < 9000; at += 37) {
      byte[] damaged = original.clone();
      damaged[at] ^= 0x10;
      Files.write(file, damaged);
      assertThrows(
          StorageException.class,
          () -> recover(layout, new RecordingSnapshotAndTxnVisitor()),
          "byte " + at);
    }
  }

  /** Writes small and large batches of transactions with occasional snapshots. */
  private ZkDataDirLayout runWorkload(FaultyDisk disk, long lastZxid, Random random, int batches) {
    ZkDataDirLayout layout = ZkDataDirLayout.open(disk.root(), disk.root());
    if (lastZxid == 0) {
      snapshot(layout, 0);
      acknowledged.put(disk.journal().now(), 0L);
    }
    long zxid = lastZxid;
    TxnLog log = open(layout);
    try {
      for (int batch = 0; batch < batches; batch++) {
        int count = 1 + random.nextInt(batch % 3 == 0 ? 120 : 5);
        for (int i = 0; i < count; i++) {
          log.append(
              random.nextInt(20) == 0 ? largeTxn(++zxid, random) : TxnLogFixtures.create(++zxid));
        }
        log.fsync();
        acknowledged.put(disk.journal().now(), zxid);
        if (random.nextInt(5) == 0) {
          log.roll();
          snapshot(layout, zxid);
        }
      }
    } finally {
      log.close();
    }
    return layout;
  }

  /** Returns a transaction that spans several pages and contains runs of zeros. */
  private static LoggedTxn largeTxn(long zxid, Random random) {
    byte[] data = new byte[3000 + random.nextInt(20_000)];
    for (int i = 0; i < data.length; i += 1 + random.nextInt(300)) {
      data[i] = (byte) random.nextInt();
    }
    return new LoggedTxn(
        new TxnHeader(7, (int) zxid, zxid, 1_700_000_000_000L, OpCode.SET_DATA.code()),
        new SetDataTxn("/large", data, (int) zxid),
        new TxnDigest(TxnDigest.VERSION, zxid));
  }

  private int countChanges() throws IOException {
    FaultyDisk disk = FaultyDisk.over(newScratchDirectory());
    disk.clearOperations();
    runWorkload(disk, 0, new Random(5), 6);
    return (int) disk.count(SimulatedFileOperation.changes());
  }

  private void assertRecoversAcknowledged(Path directory, int journalPosition, String scenario)
      throws IOException {
    String description = scenario + ", journal position " + journalPosition;
    long lastAcked = lastAcknowledged(journalPosition);
    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    ZkDataDirLayout layout = ZkDataDirLayout.open(directory, directory);
    long last;
    try {
      last = recover(layout, sink);
    } catch (StorageException error) {
      throw new AssertionError(description, error);
    }
    assertTrue(last >= lastAcked, description + ": " + last + " (expected: >= " + lastAcked + ")");
    List<Long> zxids = sink.zxids();
    long first = last - zxids.size() + 1;
    assertEquals(LongStream.rangeClosed(first, last).boxed().toList(), zxids, description);
    assertEquals(
        last,
        recover(layout, new RecordingSnapshotAndTxnVisitor()),
        description + ", second recovery");
  }

  private long lastAcknowledged(int journalPosition) {
    var entry = acknowledged.floorEntry(journalPosition);
    return entry == null ? 0 : entry.getValue();
  }

  private static long recover(ZkDataDirLayout layout, RecordingSnapshotAndTxnVisitor sink) {
    return new ZkDataRecovery(layout, ZkRecoveryConfig.DEFAULT, System::nanoTime)
        .recover(sink)
        .lastZxid();
  }

  private static TxnLog open(ZkDataDirLayout layout) {
    return new TxnLog(layout, LOG_CONFIG, System::nanoTime, new ZooKeeperMetrics().txnLog());
  }

  private static void snapshot(ZkDataDirLayout layout, long zxid) {
    ZkSnapshotFileWriter.write(layout, TxnLogFixtures.rootOnlyTree(zxid), ZkSnapshotConfig.DEFAULT);
  }

  private Path newScratchDirectory() throws IOException {
    return Files.createDirectory(scratch.resolve("" + restored++));
  }
}
