package io.castellan.server.zk.store;

import io.castellan.server.fault.Fault;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects the deletion of a snapshot or transaction log that a restart would need. It then requests
 * a new snapshot of the in-memory tree to replace the file. Writes to a deleted log still succeed,
 * so the loss would otherwise go unnoticed until the next start. Owned by the txnlog lane.
 */
public final class DeletedZkDataFileMonitor {
  private static final Logger log = LoggerFactory.getLogger(DeletedZkDataFileMonitor.class);
  private static final long INTERVAL_MS = 1_000;
  private static final int MAX_CHECKS_BETWEEN_SNAPSHOTS = 64;

  private final ZkDataDirectories directories;
  private final Lane txnLogLane;
  private final Runnable requestSnapshot;
  private List<Path> reported = List.of();
  private long checksSinceLoss;

  /**
   * Creates a monitor that is not started yet.
   *
   * @param requestSnapshot requests a snapshot of the current tree; called on the txnlog lane
   */
  public DeletedZkDataFileMonitor(
      ZkDataDirectories directories, Lane txnLogLane, Runnable requestSnapshot) {
    this.directories = directories;
    this.txnLogLane = txnLogLane;
    this.requestSnapshot = requestSnapshot;
  }

  /**
   * Starts checking periodically for deleted snapshots and transaction logs. Called on the txnlog
   * lane.
   */
  public void start() {
    txnLogLane.schedule(
        INTERVAL_MS,
        () -> {
          check();
          start();
        });
  }

  private void check() {
    try {
      directories.restoreDerivedFiles();
    } catch (StorageException e) {
      if (checksSinceLoss % MAX_CHECKS_BETWEEN_SNAPSHOTS == 0) {
        log.error(
            "Cannot write to the ZooKeeper data directory; check the volume: {}", e.getMessage());
      }
      checksSinceLoss++;
      return;
    }
    List<Path> missing = directories.findMissingFiles();
    if (!reported.containsAll(missing)) {
      log.warn(Fault.DATA_FILES_DELETED.text() + " files={}", missing);
      checksSinceLoss = 0;
    } else if (missing.isEmpty() && !reported.isEmpty()) {
      log.info(
          "Wrote a new ZooKeeper snapshot to replace data files that were deleted; no data was lost"
              + " deletedFiles={}",
          reported);
    }
    reported = missing;
    if (missing.isEmpty()) {
      checksSinceLoss = 0;
      return;
    }
    // Request a snapshot to replace the deleted files, and repeat the request with backoff while
    // files are still missing. One snapshot may not be enough: it can fail, and it omits
    // transactions that were logged but not yet committed.
    checksSinceLoss++;
    if (Long.bitCount(checksSinceLoss) == 1
        || checksSinceLoss % MAX_CHECKS_BETWEEN_SNAPSHOTS == 0) {
      directories.log().roll();
      requestSnapshot.run();
    }
  }
}
