package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogPositions;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the checkpoint files of each log directory. Owned by a lane that may block on disk; it
 * collects the offsets from the storage lanes.
 *
 * <p>Checkpoints identify a log by topic name and partition. A deleted log must therefore be
 * removed from the files before its topic can be recreated. Otherwise, after a crash, the new log
 * would inherit the old log start offset and lose its first records.
 */
final class Checkpoints {
  private static final Logger log = LoggerFactory.getLogger(Checkpoints.class);
  private static final int RETRY_MS = 1000;

  private final LogManager logManager;
  private final Lane lane;
  private final Map<LogDirectory, Set<LogPositions>> highWatermarks = new HashMap<>();
  private final Map<LogDirectory, Set<LogPositions>> offsets = new HashMap<>();

  /** The callers waiting for the next write of each directory's checkpoints. */
  private final Map<LogDirectory, List<Waiting>> waiting = new HashMap<>();

  private final Set<LogDirectory> renewing = new HashSet<>();

  /** See {@link Checkpoints#renew}. */
  private record Waiting(Runnable done, @Nullable Runnable noRoom) {}

  Checkpoints(LogManager logManager, Lane lane) {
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
  void renew(LogDirectory directory, Runnable done, @Nullable Runnable noRoom) {
    lane.execute(
        () -> {
          waitFor(directory).add(new Waiting(done, noRoom));
          // All requests that arrive during a write share the next one, so deleting a topic
          // with a thousand partitions takes one or two writes.
          if (renewing.add(directory)) {
            renewNow(directory);
          }
        });
  }

  /**
   * Schedules a checkpoint write even if nothing has changed, to find out after a read error
   * whether the whole disk has failed. Thread-safe.
   */
  void test(LogDirectory directory) {
    lane.execute(() -> highWatermarks.remove(directory)); // forces the next periodic write
  }

  private List<Waiting> waitFor(LogDirectory directory) {
    return waiting.computeIfAbsent(directory, any -> new ArrayList<>());
  }

  private void renewNow(LogDirectory directory) {
    List<Waiting> served = waitFor(directory);
    waiting.remove(directory);
    collect(
        directory,
        all -> {
          boolean written = writeHighWatermarks(directory, all) && writeOffsets(directory, all);
          if (written) {
            served.forEach(one -> one.done.run());
          } else {
            served.forEach(one -> putOff(directory, one));
          }
          if (!waiting.containsKey(directory)) {
            renewing.remove(directory);
          } else if (written) {
            renewNow(directory);
          } else {
            lane.schedule(RETRY_MS, () -> renewNow(directory));
          }
        });
  }

  private void putOff(LogDirectory directory, Waiting one) {
    if (one.noRoom == null) {
      waitFor(directory).add(one);
    } else {
      one.noRoom.run();
    }
  }

  /**
   * Writes the high watermark checkpoints, and restores any checkpoint or {@code meta.properties}
   * file that was deleted externally.
   */
  void writeHighWatermarks() {
    for (LogDirectory directory : logManager.directories().online()) {
      write(directory, () -> directory.restoreMeta(lane.clock().wallClockMs()));
      if (directory.isCheckpointMissing()) {
        log.warn(
            "Checkpoint was deleted while the server was running; writing it again directory={}",
            directory.path());
        highWatermarks.remove(directory);
        offsets.remove(directory);
        collect(directory, all -> writeOffsets(directory, all));
      }
      collect(directory, all -> writeHighWatermarks(directory, all));
    }
  }

  void writeOffsets() {
    for (LogDirectory directory : logManager.directories().online()) {
      collect(directory, all -> writeOffsets(directory, all));
    }
  }

  /** Writes a directory's cleaner offset checkpoint. Thread-safe. */
  void writeCleaned(LogDirectory directory) {
    lane.execute(() -> collect(directory, all -> writeCleaned(directory, all)));
  }

  private boolean writeHighWatermarks(LogDirectory directory, Set<LogPositions> all) {
    return writeChanged(directory, all, highWatermarks, directory::writeHighWatermarks);
  }

  private boolean writeOffsets(LogDirectory directory, Set<LogPositions> all) {
    return writeChanged(directory, all, offsets, directory::writeCheckpoints)
        && writeCleaned(directory, all);
  }

  private boolean writeCleaned(LogDirectory directory, Set<LogPositions> all) {
    return write(directory, () -> directory.writeCleaned(all));
  }

  /**
   * Writes a checkpoint only if its offsets have changed, so that an idle broker does no disk
   * writes.
   */
  private boolean writeChanged(
      LogDirectory directory,
      Set<LogPositions> all,
      Map<LogDirectory, Set<LogPositions>> written,
      Consumer<Collection<LogPositions>> writer) {
    return all.equals(written.get(directory))
        || write(
            directory,
            () -> {
              writer.accept(all);
              written.put(directory, all);
            });
  }

  /**
   * Runs a checkpoint write. Returns false if it must be retried, as on a full disk; the old file
   * is then still intact.
   */
  private boolean write(LogDirectory directory, Runnable writer) {
    if (logManager.directories().isOffline(directory)) {
      return true;
    }
    try {
      writer.run();
      return true;
    } catch (StorageException failed) {
      logManager.onCheckpointFailure(directory, failed);
      return logManager.directories().isOffline(directory);
    }
  }

  /**
   * Collects the log offsets from every storage lane. Runs on this lane, so collections complete in
   * the order in which they started and a checkpoint is never overwritten with older offsets.
   */
  private void collect(LogDirectory directory, Consumer<Set<LogPositions>> whenAll) {
    List<StorageLane> owners = new ArrayList<>();
    logManager.storageLanes().forEach(owners::add);
    int[] left = {owners.size()}; // accessed only on this lane
    Set<LogPositions> all = new HashSet<>(); // accessed only on this lane
    for (StorageLane owner : owners) {
      owner
          .lane()
          .execute(
              () -> {
                List<LogPositions> positions = owner.positions(directory);
                lane.execute(
                    () -> {
                      all.addAll(positions);
                      if (--left[0] == 0) {
                        whenAll.accept(all);
                      }
                    });
              });
    }
  }
}
