package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.lane.Lane;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The storage lanes, checkpoint writer and disk state of one log directory. Thread-safe. */
final class LogDirStorage {
  private static final int MAX_CLOSING_LOGS = 32;

  /** A closing log opens its files beyond the limit on open segments, so it needs this share. */
  private static final int OPEN_SEGMENTS_PER_CLOSING_LOG = 16;

  private final LogDirectory directory;
  private final LogDirLanes lanes;
  private final List<StorageLane> storageLanes;
  private final LogDirCheckpointWriter checkpoints;
  private final DiskSpaceMonitor diskSpace;
  private final int closingLogs;
  private volatile boolean stalled;

  /** Guarded by this. */
  private CompletableFuture<Void> spaceCheck = CompletableFuture.completedFuture(null);

  /**
   * Creates the storage of a directory.
   *
   * @param maxOpenSegments the directory's share of the limit on segments with open files
   */
  LogDirStorage(
      LogManager logManager, LogDirectory directory, LogDirLanes lanes, int maxOpenSegments) {
    this.directory = directory;
    this.lanes = lanes;
    this.diskSpace = new DiskSpaceMonitor(directory.path());
    this.checkpoints = new LogDirCheckpointWriter(logManager, directory, lanes.checkpoints());
    this.closingLogs = Math.min(MAX_CLOSING_LOGS, maxOpenSegments / OPEN_SEGMENTS_PER_CLOSING_LOG);
    int segmentsPerLane = Math.max(1, maxOpenSegments / lanes.storage().all().size());
    this.storageLanes =
        lanes.storage().all().stream()
            .map(lane -> new StorageLane(lane, directory, segmentsPerLane, checkpoints))
            .toList();
  }

  LogDirectory directory() {
    return directory;
  }

  LogDirLanes lanes() {
    return lanes;
  }

  List<StorageLane> storageLanes() {
    return storageLanes;
  }

  /** Returns the storage lanes that have been given work. The others have no thread yet. */
  List<StorageLane> usedStorageLanes() {
    return storageLanes.stream().filter(StorageLane::isUsed).toList();
  }

  /** Returns how many logs a storage lane may fsync at a time during shutdown. */
  int closingLogsPerLane() {
    return Math.max(1, closingLogs / storageLanes.size());
  }

  LogDirCheckpointWriter checkpoints() {
    return checkpoints;
  }

  DiskSpaceMonitor diskSpace() {
    return diskSpace;
  }

  /** Checks for a full disk now. Callers share a check that waits for the disk. */
  synchronized CompletableFuture<Void> checkSpace() {
    if (spaceCheck.isDone()) {
      Lane lane = lanes.checkpoints();
      spaceCheck =
          CompletableFuture.runAsync(
              () -> diskSpace.check(lane.clock().monotonicMs()), lane::executeOnLaneThread);
    }
    return spaceCheck;
  }

  /** Returns true if one of the directory's lanes is blocked; see {@link LogDirStallDetector}. */
  boolean isStalled() {
    return stalled;
  }

  void setStalled(boolean stalled) {
    this.stalled = stalled;
  }

  /** Returns what keeps logs here from being appended to. A slow checkpoint alone does not. */
  LocalFault.@Nullable Kind fault() {
    return storageLanes.stream().anyMatch(StorageLane::isStalled)
        ? LocalFault.Kind.DISK_STALLED
        : diskSpace.fault();
  }
}
