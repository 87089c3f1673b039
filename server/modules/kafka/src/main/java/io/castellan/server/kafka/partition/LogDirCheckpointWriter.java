package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.LogCheckpointOffsets;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.EmbeddedModeFlag;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the checkpoint files of one log directory. Owned by a lane that may block on disk; it
 * collects the offsets from the storage lanes.
 *
 * <p>Checkpoints identify a log by topic name and partition. A deleted log must therefore be
 * removed from the files before its topic can be recreated. Otherwise, after a crash, the new log
 * would inherit the old log start offset and lose its first records.
 */
final class LogDirCheckpointWriter {
  private static final Logger log = LoggerFactory.getLogger(LogDirCheckpointWriter.class);
  private static final int RETRY_MS = 1000;

  private final LogManager logManager;
  private final LogDirectory directory;
  private final Lane lane;

  /**
   * The offsets last written to the high watermark checkpoint file, or null to force the next
   * write.
   */
  private @Nullable List<LogCheckpointOffsets> writtenHighWatermarks;

  /**
   * The offsets last written to the checkpoint files other than the high watermark checkpoint, or
   * null to force the next write.
   */
  private @Nullable List<LogCheckpointOffsets> writtenOffsets;

  /** The callers waiting for the next write of the checkpoints. */
  private final List<RefreshRequest> pendingRequests = new ArrayList<>();

  private boolean refreshing;

  /**
   * The callbacks of a caller that waits for a log directory's checkpoint files to be rewritten;
   * see {@link LogDirCheckpointWriter#refresh}.
   */
  private record RefreshRequest(Runnable onWritten, @Nullable Runnable onDiskFull) {}

  LogDirCheckpointWriter(LogManager logManager, LogDirectory directory, Lane lane) {
    this.directory = directory;
    this.logManager = logManager;
    this.lane = lane;
  }

  /**
   * Rewrites the directory's checkpoint files that have changed. Thread-safe.
   *
   * @param onWritten run, on any thread, once the files have the current offsets of every log and
   *     no deleted logs
   * @param onDiskFull run instead if the disk is full; null to keep retrying, which may take hours
   */
  void refresh(Runnable onWritten, @Nullable Runnable onDiskFull) {
    lane.execute(() -> {
      pendingRequests.add(new RefreshRequest(onWritten, onDiskFull));
      // All requests to rewrite the checkpoints that arrive during one write are served by the
      // next write, so deleting a topic with a thousand partitions takes only one or two
      // writes.
      if (!refreshing) {
        refreshing = true;
        refreshNow();
      }
    });
  }

  /**
   * Schedules a checkpoint write even if nothing has changed, to find out after a read error
   * whether the whole disk has failed. Thread-safe.
   */
  void probeDisk() {
    // Forget which high watermarks were last written, so that the next periodic checkpoint rewrites
    // the file even if nothing has changed.
    lane.execute(() -> writtenHighWatermarks = null);
  }

  private void refreshNow() {
    List<RefreshRequest> requests = List.copyOf(pendingRequests);
    pendingRequests.clear();
    collectOffsets(logOffsets -> {
      boolean written = writeHighWatermarks(logOffsets) && writeOffsets(logOffsets);
      if (written) {
        requests.forEach(request -> request.onWritten.run());
      } else {
        requests.forEach(request -> handleDiskFull(request));
      }
      if (pendingRequests.isEmpty()) {
        refreshing = false;
      } else if (written) {
        refreshNow();
      } else {
        lane.schedule(RETRY_MS, () -> refreshNow());
      }
    });
  }

  private void handleDiskFull(RefreshRequest request) {
    if (request.onDiskFull == null) {
      pendingRequests.add(request);
    } else {
      request.onDiskFull.run();
    }
  }

