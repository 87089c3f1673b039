package io.castellan.server.zk.store;

import io.castellan.server.storage.AppendOnlyFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Truncates this server's transaction logs, to remove transactions that a new leader does not have.
 * No log file may be open, and the caller must reload the data tree afterwards.
 */
public final class TxnLogTruncator {
  private static final Logger log = LoggerFactory.getLogger(TxnLogTruncator.class);

  private TxnLogTruncator() {}

  /**
   * Truncates the logs after a transaction and deletes the snapshots that contain later ones.
   *
   * <p>Snapshots are deleted first, then logs from newest to oldest, so that a crash at any point
   * leaves a state that this server once had.
   *
   * @param zxid the last transaction to keep
   * @throws StorageException if no snapshot would remain, or the disk fails
   */
  public static void truncate(ZkDataDirLayout layout, long zxid, int maxLengthBytes) {
    List<ZkDataDirLayout.ZxidFile> snapshots = layout.snapshots();
    if (snapshots.isEmpty() || snapshots.get(0).zxid() > zxid) {
      throw StorageException.invalidState(
          layout.snapshotDirectory(),
          "cannot truncate the log because there is no snapshot at or before zxid 0x"
              + Long.toHexString(zxid));
    }
    for (int i = snapshots.size() - 1; snapshots.get(i).zxid() > zxid; i--) {
      delete(snapshots.get(i).path());
    }
    truncateLogs(layout, zxid, maxLengthBytes);
  }

  /** Removes all transactions after {@code zxid}, starting with the newest log. */
  static void truncateLogs(ZkDataDirLayout layout, long zxid, int maxLengthBytes) {
    List<ZkDataDirLayout.ZxidFile> logs = layout.logs();
    for (int i = logs.size() - 1; i >= 0; i--) {
      ZkDataDirLayout.ZxidFile file = logs.get(i);
      if (file.zxid() > zxid) {
        delete(file.path());
      } else {
        truncateFile(file, zxid, maxLengthBytes);
        return;
      }
    }
  }

  /** Deletes all logs, newest first. */
  static void deleteLogs(ZkDataDirLayout layout) {
    List<ZkDataDirLayout.ZxidFile> logs = layout.logs();
    for (int i = logs.size() - 1; i >= 0; i--) {
      delete(logs.get(i).path());
    }
  }

  /**
   * Deletes the given snapshots, newest first. The snapshot for {@code exceptZxid} is kept, because
   * the caller has just written it.
   */
  static void deleteSnapshots(List<ZkDataDirLayout.ZxidFile> snapshots, long exceptZxid) {
    for (int i = snapshots.size() - 1; i >= 0; i--) {
      if (snapshots.get(i).zxid() != exceptZxid) {
        delete(snapshots.get(i).path());
      }
    }
  }

  private static void truncateFile(ZkDataDirLayout.ZxidFile file, long zxid, int maxLengthBytes) {
    try (TxnLogFileReader reader = new TxnLogFileReader(file.path(), maxLengthBytes)) {
      TxnLogFileReader.Entry entry = reader.next();
      while (entry != null && entry.zxid() <= zxid) {
        entry = reader.next();
      }
      long keepBytes = entry == null ? reader.endOfEntries() : entry.position();
      try (AppendOnlyFile kept = AppendOnlyFile.open(file.path(), keepBytes)) {
        kept.truncate(keepBytes);
        kept.fsync(true);
      }
    }
  }

  private static void delete(Path file) {
    DurableFileOps.delete(file);
    log.info(
        "Deleted a local ZooKeeper snapshot or transaction log that is obsolete after syncing with"
            + " the leader file={}",
        file);
  }
}
