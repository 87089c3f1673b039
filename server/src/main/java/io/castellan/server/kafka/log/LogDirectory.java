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
 * One of the broker's {@code log.dirs}: a lock, the directory's identity, checkpoints, and a
 * directory per partition.
 *
 * <p>Life: {@link #open} locks it and reads what the last process left; after {@link #markInUse}
 * {@link #openLog} opens partitions, on any threads at once; {@link #writeCheckpoints} is called
 * every few seconds, by one thread; after all logs are closed, {@link #markCleanShutdown} and
 * {@link #close}.
 */
public final class LogDirectory implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirectory.class);

  private static final String LOCK = ".lock";
  private static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint";
  private static final String LOG_STARTS = "log-start-offset-checkpoint";
  private static final String CLEANED = "cleaner-offset-checkpoint";
  private static final String HIGH_WATERMARKS = "replication-offset-checkpoint";

  /**
   * What the checkpoints say of one log, taken on its lane.
   *
   * @param logStartOffset -1 if the first segment's name says it
   * @param cleanedUntil -1 if the log was never compacted
   */
  public record Positions(
      TopicPartition topicPartition,
      long recoveryPoint,
      long logStartOffset,
      long highWatermark,
      long cleanedUntil) {}

  private final Path path;
  private final DirectoryLock lock;
  private final boolean clean;
  private final boolean cutShort;

  /** Whether the next start has to hear that records may be lacking, as no controller has yet. */
  private volatile boolean doubted;

  /** Whether that has come up since the start, so that the next one has to look for damage. */
  private volatile boolean distrusted;

  /**
   * False if that checkpoint was lost. Without it the gaps that compactions have left, years ago,
   * cannot be told from what a cut of the power takes.
   */
  private final boolean knowsRecoveryPoints;

  private final Map<TopicPartition, Long> recoveryPoints;
  private final Map<TopicPartition, Long> logStarts;
  private final Map<TopicPartition, Long> highWatermarks;
  private final Map<TopicPartition, Long> cleaned;
  private final Set<TopicPartition> unopened = ConcurrentHashMap.newKeySet();
  private Map<TopicPartition, Long> writtenCleaned;

  /** The high watermarks of logs that had records, and whose directories were gone at the start. */
  private final Map<TopicPartition, Long> vanished = new TreeMap<>();

  /** The checkpoints that could not be parsed at the start. */
  private final Set<String> damaged = new HashSet<>();

  /** Device and inode of the directory; null where the file system has none. */
  private final @Nullable Object fileKey;

  private volatile @Nullable MetaProperties knownMeta;

  /** The checkpoints that this process has read or written. */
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
          "records may be lacking: machine went down, or disk failed or is new directory={}", path);
    }
  }

  private static boolean isLog(String name) {
    return PartitionDirectoryName.parse(name).state() == PartitionDirectoryName.State.LIVE;
  }

  /**
   * What a checkpoint says of the logs that are there. Those that are gone are taken out of the
   * file, too: the last process was killed before it could, and if this one were, a new log of such
   * a name would lose its first records.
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
    // A clean shutdown writes an entry for every log into these two.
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
    // A new directory has the one of recovery points at once: so it is known when it was lost.
    boolean begun = !checkpoint.equals(RECOVERY_POINTS) || names.contains(checkpoint);
    if (present.size() < all.size() || (!begun && !hasLogs)) {
      try {
        file.write(present);
      } catch (StorageException failed) {
        if (failed.isFull()) {
          return all; // see remembers()
        }
        throw failed;
      }
    }
    return present;
  }

  private static String consequence(String checkpoint) {
    return switch (checkpoint) {
      case RECOVERY_POINTS -> "after a crash every segment is read";
      case LOG_STARTS ->
          "records that DeleteRecords removed from the oldest segment of a log can be read again, so repeat that request if it matters";
      case CLEANED -> "compacted logs are compacted from their start";
      default ->
          "consumers see the records of a replicated partition once its replicas have reported";
    };
  }

  /** A log that this broker has deleted or set aside is still there under a longer name. */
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
   * Returns the logs that had records and were gone at the start, with their last high watermarks.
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
   * Returns whether the path still leads to the directory that was opened. Then a missing file was
   * deleted; otherwise the directory was removed or its volume unmounted. Any thread.
   */
  public boolean isInPlace() {
    try {
      return Objects.equals(fileKey, fileKey(path));
    } catch (StorageException gone) {
      return false;
    }
  }

  /** Returns whether someone has deleted a checkpoint since it was read or written. */
  public boolean isCheckpointMissing() {
    return Stream.of(RECOVERY_POINTS, LOG_STARTS, HIGH_WATERMARKS, CLEANED)
        .anyMatch(name -> expected.contains(name) && Files.notExists(path.resolve(name)));
  }

  /** Writes {@code meta.properties} again if someone has deleted it since it was read. */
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
   * Locks a directory, which is made if it does not exist, and reads its checkpoints.
   *
   * @throws StorageException if another process has it, or it cannot be read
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

  /** Where it lies. */
  public Path path() {
    return path;
  }

  /** Whether the last process left it in an orderly way. */
  public boolean isClean() {
    return clean;
  }

  /**
   * Whether the machine went down under the last process, and so what no disk had got is gone: the
   * logs have to be read.
   */
  public boolean isCutShort() {
    return cutShort;
  }

  /**
   * Whether records may be lacking, and no controller has heard of it: also after an orderly stop,
   * if that came too early. Until {@link #markMachineStart}.
   */
  public boolean mayLackRecords() {
    return doubted;
  }

  /** A controller has heard of it: from now on, all this is about this start of the machine. */
  public void markMachineStart() {
    boolean marked = MachineStart.mark(path, unopened.stream().map(this::directoryOf).toList());
    doubted &= !marked; // on a full disk the next start has to find out for itself
    distrusted &= !marked;
  }

  /**
   * Records may be lacking here, though the machine runs on: its disk is new, or has failed, and
   * the system may have forgotten what it could not write. The next start takes this for a cut of
   * the power, unless {@link #markMachineStart} comes first.
   */
  public void distrust() {
    doubted = true;
    distrusted = true;
    MachineStart.distrust(path);
  }

  /**
   * Logs are opened from now on: unless all of them are closed in an orderly way again, the next
   * start has to look for damage. On disk when this returns. Not before a start has come so far:
   * many fail because ZooKeeper or a port is missing, and those have touched no log.
   */
  public void markInUse() {
    if (!doubted) {
      // First: a kill right after this must not look like the end of the machine that it was last
      // used on.
      MachineStart.mark(path, List.of());
    }
    CleanShutdown.delete(path);
  }

  /** Whose it is; null if nobody has said yet. */
  public @Nullable MetaProperties meta() {
    MetaProperties meta = MetaProperties.read(path);
    if (meta != null) {
      knownMeta = meta;
    }
    return meta;
  }

  /**
   * Says whose it is; on disk when this returns. Keys of the present file that mean nothing here
   * are kept.
   */
  public void writeMeta(int brokerId, String clusterId, long nowMs) {
    MetaProperties present = meta();
    MetaProperties meta =
        new MetaProperties(brokerId, clusterId, present == null ? Map.of() : present.others());
    meta.write(path, nowMs);
    knownMeta = meta;
  }

  /** The partitions that have a log here. */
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
        case FUTURE -> LOG.info("move of a log not ended directory={}", directory);
        case STRAY -> LOG.debug("stray log left alone directory={}", directory);
        case DELETING, FOREIGN -> LOG.debug("directory passed over directory={}", directory);
      }
    }
    return found;
  }

  /** The copies of logs that were being moved here, by the partition, when the process ended. */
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
   * Queues what an earlier process had begun to delete, and names the stray logs, which are kept.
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
          "Deleting directories that were marked for deletion before the restart directory={} count={} examples={}",
          path,
          deleting.size(),
          deleting.stream().limit(10).toList());
    }
    if (!stray.isEmpty()) {
      LOG.warn(
          "Stray logs are neither served nor deleted; remove them when their records are not needed directory={} count={} examples={}",
          path,
          stray.size(),
          stray.stream().limit(10).toList());
    }
  }

  /** The directory of a partition, whether it exists or not. */
  public Path directoryOf(TopicPartition topicPartition) {
    return path.resolve(topicPartition.toString());
  }

  /**
   * Opens a partition's log, or makes an empty one.
   *
   * @param config the topic's
   * @param deletions of the lane that will own the log
   * @param ownerCheck fails when called by any thread but the owner; not called before the log is
   *     handed over
   * @param progress is told of segments that have to be read
   * @throws StorageException naming the file that cannot be read or trusted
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
      // Its name is forced with its first records: making a topic of fifty partitions must not cost
      // fifty trips to the disk.
      make(directory);
      return new PartitionLog(
          LogRecovery.ofNewDirectory(topicPartition, directory, nowMs),
          config,
          deletions,
          ownerCheck);
    }
    unopened.add(topicPartition);
    // The last process may have been killed, and the one before it not have got to open the log.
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
   * Whether the checkpoints may know a log of this name that is gone, since there was no room to
   * write them at the start; no longer once a new one was made.
   */
  public boolean remembers(TopicPartition topicPartition) {
    return recoveryPoints.containsKey(topicPartition)
        || logStarts.containsKey(topicPartition)
        || highWatermarks.containsKey(topicPartition)
        || cleaned.containsKey(topicPartition);
  }

  /** A log is not to be opened, and what the checkpoints say of it to be kept. */
  public void leaveUnopened(TopicPartition topicPartition) {
    unopened.add(topicPartition);
  }

  /** What was known of a log that is gone must not be taken for what is known of the next one. */
  private void forgetPositions(TopicPartition topicPartition) {
    unopened.remove(topicPartition);
    recoveryPoints.remove(topicPartition);
    logStarts.remove(topicPartition);
    highWatermarks.remove(topicPartition);
    cleaned.remove(topicPartition);
  }

  /** What a checkpoint said of the logs that could not be opened still holds. */
  private void keepUnopened(Map<TopicPartition, Long> known, Map<TopicPartition, Long> checkpoint) {
    for (TopicPartition partition : unopened) {
      Long offset = known.get(partition);
      if (offset != null) {
        checkpoint.putIfAbsent(partition, offset);
      }
    }
  }

  /**
   * Opens the copy that a partition's log is to be moved here by, or makes an empty one.
   *
   * @param leftover the copy's directory, if an earlier process has begun it
   * @param deletions of the copy alone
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
   * Makes a copy that has all that the log has the partition's log. All of it is on disk then,
   * under the partition's name. The log that it takes the place of is to be deleted after this, as
   * stock does, so that a crash leaves two whole logs rather than none.
   *
   * @param future the copy; closed when this returns
   * @param logStartOffset of the log; the copy may begin before it
   * @param highWatermark of the log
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
    future.abandon(); // last: if there was no room for all this, the copy goes on
    // How far the log was compacted is not so of the copy, which may have been read before that: it
    // is compacted from its start.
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

  /** Deletes a log that nobody reads, files and all. On its lane, which waits for it. */
  public void deleteNow(PartitionLog log) {
    log.abandon();
    deleteTree(log.directory());
  }

  /** Deletes the copy that an earlier process had begun to move a partition's log by. */
  public void deleteFuture(
      TopicPartition topicPartition, Path future, DeletionQueue deletions, long dueMs) {
    Path to = path.resolve(PartitionDirectoryName.deleting(topicPartition, UUID.randomUUID()));
    Directories.rename(future, to);
    deletions.add(dueMs, () -> deleteTree(to));
  }

  /** Whether a log of this partition can be moved: the copy's name is longer than the log's. */
  public static boolean canMove(TopicPartition topicPartition) {
    return PartitionDirectoryName.future(topicPartition, new UUID(0, 0)).length()
        <= PartitionDirectoryName.MAX_LENGTH;
  }

  /** Deletes a partition's directory whose log was found a second time elsewhere. */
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
   * Deletes a partition: its directory is renamed now, so that the topic may be made again at once,
   * and removed later. On the log's lane.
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
   * Closes a log and renames its directory so that it is kept but never opened. Returns the new
   * path.
   */
  public Path setAside(PartitionLog log) {
    Path to = path.resolve(PartitionDirectoryName.stray(log.topicPartition(), UUID.randomUUID()));
    log.end();
    Directories.rename(log.directory(), to);
    log.abandon();
    forgetPositions(log.topicPartition());
    return to;
  }

  /** Deletes the directory of a partition whose log is not open. */
  public void deleteUnopened(TopicPartition topicPartition, DeletionQueue deletions, long dueMs) {
    forgetPositions(topicPartition);
    Path from = directoryOf(topicPartition);
    if (Files.isDirectory(from)) {
      Path to = path.resolve(PartitionDirectoryName.deleting(topicPartition, UUID.randomUUID()));
      Directories.rename(from, to);
      deletions.add(dueMs, () -> deleteTree(to));
    }
  }

  /**
   * Replaces the checkpoint of recovery points and, where needed, of log starts; on disk when this
   * returns.
   */
  public void writeCheckpoints(Collection<Positions> logs) {
    Map<TopicPartition, Long> points = new HashMap<>();
    Map<TopicPartition, Long> starts = new HashMap<>();
    for (Positions log : logs) {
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

  /** Replaces the checkpoint of compactions; on disk when this returns. */
  public void writeCleaned(Collection<Positions> logs) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (Positions log : logs) {
      if (log.cleanedUntil() >= 0) {
        offsets.put(log.topicPartition(), log.cleanedUntil());
      }
    }
    keepUnopened(cleaned, offsets);
    // Compactions are rare, and most logs have none: an idle broker leaves its disks alone.
    if (!offsets.equals(writtenCleaned)
        || (expected.contains(CLEANED) && Files.notExists(path.resolve(CLEANED)))) {
      write(CLEANED, offsets);
      writtenCleaned = offsets;
    }
  }

  /** Replaces the checkpoint of high watermarks; on disk when this returns. */
  public void writeHighWatermarks(Collection<Positions> logs) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (Positions log : logs) {
      offsets.put(log.topicPartition(), log.highWatermark());
    }
    keepUnopened(highWatermarks, offsets);
    write(HIGH_WATERMARKS, offsets);
  }

  /**
   * All logs were closed in an orderly way and all checkpoints written: the next start need not
   * look for damage, unless some could not be opened or the directory is {@linkplain #distrust
   * distrusted}. What no controller has heard of is said at the next start.
   */
  public void markCleanShutdown() {
    if (distrusted) {
      return;
    }
    if (!doubted) {
      // Whatever becomes of the machine takes nothing from these logs. And the next process may be
      // a stock broker, which does not say under which start of the machine it was killed.
      MachineStart.forget(path);
    }
    if (unopened.isEmpty()) {
      CleanShutdown.mark(path, doubted);
    }
  }

  /** Gives the lock back. */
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
