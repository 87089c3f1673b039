package io.castellan.server.zk.store;

import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.storage.TextChecksum;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the files that a restart would need: the newest snapshot and the logs with later
 * transactions. Thread-safe; the txnlog and snapshot lanes report to it once per file.
 */
final class MissingZkDataFileDetector {
  private static final Logger log = LoggerFactory.getLogger(MissingZkDataFileDetector.class);
  private static final long STILL_OPEN = Long.MAX_VALUE;

  /**
   * The name of the file that holds {@link #lostThroughZxid} as a decimal number. The file exists
   * only after a transaction log was lost.
   */
  private static final String GAP_FILE = "castellan.log-gap";

  /** For each transaction log file, an upper bound on the zxids that it contains. */
  private final Map<Path, Long> lastZxids = new HashMap<>();

  private ZkDataDirLayout.@Nullable ZxidFile snapshot;
  private long lostThroughZxid;

  /**
   * Scans the data directories to find out which snapshot and log files a restart would need. When
   * this is called, no log file may be open or contain a zxid above {@code lastZxid}.
   */
  synchronized void rescan(ZkDataDirLayout layout, long lastZxid) {
    lastZxids.clear();
    snapshot = null;
    lostThroughZxid = Math.min(lastZxid, Math.max(lostThroughZxid, readGap(layout)));
    List<ZkDataDirLayout.ZxidFile> logs = layout.logs();
    for (int i = 0; i < logs.size(); i++) {
      long bound = i + 1 < logs.size() ? logs.get(i + 1).zxid() - 1 : lastZxid;
      lastZxids.put(logs.get(i).path(), Math.min(bound, lastZxid));
    }
    List<ZkDataDirLayout.ZxidFile> snapshots = layout.snapshots();
    for (int i = snapshots.size() - 1; i >= 0 && snapshot == null; i--) {
      if (snapshots.get(i).zxid() <= lastZxid) {
        onSnapshotWritten(snapshots.get(i));
      }
    }
  }

  synchronized void onLogOpened(Path file) {
    lastZxids.put(file, STILL_OPEN);
  }

  synchronized void onLogClosed(Path file, long lastZxid) {
    if (snapshot != null && lastZxid <= snapshot.zxid()) {
      lastZxids.remove(file);
    } else {
      lastZxids.put(file, lastZxid);
    }
    if (Files.notExists(file)) {
      lostThroughZxid = Math.max(lostThroughZxid, lastZxid);
    }
  }

  synchronized void onSnapshotWritten(ZkDataDirLayout.ZxidFile written) {
    if (snapshot == null || written.zxid() >= snapshot.zxid()) {
      snapshot = written;
      lastZxids.values().removeIf(lastZxid -> lastZxid <= written.zxid());
    }
  }

  /** Returns the snapshot and log files that a restart would need but that no longer exist. */
  synchronized List<Path> findMissing() {
    List<Path> missing = new ArrayList<>();
    if (snapshot != null && Files.notExists(snapshot.path())) {
      missing.add(snapshot.path());
    }
    lastZxids.forEach(
        (file, lastZxid) -> {
          if (Files.notExists(file)) {
            missing.add(file);
            if (lastZxid != STILL_OPEN) {
              lostThroughZxid = Math.max(lostThroughZxid, lastZxid);
            }
          }
        });
    return missing;
  }

  /**
   * Persists the highest zxid of the transaction logs that were lost, so that the gap is still
   * known after a restart. A gap at the end of an epoch cannot be detected from the remaining
   * zxids, so a DIFF sync could otherwise skip the lost transactions silently.
   *
   * <p>Call this before writing the snapshot that replaces the lost logs. The method is not
   * synchronized, so that its fsync does not block the txnlog lane.
   */
  void storeGap(ZkDataDirLayout layout) {
    long zxid = lostThroughZxid();
    if (zxid > 0 && zxid != readGap(layout)) {
      gapFile(layout).write(TextChecksum.append(zxid + "\n"));
    }
  }

  /**
   * Reads the zxid up to which transaction logs were lost, or 0 if no loss was recorded. If the
   * file that records it is corrupt, returns {@link Long#MAX_VALUE}, because the gap in the logs
   * may then be anywhere.
   */
  private static long readGap(ZkDataDirLayout layout) {
    CheckpointFile file = gapFile(layout);
    String text = file.read();
    try {
      return text == null ? 0 : Long.parseLong(TextChecksum.verify(text, file.path()).trim());
    } catch (NumberFormatException | StorageException e) {
      log.warn(
          "The file that marks a gap in the ZooKeeper transaction logs is corrupt; lagging"
              + " followers will be synced with a snapshot instead of from older logs file={}",
          file.path());
      return Long.MAX_VALUE;
    }
  }

  private static CheckpointFile gapFile(ZkDataDirLayout layout) {
    return new CheckpointFile(layout.logDirectory().resolve(GAP_FILE));
  }

  /**
   * Returns the highest zxid that was lost because its transaction log file was deleted. The
   * remaining logs are complete only after this zxid.
   */
  synchronized long lostThroughZxid() {
    return lostThroughZxid;
  }
}
