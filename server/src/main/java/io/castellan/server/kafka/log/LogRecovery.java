package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a partition directory after any kind of shutdown. It cleans up leftover files and, after an
 * unclean shutdown, scans the unflushed batches to rebuild the indexes, leader epochs and producer
 * state. After a process crash without a reboot, usually only the batches after the {@link
 * RecoveryMark} are scanned.
 *
 * <p>A torn batch at the end of the log is normal after a crash and is truncated with a warning.
 * Zeroed pages at or after the recovery point indicate a power loss; the log is truncated there and
 * later segments are deleted, as in Apache Kafka. The same applies to batches missing from the end
 * of a segment, which only the next segment's base offset reveals and which Apache Kafka does not
 * detect.
 *
 * <p>Any other corrupt batch that is followed by valid ones makes loading fail with the file and
 * position, because truncating would discard acknowledged records. Apache Kafka always truncates
 * and relies on the other replicas.
 *
 * <p>An instance loads one directory on one thread. The log then belongs to its lane.
 */
public final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  /**
   * The checkpointed state of one log.
   *
   * @param hadCleanShutdown whether the log directory was shut down cleanly
   * @param hostCrashed whether the host is known to have crashed while the previous process was
   *     running
   * @param recoveryPoint the offset below which everything is fsynced, or -1 if unknown
   * @param logStartOffset the checkpointed log start offset, or 0 if there is none
   * @param highWatermark the high watermark, or -1 if unknown
   * @param cleanerOffset the offset below which compaction may have left gaps, or -1 if never
   *     compacted
   */
  public record Checkpoints(
      boolean clean,
      boolean cutShort,
      long recoveryPoint,
      long logStartOffset,
      long highWatermark,
      long cleanedUntil) {
    /** The state of a log that has no checkpoint entries. */
    public static final Checkpoints NONE = new Checkpoints(false, false, -1, 0, -1, -1);

    /**
     * The state of a future log. It is never compacted, so any gap between its segments is treated
     * as data lost in a power failure, and everything after the gap is copied again.
     */
    static final Checkpoints OF_COPY = new Checkpoints(false, true, -1, 0, -1, -1);
  }

  /** Receives the progress of log recovery. */
  public interface Progress {
    /** A listener that ignores all progress. */
    Progress SILENT = (partition, segment, left) -> {};

    /**
     * Called before a segment is scanned.
     *
     * @param remaining the number of segments of this log still to scan after it
     */
    void onSegment(TopicPartition partition, Path segment, int left);
  }

  /** The segments, offsets and state of a loaded log. */
  record Opened(
      TopicPartition topicPartition,
      Path directory,
      List<Segment> segments,
      LeaderEpochs epochs,
      TxnIndexList txnIndexes,
      ProducerStates producers,
      long logStartOffset,
      long logEndOffset,
      long recoveryPoint,
      long highWatermark) {}

  private final TopicPartition topicPartition;
  private final Path directory;
  private final LogConfig config;
  private final Checkpoints checkpoints;
  private final Progress progress;
  private final long nowMs;
  private final List<Segment> segments = new ArrayList<>();
  private final LeaderEpochs epochs;
  private final TxnIndexList txnIndexes;

  /** The producer state at the log end offset, or null if recovery did not scan up to there. */
  private @Nullable ProducerStates producersAtEnd;

  /** Whether recovery resumed from the state saved in a recovery mark. */
  private boolean resumed;

  /** Whether every batch of the log was scanned. */
  private boolean readFromStart;

  private LogRecovery(
      TopicPartition topicPartition,
      Path directory,
      LogConfig config,
      Checkpoints checkpoints,
      Progress progress,
      long nowMs) {
    this.topicPartition = topicPartition;
    this.directory = directory;
    this.config = config;
    this.checkpoints = checkpoints;
    this.progress = progress;
    this.nowMs = nowMs;
    this.epochs = LeaderEpochs.open(directory);
    this.txnIndexes = TxnIndexList.read(directory);
  }

  /**
   * Loads a log and recovers it if necessary.
   *
   * @param directory an existing directory; an empty one yields an empty log
   * @throws StorageException if a file is unreadable or corrupt
   */
  static Opened open(
      TopicPartition topicPartition,
      Path directory,
      LogConfig config,
      Checkpoints checkpoints,
      Progress progress,
      long nowMs) {
    LogRecovery recovery =
        new LogRecovery(topicPartition, directory, config, checkpoints, progress, nowMs);
    boolean opened = false;
    try {
      Opened log = recovery.run();
      opened = true;
      return log;
    } finally {
      if (!opened) {
        recovery.segments.forEach(Segment::release);
      }
    }
  }

  /** Returns an empty log for a newly created directory. */
  static Opened ofNewDirectory(TopicPartition topicPartition, Path directory, long nowMs) {
    return new Opened(
        topicPartition,
        directory,
        List.of(Segment.ofNewLog(directory, nowMs)),
        LeaderEpochs.none(directory),
        TxnIndexList.none(directory),
        new ProducerStates(topicPartition.toString()),
        0,
        0,
        0,
        0);
  }

  private Opened run() {
    for (Path file : SegmentDirectory.tidy(directory)) {
      Long baseOffset = SegmentFiles.offsetOf(file.getFileName().toString());
      if (baseOffset != null) {
        segments.add(Segment.open(file, baseOffset, nowMs));
      }
    }
    dropUnused();
    if (segments.isEmpty()) {
      segments.add(
          checkpoints.logStartOffset == 0
              ? Segment.ofNewLog(directory, nowMs)
              : Segment.create(directory, checkpoints.logStartOffset, 0, nowMs));
    }
    boolean epochsMissing = epochs.entries().isEmpty();
    long end = checkpoints.clean ? openClean() : recover();
    if (epochsMissing && !resumed && !readFromStart && hasEpochs()) {
      LOG.warn(
          "Leader epoch checkpoint is missing or empty; rebuilding it from the log partition={}",
          topicPartition);
      epochs.rebuild(segments);
      writeEpochs();
    }
    if (end < checkpoints.logStartOffset) {
      end = startOver();
    }
    Segment[] all = segments.toArray(new Segment[0]);
    long logStart = Math.max(checkpoints.logStartOffset, segments.get(0).baseOffset());
    epochs.truncateFromEnd(end);
    epochs.truncateFromStart(logStart);
    ProducerSnapshot.deleteStray(directory, segments, end);
    ProducerStates producers = producers(all, logStart, end);
    long recoveryPoint =
        checkpoints.clean ? end : Math.max(0, Math.min(checkpoints.recoveryPoint, end));
    long highWatermark = checkpoints.highWatermark < 0 ? logStart : checkpoints.highWatermark;
    // a broker may have more segments than file descriptors
    segments.forEach(Segment::closeFiles);
    return new Opened(
        topicPartition,
        directory,
        List.copyOf(segments),
        epochs,
        txnIndexes,
        producers,
        logStart,
        end,
        recoveryPoint,
        highWatermark);
  }

  /**
   * Returns true if the newest batches have a leader epoch. Batches before message format 2 do not.
   */
  private boolean hasEpochs() {
    for (int i = segments.size() - 1; i >= 0; i--) {
      if (segments.get(i).sizeInBytes() > 0) {
        BatchCursor cursor = segments.get(i).cursorFromLastEntry();
        int epoch = LeaderEpochs.UNDEFINED_EPOCH;
        try {
          while (cursor.next()) {
            epoch = cursor.leaderEpoch();
          }
        } catch (InvalidRecordException damaged) {
          return true;
        }
        return epoch >= 0;
      }
    }
    return false;
  }

  private void writeEpochs() {
    try {
      epochs.writeIfDirty();
    } catch (StorageException failed) {
      if (!failed.isFull()) { // if the disk is full, the next flush writes the checkpoint
        throw failed;
      }
    }
  }

  private boolean loadIndexes(int number) {
    Segment segment = segments.get(number);
    return segment.loadIndexes(nextBase(number)) && !txnIndexes.isLost(segment);
  }

  /**
   * Returns the producer state at the log end offset, without replaying batches below the log start
   * offset.
   */
  private ProducerStates producers(Segment[] all, long logStart, long end) {
    ProducerStates known = producersAtEnd;
    if (known != null && (resumed || logStart == all[0].baseOffset())) {
      return known;
    }
    ProducerStates producers = new ProducerStates(topicPartition.toString());
    new ProducerReplay(directory, all).rebuild(producers, logStart, end);
    return producers;
  }

  /**
   * Deletes empty segments whose base offset lies inside the previous segment. A failed roll leaves
   * such a file while appends continue in the old segment.
   */
  private void dropUnused() {
    for (int i = 1; i < segments.size(); ) {
      Segment segment = segments.get(i);
      if (segment.sizeInBytes() > 0 || !goesOnAt(segments.get(i - 1), segment.baseOffset())) {
        i++;
        continue;
      }
      LOG.warn("Deleting an empty segment left by a failed roll file={}", segment.path());
      segment.deleteFiles();
      segment.release();
      segments.remove(i);
    }
  }

  /**
   * Returns true if the segment has a batch that reaches the offset and directly follows the
   * previous batch. A batch with a corrupt base offset does not satisfy both.
   */
  private boolean goesOnAt(Segment segment, long offset) {
    BatchCursor cursor =
        checkpoints.clean && segment.loadIndexes(Long.MAX_VALUE)
            ? segment.cursorFrom(offset - 1)
            : segment.cursor(0, segment.sizeInBytes());
    long end = -1;
    try {
      while (cursor.next()) {
        if (cursor.baseOffset() == end && cursor.lastOffset() >= offset) {
          return true;
        }
        end = cursor.lastOffset() + 1;
      }
    } catch (InvalidRecordException damaged) {
      LOG.debug(
          "Found a corrupt batch while checking for overlapping segments; recovery will report it"
              + " segment={}",
          segment.path(),
          damaged);
    }
    return false;
  }

  /**
   * Loads a cleanly closed log, scanning only segments whose indexes are missing or corrupt.
   * Returns the log end offset.
   */
  private long openClean() {
    for (int i = 0; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      if (!loadIndexes(i)) {
        LOG.warn("Index is missing or damaged; rebuilding it segment={}", segment.path());
        long end = recover(i, i + 1);
        if (i == segments.size() - 1) {
          return end;
        }
      }
    }
    Segment active = segments.get(segments.size() - 1);
    long end = active.baseOffset();
    if (active.sizeInBytes() == 0) {
      return end; // common for idle partitions; the file is not even opened
    }
    BatchCursor cursor = active.cursorFromLastEntry();
    try {
      while (cursor.next()) {
        end = cursor.lastOffset() + 1;
      }
    } catch (InvalidRecordException e) {
      return recover(segments.size() - 1);
    }
    if (cursor.end() == active.sizeInBytes() && !active.indexes().endBefore(end)) {
      LOG.warn("Index is missing or damaged; rebuilding it segment={}", active.path());
      return recover(segments.size() - 1);
    }
    // Trailing bytes despite a clean shutdown mean that the segment was not closed properly, so
    // recover it.
    return cursor.end() == active.sizeInBytes() ? end : recover(segments.size() - 1);
  }

  /**
   * Returns the index of the first segment with unflushed records, after loading the indexes of the
   * segments before it.
   */
  private int firstUnsafe() {
    int first = segments.size() - 1;
    while (first > 0 && segments.get(first).baseOffset() > checkpoints.recoveryPoint) {
      first--;
    }
    for (int i = 0; i < first; i++) {
      if (!loadIndexes(i)) {
        LOG.warn("Index is missing or damaged; rebuilding it segment={}", segments.get(i).path());
        recover(i, i + 1);
      }
    }
    return first;
  }

  private long recover() {
    int first = firstUnsafe();
    long end = first == segments.size() - 1 ? resume() : -1;
    return end >= 0 ? end : recover(first);
  }

  /**
   * Scans the active segment from the recovery mark, provided the host has not rebooted since the
   * mark was written. Returns the log end offset, or -1 if there is no usable mark.
   */
  private long resume() {
    int last = segments.size() - 1;
    Segment active = segments.get(last);
    RecoveryMark mark =
        checkpoints.cutShort ? null : RecoveryMark.read(directory, MachineStart.id());
    int position = mark == null ? -1 : positionOf(mark, active);
    if (mark == null || position < 0) {
      return -1;
    }
    progress.onSegment(topicPartition, active.path(), 0);
    epochs.restore(mark.epochs());
    ProducerStates replayed = new ProducerStates(topicPartition.toString());
    mark.producers().forEach(replayed::restore);
    producersAtEnd = replayed;
    resumed = true;
    if (checkpoints.recoveryPoint < mark.offset()) {
      active.verifyLater(
          Math.max(checkpoints.recoveryPoint, active.baseOffset()), mark.offset(), position);
    }
    return read(last, position, mark.offset(), replayed);
  }

  /**
   * Returns the position of the recovery mark in the active segment and truncates the indexes to
   * it. Returns -1 if the indexes are corrupt or the mark is stale, for example because Apache
   * Kafka, which ignores marks, truncated the log and appended records of a later epoch.
   */
  private int positionOf(RecoveryMark mark, Segment active) {
    SegmentIndexes indexes = active.indexes();
    if (mark.offset() <= active.baseOffset()
        || !active.hasFiles()
        || !indexes.load(active.sizeInBytes())
        || txnIndexes.isLost(active)
        // a loose upper bound that rejects garbage
        || !indexes.endBefore(mark.offset() + active.sizeInBytes())
        || (indexes.offsets().count() > 0 && active.lacksTimestamps())) {
      return -1;
    }
    indexes.truncateTo(mark.offset());
    TimestampOffset largest = indexes.times().last();
    BatchCursor cursor = active.cursorFrom(mark.offset());
    long end = -1;
    int epoch = LeaderEpochs.UNDEFINED_EPOCH;
    try {
      // Stop at the mark, because only preallocated space may follow it.
      while (end < mark.offset() && cursor.next() && cursor.lastOffset() < mark.offset()) {
        end = cursor.lastOffset() + 1;
        epoch = cursor.leaderEpoch();
        if (cursor.maxTimestamp() > largest.timestamp()) {
          largest = new TimestampOffset(cursor.maxTimestamp(), end - 1);
        }
      }
    } catch (InvalidRecordException damaged) {
      return -1; // fall back to scanning the whole segment
    }
    indexes.largestIs(largest);
    return end == mark.offset() && epoch == mark.latestEpoch() ? cursor.end() : -1;
  }

  private long recover(int first) {
    return recover(first, segments.size());
  }

  /**
   * Scans a range of segments and rebuilds their indexes.
   *
   * @return the offset after the last batch
   */
  private long recover(int first, int until) {
    // Producer state is needed to find the transactions that the markers in these segments abort.
    ProducerStates replayed = new ProducerStates(topicPartition.toString());
    Segment[] all = segments.toArray(new Segment[0]);
    new ProducerReplay(directory, all).rebuild(replayed, 0, all[first].baseOffset());
    long end = all[first].baseOffset();
    if (until == all.length) {
      // Rebuild the epochs from the batches. The checkpoint may still list an epoch that was
      // truncated before these batches were written.
      epochs.truncateFromEnd(end);
    }
    for (int i = first; i < Math.min(until, segments.size()); i++) {
      progress.onSegment(topicPartition, all[i].path(), until - 1 - i);
      end = recover(i, replayed);
      if (endIsLost(i, end)) {
        dropAfter(i);
      }
      if (i < segments.size() - 1) {
        all[i].seal();
      }
    }
    if (until == all.length) {
      producersAtEnd = replayed;
      readFromStart = first == 0;
    }
    return end;
  }

  private long recover(int number, ProducerStates replayed) {
    Segment segment = segments.get(number);
    SegmentIndexes indexes = segment.clearIndexes();
    long end = read(number, 0, segment.baseOffset(), replayed);
    indexes.onMade();
    return end;
  }

  /**
   * Scans a segment and truncates any incomplete or corrupt tail.
   *
   * @param from the position to start at, which must be a batch boundary
   * @param offset the lowest valid offset at that position
   * @return the offset after the last batch
   */
  private long read(int number, int from, long offset, ProducerStates replayed) {
    Segment segment = segments.get(number);
    int size = segment.sizeInBytes();
    if (size == from) {
      return offset;
    }
    long end = offset;
    BatchCursor cursor =
        BatchCursor.ofRecovery().over(segment.path(), segment.channel(), from, size);
    // The CRC does not cover a batch's base offset, so check it against the previous batch, the
    // next segment and the 32-bit relative offsets of the index.
    long limit = Math.min(nextBase(number), segment.baseOffset() + Integer.MAX_VALUE + 1L);
    String problem = null;
    boolean misplaced = false;
    try {
      while (cursor.next()) {
        cursor.ensureValid();
        long base = cursor.baseOffset();
        long last = cursor.lastOffset();
        if (base < end || last < base || last >= limit) {
          misplaced = true;
          problem =
              "batch offsets: "
                  + base
                  + " to "
                  + last
                  + " (expected: >= "
                  + end
                  + " and < "
                  + limit
                  + ")";
          break;
        }
        end = takeNote(segment, cursor, replayed);
      }
    } catch (InvalidRecordException e) {
      problem = String.valueOf(e.getMessage());
    }
    int valid = problem == null ? cursor.end() : cursor.position();
    if (valid < size) {
      cutTail(number, valid, end, problem, misplaced);
    }
    return end;
  }

  /**
   * Returns true if a power loss removed whole batches from the end of a segment, after the next
   * segment's file had reached the disk. Gaps from compaction do not count: Castellan's lie below
   * the recovery point, and Apache Kafka's below the cleaner offset. Gaps below the log start
   * offset do not count either.
   */
  private boolean endIsLost(int number, long end) {
    return checkpoints.cutShort
        && number < segments.size() - 1
        && end >= checkpoints.recoveryPoint
        && end < nextBase(number)
        && nextBase(number) > checkpoints.cleanedUntil
        && nextBase(number) > checkpoints.logStartOffset;
  }

  private long nextBase(int number) {
    return number + 1 < segments.size() ? segments.get(number + 1).baseOffset() : Long.MAX_VALUE;
  }

  private long takeNote(Segment segment, BatchCursor cursor, ProducerStates replayed)
      throws InvalidRecordException {
    long end = cursor.lastOffset() + 1;
    segment.index(
        cursor.position(),
        cursor.sizeInBytes(),
        end - 1,
        new TimestampOffset(cursor.maxTimestamp(), end - 1),
        config.indexIntervalBytes());
    epochs.assign(cursor.leaderEpoch(), cursor.baseOffset());
    AbortedTxn aborted = ProducerReplay.apply(cursor, replayed);
    if (aborted != null) {
      segment.txnIndex().append(aborted);
    }
    return end;
  }

  /**
   * Truncates a segment at its first invalid batch, or fails if that would discard valid batches
   * that a power loss does not explain.
   *
   * @param badOffsets whether only the batch's offsets are invalid; its CRC matched, so zeros in it
   *     are not lost pages
   */
  private void cutTail(
      int number, int valid, long end, @Nullable String damage, boolean misplaced) {
    boolean cutShort = damage == null;
    String problem = cutShort ? "last batch is incomplete" : damage;
    Segment segment = segments.get(number);
    // Lost pages or a partial batch are plausible only in unflushed data. A log without a
    // checkpointed recovery point is new, so all of it counts as unflushed.
    boolean unforced = !misplaced && end >= checkpoints.recoveryPoint;
    boolean lost = unforced && LostPages.in(segment, valid);
    Path sound = null;
    // Everything after lost pages is discarded anyway, so skip the search, which is slow in a
    // preallocated file.
    long soundAt = lost ? -1 : TornTail.findBatchAfter(segment, valid, end);
    if (soundAt >= 0) {
      sound = segment.path();
    }
    for (int i = number + 1; i < segments.size() && sound == null; i++) {
      if (segments.get(i).sizeInBytes() > 0) {
        sound = segments.get(i).path();
        soundAt = 0;
      }
    }
    lost |=
        unforced
            && cutShort
            && !segment.path().equals(sound)
            && LostPages.isCutShort(segment, valid);
    if (sound != null && !lost) {
      throw StorageException.corrupt(
          segment.path(),
          valid,
          "cannot open the log because it is damaged in the middle: "
              + problem
              + "; records follow in "
              + sound
              + " at position "
              + soundAt
              + ". If another replica is in sync, move this partition's directory away and restart"
              + " to copy it from there; otherwise restore the file, or truncate it at the damage"
              + " and delete the later segments");
    }
    LOG.warn(
        "Truncating a torn write at the end of the segment file={} position={} bytes={} offset={}"
            + " problem=\"{}\"",
        segment.path(),
        valid,
        segment.sizeInBytes() - valid,
        end,
        problem);
    segment.cutTail(valid);
    if (lost && end < nextBase(number)) {
      // otherwise only unused preallocated space was removed
      dropAfter(number);
    }
  }

  /** Deletes the segments that follow a gap left by a power loss. */
  private void dropAfter(int number) {
    List<Segment> gone = segments.subList(number + 1, segments.size());
    for (Segment segment : gone) {
      LOG.warn(
          "Deleting a segment that follows records lost in a power failure file={} bytes={}",
          segment.path(),
          segment.sizeInBytes());
      segment.deleteFiles();
      segment.release();
    }
    gone.clear();
  }

  /**
   * Replaces a log that ends below its checkpointed log start offset with an empty log at that
   * offset.
   */
  private long startOver() {
    LOG.warn(
        "Log ends below its checkpointed log start offset; deleting all its segments partition={}"
            + " logStartOffset={}",
        topicPartition,
        checkpoints.logStartOffset);
    for (Segment segment : segments) {
      segment.deleteFiles();
      segment.release();
    }
    segments.clear();
    segments.add(Segment.create(directory, checkpoints.logStartOffset, 0, nowMs));
    ProducerSnapshot.deleteAbove(directory, -1);
    epochs.clear();
    producersAtEnd = null;
    return checkpoints.logStartOffset;
  }
}
