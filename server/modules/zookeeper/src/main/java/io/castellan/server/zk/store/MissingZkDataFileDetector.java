package io.castellan.server.zk.store;

import io.castellan.server.storage.StateFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the files that a restart would need: the newest snapshot and the logs with later
 * transactions. Thread-safe; the txnlog and snapshot lanes report to it once per file.
 */
final class MissingZkDataFileDetector {

  private static final long STILL_OPEN = Long.MAX_VALUE;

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
    onLost(StoredZxid.GAP.get(StateFile.read(layout.logDirectory())));
    lostThroughZxid = Math.min(lastZxid, lostThroughZxid);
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

  /** Notes that the logs lack transactions up to this zxid. */
  synchronized void onLost(long zxid) {
    lostThroughZxid = Math.max(lostThroughZxid, zxid);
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
      onLost(lastZxid);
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
    lastZxids.forEach((file, lastZxid) -> {
      if (Files.notExists(file)) {
        missing.add(file);
        if (lastZxid != STILL_OPEN) {
          onLost(lastZxid);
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
    if (zxid > 0) {
      StoredZxid.GAP.save(StateFile.read(layout.logDirectory()), zxid);
    }
  }

  /**
   * Returns the highest zxid that was lost because its transaction log file was deleted. The
   * remaining logs are complete only after this zxid.
   */
  synchronized long lostThroughZxid() {
    return lostThroughZxid;
  }
}
