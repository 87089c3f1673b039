package io.castellan.server.zk.store;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The files that a restart would need: the newest snapshot, and the logs with transactions after
 * it. Thread-safe; the txnlog and snapshot lanes report to it once per file.
 */
final class RecoveryFiles {
  private static final long STILL_OPEN = Long.MAX_VALUE;

  /** An upper bound for the zxids in each log. */
  private final Map<Path, Long> lastZxids = new HashMap<>();

  private StoreLayout.@Nullable ZxidFile snapshot;
  private long lostThroughZxid;

  /** Starts over from the directories, in which no log is open and none goes beyond this zxid. */
  synchronized void rescan(StoreLayout layout, long lastZxid) {
    lastZxids.clear();
    snapshot = null;
    List<StoreLayout.ZxidFile> logs = layout.logs();
    for (int i = 0; i < logs.size(); i++) {
      long bound = i + 1 < logs.size() ? logs.get(i + 1).zxid() - 1 : lastZxid;
      lastZxids.put(logs.get(i).path(), Math.min(bound, lastZxid));
    }
    List<StoreLayout.ZxidFile> snapshots = layout.snapshots();
    for (int i = snapshots.size() - 1; i >= 0 && snapshot == null; i--) {
      if (snapshots.get(i).zxid() <= lastZxid) {
        onSnapshotWritten(snapshots.get(i));
      }
    }
  }

  synchronized void onLogOpened(Path log) {
    lastZxids.put(log, STILL_OPEN);
  }

  synchronized void onLogClosed(Path log, long lastZxid) {
    if (snapshot != null && lastZxid <= snapshot.zxid()) {
      lastZxids.remove(log);
    } else {
      lastZxids.put(log, lastZxid);
    }
    if (Files.notExists(log)) {
      lostThroughZxid = Math.max(lostThroughZxid, lastZxid);
    }
  }

  synchronized void onSnapshotWritten(StoreLayout.ZxidFile written) {
    if (snapshot == null || written.zxid() >= snapshot.zxid()) {
      snapshot = written;
      lastZxids.values().removeIf(lastZxid -> lastZxid <= written.zxid());
    }
  }

  /** Returns the needed files that no longer exist. */
  synchronized List<Path> findMissing() {
    List<Path> missing = new ArrayList<>();
    if (snapshot != null && Files.notExists(snapshot.path())) {
      missing.add(snapshot.path());
    }
    lastZxids.forEach(
        (log, lastZxid) -> {
          if (Files.notExists(log)) {
            missing.add(log);
            if (lastZxid != STILL_OPEN) {
              lostThroughZxid = Math.max(lostThroughZxid, lastZxid);
            }
          }
        });
    return missing;
  }

  /** The highest zxid of a log that was found deleted: the logs have a gap up to it. */
  synchronized long lostThroughZxid() {
    return lostThroughZxid;
  }
}
