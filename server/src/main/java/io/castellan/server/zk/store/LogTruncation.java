package io.castellan.server.zk.store;

import io.castellan.server.storage.AppendFile;
import io.castellan.server.storage.Directories;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes transactions that a new leader does not have. No log may be open, and the caller must
 * recover the tree afterwards.
 */
public final class LogTruncation {
  private static final Logger log = LoggerFactory.getLogger(LogTruncation.class);

  private LogTruncation() {}

  /**
   * Truncates the logs after a transaction and deletes the snapshots that contain later ones.
   *
   * <p>Snapshots are deleted first, then logs from newest to oldest, so that a crash at any point
   * leaves a state that this server once had.
   *
   * @param zxid the last transaction to keep
   * @throws StorageException if no snapshot would remain, or the disk fails
   */
  public static void truncate(StoreLayout layout, long zxid, int maxLengthBytes) {
    List<StoreLayout.ZxidFile> snapshots = layout.snapshots();
    if (snapshots.isEmpty() || snapshots.get(0).zxid() > zxid) {
      throw StorageException.refused(
          layout.snapshotDirectory(),
          "cannot truncate the log because there is no snapshot at or before zxid 0x"
              + Long.toHexString(zxid));
    }
    for (int i = snapshots.size() - 1; snapshots.get(i).zxid() > zxid; i--) {
      delete(snapshots.get(i).path());
    }
    cutLogs(layout, zxid, maxLengthBytes);
  }

  /** Removes all transactions after {@code zxid}, starting with the newest log. */
  static void cutLogs(StoreLayout layout, long zxid, int maxLengthBytes) {
    List<StoreLayout.ZxidFile> logs = layout.logs();
    for (int i = logs.size() - 1; i >= 0; i--) {
      StoreLayout.ZxidFile file = logs.get(i);
      if (file.zxid() > zxid) {
        delete(file.path());
      } else {
        cut(file, zxid, maxLengthBytes);
        return;
      }
    }
  }

  /** Deletes all logs, newest first. */
  static void deleteLogs(StoreLayout layout) {
    List<StoreLayout.ZxidFile> logs = layout.logs();
    for (int i = logs.size() - 1; i >= 0; i--) {
      delete(logs.get(i).path());
    }
  }

  /**
   * Deletes the given snapshots, newest first, except the one just rewritten at {@code exceptZxid}.
   */
  static void deleteSnapshots(List<StoreLayout.ZxidFile> snapshots, long exceptZxid) {
    for (int i = snapshots.size() - 1; i >= 0; i--) {
      if (snapshots.get(i).zxid() != exceptZxid) {
        delete(snapshots.get(i).path());
      }
    }
  }

  private static void cut(StoreLayout.ZxidFile file, long zxid, int maxLengthBytes) {
    try (LogFileReader reader = new LogFileReader(file.path(), maxLengthBytes)) {
      LogFileReader.Entry entry = reader.next();
      while (entry != null && entry.zxid() <= zxid) {
        entry = reader.next();
      }
      long keepBytes = entry == null ? reader.endOfEntries() : entry.position();
      try (AppendFile kept = AppendFile.open(file.path(), keepBytes)) {
        kept.truncate(keepBytes);
        kept.force(true);
      }
    }
  }

  private static void delete(Path file) {
    Directories.delete(file);
    log.info("Deleted a file that the leader's history replaces file={}", file);
  }
}
