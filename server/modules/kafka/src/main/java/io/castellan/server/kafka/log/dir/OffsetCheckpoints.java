package io.castellan.server.kafka.log.dir;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogCheckpointOffsets;
import io.castellan.server.kafka.log.PartitionLogRecovery;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The four checkpoint files of a log directory: recovery points, log start offsets, high watermarks
 * and cleaner offsets. They are read once, at startup. Each write replaces a whole file with the
 * offsets of the open logs, plus the entries read at startup for the logs that were not opened.
 *
 * <p>One thread at a time may call the write methods. The other methods are thread-safe.
 */
public final class OffsetCheckpoints {
  private static final Logger LOG = LoggerFactory.getLogger(OffsetCheckpoints.class);

  private static final String RECOVERY_POINT_CHECKPOINT = "recovery-point-offset-checkpoint";
  private static final String LOG_START_OFFSET_CHECKPOINT = "log-start-offset-checkpoint";
  private static final String CLEANER_CHECKPOINT = "cleaner-offset-checkpoint";
  static final String HIGH_WATERMARK_CHECKPOINT = "replication-offset-checkpoint";

  private final Path path;
  private final boolean hadCleanShutdown;
  private final BooleanSupplier isDirectoryInPlace;

  /**
   * False if the recovery point checkpoint was lost. Without it, offset gaps left by old
   * compactions cannot be distinguished from records lost in a power failure.
   */
  private final boolean recoveryPointsKnown;

  private final Map<TopicPartition, Long> recoveryPoints;
  private final Map<TopicPartition, Long> logStartOffsets;
  private final Map<TopicPartition, Long> highWatermarks;
  private final Map<TopicPartition, Long> cleanerOffsets;
  private final Set<TopicPartition> unopened = ConcurrentHashMap.newKeySet();
  private Map<TopicPartition, Long> writtenCleanerOffsets;

  /**
   * The checkpointed high watermarks of non-empty logs whose directories were missing at startup.
   */
  private final Map<TopicPartition, Long> missingLogs = new TreeMap<>();

  /** The checkpoint files that could not be parsed at startup. */
  private final Set<String> corruptCheckpoints = new HashSet<>();

  /**
   * The checkpoint files that this process has read or written, and that should therefore exist.
   */
  private final Set<String> expectedCheckpoints = ConcurrentHashMap.newKeySet();

  /**
   * Reads the checkpoint files of a log directory that the caller has locked.
   *
   * @param names the names of the files and subdirectories in the log directory
   * @param hasLogs whether the directory contains a live partition log
   * @param isDirectoryInPlace returns false if the directory has been removed or unmounted (see
   *     {@link LogDirectory#isInPlace}); checked before each checkpoint write
   */
  OffsetCheckpoints(
      Path path,
      Set<String> names,
      boolean hasLogs,
      boolean hadCleanShutdown,
      BooleanSupplier isDirectoryInPlace) {
    this.path = path;
    this.hadCleanShutdown = hadCleanShutdown;
    this.isDirectoryInPlace = isDirectoryInPlace;
    this.recoveryPoints = loadCheckpoint(RECOVERY_POINT_CHECKPOINT, names, hasLogs);
    this.recoveryPointsKnown =
        !hasLogs
            || (names.contains(RECOVERY_POINT_CHECKPOINT)
                && !corruptCheckpoints.contains(RECOVERY_POINT_CHECKPOINT));
    this.logStartOffsets = loadCheckpoint(LOG_START_OFFSET_CHECKPOINT, names, hasLogs);
    this.cleanerOffsets = loadCheckpoint(CLEANER_CHECKPOINT, names, hasLogs);
    this.writtenCleanerOffsets = new HashMap<>(cleanerOffsets);
    this.highWatermarks = loadCheckpoint(HIGH_WATERMARK_CHECKPOINT, names, hasLogs);
  }

  /**
   * Returns the non-empty logs whose directories were missing at startup, with their checkpointed
   * high watermarks.
   */
  public Map<TopicPartition, Long> missingLogs() {
    return Collections.unmodifiableMap(missingLogs);
  }

  /** Returns true if a checkpoint file has been deleted externally since it was read or written. */
  public boolean isFileMissing() {
    return Stream.of(
            RECOVERY_POINT_CHECKPOINT,
            LOG_START_OFFSET_CHECKPOINT,
            HIGH_WATERMARK_CHECKPOINT,
            CLEANER_CHECKPOINT)
        .anyMatch(
            name -> expectedCheckpoints.contains(name) && Files.notExists(path.resolve(name)));
  }

  /**
   * Returns a partition's checkpointed offsets and how the broker last stopped, as input for log
   * recovery.
   */
  PartitionLogRecovery.CheckpointState stateOf(TopicPartition topicPartition, boolean hostCrashed) {
    return new PartitionLogRecovery.CheckpointState(
        hadCleanShutdown,
        hostCrashed,
        recoveryPoints.getOrDefault(topicPartition, -1L),
        logStartOffsets.getOrDefault(topicPartition, 0L),
        highWatermarks.getOrDefault(topicPartition, -1L),
        recoveryPointsKnown && !corruptCheckpoints.contains(CLEANER_CHECKPOINT)
            ? cleanerOffset(topicPartition)
            : Long.MAX_VALUE);
  }

