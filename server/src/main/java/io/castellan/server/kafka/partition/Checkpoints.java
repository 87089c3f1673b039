package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogDirectory.Positions;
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
 * Writes down for the next start what the logs have come to, in the checkpoint files of each log
 * directory. Owned by a lane that may wait for disks; the positions of the logs come from their
 * storage lanes.
 *
 * <p>A checkpoint knows a log by its partition's name. So a deleted log has to be out of the files
 * before anybody may make its topic again: after a kill, the new log would be taken for the old
 * one, and its first records for those that DeleteRecords had deleted of that.
 */
final class Checkpoints implements CheckpointRenewal {
  private static final Logger log = LoggerFactory.getLogger(Checkpoints.class);
  private static final int RETRY_MS = 1000;

  private final Partitions partitions;
  private final Lane lane;
  private final Map<LogDirectory, Set<Positions>> highWatermarks = new HashMap<>();
  private final Map<LogDirectory, Set<Positions>> offsets = new HashMap<>();

  /** Who waits for the next writing of a directory's files. */
  private final Map<LogDirectory, List<Waiting>> waiting = new HashMap<>();

  private final Set<LogDirectory> renewing = new HashSet<>();

  /** See {@link CheckpointRenewal#renew}. */
  private record Waiting(Runnable done, @Nullable Runnable noRoom) {}

  Checkpoints(Partitions partitions, Lane lane) {
    this.partitions = partitions;
    this.lane = lane;
  }

  /**
   * All who ask while the files are being written are served by one more round: a topic of a
   * thousand partitions is deleted with one or two.
   */
  @Override
  public void renew(LogDirectory directory, Runnable done, @Nullable Runnable noRoom) {
    lane.execute(
        () -> {
          waitFor(directory).add(new Waiting(done, noRoom));
          if (renewing.add(directory)) {
            renewNow(directory);
          }
        });
  }

  @Override
  public void test(LogDirectory directory) {
    lane.execute(() -> highWatermarks.remove(directory)); // and so they are written the next time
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

  /** Also writes the files of a directory again that someone has deleted. */
  void writeHighWatermarks() {
    for (LogDirectory directory : partitions.directories().online()) {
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
    for (LogDirectory directory : partitions.directories().online()) {
      collect(directory, all -> writeOffsets(directory, all));
    }
  }

  /** Write down how far the logs of a directory are compacted. Any thread. */
  void writeCleaned(LogDirectory directory) {
    lane.execute(() -> collect(directory, all -> writeCleaned(directory, all)));
  }

  private boolean writeHighWatermarks(LogDirectory directory, Set<Positions> all) {
    return writeChanged(directory, all, highWatermarks, directory::writeHighWatermarks);
  }

  private boolean writeOffsets(LogDirectory directory, Set<Positions> all) {
    return writeChanged(directory, all, offsets, directory::writeCheckpoints)
        && writeCleaned(directory, all);
  }

  private boolean writeCleaned(LogDirectory directory, Set<Positions> all) {
    return write(directory, () -> directory.writeCleaned(all));
  }

  /**
   * What did not change since the last time is not written again: an idle broker leaves its disks
   * alone.
   */
  private boolean writeChanged(
      LogDirectory directory,
      Set<Positions> all,
      Map<LogDirectory, Set<Positions>> written,
      Consumer<Collection<Positions>> writer) {
    return all.equals(written.get(directory))
        || write(
            directory,
            () -> {
              writer.accept(all);
              written.put(directory, all);
            });
  }

  /** False if there was no room: the files say what they said before. */
  private boolean write(LogDirectory directory, Runnable writer) {
    if (partitions.directories().isOffline(directory)) {
      return true;
    }
    try {
      writer.run();
      return true;
    } catch (StorageException failed) {
      partitions.onCheckpointFailure(directory, failed);
      return partitions.directories().isOffline(directory);
    }
  }

  /**
   * Ask every storage lane for its logs' positions; the last to answer brings all of them here. On
   * the lane: so rounds end in the order in which they began: no file is replaced by an older
   * state.
   */
  private void collect(LogDirectory directory, Consumer<Set<Positions>> whenAll) {
    List<StorageLane> owners = new ArrayList<>();
    partitions.storageLanes().forEach(owners::add);
    int[] left = {owners.size()}; // of this lane
    Set<Positions> all = new HashSet<>(); // of this lane
    for (StorageLane owner : owners) {
      owner
          .lane()
          .execute(
              () -> {
                List<Positions> positions = owner.positions(directory);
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
