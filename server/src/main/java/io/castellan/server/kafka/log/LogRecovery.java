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
 * Opens a partition's directory, whichever way it was left: tidies its files up, and after an
 * unclean end reads what may not have been on disk, batch by batch, and makes indexes, leader
 * epochs and producer states anew from it. After a kill under which the machine ran on, that is
 * most often only what came after the log's {@link RecoveryMark}.
 *
 * <p>A batch that is torn at the very end of the log is what a crash leaves: the log is cut there,
 * and says so. So is a gap of pages that the disk never got, at or after the recovery point: then
 * the power was cut, and what follows the gap goes as well, as in stock. The gap may also be at a
 * segment's end, where nothing but the next one's name shows it, and where stock serves on. Any
 * other damaged batch with sound ones after it is something else: cutting there would throw away
 * records that were acknowledged, so that the log refuses to open, naming file and position. (Stock
 * cuts in every case, trusting that another replica has the rest.)
 *
 * <p>For one directory, on any one thread; the log belongs to its lane afterwards.
 */
public final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  /**
   * What the log directory's checkpoints say of a log.
   *
   * @param clean whether the directory was left by an orderly shutdown
   * @param cutShort whether the machine is known to have gone down under the last process
   * @param recoveryPoint below it all is on disk; -1 if unknown
   * @param logStartOffset the first offset, if it is not the first segment's; 0 if unknown
   * @param highWatermark -1 if unknown
   * @param cleanedUntil below it a compaction may have left gaps; -1 if there was none
   */
  public record Checkpoints(
      boolean clean,
      boolean cutShort,
      long recoveryPoint,
      long logStartOffset,
      long highWatermark,
      long cleanedUntil) {
    /** A log of which nothing is known. */
    public static final Checkpoints NONE = new Checkpoints(false, false, -1, 0, -1, -1);

    /**
     * The copy that a log is being moved by. It was never compacted, and its segments follow each
     * other: any gap between them is a loss, whenever the power was cut. What comes after it is
     * copied again.
     */
    static final Checkpoints OF_COPY = new Checkpoints(false, true, -1, 0, -1, -1);
  }

  /** Told how far it has come. */
  public interface Progress {
    /** Nobody listens. */
    Progress SILENT = (partition, segment, left) -> {};

    /**
     * A segment is about to be read.
     *
     * @param left how many segments of the log remain after it
     */
    void onSegment(TopicPartition partition, Path segment, int left);
  }

  /** What a log consists of when it has been opened. */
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

  /** What the log remembers of its producers at its end; null if it was not read up to there. */
  private @Nullable ProducerStates producersAtEnd;

  /** Whether that goes on from what the last process remembered. */
  private boolean resumed;

  /** Whether every batch of the log was read. */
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
   * Opens a log.
   *
   * @param directory exists; an empty one becomes an empty log
   * @param nowMs the time
   * @throws StorageException naming the file that cannot be read or trusted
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

  /** The log of a directory that has just been made. */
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
    segments.forEach(Segment::closeFiles); // a broker has more of them than it may have open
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
   * Returns whether the newest batches have a leader epoch; those before message format 2 do not.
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
      if (!failed.isFull()) { // else the next flush writes them
        throw failed;
      }
    }
  }

  private boolean loadIndexes(int number) {
    Segment segment = segments.get(number);
    return segment.loadIndexes(nextBase(number)) && !txnIndexes.isLost(segment);
  }

  /** The producers at the end of the log, without those that are of before its start only. */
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
   * Drops empty segments whose records are in the one before them: a roll that failed half-way has
   * left them, and the log went on where it was.
   */
  private void dropUnused() {
    for (int i = 1; i < segments.size(); ) {
      Segment segment = segments.get(i);
      if (segment.sizeInBytes() > 0 || !goesOnAt(segments.get(i - 1), segment.baseOffset())) {
        i++;
        continue;
      }
      LOG.warn("empty segment within another one deleted file={}", segment.path());
      segment.deleteFiles();
      segment.release();
      segments.remove(i);
    }
  }

  /**
   * Whether a segment has an offset in a batch that begins where another one ends: an offset that
   * is only damaged does not look like that.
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
      LOG.debug("damaged, its recovery will tell more segment={}", segment.path(), damaged);
    }
    return false;
  }

  /**
   * Takes the indexes as they are, and reads only segments whose indexes are missing or wrong.
   * Returns the end of the log.
   */
  private long openClean() {
    for (int i = 0; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      if (!loadIndexes(i)) {
        LOG.warn("index missing or damaged, rebuilding it segment={}", segment.path());
        long end = recover(i, i + 1);
        if (i == segments.size() - 1) {
          return end;
        }
      }
    }
    Segment active = segments.get(segments.size() - 1);
    long end = active.baseOffset();
    if (active.sizeInBytes() == 0) {
      return end; // as of most idle partitions: not even its file is opened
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
      LOG.warn("index missing or damaged, rebuilding it segment={}", active.path());
      return recover(segments.size() - 1);
    }
    // Left cleanly, and yet torn: whoever wrote that file did not end it.
    return cursor.end() == active.sizeInBytes() ? end : recover(segments.size() - 1);
  }

  /** The first segment that holds records which may not have been on disk. */
  private int firstUnsafe() {
    int first = segments.size() - 1;
    while (first > 0 && segments.get(first).baseOffset() > checkpoints.recoveryPoint) {
      first--;
    }
    for (int i = 0; i < first; i++) {
      if (!loadIndexes(i)) {
        LOG.warn("index missing or damaged, rebuilding it segment={}", segments.get(i).path());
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
   * Reads the last segment from the log's mark on, if the machine has run on since that was
   * written. Returns the end of the log, or -1 if there is no such mark.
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
   * Where a mark is in its segment, whose indexes then end there; -1 if they cannot be right, or
   * the log has changed since: it was cut by a process that knows no marks, and goes on with
   * records of a later epoch.
   */
  private int positionOf(RecoveryMark mark, Segment active) {
    SegmentIndexes indexes = active.indexes();
    if (mark.offset() <= active.baseOffset()
        || !active.hasFiles()
        || !indexes.load(active.sizeInBytes())
        || txnIndexes.isLost(active)
        || !indexes.endBefore(mark.offset() + active.sizeInBytes()) // a generous bound for garbage
        || (indexes.offsets().count() > 0 && active.lacksTimestamps())) {
      return -1;
    }
    indexes.truncateTo(mark.offset());
    TimestampOffset largest = indexes.times().last();
    BatchCursor cursor = active.cursorFrom(mark.offset());
    long end = -1;
    int epoch = LeaderEpochs.UNDEFINED_EPOCH;
    try {
      // No further than to the mark: behind it there may be no more than preallocated room.
      while (end < mark.offset() && cursor.next() && cursor.lastOffset() < mark.offset()) {
        end = cursor.lastOffset() + 1;
        epoch = cursor.leaderEpoch();
        if (cursor.maxTimestamp() > largest.timestamp()) {
          largest = new TimestampOffset(cursor.maxTimestamp(), end - 1);
        }
      }
    } catch (InvalidRecordException damaged) {
      return -1; // a look at the whole segment will tell more
    }
    indexes.largestIs(largest);
    return end == mark.offset() && epoch == mark.latestEpoch() ? cursor.end() : -1;
  }

  private long recover(int first) {
    return recover(first, segments.size());
  }

  /**
   * Reads segments and makes their indexes anew.
   *
   * @return the offset after the last batch
   */
  private long recover(int first, int until) {
    // The state of producers tells which transactions the markers in these segments abort.
    ProducerStates replayed = new ProducerStates(topicPartition.toString());
    Segment[] all = segments.toArray(new Segment[0]);
    new ProducerReplay(directory, all).rebuild(replayed, 0, all[first].baseOffset());
    long end = all[first].baseOffset();
    if (until == all.length) {
      // The batches say which epochs they are of. The file may name one that was cut off before
      // they
      // were written, as long as nothing else had it written anew.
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
   * Reads a segment, and cuts off what is not whole at its end.
   *
   * @param from where to begin, at the end of a batch
   * @param offset the first that there may be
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
    // The offsets of batches are not covered by their checksums: order, the next segment and the
    // width of index entries bound them.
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
              "offsets: "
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
   * Whether a segment lacks its last batches though it ends with a whole one: the next one's name
   * was on the disk before them when the power was cut. Where a compaction has left such a gap, the
   * recovery point was past it before; a stock broker's compaction minds no recovery point, but
   * says how far it has come. What lies before the log's start may be missing.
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
   * @param misplaced whether the batch is sound but for its offsets: no page is missing from it,
   *     however many zeros it has
   */
  private void cutTail(
      int number, int valid, long end, @Nullable String damage, boolean misplaced) {
    boolean cutShort = damage == null;
    String problem = cutShort ? "last batch is cut short" : damage;
    Segment segment = segments.get(number);
    // The batch has a gap, or the file ends within it: neither was ever forced. Of a log without a
    // recovery point nothing is known to have been: it is younger than a minute.
    boolean unforced = !misplaced && end >= checkpoints.recoveryPoint;
    boolean lost = unforced && LostPages.in(segment, valid);
    Path sound = null;
    // What follows a gap goes in any case: a preallocated file is not searched for it.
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
          "damaged in the middle, not opened: "
              + problem
              + "; records follow in "
              + sound
              + " at position "
              + soundAt
              + ". If another replica is in sync, move this partition's directory away and restart to copy it from there; otherwise restore the file, or truncate it at the damage and delete the later segments");
    }
    LOG.warn(
        "torn tail cut file={} position={} bytes={} offset={} problem=\"{}\"",
        segment.path(),
        valid,
        segment.sizeInBytes() - valid,
        end,
        problem);
    segment.cutTail(valid);
    if (lost && end < nextBase(number)) { // else only room was left that nobody had used
      dropAfter(number);
    }
  }

  /** What was written after a gap that a cut of the power has left is no part of the log. */
  private void dropAfter(int number) {
    List<Segment> gone = segments.subList(number + 1, segments.size());
    for (Segment segment : gone) {
      LOG.warn(
          "segment after lost records deleted file={} bytes={}",
          segment.path(),
          segment.sizeInBytes());
      segment.deleteFiles();
      segment.release();
    }
    gone.clear();
  }

  /** The log ends before the point at which it should begin: nothing in it counts. */
  private long startOver() {
    LOG.warn(
        "log ends before its checkpointed start, emptied partition={} start={}",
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