  /** Returns a log's cleaner offset as read at startup, or -1 if it has none. */
  long cleanerOffset(TopicPartition topicPartition) {
    return cleanerOffsets.getOrDefault(topicPartition, -1L);
  }

  /**
   * Returns true if the checkpoint files may have an entry for this partition. The entry may be
   * stale: on a full disk, startup cannot remove the entries of deleted logs. Creating a new log
   * for the partition removes the entry.
   */
  public boolean hasEntry(TopicPartition topicPartition) {
    return recoveryPoints.containsKey(topicPartition)
        || logStartOffsets.containsKey(topicPartition)
        || highWatermarks.containsKey(topicPartition)
        || cleanerOffsets.containsKey(topicPartition);
  }

  /**
   * Records that a partition's log has not been opened, so that its existing entries are kept when
   * the checkpoint files are rewritten.
   */
  public void markUnopened(TopicPartition topicPartition) {
    unopened.add(topicPartition);
  }

  /**
   * Records that a partition's log has been opened, so that future checkpoints take its offsets
   * from the log instead of from the old checkpoint files.
   */
  void markOpened(TopicPartition topicPartition) {
    unopened.remove(topicPartition);
  }

  Set<TopicPartition> unopenedLogs() {
    return Collections.unmodifiableSet(unopened);
  }

  /**
   * Drops a log's checkpointed offsets, so that a new log with the same name does not inherit them.
   */
  void remove(TopicPartition topicPartition) {
    unopened.remove(topicPartition);
    recoveryPoints.remove(topicPartition);
    logStartOffsets.remove(topicPartition);
    highWatermarks.remove(topicPartition);
    cleanerOffsets.remove(topicPartition);
  }

  /** Makes the removal of entries durable, before any log has been opened. */
  public void writeLoaded() {
    write(LOG_START_OFFSET_CHECKPOINT, logStartOffsets);
    write(RECOVERY_POINT_CHECKPOINT, recoveryPoints);
    write(HIGH_WATERMARK_CHECKPOINT, highWatermarks);
    write(CLEANER_CHECKPOINT, cleanerOffsets);
  }

  /** Durably replaces the recovery point and log start offset checkpoints. */
  public void writeRecoveryPointsAndStartOffsets(Collection<LogCheckpointOffsets> logs) {
    Map<TopicPartition, Long> points = new LinkedHashMap<>(2 * logs.size());
    Map<TopicPartition, Long> starts = new HashMap<>();
    for (LogCheckpointOffsets log : logs) {
      points.put(log.topicPartition(), log.recoveryPoint());
      if (log.logStartOffset() >= 0) {
        starts.put(log.topicPartition(), log.logStartOffset());
      }
    }
    preserveUnopenedEntries(recoveryPoints, points);
    preserveUnopenedEntries(logStartOffsets, starts);
    write(RECOVERY_POINT_CHECKPOINT, points);
    write(LOG_START_OFFSET_CHECKPOINT, starts);
  }

