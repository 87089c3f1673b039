package io.castellan.server.zk.store;

import io.castellan.server.fault.Fault;
import io.castellan.server.storage.StorageException;
import io.castellan.zk.protocol.jute.JuteException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the state in a data directory: the newest valid snapshot, followed by every later logged
 * transaction, committed or not. Owned by the startup thread.
 */
public final class ZkDataRecovery {
  private static final Logger log = LoggerFactory.getLogger(ZkDataRecovery.class);

  /** The maximum number of snapshots to try, as in Apache ZooKeeper. */
  private static final int MAX_SNAPSHOTS_TRIED = 100;

  private static final int MAX_INITIAL_SNAPSHOT_BYTES = 4096;

  private final ZkDataDirLayout layout;
  private final ZkRecoveryConfig config;
  private final LongSupplier nanoTime;

  /**
   * Prepares to recover the snapshot and transaction logs in the given data directories.
   *
   * @param nanoTime a monotonic clock for progress logging
   */
  public ZkDataRecovery(ZkDataDirLayout layout, ZkRecoveryConfig config, LongSupplier nanoTime) {
    this.layout = layout;
    this.config = config;
    this.nanoTime = nanoTime;
  }

  /**
   * The outcome of a recovery.
   *
   * @param lastZxid the last zxid passed to the visitor, or 0 if there is none
   * @param snapshot the snapshot that was loaded. If null, {@code beginLoad} was not called and the
   *     caller writes an initial snapshot
   * @param replayedCount the number of replayed transactions
   * @param snapshotMs the time spent loading the snapshot
   * @param replayMs the time spent replaying the log
   */
  public record Result(
      long lastZxid, @Nullable Path snapshot, long replayedCount, long snapshotMs, long replayMs) {}

  /**
   * Passes the newest valid snapshot and all later logged transactions to the visitor. A partly
   * written entry at the end of a log is truncated, so that logging can continue.
   *
   * @throws StorageException if the data directory cannot be read, or transactions are corrupt or
   *     missing; the message gives the file and position
   */
  public Result recover(RecoveryVisitor visitor) {
    return recover(visitor, ZkDataRecovery::refuse);
  }

  /** If {@code onGap} returns, the recovery ends before the gap and leaves the later logs alone. */
  Result recover(RecoveryVisitor visitor, Consumer<StorageException> onGap) {
    long startNanos = nanoTime.getAsLong();
    layout.deleteUnfinished();
    ZkDataDirLayout.@Nullable ZxidFile snapshot = loadSnapshot(visitor);
    long loadedNanos = nanoTime.getAsLong();
    List<ZkDataDirLayout.ZxidFile> logs = layout.logs();
    if (snapshot == null && !config.trustEmptySnapshot()) {
      checkNoLogsWithoutSnapshot(logs);
    }
    long snapshotZxid = snapshot == null ? 0 : snapshot.zxid();
    TxnLogReplayer replayer =
        new TxnLogReplayer(
            layout, visitor::replay, config.maxLengthBytes(), snapshotZxid, nanoTime);
    replayer.replay(logs, true).ifPresent(onGap);
    visitor.finish(layout.snapshotDirectory());
    warnIfBehindSnapshot(replayer.lastZxid());
    long endNanos = nanoTime.getAsLong();
    log.info(
        "Recovered the ZooKeeper data tree snapshot={} zxid=0x{} transactions={} ms={}",
        snapshot == null ? "none" : snapshot.path(),
        Long.toHexString(replayer.lastZxid()),
        replayer.replayedCount(),
        TimeUnit.NANOSECONDS.toMillis(endNanos - startNanos));
    return new Result(
        replayer.lastZxid(),
        snapshot == null ? null : snapshot.path(),
        replayer.replayedCount(),
        TimeUnit.NANOSECONDS.toMillis(loadedNanos - startNanos),
        TimeUnit.NANOSECONDS.toMillis(endNanos - loadedNanos));
  }

  @SuppressWarnings("DoNotCallSuggester") // It is a callback.
  static void refuse(StorageException gap) {
    throw gap;
  }

  private void warnIfBehindSnapshot(long recoveredZxid) {
    for (ZkDataDirLayout.ZxidFile skipped : layout.snapshots()) {
      // Do not report missing transactions for a snapshot taken at the start of an epoch. Its zxid
      // has counter 0 and belongs to no transaction, so the logs may legitimately end before it.
      if (skipped.zxid() > recoveredZxid && (int) skipped.zxid() != 0) {
        log.error(
            "Recent ZooKeeper transactions are missing: a snapshot is corrupt, and the transaction logs do not contain all of its changes. An ensemble member gets them from the"
                + " leader; on a standalone server, restore the snapshot from a backup. snapshot={}"
                + " recoveredZxid=0x{}",
            skipped.path(),
            Long.toHexString(recoveredZxid));
      }
    }
  }