  /**
   * Schedules a write of the high watermark checkpoint, and restores any checkpoint or {@code
   * meta.properties} file that was deleted externally. Thread-safe.
   */
  void writeHighWatermarks() {
    lane.execute(() -> {
      if (EmbeddedModeFlag.isHostJvmExiting()) {
        return;
      }
      write(() -> directory.restoreMeta(lane.clock().wallClockMs()));
      if (directory.checkpoints().isFileMissing()) {
        log.warn(
            "An offset checkpoint file in a log directory was deleted while the broker was"
                + " running; writing it again directory={}",
            directory.path());
        writtenHighWatermarks = null;
        writtenOffsets = null;
        collectOffsets(this::writeOffsets);
      }
      collectOffsets(this::writeHighWatermarks);
    });
  }

  /**
   * Schedules a write of the log directory's offset checkpoints other than the high watermark
   * checkpoint. Thread-safe.
   */
  void writeOffsets() {
    lane.execute(() -> collectOffsets(this::writeOffsets));
  }

  /** Schedules a write of the cleaner offset checkpoint. Thread-safe. */
  void writeCleanerCheckpoint() {
    lane.execute(() -> collectOffsets(this::writeCleanerCheckpoint));
  }

  /** Skips the write if nothing has changed, so that an idle broker does no disk writes. */
  private boolean writeHighWatermarks(List<LogCheckpointOffsets> logOffsets) {
    if (logOffsets.equals(writtenHighWatermarks)) {
      // Keep the newer instances, which the next comparison finds equal by identity.
      writtenHighWatermarks = logOffsets;
      return true;
    }
    return write(() -> {
      directory.checkpoints().writeHighWatermarks(logOffsets);
      writtenHighWatermarks = logOffsets;
    });
  }

  private boolean writeOffsets(List<LogCheckpointOffsets> logOffsets) {
    boolean current =
        logOffsets.equals(writtenOffsets)
            || write(() -> {
              directory.checkpoints().writeRecoveryPointsAndStartOffsets(logOffsets);
              writtenOffsets = logOffsets;
            });
    return current && writeCleanerCheckpoint(logOffsets);
  }

  private boolean writeCleanerCheckpoint(List<LogCheckpointOffsets> logOffsets) {
    return write(() -> directory.checkpoints().writeCleanerOffsets(logOffsets));
  }

  /**
   * Runs a checkpoint write. Returns false if it must be retried, as on a full disk; the old file
   * is then still intact.
   */
  private boolean write(Runnable writer) {
    if (logManager.directories().isOffline(directory) || EmbeddedModeFlag.isHostJvmExiting()) {
      return true;
    }
    try {
      writer.run();
      return true;
    } catch (StorageException e) {
      logManager.onWriteFailure(directory, e);
      return logManager.directories().isOffline(directory);
    }
  }

  /**
   * Collects the log offsets from the directory's storage lanes. Runs on the checkpoint lane, so
   * collections complete in the order in which they started and a checkpoint is never overwritten
   * with older offsets.
   */
  private void collectOffsets(Consumer<List<LogCheckpointOffsets>> onCollected) {
    List<StorageLane> owners = logManager.storageOf(directory).usedStorageLanes();
    if (owners.isEmpty()) {
      onCollected.accept(List.of());
      return;
    }
    // Counts the storage lanes that have not reported their offsets yet. Only the lane that writes
    // checkpoints updates the count, so it needs no synchronization.
    int[] remaining = {owners.size()};
    // The offsets are joined in the order of the lanes, whichever lane reports first, so that
    // unchanged offsets yield an equal list.
    List<List<LogCheckpointOffsets>> offsetsByLane =
        new ArrayList<>(Collections.nCopies(owners.size(), List.of()));
    for (StorageLane owner : owners) {
      int index = owners.indexOf(owner);
      owner
          .lane()
          .execute(() -> {
            List<LogCheckpointOffsets> laneOffsets = owner.checkpointOffsets();
            lane.execute(() -> {
              offsetsByLane.set(index, laneOffsets);
              if (--remaining[0] == 0) {
                List<LogCheckpointOffsets> logOffsets = new ArrayList<>();
                offsetsByLane.forEach(logOffsets::addAll);
                onCollected.accept(logOffsets);
              }
            });
          });
    }
  }
}