  /** Durably replaces the cleaner offset checkpoint if it has changed. */
  public void writeCleanerOffsets(Collection<LogCheckpointOffsets> logs) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (LogCheckpointOffsets log : logs) {
      if (log.cleanerOffset() >= 0) {
        offsets.put(log.topicPartition(), log.cleanerOffset());
      }
    }
    preserveUnopenedEntries(cleanerOffsets, offsets);
    // Skip unchanged content, so that an idle broker does no disk writes.
    if (!offsets.equals(writtenCleanerOffsets)
        || (expectedCheckpoints.contains(CLEANER_CHECKPOINT)
            && Files.notExists(path.resolve(CLEANER_CHECKPOINT)))) {
      write(CLEANER_CHECKPOINT, offsets);
      writtenCleanerOffsets = offsets;
    }
  }

  /** Durably replaces the high watermark checkpoint. */
  public void writeHighWatermarks(Collection<LogCheckpointOffsets> logs) {
    Map<TopicPartition, Long> offsets = new LinkedHashMap<>(2 * logs.size());
    for (LogCheckpointOffsets log : logs) {
      offsets.put(log.topicPartition(), log.highWatermark());
    }
    preserveUnopenedEntries(highWatermarks, offsets);
    write(HIGH_WATERMARK_CHECKPOINT, offsets);
  }

  /** Carries the checkpoint entries of unopened logs over into a new checkpoint. */
  private void preserveUnopenedEntries(
      Map<TopicPartition, Long> known, Map<TopicPartition, Long> checkpoint) {
    for (TopicPartition partition : unopened) {
      Long offset = known.get(partition);
      if (offset != null) {
        checkpoint.putIfAbsent(partition, offset);
      }
    }
  }

  private void write(String checkpoint, Map<TopicPartition, Long> offsets) {
    if (!isDirectoryInPlace.getAsBoolean()) {
      throw StorageException.failed(
          "find",
          path,
          new NoSuchFileException(
              path.toString(), null, "the directory was removed or its volume unmounted"));
    }
    new OffsetCheckpointFile(path.resolve(checkpoint)).write(offsets, needsChecksum(checkpoint));
    expectedCheckpoints.add(checkpoint);
  }

  /**
   * Loads a checkpoint file and returns its entries for the logs that exist. A crash may have left
   * entries of deleted logs, and these are removed from the file at once. Otherwise a new log with
   * the same name could inherit the old offsets and lose its first records.
   */
  private Map<TopicPartition, Long> loadCheckpoint(
      String checkpoint, Set<String> names, boolean hasLogs) {
    OffsetCheckpointFile file = new OffsetCheckpointFile(path.resolve(checkpoint));
    Map<TopicPartition, Long> all = new ConcurrentHashMap<>();
    try {
      all.putAll(file.read());
      if (names.contains(checkpoint)) {
        expectedCheckpoints.add(checkpoint);
      }
    } catch (StorageException e) {
      if (e.getCause() != null) {
        throw e;
      }
      corruptCheckpoints.add(checkpoint);
      LOG.warn(
          "Rebuilding the damaged checkpoint file that holds a log directory's partition offsets"
              + " file={} reason=[{}] effect=[{}]",
          path.resolve(checkpoint),
          e.getMessage(),
          consequence(checkpoint));
      SegmentFiles.delete(path.resolve(checkpoint));
    }
    // After a clean shutdown, the recovery point and high watermark checkpoints have an entry for
    // every log.
    boolean listsEveryLog =
        checkpoint.equals(RECOVERY_POINT_CHECKPOINT)
            || checkpoint.equals(HIGH_WATERMARK_CHECKPOINT);
    boolean lost =
        listsEveryLog
            ? all.isEmpty()
            : checkpoint.equals(LOG_START_OFFSET_CHECKPOINT) && !names.contains(checkpoint);
    if (lost
        && hasLogs
        && !corruptCheckpoints.contains(checkpoint)
        && (hadCleanShutdown
            || (checkpoint.equals(RECOVERY_POINT_CHECKPOINT) && !names.contains(checkpoint)))) {
      LOG.warn(
          "Rebuilding the missing or empty checkpoint file that holds a log directory's partition"
              + " offsets file={} effect=[{}]",
          path.resolve(checkpoint),
          consequence(checkpoint));
    }
    Map<TopicPartition, Long> present = new ConcurrentHashMap<>(all);
    present.keySet().removeIf(partition -> !names.contains(partition.toString()));
    if (checkpoint.equals(HIGH_WATERMARK_CHECKPOINT) && present.size() < all.size()) {
      findMissingLogs(all, names);
    }
    // In a new log directory, create the recovery point checkpoint file immediately. A later
    // startup can then treat a missing file as lost rather than as never written.
    boolean initialized =
        !checkpoint.equals(RECOVERY_POINT_CHECKPOINT) || names.contains(checkpoint);
    if (present.size() < all.size() || (!initialized && !hasLogs)) {
      try {
        file.write(present, needsChecksum(checkpoint));
      } catch (StorageException e) {
        if (e.isFull()) {
          // The checkpoint file cannot be rewritten on a full disk, so it still lists deleted logs.
          // Keep those entries in memory too, so that hasEntry() agrees with the file.
          return all;
        }
        throw e;
      }
    }
    return present;
  }

  /**
   * Returns true for the files in which a wrong offset deletes or revives records, and which the
   * logs cannot confirm: a log start offset directly, and a cleaner offset by letting a tombstone
   * expire before the value that it deletes.
   */
  private static boolean needsChecksum(String checkpoint) {
    return checkpoint.equals(LOG_START_OFFSET_CHECKPOINT) || checkpoint.equals(CLEANER_CHECKPOINT);
  }

  private static String consequence(String checkpoint) {
    return switch (checkpoint) {
      case RECOVERY_POINT_CHECKPOINT -> "crash recovery will scan every segment";
      case LOG_START_OFFSET_CHECKPOINT ->
          "records that DeleteRecords removed from the oldest segment of a log can be read again,"
              + " so repeat that request if it matters";
      case CLEANER_CHECKPOINT -> "compacted logs will be compacted again from the log start offset";
      default ->
          "consumers see the records of a replicated partition once its followers have fetched";
    };
  }

  /**
   * Finds the partitions that are listed in a checkpoint file but have no directory. A directory
   * that was only renamed with a suffix such as {@code -delete} or {@code -stray} is not reported
   * as missing.
   */
  private void findMissingLogs(Map<TopicPartition, Long> offsets, Set<String> names) {
    Set<String> known = new HashSet<>(names);
    for (String name : names) {
      if (PartitionDirectoryName.parse(name).state() != PartitionDirectoryName.State.LIVE
          && name.contains(".")) {
        known.add(name.substring(0, name.lastIndexOf('.')));
      }
    }
    offsets.forEach((partition, offset) -> {
      if (offset > 0 && !known.contains(partition.toString())) {
        missingLogs.put(partition, offset);
      }
    });
  }
}
