package io.castellan.server.kafka.log;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.producer.ProducerStateManager;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Tracks how much of a log has been fsynced, and flushes the rest. Owned by the partition's lane.
 *
 * <p>Invariant: the recovery point advances only after the records, the indexes of closed segments,
 * the producer snapshots and the leader epochs below it have been fsynced. Recovery can therefore
 * trust those files below the recovery point and rebuild everything above it from the batches.
 */
final class PartitionLogFlusher {
  private static final Logger log = LoggerFactory.getLogger(PartitionLogFlusher.class);

  /**
   * The number of producers for which the interval between crash recovery checkpoints is extended
   * by one base interval. A checkpoint holds the state of every producer, so a log with many
   * producers writes it less often. This keeps checkpoint writes at about 1% of the appended data.
   */
  private static final int PRODUCERS_PER_MARK_INTERVAL = 300;

  private final Path directory;
  private final LeaderEpochFileCache epochs;
  private long recoveryPoint;
  private long unflushedRecords;
  private long unflushedSinceMs = -1;
  private List<Path> unflushedSnapshots = new ArrayList<>();
  private boolean taskInFlight;

  /** The recovery point to advance to when the in-flight flush task succeeds. */
  private long taskEndOffset;

  private boolean directorySynced;

  private long markedSegment = -1;
  private int markedPosition;
  private boolean markFailureLogged;

  /** Whether the active segment's indexes have been written since they were last fsynced. */
  private boolean indexesWritten;

  PartitionLogFlusher(Path directory, LeaderEpochFileCache epochs, long recoveryPoint) {
    this.directory = directory;
    this.epochs = epochs;
    this.recoveryPoint = recoveryPoint;
  }

  long recoveryPoint() {
    return recoveryPoint;
  }

  void onAppend(long count, long nowMs) {
    unflushedRecords += count;
    unflushedSinceMs = unflushedSinceMs < 0 ? nowMs : unflushedSinceMs;
  }

  /** Records that files were created, renamed or deleted, so the directory needs an fsync. */
  void onDirectoryChanged() {
    directorySynced = false;
  }

  void onSnapshot(Path snapshot) {
    unflushedSnapshots.add(snapshot);
  }

  /**
   * Finalizes the active segment before a roll and truncates its unused preallocated space. If the
   * segment is already fully flushed, no later flush visits it, so this also fsyncs its indexes and
   * the truncation. Otherwise a power loss could restore the trailing zeros in a segment that
   * recovery never scans.
   */
  void seal(LogSegment active, long endOffset, TopicConfig config) {
    if (active.seal() && recoveryPoint == endOffset) {
      active.indexes().fsync();
    }
    if (config.preallocate() && recoveryPoint == endOffset) {
      active.fsync();
    }
  }

  /** Records that the active segment's indexes were written to their files. */
  void onSealed() {
    indexesWritten = true;
  }

  void onTruncate(long endOffset) {
    RecoveryMark.delete(directory);
    markedSegment = -1;
    recoveryPoint = Math.min(recoveryPoint, endOffset);
    // A background fsync that is already running does not cover records appended after this
    // truncation, so it must not advance the recovery point past the truncation offset.
    taskEndOffset = Math.min(taskEndOffset, endOffset);
    // Make the next flush fsync the directory. Otherwise a power loss could bring back the segments
    // that this truncation deleted, even after new records were written.
    directorySynced = false;
  }

  /**
   * Checkpoints the log end offset, so that crash recovery can start scanning there. Does so only
   * if the active segment has grown by more than {@code intervalBytes} since the last checkpoint,
   * and returns whether it did. Nothing is fsynced. A failed write is harmless, because the
   * previous checkpoint remains valid.
   */
  boolean maybeWriteRecoveryMark(
      LogSegment active, long endOffset, ProducerStateManager producers, int intervalBytes) {
    int from = active.baseOffset() == markedSegment ? markedPosition : 0;
    int intervalMultiplier = 1 + producers.all().size() / PRODUCERS_PER_MARK_INTERVAL;
    if (active.sizeInBytes() - from <= (long) intervalMultiplier * intervalBytes) {
      return false;
    }
    markedSegment = active.baseOffset();
    // Record the segment's size before writing the checkpoint file, so that a failed write is not
    // retried until the segment has grown by another intervalBytes.
    markedPosition = active.sizeInBytes();
    try {
      active.indexes().writeEntries();
      new RecoveryMark(endOffset, epochs.entriesBefore(endOffset), List.copyOf(producers.all()))
          .write(directory, HostCrashDetector.currentBootId());
      return true;
    } catch (StorageException e) {
      RateLimitedPartitionLogger.logAt(
          log,
          markFailureLogged ? Level.DEBUG : Level.WARN,
          "Failed to write the recovery mark; recovery after a crash will scan more of the log"
              + " reason={}",
          e.getMessage());
      markFailureLogged = true;
      return false;
    }
  }

