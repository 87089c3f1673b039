package io.castellan.server.kafka.log;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.storage.Directories;
import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One of the broker's {@code log.dirs}: its lock, {@code meta.properties}, checkpoint files and
 * partition directories.
 *
 * <p>Lifecycle: {@link #open} locks the directory and reads the checkpoints. After {@link
 * #markInUse}, any number of threads may call {@link #openLog} concurrently. One thread calls
 * {@link #writeCheckpoints} periodically. Once all logs are closed, call {@link #markCleanShutdown}
 * and {@link #close}.
 */
public final class LogDirectory implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirectory.class);

  private static final String LOCK = ".lock";
  private static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint";
  private static final String LOG_STARTS = "log-start-offset-checkpoint";
  private static final String CLEANED = "cleaner-offset-checkpoint";
  private static final String HIGH_WATERMARKS = "replication-offset-checkpoint";

  private final Path path;
  private final DirectoryLock lock;
  private final boolean clean;
  private final boolean cutShort;

  /**
   * Whether records may have been lost and the controller has not been notified. The flag survives
   * a restart.
   */
  private volatile boolean doubted;

  /**
   * Whether possible data loss was detected after startup, so that the next startup must run full
   * recovery.
   */
  private volatile boolean distrusted;

  /**
   * False if the recovery point checkpoint was lost. Without it, offset gaps left by old
   * compactions cannot be distinguished from records lost in a power failure.
   */
  private final boolean knowsRecoveryPoints;

  private final Map<TopicPartition, Long> recoveryPoints;
  private final Map<TopicPartition, Long> logStarts;
  private final Map<TopicPartition, Long> highWatermarks;
  private final Map<TopicPartition, Long> cleaned;
  private final Set<TopicPartition> unopened = ConcurrentHashMap.newKeySet();
  private Map<TopicPartition, Long> writtenCleaned;

  /**
   * The checkpointed high watermarks of non-empty logs whose directories were missing at startup.
   */
  private final Map<TopicPartition, Long> vanished = new TreeMap<>();

  /** The checkpoint files that could not be parsed at startup. */
  private final Set<String> damaged = new HashSet<>();

  /** The directory's device and inode, or null if the file system has no file keys. */
  private final @Nullable Object fileKey;

  private volatile @Nullable MetaProperties knownMeta;

  /**
   * The checkpoint files that this process has read or written, and that should therefore exist.
   */
  private final Set<String> expected = ConcurrentHashMap.newKeySet();

  private LogDirectory(Path path, DirectoryLock lock) {
    this.path = path;
    this.lock = lock;
    this.fileKey = fileKey(path);
    Set<String> names = names();
    boolean hasLogs = names.stream().anyMatch(LogDirectory::isLog);
    this.clean = CleanShutdown.isMarked(path);
    this.recoveryPoints = read(RECOVERY_POINTS, names, hasLogs);
    this.knowsRecoveryPoints =
        !hasLogs || (names.contains(RECOVERY_POINTS) && !damaged.contains(RECOVERY_POINTS));
    this.logStarts = read(LOG_STARTS, names, hasLogs);
    this.cleaned = read(CLEANED, names, hasLogs);
    this.writtenCleaned = Map.copyOf(cleaned);
    this.highWatermarks = read(HIGH_WATERMARKS, names, hasLogs);
    this.cutShort =
        !clean
            && (MachineStart.hasChanged(path)
                || (hasLogs && MachineStart.isUnknown() && !MachineStart.isMarked(path)));
    this.doubted = cutShort || CleanShutdown.isDoubted(path);
    if (doubted) {
      LOG.warn(
          "Log directory may have lost unflushed records: the host crashed, or the disk failed or"
              + " was replaced directory={}",
          path);
    }
  }

  private static boolean isLog(String name) {
    return PartitionDirectoryName.parse(name).state() == PartitionDirectoryName.State.LIVE;
  }

  /**
   * Loads a checkpoint and returns the entries of the logs that exist. Entries of deleted logs,
   * left by a crash, are also removed from the file at once. Otherwise, after another crash, a new
   * log with the same name would inherit them and lose its first records.
   */
  private Map<TopicPartition, Long> read(String checkpoint, Set<String> names, boolean hasLogs) {
    OffsetCheckpoint file = new OffsetCheckpoint(path.resolve(checkpoint));
    Map<TopicPartition, Long> all = new ConcurrentHashMap<>();
    try {
      all.putAll(file.read());
      if (names.contains(checkpoint)) {
        expected.add(checkpoint);
      }
    } catch (StorageException unreadable) {
      if (unreadable.getCause() != null) {
        throw unreadable;
      }
      damaged.add(checkpoint);
      LOG.warn(
          "Checkpoint is damaged and is rebuilt; {} reason={}",
          consequence(checkpoint),
          unreadable.getMessage());
      SegmentFiles.delete(path.resolve(checkpoint));
    }
    // A clean shutdown writes an entry for every log to these two checkpoints.
    boolean complete = checkpoint.equals(RECOVERY_POINTS) || checkpoint.equals(HIGH_WATERMARKS);
    boolean lost =
        complete ? all.isEmpty() : checkpoint.equals(LOG_STARTS) && !names.contains(checkpoint);
    if (lost
        && hasLogs
        && !damaged.contains(checkpoint)
        && (clean || (checkpoint.equals(RECOVERY_POINTS) && !names.contains(checkpoint)))) {
      LOG.warn(
          "Checkpoint is missing or empty and is rebuilt; {} file={}",
          consequence(checkpoint),
          path.resolve(checkpoint));
    }
    Map<TopicPartition, Long> present = new ConcurrentHashMap<>(all);
    present.keySet().removeIf(partition -> !names.contains(partition.toString()));
    if (checkpoint.equals(HIGH_WATERMARKS) && present.size() < all.size()) {
      findVanished(all, names);
    }
    // A new directory gets a recovery point checkpoint at once, so that a missing file later means
    // it was lost.
    boolean begun = !checkpoint.equals(RECOVERY_POINTS) || names.contains(checkpoint);
    if (present.size() < all.size() || (!begun && !hasLogs)) {
      try {
        file.write(present);
      } catch (StorageException failed) {
        if (failed.isFull()) {
          return all; // see hasCheckpointEntry()
        }
        throw failed;
      }
    }
    return present;
  }

  private static String consequence(String checkpoint) {
    return switch (checkpoint) {
      case RECOVERY_POINTS -> "crash recovery will scan every segment";
      case LOG_STARTS ->
          "records that DeleteRecords removed from the oldest segment of a log can be read again,"
              + " so repeat that request if it matters";
      case CLEANED -> "compacted logs will be compacted again from the log start offset";
      default ->
          "consumers see the records of a replicated partition once its followers have fetched";
    };
  }

  /**
   * Finds checkpointed logs whose directories are missing. A log that this broker renamed with a
   * suffix, such as {@code -delete} or {@code -stray}, does not count.
   */
  private void findVanished(Map<TopicPartition, Long> offsets, Set<String> names) {
    Set<String> known = new HashSet<>(names);
    for (String name : names) {
      if (PartitionDirectoryName.parse(name).state() != PartitionDirectoryName.State.LIVE
          && name.contains(".")) {
        known.add(name.substring(0, name.lastIndexOf('.')));
      }
    }
    offsets.forEach(
        (partition, offset) -> {
          if (offset > 0 && !known.contains(partition.toString())) {
            vanished.put(partition, offset);
          }
        });
  }

  /**
   * Returns the non-empty logs whose directories were missing at startup, with their checkpointed
   * high watermarks.
   */
  public Map<TopicPartition, Long> vanished() {
    return Collections.unmodifiableMap(vanished);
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
    } catch (StorageException gone) {
      return false;
    }
  }

  /** Returns true if a checkpoint file has been deleted externally since it was read or written. */
  public boolean isCheckpointMissing() {
    return Stream.of(RECOVERY_POINTS, LOG_STARTS, HIGH_WATERMARKS, CLEANED)
        .anyMatch(name -> expected.contains(name) && Files.notExists(path.resolve(name)));
  }

  /** Rewrites {@code meta.properties} if it has been deleted externally since it was read. */
  public void restoreMeta(long nowMs) {
    MetaProperties known = knownMeta;
    if (known != null && Files.notExists(path.resolve(MetaProperties.FILE)) && isInPlace()) {
      known.write(path, nowMs);
      LOG.warn(
          "File was deleted while the server was running; wrote it again file={}",
          path.resolve(MetaProperties.FILE));
    }
  }

  private void write(String checkpoint, Map<TopicPartition, Long> offsets) {
    if (!isInPlace()) {
      throw StorageException.failed(
          "find",
          path,
          new NoSuchFileException(
              path.toString(), null, "the directory was removed or its volume unmounted"));
    }
    new OffsetCheckpoint(path.resolve(checkpoint)).write(offsets);
    expected.add(checkpoint);
  }

  private Set<String> names() {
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
    Directories.create(path);
    DirectoryLock lock = DirectoryLock.acquire(path, LOCK);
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

  /** Returns true if the previous process shut down cleanly. */
  public boolean isClean() {
    return clean;
  }

  /**
   * Returns true if the host crashed or rebooted while the previous process was running, so that
   * unflushed data may be lost and the logs need full recovery.
   */
  public boolean isCutShort() {
    return cutShort;
  }

  /**
   * Returns true if records may have been lost and the controller has not yet been notified. The
   * flag survives a clean shutdown and is cleared by {@link #markMachineStart}.
   */
  public boolean mayLackRecords() {
    return doubted;
  }

  /**
   * Clears the possible-data-loss flag once the controller has been notified, by recording the
   * host's current boot id.
   */
  public void markMachineStart() {
    boolean marked = MachineStart.mark(path, unopened.stream().map(this::directoryOf).toList());
    doubted &= !marked; // if the disk is full, the flag stays set for the next startup
    distrusted &= !marked;
  }

  /**
   * Flags possible data loss without a host crash: the disk is new, or it failed and the kernel may
   * have dropped dirty pages. The next startup treats this like a power loss unless {@link
   * #markMachineStart} is called first.
   */
  public void distrust() {
    doubted = true;
    distrusted = true;
    MachineStart.distrust(path);
  }

  /**
   * Durably removes the clean shutdown file before any log is opened, so that a crash triggers
   * recovery. Call this as late as possible: a startup that fails on ZooKeeper or a port has not
   * touched any log.
   */
  public void markInUse() {
    if (!doubted) {
      // Record the boot id first, so that a process crash right after this is not mistaken for a
      // host crash.
      MachineStart.mark(path, List.of());
    }
    CleanShutdown.delete(path);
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
        new MetaProperties(brokerId, clusterId, present == null ? Map.of() : present.others());
    meta.write(path, nowMs);
    knownMeta = meta;
  }

  /** Returns the partitions that have a log in this directory. */
  public List<TopicPartition> partitions() {
    List<TopicPartition> found = new ArrayList<>();
    for (Path directory : directories()) {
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
  public Map<TopicPartition, Path> futures() {
    Map<TopicPartition, Path> found = new HashMap<>();
    for (Path directory : directories()) {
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
  public void resumeDeletions(DeletionQueue deletions, long dueMs) {
    List<String> deleting = new ArrayList<>();
    List<String> stray = new ArrayList<>();
    for (Path directory : directories()) {
      String name = directory.getFileName().toString();
      PartitionDirectoryName.State state = PartitionDirectoryName.parse(name).state();
      if (state == PartitionDirectoryName.State.DELETING) {
        deletions.add(dueMs, () -> deleteTree(directory));
        deleting.add(name);
      } else if (state == PartitionDirectoryName.State.STRAY) {
        stray.add(name);
      }
    }
    if (!deleting.isEmpty()) {
      LOG.info(
          "Deleting directories that were marked for deletion before the restart directory={}"
              + " count={} examples={}",
          path,
          deleting.size(),
          deleting.stream().limit(10).toList());
    }
    if (!stray.isEmpty()) {
      LOG.warn(
          "Stray logs are neither served nor deleted; remove them when their records are not needed"
              + " directory={} count={} examples={}",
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
      LogConfig config,
      DeletionQueue deletions,
      Runnable ownerCheck,
      LogRecovery.Progress progress,
      long nowMs) {
    Path directory = directoryOf(topicPartition);
    if (!Files.isDirectory(directory)) {
      forgetPositions(topicPartition);
      // The new directory is fsynced with its first records, so that creating a topic does not cost
      // one fsync per partition.
      make(directory);
      return new PartitionLog(
          LogRecovery.ofNewDirectory(topicPartition, directory, nowMs),
          config,
          deletions,
          ownerCheck);
    }
    unopened.add(topicPartition);
    // A host crash also counts if it was detected by an earlier process that never opened this log.
    boolean logCutShort = cutShort || (!clean && MachineStart.hasChanged(directory));
    long cleanedUntil = cleaned.getOrDefault(topicPartition, -1L);
    PartitionLog log =
        new PartitionLog(
            LogRecovery.open(
                topicPartition,
                directory,
                config,
                new LogRecovery.Checkpoints(
                    clean,
                    logCutShort,
                    recoveryPoints.getOrDefault(topicPartition, -1L),
                    logStarts.getOrDefault(topicPartition, 0L),
                    highWatermarks.getOrDefault(topicPartition, -1L),
                    knowsRecoveryPoints && !damaged.contains(CLEANED)
                        ? cleanedUntil
                        : Long.MAX_VALUE),
                progress,
                nowMs),
            config,
            deletions,
            ownerCheck);
    log.restoreCleaned(cleanedUntil);
    if (logCutShort) {
      MachineStart.forget(directory);
    }
    unopened.remove(topicPartition);
    return log;
  }

  /**
   * Returns true if the checkpoints may have an entry for this partition. The entry can belong to a
   * deleted log if the disk was too full to rewrite them at startup. Creating a new log clears it.
   */
  public boolean remembers(TopicPartition topicPartition) {
    return recoveryPoints.containsKey(topicPartition)
        || logStarts.containsKey(topicPartition)
        || highWatermarks.containsKey(topicPartition)
        || cleaned.containsKey(topicPartition);
  }

  /** Marks a log as not opened, so that its checkpoint entries are preserved. */
  public void leaveUnopened(TopicPartition topicPartition) {
    unopened.add(topicPartition);
  }

  /**
   * Drops a log's checkpointed offsets, so that a new log with the same name does not inherit them.
   */
  private void forgetPositions(TopicPartition topicPartition) {
    unopened.remove(topicPartition);
    recoveryPoints.remove(topicPartition);
    logStarts.remove(topicPartition);
    highWatermarks.remove(topicPartition);
    cleaned.remove(topicPartition);
  }

  /** Carries the checkpoint entries of unopened logs over into a new checkpoint. */
  private void keepUnopened(Map<TopicPartition, Long> known, Map<TopicPartition, Long> checkpoint) {
    for (TopicPartition partition : unopened) {
      Long offset = known.get(partition);
      if (offset != null) {
        checkpoint.putIfAbsent(partition, offset);
      }
    }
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
      @Nullable Path leftover,
      LogConfig config,
      DeletionQueue deletions,
      Runnable ownerCheck,
      long nowMs) {
    if (leftover == null) {
      Path directory =
          path.resolve(PartitionDirectoryName.future(topicPartition, UUID.randomUUID()));
      make(directory);
      return new PartitionLog(
          LogRecovery.ofNewDirectory(topicPartition, directory, nowMs),
          config,
          deletions,
          ownerCheck);
    }
    return new PartitionLog(
        LogRecovery.open(
            topicPartition,
            leftover,
            config,
            LogRecovery.Checkpoints.OF_COPY,
            LogRecovery.Progress.SILENT,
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
  public PartitionLog adopt(
      PartitionLog future,
      long logStartOffset,
      long highWatermark,
      LogConfig config,
      DeletionQueue deletions,
      Runnable ownerCheck,
      long nowMs) {
    TopicPartition topicPartition = future.topicPartition();
    future.end();
    long end = future.logEndOffset();
    Directories.rename(future.directory(), directoryOf(topicPartition));
    // closed last, so that the future log stays usable if the disk is full
    future.abandon();
    // The old log's cleaner offset does not apply, because the future log may have been copied
    // before that compaction. It is compacted from the start.
    return new PartitionLog(
        LogRecovery.open(
            topicPartition,
            directoryOf(topicPartition),
            config,
            new LogRecovery.Checkpoints(true, false, end, logStartOffset, highWatermark, -1),
            LogRecovery.Progress.SILENT,
            nowMs),
        config,
        deletions,
        ownerCheck);
  }

  /** Synchronously deletes a log that has no readers. Runs on the log's lane. */
  public void deleteNow(PartitionLog log) {
    log.abandon();
    deleteTree(log.directory());
  }

  /** Schedules the deletion of a future log left by a previous process. */
  public void deleteFuture(
      TopicPartition topicPartition, Path future, DeletionQueue deletions, long dueMs) {
    Path to = path.resolve(PartitionDirectoryName.deleting(topicPartition, UUID.randomUUID()));
    Directories.rename(future, to);
    deletions.add(dueMs, () -> deleteTree(to));
  }

  /**
   * Returns true if the partition's future log directory name, which is longer than the log's, fits
   * the file name limit.
   */
  public static boolean canMove(TopicPartition topicPartition) {
    return PartitionDirectoryName.future(topicPartition, new UUID(0, 0)).length()
        <= PartitionDirectoryName.MAX_LENGTH;
  }

  /** Marks a partition's directory for deletion because another log directory also has its log. */
  public void deleteDuplicate(TopicPartition topicPartition) {
    Path to = path.resolve(PartitionDirectoryName.deleting(topicPartition, UUID.randomUUID()));
    Directories.rename(directoryOf(topicPartition), to);
  }

  private static void make(Path directory) {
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
  public void deleteLog(PartitionLog log, DeletionQueue deletions, long nowMs) {
    log.abandon();
    Path from = log.directory();
    Path to =
        path.resolve(PartitionDirectoryName.deleting(log.topicPartition(), UUID.randomUUID()));
    if (!Files.notExists(from)) {
      Directories.rename(from, to);
      deletions.add(nowMs + log.config().fileDeleteDelayMs(), () -> deleteTree(to));
    }
  }

  /**
   * Closes a log and gives its directory the {@code -stray} suffix, so that it is kept but never
   * opened. Returns the new path.
   */
  public Path setAside(PartitionLog log) {
    Path to = path.resolve(PartitionDirectoryName.stray(log.topicPartition(), UUID.randomUUID()));
    log.end();
    Directories.rename(log.directory(), to);
    log.abandon();
    forgetPositions(log.topicPartition());
    return to;
  }

  /** Schedules the deletion of a partition directory whose log is not open. */
  public void deleteUnopened(TopicPartition topicPartition, DeletionQueue deletions, long dueMs) {
    forgetPositions(topicPartition);
    Path from = directoryOf(topicPartition);
    if (Files.isDirectory(from)) {
      Path to = path.resolve(PartitionDirectoryName.deleting(topicPartition, UUID.randomUUID()));
      Directories.rename(from, to);
      deletions.add(dueMs, () -> deleteTree(to));
    }
  }

  /** Durably replaces the recovery point and log start offset checkpoints. */
  public void writeCheckpoints(Collection<LogPositions> logs) {
    Map<TopicPartition, Long> points = new HashMap<>();
    Map<TopicPartition, Long> starts = new HashMap<>();
    for (LogPositions log : logs) {
      points.put(log.topicPartition(), log.recoveryPoint());
      if (log.logStartOffset() >= 0) {
        starts.put(log.topicPartition(), log.logStartOffset());
      }
    }
    keepUnopened(recoveryPoints, points);
    keepUnopened(logStarts, starts);
    write(RECOVERY_POINTS, points);
    write(LOG_STARTS, starts);
  }

  /** Durably replaces the cleaner offset checkpoint if it has changed. */
  public void writeCleaned(Collection<LogPositions> logs) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (LogPositions log : logs) {
      if (log.cleanedUntil() >= 0) {
        offsets.put(log.topicPartition(), log.cleanedUntil());
      }
    }
    keepUnopened(cleaned, offsets);
    // Skip unchanged content, so that an idle broker does no disk writes.
    if (!offsets.equals(writtenCleaned)
        || (expected.contains(CLEANED) && Files.notExists(path.resolve(CLEANED)))) {
      write(CLEANED, offsets);
      writtenCleaned = offsets;
    }
  }

  /** Durably replaces the high watermark checkpoint. */
  public void writeHighWatermarks(Collection<LogPositions> logs) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (LogPositions log : logs) {
      offsets.put(log.topicPartition(), log.highWatermark());
    }
    keepUnopened(highWatermarks, offsets);
    write(HIGH_WATERMARKS, offsets);
  }

  /**
   * Records a clean shutdown, after all logs are closed and all checkpoints written. The next
   * startup skips recovery unless a log was left unopened or {@link #distrust} was called. A
   * possible-data-loss flag that the controller has not seen is carried over.
   */
  public void markCleanShutdown() {
    if (distrusted) {
      return;
    }
    if (!doubted) {
      // All data is fsynced, so a reboot can no longer lose records. The boot id is also removed
      // because the next process may be Apache Kafka, which would leave it stale.
      MachineStart.forget(path);
    }
    if (unopened.isEmpty()) {
      CleanShutdown.mark(path, doubted);
    }
  }

  /** Releases the directory lock. */
  @Override
  public void close() {
    lock.close();
  }

  private List<Path> directories() {
    try (Stream<Path> entries = Files.list(path)) {
      return entries.filter(Files::isDirectory).sorted().toList();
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
      try {
        Files.deleteIfExists(file);
      } catch (IOException e) {
        throw StorageException.failed("delete", file, e);
      }
    }
  }
}
