package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogPositions;
import io.castellan.server.kafka.log.OpenFiles;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionMetadata;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages the partition logs on disk: assigns each log to a storage lane, keeps the checkpoint
 * files current, handles full and failed disks, and closes all logs at shutdown. {@link
 * Partitions#open} recovers the logs and starts the lanes.
 *
 * <p>Methods that take a partition run on its storage lane; the others may be called from any
 * thread.
 */
public final class LogManager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LogManager.class);

  private final LogDirectories directories;
  private final LaneGroup lanes;
  private final Clock clock;
  private final Executor diskWork;
  private final Checkpoints checkpoints;
  private final Map<Lane, StorageLane> storage = new HashMap<>();
  private final Map<LogDirectory, DiskRoom> rooms = new ConcurrentHashMap<>();
  private final DeletedLogs deletedLogs = new DeletedLogs();
  private final Set<LogDirectory> notClean = ConcurrentHashMap.newKeySet();

  /**
   * Creates a log manager.
   *
   * @param directories the open log directories, whose broker and cluster ids have been checked
   * @param lanes the storage lanes, not yet started; closed with this object
   * @param checkpointLane writes the checkpoint files, and may block on the disk
   * @param diskWork runs blocking writes that may be delayed a little
   */
  public LogManager(
      LogDirectories directories, LaneGroup lanes, Lane checkpointLane, Executor diskWork) {
    this.directories = directories;
    this.lanes = lanes;
    this.clock = checkpointLane.clock();
    this.diskWork = diskWork;
    this.checkpoints = new Checkpoints(this, checkpointLane);
    int mostOpenSegments = OpenFiles.mostSegments() / lanes.all().size();
    for (Lane lane : lanes.all()) {
      storage.put(lane, new StorageLane(lane, mostOpenSegments, checkpoints));
    }
  }

  /** Schedules the deletions that the previous run left unfinished, and starts the lanes. */
  void start(long fileDeleteDelayMs) {
    int next = 0;
    for (LogDirectory directory : directories.online()) {
      StorageLane any = storage.get(lanes.of(next++));
      if (any != null) {
        directory.resumeDeletions(any.deletions(), clock.wallClockMs() + fileDeleteDelayMs);
      }
    }
    lanes.start();
  }

  Clock clock() {
    return clock;
  }

  Checkpoints checkpoints() {
    return checkpoints;
  }

  DeletedLogs deletedLogs() {
    return deletedLogs;
  }

  /** Returns a storage lane for timers that belong to no partition. */
  Lane anyLane() {
    return lanes.of(0);
  }

  public LogDirectories directories() {
    return directories;
  }

  /** Returns the directory that holds a partition's log, or null if the partition was deleted. */
  @Nullable LogDirectory directoryOf(Partition partition) {
    return directories.placeOf(partition.topicPartition());
  }

  Iterable<StorageLane> storageLanes() {
    return storage.values();
  }

  StorageLane owner(TopicPartition partition) {
    StorageLane owner = storage.get(lanes.of(partition.hashCode()));
    if (owner == null) {
      throw new IllegalStateException("No storage lane found for partition " + partition);
    }
    return owner;
  }

  /**
   * Returns true if the log belongs to this topic id, assigning the id if the log has none. A log
   * of an earlier topic with the same name must not be reused (KIP-516).
   */
  boolean agreeOnTopicId(StorageLane.Hosted hosted, Uuid topicId) {
    if (topicId.isZero()) {
      return true;
    }
    Partition partition = hosted.partition();
    Uuid known = partition.topicId();
    if (known == null) {
      Path directory = partition.log().directory();
      known = readTopicId(partition);
      if (known == null) {
        known = topicId;
        partition.identity().write(new TopicIdFile(directory, topicId));
        diskWork.execute(() -> writeTopicId(partition, hosted.directory()));
      }
      partition.identity().is(known);
    }
    return known.equals(topicId);
  }

  /**
   * Reads the topic id from {@code partition.metadata}. Returns null for a missing or corrupt file,
   * which is then rebuilt from the controller's id.
   */
  private static @Nullable Uuid readTopicId(Partition partition) {
    String problem = "the file is missing";
    try {
      Uuid known = PartitionMetadata.read(partition.log().directory());
      if (known != null || partition.log().logEndOffset() == 0) {
        return known;
      }
    } catch (StorageException damaged) {
      if (damaged.getCause() != null) {
        throw damaged;
      }
      problem = String.valueOf(damaged.getMessage());
    }
    partition
        .logger()
        .log(
            log,
            Level.WARN,
            "Rebuilding partition.metadata with the topic id from the controller",
            partition.topicPartition(),
            "reason={}",
            problem);
    return null;
  }

  private void writeTopicId(Partition partition, LogDirectory directory) {
    try {
      partition.identity().awaitFile();
    } catch (StorageException failed) {
      onCheckpointFailure(directory, failed);
    }
  }

  /**
   * Deletes a future log from a previous process whose move was never resumed, so that it does not
   * outlive its topic.
   */
  void deleteFuture(StorageLane owner, TopicPartition topicPartition) {
    LogDirectories.Future left = directories.takeFuture(topicPartition);
    if (left != null && !directories.isOffline(left.directory())) {
      left.directory()
          .deleteFuture(topicPartition, left.path(), owner.deletions(), clock.wallClockMs());
    }
  }

  /** See {@link Checkpoints#renew}. Any thread. */
  void renewCheckpoints(LogDirectory directory, Runnable done, @Nullable Runnable noRoom) {
    checkpoints.renew(directory, done, noRoom);
  }

  void renewCheckpoints(LogDirectory directory) {
    checkpoints.renew(directory, () -> {}, null);
  }

  /**
   * Replaces a partition's log with its future log in another directory. Runs on the partition's
   * lane.
   *
   * @param future the future log, which must have caught up
   */
  void replaceLog(Partition partition, PartitionLog future, LogDirectory target) {
    TopicPartition topicPartition = partition.topicPartition();
    StorageLane owner = owner(topicPartition);
    LogDirectory source = directories.placeOf(topicPartition);
    partition.identity().endFile(); // the pending file belongs to the old directory
    long nowMs = clock.wallClockMs();
    PartitionLog adopted =
        target.adopt(
            future,
            partition.log().logStartOffset(),
            partition.log().highWatermark(),
            partition.config(),
            owner.deletions(),
            owner.lane()::assertOwner,
            nowMs);
    PartitionLog before = partition.replaceLog(adopted, target.path(), room(target));
    owner.put(target, partition);
    directories.place(topicPartition, target);
    if (source != null) {
      try {
        source.deleteLog(before, owner.deletions(), nowMs);
      } catch (StorageException failed) {
        onCheckpointFailure(
            source, failed); // the next startup finds both logs and keeps the new one
      }
      renewCheckpoints(source);
    }
    renewCheckpoints(target); // otherwise a crash now would make recovery scan the whole new log
  }

  /** Returns the disk-full state of a directory. */
  DiskRoom room(LogDirectory directory) {
    return rooms.computeIfAbsent(directory, any -> new DiskRoom(directory.path()));
  }

  /**
   * Handles a failed checkpoint write. If the disk is only full, the old checkpoint remains valid
   * and the directory stays online.
   */
  void onCheckpointFailure(LogDirectory directory, StorageException why) {
    if (why.isFull()) {
      room(directory).onFull(why, clock.monotonicMs());
      deletedLogs.onFull(directory, why);
    } else {
      onDiskFailure(directory, why);
    }
  }

  /**
   * Takes a failed directory and its partitions offline. A missing file in a directory that still
   * exists is not a disk failure; its log is repaired instead.
   */
  void onDiskFailure(LogDirectory directory, StorageException why) {
    if (why.isMissing() && directory.isInPlace()) {
      log.warn("File was deleted while the server was running reason={}", why.getMessage());
      Path file = Objects.requireNonNull(why.path());
      storage.values().forEach(owner -> owner.lane().execute(() -> owner.repair(file)));
      return;
    }
    directories.takeOffline(directory.path(), why);
    for (StorageLane owner : storage.values()) {
      owner
          .lane()
          .execute(
              () -> {
                for (StorageLane.Hosted one : owner.all()) {
                  if (one.directory() == directory) {
                    one.partition().onOffline();
                  }
                }
              });
    }
  }

  /**
   * Closes all logs, stops the lanes, writes the checkpoints and marks each healthy directory as
   * cleanly shut down.
   */
  @Override
  public void close() {
    Map<LogDirectory, List<LogPositions>> closed = new ConcurrentHashMap<>();
    directories.online().forEach(directory -> closed.put(directory, new ArrayList<>()));
    CountDownLatch left = new CountDownLatch(storage.size());
    for (StorageLane owner : storage.values()) {
      owner
          .lane()
          .execute(
              () -> {
                try {
                  owner.closeLogs(
                      (directory, positions) ->
                          closed.computeIfPresent(
                              directory,
                              (key, list) -> {
                                list.add(positions);
                                return list;
                              }),
                      this::onCloseFailure,
                      notClean::add);
                } finally {
                  left.countDown();
                }
              });
    }
    try {
      if (!left.await(60, TimeUnit.SECONDS)) {
        log.error("Logs did not close within 60 s; the next startup will run log recovery");
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    } finally {
      lanes.close();
    }
    closed.forEach(this::markClean);
  }

  /**
   * Returns true once all storage lanes have terminated after {@link #close}, so nothing writes to
   * the logs.
   */
  public boolean hasEnded() {
    return lanes.all().stream().allMatch(Lane::hasEnded);
  }

  void onLogFailure(PartitionLog failedLog, StorageException why) {
    Path path = failedLog.directory().getParent();
    LogDirectory directory = path == null ? null : directories.online(path);
    if (directory != null) {
      onDiskFailure(directory, why);
    }
  }

  private void onCloseFailure(PartitionLog failedLog, StorageException why) {
    Path path = failedLog.directory().getParent();
    LogDirectory directory = path == null ? null : directories.online(path);
    if (directory == null) {
      return;
    }
    if (why.isFull() || why.getCause() == null || (why.isMissing() && directory.isInPlace())) {
      notClean.add(directory);
      log.error(
          "Failed to close the log; the next startup will recover it partition={} reason={}",
          failedLog.topicPartition(),
          why.getMessage());
    } else {
      directories.takeOffline(directory.path(), why);
    }
  }

  private void markClean(LogDirectory directory, List<LogPositions> positions) {
    if (directories.isOffline(directory)) {
      return;
    }
    try {
      directory.restoreMeta(clock.wallClockMs());
      directory.writeCheckpoints(positions);
      directory.writeHighWatermarks(positions);
      directory.writeCleaned(positions);
      if (!notClean.contains(directory)) {
        directory.markCleanShutdown();
      }
    } catch (StorageException failed) {
      if (failed.isFull()) {
        log.error(
            "Cannot write checkpoints because the disk is full; the next startup will run log"
                + " recovery directory={} reason={}",
            directory.path(),
            failed.getMessage());
      } else {
        directories.takeOffline(directory.path(), failed);
      }
    }
  }
}