  private ZkDataDirLayout.@Nullable ZxidFile loadSnapshot(RecoveryVisitor visitor) {
    List<ZkDataDirLayout.ZxidFile> snapshots = layout.snapshots();
    int tried = 0;
    for (int i = snapshots.size() - 1; i >= 0 && tried < MAX_SNAPSHOTS_TRIED; i--, tried++) {
      ZkDataDirLayout.ZxidFile candidate = snapshots.get(i);
      try {
        ZkSnapshotReader.read(candidate, visitor, config.maxLengthBytes(), nanoTime);
        return candidate;
      } catch (JuteException e) {
        if (ZkSnapshotReader.hasNewerFormat(candidate.path()) && !logsReach(candidate.zxid())) {
          throw StorageException.invalidState(
              candidate.path(),
              "the snapshot has an unknown format version ("
                  + e.getMessage()
                  + "), and the transaction logs do not contain all of its changes. Start the"
                  + " server that wrote it, or move the file away to give up those changes");
        }
        log.warn(
            "Skipping a corrupt snapshot and trying an older one file={} problem={}",
            candidate.path(),
            e.getMessage());
      }
    }
    if (tried > 0
        && tried == snapshots.size()
        && isBlankInitialSnapshot(snapshots.get(0))
        && logsReach(snapshots.get(tried - 1).zxid())) {
      log.warn(
          "The initial snapshot is empty or zeroed; rebuilding the tree from the transaction log"
              + " file={}",
          snapshots.get(0).path());
      visitor.beginLoad(0);
      visitor.endLoad();
      return snapshots.get(0);
    }
    if (tried > 0) {
      throw StorageException.invalidState(
          layout.snapshotDirectory(),
          "no valid snapshot among the "
              + tried
              + " tried. Restore one from a backup or, to resync while the other servers have a leader, "
              + layout.moveAwayAdvice());
    }
    return null;
  }

  /**
   * Returns whether the file is a small {@code snapshot.0} that is empty or contains only zeros.
   * Recovery can safely ignore such a file, because a new server's initial snapshot holds only the
   * empty tree. Any other {@code snapshot.0} may be a restored backup and must not be ignored.
   */
  private static boolean isBlankInitialSnapshot(ZkDataDirLayout.ZxidFile snapshot) {
    try {
      if (snapshot.zxid() != 0 || Files.size(snapshot.path()) > MAX_INITIAL_SNAPSHOT_BYTES) {
        return false;
      }
      byte[] bytes = Files.readAllBytes(snapshot.path());
      return Arrays.equals(bytes, new byte[bytes.length]);
    } catch (IOException e) {
      throw StorageException.failed("read", snapshot.path(), e);
    }
  }

  /**
   * Returns whether the transaction logs extend at least to {@code zxid}. Recovery uses this to
   * check that skipping an unreadable snapshot with that zxid loses no data.
   */
  private boolean logsReach(long zxid) {
    return logEnd(layout, config.maxLengthBytes()) >= zxid;
  }

  /** Returns the last zxid in the logs, or 0 if they have none. Changes no file. */
  static long logEnd(ZkDataDirLayout layout, int maxLengthBytes) {
    long lastZxid = 0;
    List<ZkDataDirLayout.ZxidFile> logs = layout.logs();
    for (int i = logs.size() - 1; i >= 0 && lastZxid <= 0; i--) {
      try (TxnLogFileReader reader =
          new TxnLogFileReader(logs.get(i), maxLengthBytes, i == logs.size() - 1)) {
        for (TxnLogFileReader.Entry entry = reader.next(); entry != null; entry = reader.next()) {
          lastZxid = entry.zxid();
        }
      }
    }
    return lastZxid;
  }

  /**
   * Fails if a log has entries although there is no snapshot, because the log alone may recover
   * only part of the tree (ZOOKEEPER-2325).
   */
  private void checkNoLogsWithoutSnapshot(List<ZkDataDirLayout.ZxidFile> logs) {
    for (ZkDataDirLayout.ZxidFile file : logs) {
      try (TxnLogFileReader reader = new TxnLogFileReader(file.path(), config.maxLengthBytes())) {
        if (reader.next() != null) {
          throw StorageException.invalidState(
              file.path(),
              Fault.SNAPSHOT_MISSING.text(layout.snapshotDirectory(), layout.acceptCommand()));
        }
      }
    }
  }
}
