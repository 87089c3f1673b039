package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogCheckpointOffsets;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.EmbeddedModeFlag;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages the partition logs on disk: assigns each log to a storage lane, keeps the checkpoint
 * files current, handles full and failed disks, and closes all logs at shutdown. {@link
 * ReplicaManager#open} recovers the logs and starts the lanes.
 *
 * <p>Methods that change a partition's log or topic id run on its storage lane. {@link #start} and
 * {@link #close} are each called once, off the storage lanes. The other methods are thread-safe.
 */
public final class LogManager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LogManager.class);
  private static final int CLOSE_TIMEOUT_SECONDS = 60;

  private final LogDirectories directories;
  private final ConcurrentSummaryMetric flushMicros = new ConcurrentSummaryMetric();
  private final Lane timerLane;
  private final Clock clock;
  private final Map<LogDirectory, LogDirStorage> storages = new LinkedHashMap<>();
  private final StorageLaneAssigner assigner;
  private final DeletedLogCheckpointTracker deletedLogs = new DeletedLogCheckpointTracker();
  private final Set<LogDirectory> uncleanDirectories = ConcurrentHashMap.newKeySet();

  private volatile boolean skipsCleanShutdown;
  private volatile boolean hasRoles;

  /**
   * Creates a log manager.
   *
   * @param directories the open log directories, whose broker and cluster ids have been checked
   * @param laneFactory creates the lanes of an online directory
   * @param timerLane runs the timers that belong to no directory, and supplies the clock
   * @param maxOpenSegments the limit on segments with open files, for all directories together
   */
  public LogManager(
      LogDirectories directories,
      Function<LogDirectory, LogDirLanes> laneFactory,
      Lane timerLane,
      int maxOpenSegments) {
    this.directories = directories;
    this.timerLane = timerLane;
    this.clock = timerLane.clock();
    List<LogDirectory> online = directories.online();
    for (LogDirectory directory : online) {
      storages.put(
          directory,
          new LogDirStorage(
              this, directory, laneFactory.apply(directory), maxOpenSegments / online.size()));
    }
    this.assigner = new StorageLaneAssigner(directories, storages.values());
  }

  /** Schedules the deletions that the previous run left unfinished, and starts the lanes. */
  void start(long fileDeleteDelayMs) {
    for (LogDirectory directory : directories.online()) {
      StorageLane owner = storageOf(directory).storageLanes().get(0);
      directory.resumeDeletions(owner.deletions(), clock.wallClockMs() + fileDeleteDelayMs);
      if (owner.deletions().size() > 0) {
        owner.markUsed();
      }
    }
    storages.values().forEach(storage -> storage.lanes().storage().start());
  }

  /**
   * Notes that a controller has sent this broker's roles. Until then no log counts as unassigned.
   */
  public void onRolesReceived() {
    hasRoles = true;
  }

  boolean hasRoles() {
    return hasRoles;
  }

  public Clock clock() {
    return clock;
  }

  StorageLaneAssigner assigner() {
    return assigner;
  }

  Collection<LogDirStorage> directoryStorages() {
    return storages.values();
  }

  /** Returns the storage of a directory that was online when the logs were loaded. */
  LogDirStorage storageOf(LogDirectory directory) {
    return Objects.requireNonNull(storages.get(directory), "The log directory has no lanes");
  }

  /** Returns the lane that writes a directory's checkpoints and other small files. */
  public Lane checkpointLane(LogDirectory directory) {
    return storageOf(directory).lanes().checkpoints();
  }

  DeletedLogCheckpointTracker deletedLogs() {
    return deletedLogs;
  }

  /** Returns the lane for timers that belong to no partition. */
  Lane timerLane() {
    return timerLane;
  }

  public LogDirectories directories() {
    return directories;
  }

  /** Returns the durations of log flushes. Thread-safe. */
  ConcurrentSummaryMetric flushMicros() {
    return flushMicros;
  }

  /** Returns the directory that holds a partition's log, or null if the partition was deleted. */
  public @Nullable LogDirectory directoryOf(Partition partition) {
    return directories.directoryOf(partition.topicPartition());
  }

  /** Returns the storage lanes of all directories that have been given work. */
  List<StorageLane> storageLanes() {
    return storages.values().stream()
        .flatMap(storage -> storage.usedStorageLanes().stream())
        .toList();
  }

  /**
   * Returns the lane assignment of a partition that has a log on disk or a pending state change.
   */
  PartitionLaneAssignment placement(TopicPartition partition) {
    PartitionLaneAssignment placement = assigner.find(partition);
    if (placement == null) {
      throw new IllegalStateException("No storage lane found for partition " + partition);
    }
    return placement;
  }

  /** Returns the faults of the log directories, at most one for each. It does no I/O. */
  public List<LocalFault> faults() {
    List<LocalFault> faults = new ArrayList<>();
    directories
        .offline()
        .forEach(path -> faults.add(new LocalFault(LocalFault.Kind.DISK_FAILED, path)));
    storages.forEach((directory, storage) -> {
      LocalFault.Kind kind = storage.fault();
      if (kind != null && !directories.isOffline(directory)) {
        faults.add(new LocalFault(kind, directory.path()));
      }
    });
    return faults;
  }

  /** Brings {@link #faults} up to date on full disks. A slow disk is waited for only a second. */
  public CompletableFuture<?> checkSpace() {
    return CompletableFuture.allOf(
            storages.values().stream()
                .filter(storage -> !directories.isOffline(storage.directory()))
                .map(LogDirStorage::checkSpace)
                .toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, 1, TimeUnit.SECONDS);
  }

  public boolean hasStalledDirectory() {
    return storages.values().stream().anyMatch(LogDirStorage::isStalled);
  }

  /** Returns true if a partition's log directory is stalled; see {@link LogDirStallDetector}. */
  public boolean isStalled(TopicPartition partition) {
    PartitionLaneAssignment placement = assigner.find(partition);
    return placement != null && storageOf(placement.owner().directory()).isStalled();
  }

  /**
   * Returns true if the log belongs to this topic id, assigning the id if the log has none. A log
   * of an earlier topic with the same name must not be reused (KIP-516).
   *
   * @param mayAdopt whether a log that has records but no id is taken for this topic's
   */
  boolean checkOrAssignTopicId(StorageLane.HostedPartition hosted, Uuid topicId, boolean mayAdopt) {
    if (topicId.isZero()) {
      return true;
    }
    Partition partition = hosted.partition();
    Uuid logTopicId = partition.topicId();
    if (logTopicId == null) {
      Path directory = partition.log().directory();
      if (!mayAdopt
          && partition.log().logEndOffset() > 0
          && PartitionMetadataFile.readIfValid(directory) == null) {
        return false;
      }
      logTopicId = readTopicId(partition, topicId);
      if (logTopicId == null) {
        logTopicId = topicId;
        partition.topicIdState().setPendingWrite(new PendingTopicIdWrite(directory, topicId));
        storageOf(hosted.directory())
            .lanes()
            .deferredWrites()
            .execute(() -> writeTopicId(partition, hosted.directory()));
      }
      partition.topicIdState().setId(logTopicId);
    }
    return logTopicId.equals(topicId);
  }

  /**
   * Reads the topic id from {@code partition.metadata}. Returns null for a missing or corrupt file,
   * which is then rebuilt from the controller's id.
   */
  private static @Nullable Uuid readTopicId(Partition partition, Uuid expected) {
    String problem = "the file is missing";
    try {
      Uuid logTopicId = PartitionMetadataFile.read(partition.log().directory());
      if (logTopicId != null && PartitionMetadataFile.isDamagedCopy(logTopicId, expected)) {
        problem = "one character of the topic id is wrong";
      } else if (logTopicId != null || partition.log().logEndOffset() == 0) {
        return logTopicId;
      }
    } catch (StorageException e) {
      if (e.getCause() != null) {
        throw e;
      }
      problem = String.valueOf(e.getMessage());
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
      partition.topicIdState().awaitPersisted();
    } catch (StorageException e) {
      onWriteFailure(directory, e);
    }
  }

  /**
   * Deletes a future log that was left by an earlier broker run and whose move was never resumed,
   * so that the future log does not outlive its topic.
   */
  void deleteFutureLog(StorageLane owner, TopicPartition topicPartition) {
    LogDirectories.FutureLogLocation futureLog = directories.takeFutureLog(topicPartition);
    if (futureLog != null && !directories.isOffline(futureLog.directory())) {
      futureLog
          .directory()
          .deleteFuture(topicPartition, futureLog.path(), owner.deletions(), clock.wallClockMs());
    }
  }

  /**
   * Rewrites the checkpoint files of a log directory; see {@link LogDirCheckpointWriter#refresh}.
   */
  public void refreshCheckpoints(
      LogDirectory directory, Runnable onWritten, @Nullable Runnable onDiskFull) {
    storageOf(directory).checkpoints().refresh(onWritten, onDiskFull);
  }

  void refreshCheckpoints(LogDirectory directory) {
    refreshCheckpoints(directory, () -> {}, null);
  }

  /** Returns the monitor that tracks whether a log directory's disk is full. */
  DiskSpaceMonitor diskSpace(LogDirectory directory) {
    return storageOf(directory).diskSpace();
  }

  /**
   * Handles a failure to write a checkpoint or metadata file, or to rename a log for deletion. If
   * the disk is only full, the old files remain valid and the directory stays online.
   */
  void onWriteFailure(LogDirectory directory, StorageException cause) {
    if (cause.isFull()) {
      diskSpace(directory).onDiskFull(cause, clock.monotonicMs());
      deletedLogs.onDiskFull(directory, cause);
    } else {
      onDiskFailure(directory, cause);
    }
  }

  /**
   * Takes a failed directory and its partitions offline. A missing file in a directory that still
   * exists is not a disk failure; its log is repaired instead.
   */
  public void onDiskFailure(LogDirectory directory, StorageException cause) {
    if (cause.isMissing() && EmbeddedModeFlag.isHostJvmExiting()) {
      return;
    }
    if (cause.isMissing() && directory.isInPlace()) {
      log.warn(
          "A file in a partition directory was deleted while the broker was running; repairing that"
              + " partition's log file={}",
          cause.path());
      Path file = Objects.requireNonNull(cause.path());
      storageOf(directory)
          .usedStorageLanes()
          .forEach(owner -> owner.lane().execute(() -> owner.repair(file)));
      return;
    }
    directories.takeOffline(directory.path(), cause);
    for (StorageLane owner : storageOf(directory).usedStorageLanes()) {
      owner.lane().execute(() -> owner.all().forEach(entry -> entry.partition().onOffline()));
    }
  }

  /**
   * Makes {@link #close} write no checkpoints and no clean shutdown files, so that the next startup
   * runs log recovery. May be called on any thread.
   */
  public void skipCleanShutdown() {
    skipsCleanShutdown = true;
  }

  /**
   * Closes all logs, stops the lanes, writes the checkpoints and marks each healthy directory as
   * cleanly shut down.
   */
  @Override
  public void close() {
    Map<LogDirectory, List<LogCheckpointOffsets>> offsetsByDirectory = new ConcurrentHashMap<>();
    directories.online().forEach(directory -> offsetsByDirectory.put(directory, new ArrayList<>()));
    List<StorageLane> owners = storageLanes();
    Set<StorageLane> closing = ConcurrentHashMap.newKeySet();
    CountDownLatch pending = new CountDownLatch(owners.size());
    AtomicInteger closedLogs = new AtomicInteger();
    for (StorageLane owner : owners) {
      if (owner.lane().hasFailed()) {
        skipCleanShutdown();
        pending.countDown();
        continue;
      }
      closing.add(owner);
      owner
          .lane()
          .execute(() -> {
            try {
              closeLogs(owner, offsetsByDirectory, closedLogs);
              closing.remove(owner);
            } finally {
              pending.countDown();
            }
          });
    }
    try {
      awaitWhileLogsClose(pending, closedLogs::get, CLOSE_TIMEOUT_SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    } finally {
      storages.values().forEach(storage -> storage.lanes().storage().close());
    }
    for (StorageLane owner : closing) {
      if (offsetsByDirectory.remove(owner.directory()) != null) {
        log.error(
            "Partition logs did not close during shutdown; the next startup will run log"
                + " recovery directory={} timeoutSeconds={}",
            owner.directory().path(),
            CLOSE_TIMEOUT_SECONDS);
      }
    }
    if (!skipsCleanShutdown) {
      offsetsByDirectory.forEach(this::checkpointAndMarkClean);
    }
  }

  /**
   * Waits until the lanes have finished, or until a whole timeout passes in which no log is closed.
   * A fixed limit would not do, because each log with new records needs several fsyncs.
   */
  static void awaitWhileLogsClose(CountDownLatch lanes, IntSupplier closedLogs, long timeoutSeconds)
      throws InterruptedException {
    int closedBefore = 0;
    while (!lanes.await(timeoutSeconds, TimeUnit.SECONDS)) {
      int closed = closedLogs.getAsInt();
      if (closed == closedBefore) {
        return;
      }
      closedBefore = closed;
      log.info("Still flushing and closing partition logs done={}", closed);
    }
  }

  private void closeLogs(
      StorageLane owner,
      Map<LogDirectory, List<LogCheckpointOffsets>> offsetsByDirectory,
      AtomicInteger closedLogs) {
    owner.closeLogs(
        storageOf(owner.directory()).closingLogsPerLane(),
        (directory, offsets) -> {
          closedLogs.incrementAndGet();
          offsetsByDirectory.computeIfPresent(
              directory,
              (key, list) -> {
                list.add(offsets);
                return list;
              });
        },
        this::onCloseFailure,
        uncleanDirectories::add);
  }

  /**
   * Returns true once all storage lanes have terminated after {@link #close}, so nothing writes to
   * the logs.
   */
  public boolean isTerminated() {
    return storages.values().stream()
        .flatMap(storage -> storage.lanes().storage().all().stream())
        .allMatch(Lane::isTerminated);
  }

  /** Handles an I/O error in a log as a failure of the directory that holds it. */
  void onLogFailure(PartitionLog failedLog, StorageException cause) {
    Path path = failedLog.directory().getParent();
    LogDirectory directory = path == null ? null : directories.online(path);
    if (directory != null) {
      onDiskFailure(directory, cause);
    }
  }

  private void onCloseFailure(PartitionLog failedLog, StorageException cause) {
    Path path = failedLog.directory().getParent();
    LogDirectory directory = path == null ? null : directories.online(path);
    if (directory == null) {
      return;
    }
    if (cause.isFull()
        || cause.getCause() == null
        || (cause.isMissing() && directory.isInPlace())) {
      uncleanDirectories.add(directory);
      log.error(
          "Failed to close the log; the next startup will recover it partition={} reason={}",
          failedLog.topicPartition(),
          cause.getMessage());
    } else {
      directories.takeOffline(directory.path(), cause);
    }
  }

  private void checkpointAndMarkClean(LogDirectory directory, List<LogCheckpointOffsets> offsets) {
    // Skip a stalled directory whose checkpoint lane has not terminated. That lane is blocked on
    // the disk, and writing to the disk would block this thread too.
    if (directories.isOffline(directory)
        || (storageOf(directory).isStalled() && !checkpointLane(directory).isTerminated())) {
      return;
    }
    try {
      directory.restoreMeta(clock.wallClockMs());
      directory.state().sync();
      directory.checkpoints().writeRecoveryPointsAndStartOffsets(offsets);
      directory.checkpoints().writeHighWatermarks(offsets);
      directory.checkpoints().writeCleanerOffsets(offsets);
      if (!uncleanDirectories.contains(directory)) {
        directory.markCleanShutdown();
      }
    } catch (StorageException e) {
      if (e.isFull()) {
        log.error(
            "Cannot write checkpoints because the disk is full; the next startup will run log"
                + " recovery directory={} reason={}",
            directory.path(),
            e.getMessage());
      } else {
        directories.takeOffline(directory.path(), e);
      }
    }
  }
}