  boolean isFlushDue(TopicConfig config, long nowMs) {
    return unflushedRecords >= config.flushMessages()
        || (unflushedSinceMs >= 0 && nowMs - unflushedSinceMs >= config.flushMs());
  }

  /** Fsyncs the whole log and advances the recovery point to the log end offset. */
  void flush(LogSegment[] segments, long endOffset) {
    fsyncFiles(segments);
    if (!directorySynced) {
      fsyncDirectory(directory);
      // If the log is still empty, it has no segment files yet. Its first append will create them,
      // so the next flush must fsync the directory again.
      directorySynced = segments[segments.length - 1].hasFiles();
    }
    epochs.writeIfDirty();
    onAllFlushed(endOffset);
  }

  private void fsyncFiles(LogSegment[] segments) {
    int activeIndex = segments.length - 1;
    for (int i = firstUnflushedIndex(segments); i < activeIndex; i++) {
      segments[i].fsyncWithIndexes();
    }
    segments[activeIndex].fsync();
    unflushedSnapshots.forEach(ProducerStateSnapshotFile::fsync);
    unflushedSnapshots.clear();
  }

  private void onAllFlushed(long endOffset) {
    recoveryPoint = endOffset;
    unflushedRecords = 0;
    unflushedSinceMs = -1;
  }

  /** Returns whether {@link #flushForClose} has anything to do. */
  boolean needsFlushForClose(long endOffset) {
    boolean hasUnflushedMetadata = indexesWritten || !unflushedSnapshots.isEmpty();
    return recoveryPoint < endOffset || (hasUnflushedMetadata && endOffset > 0);
  }

  /**
   * Fsyncs each of the log's files, the active segment's indexes included, and then its directory.
   * The directory's own name must be durable already.
   */
  void flushForClose(LogSegment[] segments, long endOffset) {
    fsyncFiles(segments);
    segments[segments.length - 1].indexes().fsync();
    if (!epochs.writeIfDirty()) {
      DurableFileOps.fsyncDirectory(directory);
    }
    onAllFlushed(endOffset);
    indexesWritten = false;
  }

  /**
   * Returns a task that fsyncs the unflushed closed segments, or null if there are none or a task
   * is already in flight.
   */
  @Nullable SegmentFlushTask nextFlushTask(LogSegment[] segments) {
    long activeBase = segments[segments.length - 1].baseOffset();
    if (taskInFlight || recoveryPoint >= activeBase) {
      return null;
    }
    List<LogSegment> closed = new ArrayList<>();
    for (int i = firstUnflushedIndex(segments); i < segments.length - 1; i++) {
      if (segments[i].retain()) {
        closed.add(segments[i]);
      }
    }
    List<Path> snapshots = unflushedSnapshots;
    unflushedSnapshots = new ArrayList<>();
    taskInFlight = true;
    taskEndOffset = activeBase;
    return new SegmentFlushTask(directory, closed, snapshots);
  }

  /**
   * Returns the index of the segment that contains the recovery point. Flushing starts there and
   * goes in offset order, so that a power loss midway leaves a prefix of the log.
   */
  private int firstUnflushedIndex(LogSegment[] segments) {
    int first = segments.length - 1;
    while (first > 0 && segments[first].baseOffset() > recoveryPoint) {
      first--;
    }
    return first;
  }

  /** Fsyncs the partition directory and its parent, which makes the file names durable. */
  static void fsyncDirectory(Path directory) {
    DurableFileOps.fsyncDirectory(directory);
    DurableFileOps.fsyncParent(directory);
  }

  void onFlushed(SegmentFlushTask task) {
    taskInFlight = false;
    if (task.isDone()) {
      epochs.writeIfDirty();
      recoveryPoint = Math.max(recoveryPoint, taskEndOffset);
    } else {
      unflushedSnapshots.addAll(task.snapshots());
    }
  }
}
