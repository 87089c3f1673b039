package io.castellan.server.kafka.log.dir;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FileDeletionQueue;
import io.castellan.server.kafka.log.HostCrashDetector;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogRecovery;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One of the broker's {@code log.dirs}: its lock, {@code meta.properties}, shutdown state and
 * partition directories. The checkpoint files belong to its {@link OffsetCheckpoints}.
 *
 * <p>Lifecycle: {@link #open} locks the directory and reads the checkpoints. After {@link
 * #markInUse}, any number of threads may call {@link #openLog} concurrently. Once all logs are
 * closed and the checkpoints written, call {@link #markCleanShutdown} and {@link #close}.
 */
public final class LogDirectory implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirectory.class);

  private static final String LOCK_FILE = ".lock";

  private final Path path;
  private final DirectoryLock lock;
  private final boolean processCrashed;
  private final boolean hadCleanShutdown;
  private final boolean hostCrashed;
  private final boolean wasUsed;
  private final OffsetCheckpoints checkpoints;
  private final DirectoryState state;

  /**
   * Whether records may have been lost and the controller has not been notified. The flag survives
   * a restart.
   */
  private volatile boolean possibleDataLoss;

  /**
   * Whether possible data loss was detected after startup, so that the next startup must run full
   * recovery.
   */
  private volatile boolean needsFullRecovery;

  /** The directory's device and inode, or null if the file system has no file keys. */
  private final @Nullable Object fileKey;

  private volatile @Nullable MetaProperties knownMeta;

  /**
   * The epoch that a clean shutdown records. It is that of the last one until a broker registers.
   */
  private volatile long brokerEpoch;

  private LogDirectory(Path path, DirectoryLock lock) {
    this.path = path;
    this.lock = lock;
    this.fileKey = fileKey(path);
    Set<String> names = listNames(path);
    boolean hasLogs = names.stream().anyMatch(LogDirectory::isLog);
    this.hadCleanShutdown = CleanShutdownFile.exists(path);
    this.brokerEpoch = hadCleanShutdown ? CleanShutdownFile.brokerEpoch(path) : -1;
    this.wasUsed =
        hasLogs
            || hadCleanShutdown
            || names.contains(OffsetCheckpoints.HIGH_WATERMARK_CHECKPOINT)
            || HostCrashDetector.exists(path);
    this.state = new DirectoryState(path);
    this.checkpoints =
        new OffsetCheckpoints(path, names, hasLogs, hadCleanShutdown, this::isInPlace);
    this.hostCrashed =
        !hadCleanShutdown
            && (HostCrashDetector.hasRebootedSinceLastUse(path)
                || (hasLogs
                    && HostCrashDetector.isBootIdUnavailable()
                    && !HostCrashDetector.exists(path)));
    this.possibleDataLoss = hostCrashed || CleanShutdownFile.hasDataLossFlag(path);
    this.processCrashed = !hadCleanShutdown && !possibleDataLoss && HostCrashDetector.exists(path);
    if (possibleDataLoss) {
      LOG.warn(
          "Log directory may have lost unflushed records: the host crashed, the disk failed or was"
              + " replaced, or the last run ended before it had reported such a loss to the controller"
              + " directory={}",
          path);
    }
  }

  static boolean isLog(String name) {
    return PartitionDirectoryName.parse(name).state() == PartitionDirectoryName.State.LIVE;
  }

  private static @Nullable Object fileKey(Path directory) {
    try {
      return Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
    } catch (IOException e) {
      throw StorageException.failed("read the attributes of", directory, e);
    }
  }

  /**
   * Returns true if the path still refers to the directory that was opened, and false if that
   * directory was removed or its volume unmounted. Thread-safe.
   */
  public boolean isInPlace() {
    try {
      return Objects.equals(fileKey, fileKey(path));
    } catch (StorageException e) {
      return false;
    }
  }

  /** Rewrites {@code meta.properties} if it has been deleted externally since it was read. */
  public void restoreMeta(long nowMs) {
    MetaProperties known = knownMeta;
    if (known != null && Files.notExists(path.resolve(MetaProperties.FILE)) && isInPlace()) {
      known.write(path, nowMs);
      LOG.warn(
          "Recreated meta.properties, which was deleted while the broker was running file={}",
          path.resolve(MetaProperties.FILE));
    }
  }

  static Set<String> listNames(Path path) {
    try (Stream<Path> entries = Files.list(path)) {
      return entries.map(entry -> entry.getFileName().toString()).collect(Collectors.toSet());
    } catch (IOException e) {
      throw StorageException.failed("list", path, e);
    }
  }

  /**
   * Creates the directory if necessary, locks it and reads its checkpoints.
   *
   * @throws StorageException if another process holds the lock or the directory is unreadable
   */
  public static LogDirectory open(Path path) {
    DurableFileOps.createDirectory(path);
    DirectoryLock lock = DirectoryLock.acquire(path, LOCK_FILE);
    boolean opened = false;
    try {
      LogDirectory directory = new LogDirectory(path, lock);
      opened = true;
      return directory;
    } finally {
      if (!opened) {
        lock.close();
      }
    }
  }

  public Path path() {
    return path;
  }

  public OffsetCheckpoints checkpoints() {
    return checkpoints;
  }

  public DirectoryState state() {
    return state;
  }

  /**
   * Returns true if an earlier process has loaded its logs from this directory, even if it had
   * none.
   */
  public boolean wasUsed() {
    return wasUsed;
  }

  /**
   * Reads the KRaft broker epoch of a clean shutdown, or of a crash of release 0.4; or -1. Valid
   * until {@link #markInUse}.
   */
  public long lastEpoch() {
    return hadCleanShutdown ? brokerEpoch : LegacyStateFiles.readEpoch(path);
  }

  /** Returns whether Castellan wrote the {@link #lastEpoch}, and so has its run in the state. */
  public boolean isLastEpochOwn() {
    return hadCleanShutdown && CleanShutdownFile.isOwn(path, brokerEpoch);
  }

  /** Returns true if the previous process shut down cleanly. */
  public boolean hadCleanShutdown() {
    return hadCleanShutdown;
  }

  /** Returns true if the last process is known to have died while its host kept running. */
  public boolean hadProcessCrash() {
    return processCrashed;
  }

  /**
   * Returns true if the host crashed or rebooted while the previous process was running, so that
   * unflushed data may be lost and the logs need full recovery.
   */
  public boolean hadHostCrash() {
    return hostCrashed;
  }

  /**
   * Returns true if records may have been lost and the controller has not yet been notified. The
   * flag survives a clean shutdown and is cleared by {@link #clearDataLossFlag}.
   */
  public boolean mayHaveLostRecords() {
    return possibleDataLoss;
  }

  /**
   * Clears the possible-data-loss flag after the controller has been notified, and records the
   * host's current boot id so that the next startup does not set the flag again.
   */
  public void clearDataLossFlag() {
    // Without the flag, only the state file tells which logs may lack their end.
    if (possibleDataLoss && !state.sync()) {
      return;
    }
    boolean marked =
        HostCrashDetector.write(
            path, checkpoints.unopenedLogs().stream().map(this::directoryOf).toList());
    // If the boot id could not be written, for example on a full disk, keep the possible-data-loss
    // flag set for the next startup.
    possibleDataLoss &= !marked;
    needsFullRecovery &= !marked;
  }

  /**
   * Flags that records may have been lost although the host did not crash. This applies to a new
   * disk, and to a failed disk whose dirty pages the kernel may have dropped. The next startup
   * recovers as after a power loss, unless {@link #clearDataLossFlag} is called first.
   */
  public void markPossibleDataLoss() {
    possibleDataLoss = true;
    needsFullRecovery = true;
    HostCrashDetector.markPossibleDataLoss(path);
  }

  /**
   * Durably removes the clean shutdown file before any log is opened, so that a crash triggers
   * recovery. Call this as late as possible, so that an early startup failure, such as unreachable
   * ZooKeeper or a port in use, does not cause a needless recovery.
   */
  public void markInUse() {
    if (!possibleDataLoss) {
      // Record the host's boot id before deleting the clean shutdown file. Otherwise a process
      // crash between the two steps would be mistaken for a host crash.
      HostCrashDetector.write(path, List.of());
    }

    CleanShutdownFile.delete(path);
  }

  /**
   * Returns the KRaft broker epoch under which the directory was last closed cleanly, or -1. After
   * {@link #setBrokerEpoch} it returns that epoch. Thread-safe.
   */
  public long brokerEpoch() {
    return brokerEpoch;
  }

  /** Sets the KRaft broker epoch that a clean shutdown records. Thread-safe. */
  public void setBrokerEpoch(long epoch) {
    brokerEpoch = epoch;
  }

  /** Returns the contents of {@code meta.properties}, or null if the file does not exist. */
  public @Nullable MetaProperties meta() {
    MetaProperties meta = MetaProperties.read(path);
    if (meta != null) {
      knownMeta = meta;
    }
    return meta;
  }

  /** Writes and fsyncs {@code meta.properties}, preserving any unknown keys. */
  public void writeMeta(int brokerId, String clusterId, long nowMs) {
    MetaProperties present = meta();
    MetaProperties meta =
        new MetaProperties(
            brokerId, clusterId, present == null ? Map.of() : present.otherProperties());
    meta.write(path, nowMs);
    knownMeta = meta;
  }

  /** Returns the partitions that have a log in this directory. */
  public List<TopicPartition> partitions() {
    List<TopicPartition> found = new ArrayList<>();
    for (Path directory : directories(name -> true)) {
      PartitionDirectoryName name =
          PartitionDirectoryName.parse(directory.getFileName().toString());
      TopicPartition partition = name.topicPartition();
      switch (name.state()) {
        case LIVE -> {
          if (partition != null) {
            found.add(partition);
          }
        }
        case FUTURE ->
            LOG.info(
                "Found a future log from an unfinished move between log directories directory={}",
                directory);
        case STRAY -> LOG.debug("Ignoring stray log directory={}", directory);
        case DELETING, FOREIGN ->
            LOG.debug(
                "Skipping a directory that is not a live partition log directory={}", directory);
      }
    }
    return found;
  }

  /**
   * Returns the directories of future logs left by unfinished moves into this log directory, by
   * partition.
   */
  public Map<TopicPartition, Path> futureLogDirectories() {
    Map<TopicPartition, Path> found = new HashMap<>();
    for (Path directory : directories(PartitionDirectoryName::mayHaveSuffix)) {
      PartitionDirectoryName name =
          PartitionDirectoryName.parse(directory.getFileName().toString());
      TopicPartition partition = name.topicPartition();
      if (name.state() == PartitionDirectoryName.State.FUTURE && partition != null) {
        found.put(partition, directory);
      }
    }
    return found;
  }

  /**
   * Queues the directories that a previous process marked for deletion, and logs a warning about
   * stray logs, which are kept.
   */
  public void resumeDeletions(FileDeletionQueue deletions, long dueMs) {
    List<String> deleting = new ArrayList<>();
    List<String> stray = new ArrayList<>();
    for (Path directory : directories(PartitionDirectoryName::mayHaveSuffix)) {
      String name = directory.getFileName().toString();
      PartitionDirectoryName.State kind = PartitionDirectoryName.parse(name).state();
      if (kind == PartitionDirectoryName.State.DELETING) {
        deletions.add(dueMs, () -> deleteTree(directory));
        deleting.add(name);
      } else if (kind == PartitionDirectoryName.State.STRAY) {
        stray.add(name);
      }
    }
    if (!deleting.isEmpty()) {
      LOG.info(
          "Deleting partition directories that were marked for deletion before the restart"
              + " directory={} count={} examples={}",
          path,
          deleting.size(),
          deleting.stream().limit(10).toList());
    }
    if (!stray.isEmpty()) {
      LOG.warn(
          "Found stray partition directories (*-stray), which the broker neither serves nor deletes. They may hold the only copy of their records, so delete them only if those are not needed directory={} count={} examples={}",
          path,
          stray.size(),
          stray.stream().limit(10).toList());
    }
  }

  /** Returns the path of a partition's directory, which need not exist. */
  public Path directoryOf(TopicPartition topicPartition) {
    return path.resolve(topicPartition.toString());
  }

  /**
   * Opens and recovers a partition's log, or creates an empty one.
   *
   * @param deletions the deletion queue of the lane that will own the log
   * @param ownerCheck throws if called off the owning lane; not called until the log is handed over
   * @param progress notified of the segments that need recovery
   * @throws StorageException if a file is unreadable or corrupt
   */
  public PartitionLog openLog(
      TopicPartition topicPartition,
      TopicConfig config,
      FileDeletionQueue deletions,
      Runnable ownerCheck,
      PartitionLogRecovery.ProgressListener progress,
      long nowMs) {
    Path directory = directoryOf(topicPartition);
    if (!Files.isDirectory(directory)) {
      checkpoints.remove(topicPartition);
      // Defer the fsync of the new partition directory until its first records are flushed, so that
      // creating a topic does not cost one fsync per partition.
      createDirectory(directory);
      return new PartitionLog(
          PartitionLogRecovery.ofNewDirectory(topicPartition, directory, nowMs),
          config,
          deletions,
          ownerCheck);
    }
    checkpoints.markUnopened(topicPartition);
    // Also check the boot id in the partition's own directory. It is left there if an earlier
    // startup detected a host crash but did not recover this log.
    boolean logHostCrashed =
        hostCrashed || (!hadCleanShutdown && HostCrashDetector.hasRebootedSinceLastUse(directory));
    long cleanerOffset = checkpoints.cleanerOffset(topicPartition);
    PartitionLog log =
        new PartitionLog(
            PartitionLogRecovery.open(
                topicPartition,
                directory,
                config,
                checkpoints.stateOf(topicPartition, logHostCrashed),
                progress,
                nowMs),
            config,
            deletions,
            ownerCheck);
    log.restoreCleanerOffset(cleanerOffset);
    if (logHostCrashed) {
      HostCrashDetector.delete(directory);
    }
    checkpoints.markOpened(topicPartition);
    return log;
  }

  /**
   * Opens or creates the future log that moves a partition into this log directory.
   *
   * @param existingDirectory the future log's directory from a previous process, or null
   * @param deletions a deletion queue used only by the future log
   * @param ownerCheck as in {@link #openLog}
   */
  public PartitionLog openFuture(
      TopicPartition topicPartition,
      @Nullable Path existingDirectory,
      TopicConfig config,
      FileDeletionQueue deletions,
      Runnable ownerCheck,
      long nowMs) {
    if (existingDirectory == null) {
      Path directory =
          path.resolve(PartitionDirectoryName.future(topicPartition, UUID.randomUUID()));
      createDirectory(directory);
      return new PartitionLog(
          PartitionLogRecovery.ofNewDirectory(topicPartition, directory, nowMs),
          config,
          deletions,
          ownerCheck);
    }
    return new PartitionLog(
        PartitionLogRecovery.open(
            topicPartition,
            existingDirectory,
            config,
            PartitionLogRecovery.CheckpointState.FUTURE_LOG,
            PartitionLogRecovery.ProgressListener.NONE,
            nowMs),
        config,
        deletions,
        ownerCheck);
  }

  /**
   * Promotes a caught-up future log to be the partition's log: fsyncs it, renames it and reopens
   * it. As in Apache Kafka, the caller deletes the old log afterwards, so that a crash leaves two
   * complete logs rather than none.
   *
   * @param future the future log, which is closed on return
   * @param logStartOffset the old log's start offset; the future log may start earlier
   * @param highWatermark the old log's high watermark
   */
  public PartitionLog promoteFuture(
      PartitionLog future,
      long logStartOffset,
      long highWatermark,
      TopicConfig config,
      FileDeletionQueue deletions,
      Runnable ownerCheck,
      long nowMs) {
    TopicPartition topicPartition = future.topicPartition();
    future.flushForClose();
    long end = future.logEndOffset();
    DurableFileOps.rename(future.directory(), directoryOf(topicPartition));
    // Close the future log only after its directory has been renamed, so that the log stays usable
    // if the rename fails on a full disk.
    future.closeWithoutFlush();
    // Do not carry over the replaced log's cleaner offset, because the future log may have copied
    // the records before they were compacted. The promoted log is compacted from its start.
    return new PartitionLog(
        PartitionLogRecovery.open(
            topicPartition,
            directoryOf(topicPartition),
            config,
            new PartitionLogRecovery.CheckpointState(
                true, false, end, logStartOffset, highWatermark, -1),
            PartitionLogRecovery.ProgressListener.NONE,
            nowMs),
        config,
        deletions,
        ownerCheck);
  }

  /** Synchronously deletes a log that has no readers. Runs on the log's lane. */
  public void deleteNow(PartitionLog log) {
    log.closeWithoutFlush();
    deleteTree(log.directory());
  }

  /** Schedules the deletion of a future log left by a previous process. */
  public void deleteFuture(
      TopicPartition topicPartition, Path future, FileDeletionQueue deletions, long dueMs) {
    Path to = path.resolve(PartitionDirectoryName.deleting(topicPartition, UUID.randomUUID()));
    DurableFileOps.rename(future, to);
    deletions.add(dueMs, () -> deleteTree(to));
  }

  /**
   * Returns true if the partition can be moved between log directories. The move needs a directory
   * name with the future log suffix, and that longer name must fit the file name length limit.
   */
  public static boolean canMove(TopicPartition topicPartition) {
    return PartitionDirectoryName.future(topicPartition, new UUID(0, 0)).length()
        <= PartitionDirectoryName.MAX_LENGTH;
  }

  /** Marks a partition's directory for deletion because another log directory also has its log. */
  public void deleteDuplicate(TopicPartition topicPartition) {
    Path to = path.resolve(PartitionDirectoryName.deleting(topicPartition, UUID.randomUUID()));
    DurableFileOps.rename(directoryOf(topicPartition), to);
  }

  private static void createDirectory(Path directory) {
    try {
      Files.createDirectory(directory);
    } catch (IOException e) {
      throw StorageException.failed("create", directory, e);
    }
  }

  /**
   * Deletes a log. The directory is renamed now, so that the topic can be recreated at once, and
   * removed after {@code file.delete.delay.ms}. Runs on the log's lane.
   */
  public void deleteLog(PartitionLog log, FileDeletionQueue deletions, long nowMs) {
    log.closeWithoutFlush();
    Path from = log.directory();
    Path to =
        path.resolve(PartitionDirectoryName.deleting(log.topicPartition(), UUID.randomUUID()));
    if (!Files.notExists(from)) {
      DurableFileOps.rename(from, to);
      deletions.add(nowMs + log.config().fileDeleteDelayMs(), () -> deleteTree(to));
    }
  }

  /**
   * Closes a log and gives its directory the {@code -stray} suffix, so that it is kept but never
   * opened. Returns the new path.
   */
  public Path renameToStray(PartitionLog log) {
    Path to = path.resolve(PartitionDirectoryName.stray(log.topicPartition(), UUID.randomUUID()));
    log.flushForClose();
    DurableFileOps.rename(log.directory(), to);
    log.closeWithoutFlush();
    checkpoints.remove(log.topicPartition());
    return to;
  }

  /** Like {@link #renameToStray}, for a partition whose log is not open. */
  public Path renameUnopenedToStray(TopicPartition topicPartition) {
    Path to = path.resolve(PartitionDirectoryName.stray(topicPartition, UUID.randomUUID()));
    DurableFileOps.rename(directoryOf(topicPartition), to);
    checkpoints.remove(topicPartition);
    return to;
  }

  /** Schedules the deletion of a partition directory whose log is not open. */
  public void deleteUnopened(
      TopicPartition topicPartition, FileDeletionQueue deletions, long dueMs) {
    checkpoints.remove(topicPartition);
    Path from = directoryOf(topicPartition);
    if (Files.isDirectory(from)) {
      Path to = path.resolve(PartitionDirectoryName.deleting(topicPartition, UUID.randomUUID()));
      DurableFileOps.rename(from, to);
      deletions.add(dueMs, () -> deleteTree(to));
    }
  }

  /**
   * Records a clean shutdown, after all logs are closed and all checkpoints written. The next
   * startup skips recovery unless a log was left unopened or {@link #markPossibleDataLoss} was
   * called. If possible data loss has not been reported to the controller yet, that fact is saved
   * for the next startup.
   */
  public void markCleanShutdown() {
    if (needsFullRecovery) {
      return;
    }
    if (!possibleDataLoss) {
      // All data is fsynced, so the boot id file is no longer needed to detect a host crash. Delete
      // it, because it would become stale if Apache Kafka ran on this directory next.
      HostCrashDetector.delete(path);
    }
    if (checkpoints.unopenedLogs().isEmpty()) {

      CleanShutdownFile.write(path, brokerEpoch, possibleDataLoss);
    }
  }

  /** Releases the directory lock. */
  @Override
  public void close() {
    lock.close();
  }

  /** Lists the subdirectories whose names pass the filter, without a stat call for the others. */
  public List<Path> directories(Predicate<String> nameFilter) {
    try (Stream<Path> entries = Files.list(path)) {
      return entries
          .filter(entry -> nameFilter.test(entry.getFileName().toString()))
          .filter(Files::isDirectory)
          .sorted()
          .toList();
    } catch (IOException e) {
      throw StorageException.failed("list", path, e);
    }
  }

  private static void deleteTree(Path directory) {
    List<Path> all;
    try (Stream<Path> tree = Files.walk(directory)) {
      all = tree.sorted(Comparator.reverseOrder()).toList();
    } catch (IOException e) {
      throw StorageException.failed("list", directory, e);
    }
    for (Path file : all) {
      Lane.recordProgress();
      try {
        Files.deleteIfExists(file);
      } catch (IOException e) {
        throw StorageException.failed("delete", file, e);
      }
    }
  }
}
