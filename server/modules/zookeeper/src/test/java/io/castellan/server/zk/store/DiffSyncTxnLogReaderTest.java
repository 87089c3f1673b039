package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiffSyncTxnLogReaderTest {
  private static final long EPOCH_2 = 2L << 32;

  @TempDir Path directory;
  private ZkDataDirLayout layout;

  @BeforeEach
  void makeLayout() {
    layout = ZkDataDirLayout.open(directory, directory);
  }

  private DiffSyncTxnLogReader newSource(double sizeFactor) {
    return new DiffSyncTxnLogReader(layout, TxnLogFixtures.MAX_LENGTH_BYTES, sizeFactor, () -> 0);
  }

  /**
   * Some log entries end with an extra marker that helps recovery detect torn writes. That marker
   * must not be sent to the learner.
   */
  @Test
  void readsRequestedZxidRangeAcrossLogFilesAndEpochs() {
    TxnLogFixtures.write(layout, 1, 300);
    TxnLogFixtures.write(layout, 301, 400);
    TxnLogFixtures.write(layout, EPOCH_2 + 1, EPOCH_2 + 50);
    DiffSyncTxnLogReader source = newSource(0);
    assertTrue(source.canSyncFrom(7));
    try (TxnLogRangeIterator range = source.between(7, EPOCH_2 + 20)) {
      List<LoggedTxn> read = new ArrayList<>();
      for (LoggedTxn txn = range.next(); txn != null; txn = range.next()) {
        read.add(txn);
      }
      assertTrue(range.isFinished());
      assertEquals(
          LongStream.concat(
                  LongStream.rangeClosed(8, 400), LongStream.rangeClosed(EPOCH_2 + 1, EPOCH_2 + 19))
              .mapToObj(TxnLogFixtures::create)
              .map(LoggedTxn::header)
              .toList(),
          read.stream().map(LoggedTxn::header).toList());
    }
  }

  @Test
  void allowsDiffSyncOnlyFromZxidsCoveredByTxnLog() {
    TxnLogFixtures.write(layout, 100, 200);
    TxnLogFixtures.write(layout, EPOCH_2 + 1, EPOCH_2 + 5);
    DiffSyncTxnLogReader source = newSource(0);
    assertFalse(source.canSyncFrom(99), "the zxid precedes the first log");
    assertTrue(source.canSyncFrom(100));
    assertFalse(source.canSyncFrom(201), "the zxid was never committed");
    assertTrue(source.canSyncFrom(EPOCH_2), "the epoch starts between two logged transactions");
    assertFalse(newSource(-1).canSyncFrom(100), "a negative size factor disables log syncs");
    source.markUnreadableBefore(150);
    assertFalse(source.canSyncFrom(149));
    assertTrue(source.canSyncFrom(150));
  }

  @Test
  void refusesDiffSyncWhenTxnLogsAreTooLargeRelativeToSnapshot() throws IOException {
    TxnLogFixtures.write(layout, 1, 100);
    TxnLogFixtures.write(layout, 101, 200);
    Files.write(layout.snapshot(100, ZkSnapshotCompression.NONE), new byte[1000]);
    assertFalse(newSource(0.33).canSyncFrom(50));
    assertTrue(newSource(0.33).canSyncFrom(150), "the file in which reading starts does not count");
    assertTrue(newSource(1000).canSyncFrom(50));
  }

  @Test
  void readingTransactionsForDiffSyncThrowsOnZxidGap() {
    TxnLogFixtures.write(layout, 1, 10);
    TxnLogFixtures.write(layout, 12, 20);
    try (TxnLogRangeIterator range = newSource(0).between(5, 20)) {
      for (long zxid = 6; zxid <= 10; zxid++) {
        assertEquals(zxid, next(range));
      }
      String text =
          String.valueOf(assertThrows(StorageException.class, () -> next(range)).getMessage());
      assertTrue(text.contains("0xb to 0xb are missing"), text);
    }
  }

  @Test
  void readsTransactionsAppendedAfterIteratorWasOpened() {
    ZkTxnLogConfig config = new ZkTxnLogConfig(1 << 16, 0, true, 1000);
    try (TxnLog log =
            new TxnLog(layout, config, System::nanoTime, new ZooKeeperMetrics().txnLog());
        TxnLogRangeIterator range = openRangeAfterTwoAppends(log)) {
      assertEquals(2, next(range));
      assertNull(range.next());
      assertFalse(range.isFinished());
      log.append(TxnLogFixtures.create(3));
      log.fsync();
      assertEquals(3, next(range));
      log.append(TxnLogFixtures.create(4));
      log.roll();
      log.append(TxnLogFixtures.create(5));
      log.append(TxnLogFixtures.create(6));
      log.fsync();
      assertEquals(4, next(range));
      assertEquals(5, next(range));
      assertNull(range.next());
      assertTrue(range.isFinished());
    }
  }

  private static long next(TxnLogRangeIterator range) {
    return Objects.requireNonNull(range.next()).zxid();
  }

  private TxnLogRangeIterator openRangeAfterTwoAppends(TxnLog log) {
    log.append(TxnLogFixtures.create(1));
    log.append(TxnLogFixtures.create(2));
    log.fsync();
    return newSource(0).between(1, 6);
  }
}
