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

class LoggedHistoryTest {
  private static final long EPOCH_2 = 2L << 32;

  @TempDir Path directory;
  private StoreLayout layout;

  @BeforeEach
  void makeLayout() {
    layout = StoreLayout.open(directory, directory);
  }

  private LoggedHistory history(double sizeFactor) {
    return new LoggedHistory(layout, LogFiles.MAX, sizeFactor, () -> 0);
  }

  /** Entries beyond the first page of a batch carry a marker, which must not reach the learner. */
  @Test
  void readsRangeAcrossFilesBatchMarkersAndEpochs() {
    LogFiles.write(layout, 1, 300);
    LogFiles.write(layout, 301, 400);
    LogFiles.write(layout, EPOCH_2 + 1, EPOCH_2 + 50);
    LoggedHistory history = history(0);
    assertTrue(history.reaches(7));
    try (LoggedStretch stretch = history.between(7, EPOCH_2 + 20)) {
      List<LoggedTxn> read = new ArrayList<>();
      for (LoggedTxn txn = stretch.next(); txn != null; txn = stretch.next()) {
        read.add(txn);
      }
      assertTrue(stretch.isOver());
      assertEquals(
          LongStream.concat(
                  LongStream.rangeClosed(8, 400), LongStream.rangeClosed(EPOCH_2 + 1, EPOCH_2 + 19))
              .mapToObj(LogFiles::create)
              .map(LoggedTxn::header)
              .toList(),
          read.stream().map(LoggedTxn::header).toList());
    }
  }

  @Test
  void reportsWhichZxidsCanBeSyncedFromLog() {
    LogFiles.write(layout, 100, 200);
    LogFiles.write(layout, EPOCH_2 + 1, EPOCH_2 + 5);
    LoggedHistory history = history(0);
    assertFalse(history.reaches(99), "the zxid precedes the first log");
    assertTrue(history.reaches(100));
    assertFalse(history.reaches(201), "the zxid was never committed");
    assertTrue(history.reaches(EPOCH_2), "the epoch starts between two logged transactions");
    assertFalse(history(-1).reaches(100), "a negative size factor disables log syncs");
    history.distrust(150);
    assertFalse(history.reaches(149));
    assertTrue(history.reaches(150));
  }

  @Test
  void rejectsLogSyncAboveSnapshotSizeFactor() throws IOException {
    LogFiles.write(layout, 1, 100);
    LogFiles.write(layout, 101, 200);
    Files.write(layout.snapshot(100, SnapshotCompression.NONE), new byte[1000]);
    assertFalse(history(0.33).reaches(50));
    assertTrue(history(0.33).reaches(150), "the file in which reading starts does not count");
    assertTrue(history(1000).reaches(50));
  }

  @Test
  void failsOnZxidGapInRange() {
    LogFiles.write(layout, 1, 10);
    LogFiles.write(layout, 12, 20);
    try (LoggedStretch stretch = history(0).between(5, 20)) {
      for (long zxid = 6; zxid <= 10; zxid++) {
        assertEquals(zxid, next(stretch));
      }
      String text =
          String.valueOf(assertThrows(StorageException.class, () -> next(stretch)).getMessage());
      assertTrue(text.contains("0xb to 0xb are missing"), text);
    }
  }

  @Test
  void readsTransactionsAppendedAfterRangeWasOpened() {
    TxnLogSettings settings = new TxnLogSettings(1 << 16, 0, true, 1000);
    try (TxnLog log = new TxnLog(layout, settings, System::nanoTime, new ZooKeeperMetrics().log());
        LoggedStretch stretch = begun(log)) {
      assertEquals(2, next(stretch));
      assertNull(stretch.next());
      assertFalse(stretch.isOver());
      log.append(LogFiles.create(3));
      log.force();
      assertEquals(3, next(stretch));
      log.append(LogFiles.create(4));
      log.roll();
      log.append(LogFiles.create(5));
      log.append(LogFiles.create(6));
      log.force();
      assertEquals(4, next(stretch));
      assertEquals(5, next(stretch));
      assertNull(stretch.next());
      assertTrue(stretch.isOver());
    }
  }

  private static long next(LoggedStretch stretch) {
    return Objects.requireNonNull(stretch.next()).zxid();
  }

  private LoggedStretch begun(TxnLog log) {
    log.append(LogFiles.create(1));
    log.append(LogFiles.create(2));
    log.force();
    return history(0).between(1, 6);
  }
}
