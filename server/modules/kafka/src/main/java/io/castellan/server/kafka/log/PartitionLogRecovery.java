package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.producer.ProducerStateManager;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.RecordTimestampAndOffset;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.kafka.log.segment.SegmentIndexes;
import io.castellan.server.kafka.log.segment.SegmentTimestampSearch;
import io.castellan.server.kafka.log.segment.SegmentTornWriteDetector;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.storage.DurableFileOps;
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
 * and relies on the other replicas. The AMQP server's logs are {@linkplain SegmentSalvage salvaged}
 * instead.
 *
 * <p>An instance loads one directory on one thread. The log then belongs to its lane.
 */
public final class PartitionLogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionLogRecovery.class);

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
  public record CheckpointState(
      boolean hadCleanShutdown,
      boolean hostCrashed,
      long recoveryPoint,
      long logStartOffset,
      long highWatermark,
      long cleanerOffset) {
    /** The state of a log that has no checkpoint entries. */
    public static final CheckpointState NONE = new CheckpointState(false, false, -1, 0, -1, -1);

    /**
     * The checkpoint values with which a future log is recovered. A future log is the copy made
     * during a move between log directories. It is never compacted, so recovery attributes any gap
     * between its segments to a power loss. The records after the gap are then copied again.
     */
    public static final CheckpointState FUTURE_LOG =
        new CheckpointState(false, true, -1, 0, -1, -1);
  }

  /** Receives the progress of log recovery. */
  public interface ProgressListener {
    /** A listener that ignores the progress reports of log recovery. */
    ProgressListener NONE = (partition, segment, remaining) -> {};

    /**
     * Called before a segment is scanned.
     *
     * @param remaining the number of segments of this log still to scan after it
     */
    void onSegment(TopicPartition partition, Path segment, int remaining);
  }

  /** The segments, offsets and state of a loaded log. */
  record LoadedLog(
      TopicPartition topicPartition,
      Path directory,
      List<LogSegment> segments,
      LeaderEpochFileCache epochs,
      SegmentsWithTxnIndexFile txnIndexes,
      ProducerStateManager producers,
      long logStartOffset,
      long logEndOffset,
      long recoveryPoint,
      long highWatermark,
      boolean mayHaveLostTail) {}

  private final TopicPartition topicPartition;
  private final Path directory;
  private final TopicConfig config;
  private final CheckpointState checkpoints;
  private final ProgressListener progress;
  private final long nowMs;
  private final List<LogSegment> segments = new ArrayList<>();
  private final LeaderEpochFileCache epochs;
  private final SegmentsWithTxnIndexFile txnIndexes;

  /** The producer state at the log end offset, or null if recovery did not scan up to there. */
  private @Nullable ProducerStateManager producersAtEnd;

  /**
   * Whether recovery resumed from the offset and state saved in {@link RecoveryMark} instead of
   * scanning the whole segment.
   */
  private boolean resumedFromMark;

  /** Whether every batch of the log was scanned. */
  private boolean scannedFromStart;

  private boolean truncated;

  private PartitionLogRecovery(
      TopicPartition topicPartition,
      Path directory,
      TopicConfig config,
      CheckpointState checkpoints,
      ProgressListener progress,
      long nowMs) {
    this.topicPartition = topicPartition;
    this.directory = directory;
    this.config = config;
    this.checkpoints = checkpoints;
    this.progress = progress;
    this.nowMs = nowMs;
    this.epochs = LeaderEpochFileCache.open(directory);
    this.txnIndexes = SegmentsWithTxnIndexFile.read(directory);
  }

  /**
   * Loads a log and recovers it if necessary.
   *
   * @param directory an existing directory; an empty one yields an empty log
   * @throws StorageException if a file is unreadable or corrupt
   */
  public static LoadedLog open(
      TopicPartition topicPartition,
      Path directory,
      TopicConfig config,
      CheckpointState checkpoints,
      ProgressListener progress,
      long nowMs) {
    PartitionLogRecovery recovery =
        new PartitionLogRecovery(topicPartition, directory, config, checkpoints, progress, nowMs);
    boolean opened = false;
    try {
      LoadedLog log = recovery.run();
      opened = true;
      return log;
    } finally {
      if (!opened) {
        recovery.segments.forEach(LogSegment::release);
      }
    }
  }

  /** Returns an empty log for a newly created directory. */
  public static LoadedLog ofNewDirectory(
      TopicPartition topicPartition, Path directory, long nowMs) {
    return new LoadedLog(
        topicPartition,
        directory,
        List.of(LogSegment.ofNewLog(directory, nowMs)),
        LeaderEpochFileCache.empty(directory),
        SegmentsWithTxnIndexFile.empty(directory),
        new ProducerStateManager(topicPartition.toString()),
        0,
        0,
        0,
        0,
        false);
  }

  private LoadedLog run() {
    for (Path file : TempSegmentFileCleaner.cleanUpAndListLogFiles(directory)) {
      Long baseOffset = SegmentFiles.offsetOf(file.getFileName().toString());
      if (baseOffset != null) {
        segments.add(LogSegment.open(file, baseOffset, nowMs));
      }
    }
    deleteOverlappingEmptySegments();
    if (segments.isEmpty()) {
      segments.add(
          checkpoints.logStartOffset == 0
              ? LogSegment.ofNewLog(directory, nowMs)
              : LogSegment.create(directory, checkpoints.logStartOffset, 0, nowMs));
    }
    boolean epochsMissing = epochs.entries().isEmpty();
    long end = checkpoints.hadCleanShutdown ? loadAfterCleanShutdown() : loadAfterUncleanShutdown();
    if (epochsMissing && !resumedFromMark && !scannedFromStart && hasEpochs()) {
      LOG.warn(
          "Leader epoch checkpoint is missing or empty; rebuilding it from the log partition={}",
          topicPartition);
      epochs.rebuild(segments);
      writeEpochs();
    }
    if (end < checkpoints.logStartOffset) {
      end = resetToLogStartOffset();
    }
    LogSegment[] all = segments.toArray(new LogSegment[0]);
    long localStart = Math.max(checkpoints.logStartOffset, segments.get(0).baseOffset());
    long logStart = config.tiering().enabled() ? checkpoints.logStartOffset : localStart;
    epochs.truncateFromEnd(end);
    if (!resumedFromMark && !scannedFromStart && epochs.verify(segments, localStart, end)) {
      writeEpochs();
    }
    epochs.truncateFromStart(logStart);
    ProducerStateSnapshotFile.deleteStray(directory, segments, end);
    ProducerStateManager producers = producers(all, localStart, end);
    if (checkpoints.highWatermark >= 0) {
      new ProducerStateRebuilder(directory, all)
          .addUncommittedBatches(producers, Math.max(localStart, checkpoints.highWatermark), end);
    }
    long recoveryPoint =
        checkpoints.hadCleanShutdown ? end : Math.max(0, Math.min(checkpoints.recoveryPoint, end));
    long highWatermark =
        checkpoints.highWatermark < 0 || logStart < localStart
            ? Math.max(localStart, checkpoints.highWatermark)
            : checkpoints.highWatermark;
    // Close the files, because a broker may have more segments than file descriptors.
    segments.forEach(LogSegment::closeFiles);
    return new LoadedLog(
        topicPartition,
        directory,
        List.copyOf(segments),
        epochs,
        txnIndexes,
        producers,
        logStart,
        end,
        recoveryPoint,
        highWatermark,
        truncated || checkpoints.hostCrashed || end < highWatermark);
  }

  /**
   * Returns true if the newest batches have a leader epoch. Batches before message format 2 do not.
   */
  private boolean hasEpochs() {
    for (int i = segments.size() - 1; i >= 0; i--) {
      if (segments.get(i).sizeInBytes() > 0) {
        SegmentBatchHeaderCursor cursor = segments.get(i).cursorFromLastEntry();
        int epoch = LeaderEpochFileCache.UNDEFINED_EPOCH;
        try {
          while (cursor.next()) {
            epoch = cursor.leaderEpoch();
          }
        } catch (InvalidRecordException e) {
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
    } catch (StorageException e) {
      if (!e.isFull()) {
        // A full disk is not fatal here, because the next flush writes the leader epoch checkpoint.
        throw e;
      }
    }
  }

  private boolean loadIndexes(int index) {
    LogSegment segment = segments.get(index);
    boolean valid = segment.loadIndexes(nextBaseOffset(index)) && !txnIndexes.isIndexLost(segment);
    if (index < segments.size() - 1) {
      if (valid) {
        checkForGap(index);
      }
      segment.closeFiles();
    }
    return valid;
  }

  /**
   * Records a loss if the next segment starts after the end of a closed one, as it does when one
   * between them was deleted. A roll leaves no such gap, even if the leader's log has one, so a
   * replica fetches the records again only once. A gap at the start of a log looks like retention.
   */
  private void checkForGap(int index) {
    long next = nextBaseOffset(index);
    // The topic's config may be unknown yet. The AMQP definitions have a checksum for their gaps.
    if (config.compact()
        || (isSalvageable() && !LogCluster.isDense(topicPartition.topic()))
        || next <= Math.max(checkpoints.cleanerOffset, checkpoints.logStartOffset)) {
      return;
    }
    try {
      long end = segments.get(index).readEndOffset();
      if (end < next) {
        LOG.warn(
            "Records are missing between two segments, and are lost unless another replica is in sync directory={} fromOffset={} untilOffset={}",
            directory,
            end,
            next);
        ReplicaDataLossMarkerFile.lowerTo(directory, end);
      }
    } catch (InvalidRecordException e) {
      LOG.debug("Cannot find the end of a damaged segment directory={}", directory, e);
    }
  }

  /**
   * Returns the producer state at the log end offset, without replaying batches below the log start
   * offset.
   */
  private ProducerStateManager producers(LogSegment[] all, long logStart, long end) {
    ProducerStateManager recovered = producersAtEnd;
    if (recovered != null && (resumedFromMark || logStart == all[0].baseOffset())) {
      return recovered;
    }
    ProducerStateManager producers = new ProducerStateManager(topicPartition.toString());
    new ProducerStateRebuilder(directory, all).rebuild(producers, logStart, end);
    return producers;
  }

  /**
   * Deletes empty segments whose base offset lies inside the previous segment. A failed roll leaves
   * such a file while appends continue in the old segment.
   */
  private void deleteOverlappingEmptySegments() {
    for (int i = 1; i < segments.size(); ) {
      LogSegment segment = segments.get(i);
      if (segment.sizeInBytes() > 0 || !continuesPast(segments.get(i - 1), segment.baseOffset())) {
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
   * Returns true if the segment has a batch that ends at or after the given offset. A batch that
   * follows an offset gap is ignored, because its base offset may be corrupt.
   */
  private boolean continuesPast(LogSegment segment, long offset) {
    SegmentBatchHeaderCursor cursor =
        checkpoints.hadCleanShutdown && segment.loadIndexes(Long.MAX_VALUE)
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
    } catch (InvalidRecordException e) {
      LOG.debug(
          "Found a corrupt batch while checking for overlapping segments; recovery will report it"
              + " segment={}",
          segment.path(),
          e);
    }
    return false;
  }

  /**
   * Loads a cleanly closed log, scanning only segments whose indexes are missing or corrupt.
   * Returns the log end offset.
   */
  private long loadAfterCleanShutdown() {
    for (int i = 0; i < segments.size(); i++) {
      LogSegment segment = segments.get(i);
      if (!loadIndexes(i)) {
        LOG.warn("Index is missing or damaged; rebuilding it segment={}", segment.path());
        long end = recoverSegments(i, i + 1);
        if (i == segments.size() - 1) {
          return end;
        }
      }
    }
    LogSegment active = segments.get(segments.size() - 1);
    long end = active.baseOffset();
    if (active.sizeInBytes() == 0) {
      // The active segment is empty, as is common for idle partitions, so its file need not be
      // opened.
      return end;
    }
    SegmentBatchHeaderCursor cursor = active.cursorFromLastEntry();
    try {
      while (cursor.next()) {
        end = cursor.lastOffset() + 1;
      }
    } catch (InvalidRecordException e) {
      return recoverFrom(segments.size() - 1);
    }
    if (cursor.end() == active.sizeInBytes() && !active.indexes().allEntriesBelow(end)) {
      LOG.warn("Index is missing or damaged; rebuilding it segment={}", active.path());
      return recoverFrom(segments.size() - 1);
    }
    if (isSalvageable() && checkpoints.recoveryPoint >= 0 && end != checkpoints.recoveryPoint) {
      return recoverFrom(segments.size() - 1); // The last batch's offsets may be damaged.
    }
    // Trailing bytes despite a clean shutdown mean that the segment was not closed properly, so
    // recover it.
    return cursor.end() == active.sizeInBytes() ? end : recoverFrom(segments.size() - 1);
  }

  /**
   * Returns the list position of the first segment with unflushed records. Also loads the index
   * files of all earlier segments.
   */
  private int firstUnflushedIndex() {
    int first = segments.size() - 1;
    while (first > 0 && segments.get(first).baseOffset() > checkpoints.recoveryPoint) {
      first--;
    }
    for (int i = 0; i < first; i++) {
      if (!loadIndexes(i)) {
        LOG.warn("Index is missing or damaged; rebuilding it segment={}", segments.get(i).path());
        recoverSegments(i, i + 1);
      }
    }
    return first;
  }

  private long loadAfterUncleanShutdown() {
    int first = firstUnflushedIndex();
    long end = first == segments.size() - 1 && !isSalvageable() ? recoverFromMark() : -1;
    return end >= 0 ? end : recoverFrom(first);
  }

  /**
   * Scans the active segment from the offset saved in {@link RecoveryMark}, provided the host has
   * not rebooted since that file was written. Returns the log end offset, or -1 if the file is
   * missing or unusable.
   */
  private long recoverFromMark() {
    int last = segments.size() - 1;
    LogSegment active = segments.get(last);
    RecoveryMark mark =
        checkpoints.hostCrashed
            ? null
            : RecoveryMark.read(directory, HostCrashDetector.currentBootId());
    int position = mark == null ? -1 : positionOf(mark, active);
    if (mark == null || position < 0) {
      if (mark != null && mark.offset() > active.baseOffset()) {
        LOG.warn(
            "Indexes or recovery mark do not match the segment; scanning all of it segment={}",
            active.path());
      }
      return -1;
    }
    progress.onSegment(topicPartition, active.path(), 0);
    epochs.restore(mark.epochs());
    ProducerStateManager replayed = new ProducerStateManager(topicPartition.toString());
    mark.producers().forEach(replayed::restore);
    producersAtEnd = replayed;
    resumedFromMark = true;
    if (checkpoints.recoveryPoint < mark.offset()) {
      active.scheduleVerification(
          Math.max(checkpoints.recoveryPoint, active.baseOffset()), mark.offset(), position);
    }
    return scanSegment(last, position, mark.offset(), replayed);
  }

  /**
   * Finds the checkpointed offset {@code mark.offset()} in the active segment, truncates the
   * indexes to it, and returns its file position. Returns -1 if the indexes are corrupt or the
   * checkpoint no longer matches the log. A mismatch occurs, for example, if Apache Kafka has since
   * truncated the log and appended other records.
   */
  private int positionOf(RecoveryMark mark, LogSegment active) {
    SegmentIndexes indexes = active.indexes();
    if (mark.offset() <= active.baseOffset()
        || !active.hasFiles()
        || !indexes.load(active.sizeInBytes())
        || txnIndexes.isIndexLost(active)
        // Treat the index as corrupt if an entry has an implausibly high offset. Every record takes
        // at least one byte, so the checkpointed offset plus the segment's size in bytes is a safe
        // limit.
        || !indexes.allEntriesBelow(mark.offset() + active.sizeInBytes())
        || (indexes.offsets().count() > 0 && active.lacksTimestamps())) {
      return -1;
    }
    indexes.truncateTo(mark.offset());
    RecordTimestampAndOffset largest = indexes.times().last();
    if (SegmentTimestampSearch.contradictsBatches(active, largest, active.sizeInBytes())) {
      return -1;
    }
    SegmentBatchHeaderCursor cursor = active.cursorFrom(mark.offset());
    long end = -1;
    int epoch = LeaderEpochFileCache.UNDEFINED_EPOCH;
    try {
      // Stop reading batch headers at the checkpointed offset. Beyond it, the file may hold only
      // preallocated zeros.
      while (end < mark.offset() && cursor.next() && cursor.lastOffset() < mark.offset()) {
        end = cursor.lastOffset() + 1;
        epoch = cursor.leaderEpoch();
        if (cursor.maxTimestamp() > largest.timestamp()) {
          largest = new RecordTimestampAndOffset(cursor.maxTimestamp(), end - 1);
        }
      }
    } catch (InvalidRecordException e) {
      return -1; // A batch is corrupt, so the caller must scan the whole segment.
    }
    indexes.setMaxTimestamp(largest);
    return end == mark.offset() && epoch == mark.latestEpoch() ? cursor.end() : -1;
  }

  private long recoverFrom(int first) {
    return recoverSegments(first, segments.size());
  }

  /**
   * Scans a range of segments and rebuilds their indexes.
   *
   * @return the offset after the last batch
   */
  private long recoverSegments(int firstIndex, int endIndex) {
    for (int i = firstIndex; isSalvageable() && i < endIndex; i++) {
      salvage(i);
    }
    // Rebuild the producer state as of the start of the first segment to be scanned. When the scan
    // meets an abort marker, this state gives the first offset of the aborted transaction.
    ProducerStateManager replayed = new ProducerStateManager(topicPartition.toString());
    LogSegment[] all = segments.toArray(new LogSegment[0]);
    new ProducerStateRebuilder(directory, all).rebuild(replayed, 0, all[firstIndex].baseOffset());
    long end = all[firstIndex].baseOffset();
    if (endIndex == all.length) {
      // Drop the leader epochs from this offset on, so that the scan rebuilds them from the
      // batches. The checkpoint file may still list an epoch whose records were truncated before
      // these batches were written.
      epochs.truncateFromEnd(end);
    }
    for (int i = firstIndex; i < Math.min(endIndex, segments.size()); i++) {
      progress.onSegment(topicPartition, all[i].path(), endIndex - 1 - i);
      end = recoverSegment(i, replayed);
      if (isMissingTailBatches(i, end)) {
        deleteSegmentsAfter(i);
      }
      if (i < segments.size() - 1) {
        checkForGap(i);
        all[i].seal();
      }
    }
    if (endIndex == all.length) {
      producersAtEnd = replayed;
      scannedFromStart = firstIndex == 0;
    }
    return end;
  }

  private boolean isSalvageable() {
    return LogCluster.isPrivate(topicPartition.topic());
  }

  private void salvage(int index) {
    LogSegment segment = segments.get(index);
    if (segment.sizeInBytes() == 0) {
      return;
    }
    SegmentSalvage salvage =
        new SegmentSalvage(topicPartition, segment, segment.sizeInBytes(), nextBaseOffset(index));
    boolean unflushed =
        !checkpoints.hadCleanShutdown && salvage.firstLostOffset() >= checkpoints.recoveryPoint;
    if (salvage.isDamaged() && !(unflushed && salvage.isTorn(checkpoints.hostCrashed))) {
      // The marker comes first, because the new segment looks intact.
      ReplicaDataLossMarkerFile.lowerTo(directory, salvage.firstLostOffset());
      RecoveryMark.delete(directory);
      salvage
          .rewrite(
              config.indexIntervalBytes(),
              offset -> LeaderEpochFileCache.epochForOffset(epochs.entries(), offset))
          .release();
      segments.set(index, LogSegment.open(segment.path(), segment.baseOffset(), nowMs));
      segment.release();
    }
  }

  private long recoverSegment(int index, ProducerStateManager replayed) {
    LogSegment segment = segments.get(index);
    SegmentIndexes indexes = segment.clearIndexes();
    long end = scanSegment(index, 0, segment.baseOffset(), replayed);
    indexes.finishRebuild();
    return end;
  }

  /**
   * Scans a segment and truncates any incomplete or corrupt tail.
   *
   * @param from the position to start at, which must be a batch boundary
   * @param offset the lowest valid offset at that position
   * @return the offset after the last batch
   */
  private long scanSegment(int index, int from, long offset, ProducerStateManager replayed) {
    LogSegment segment = segments.get(index);
    int size = segment.sizeInBytes();
    if (size == from) {
      return offset;
    }
    long end = offset;
    SegmentBatchHeaderCursor cursor =
        SegmentBatchHeaderCursor.threadLocalForRecovery()
            .reset(segment.path(), segment.channel(), from, size);
    // The CRC does not cover a batch's base offset, so validate the offsets separately. They must
    // follow the previous batch, lie below the next segment's base offset, and fit the index's
    // 32-bit relative offsets.
    long limit = Math.min(nextBaseOffset(index), segment.baseOffset() + Integer.MAX_VALUE + 1L);
    String problem = null;
    boolean badOffsets = false;
    try {
      while (cursor.next()) {
        cursor.ensureValid();
        long base = cursor.baseOffset();
        long last = cursor.lastOffset();
        if (base < end || last < base || last >= limit) {
          badOffsets = true;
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
        end = applyBatch(segment, cursor, replayed);
      }
    } catch (InvalidRecordException e) {
      problem = String.valueOf(e.getMessage());
    }
    int validBytes = problem == null ? cursor.end() : cursor.position();
    if (validBytes < size) {
      truncateTail(index, validBytes, end, problem, badOffsets);
    }
    return end;
  }

  /**
   * Returns true if a power loss removed whole batches from the end of a segment, leaving an offset
   * gap before the next segment. Gaps below the log start offset are ignored. So are gaps below the
   * recovery point or the cleaner offset, which compaction by Castellan or Apache Kafka may have
   * left.
   */
  private boolean isMissingTailBatches(int index, long end) {
    return checkpoints.hostCrashed
        && index < segments.size() - 1
        && end >= checkpoints.recoveryPoint
        && end < nextBaseOffset(index)
        && nextBaseOffset(index) > checkpoints.cleanerOffset
        && nextBaseOffset(index) > checkpoints.logStartOffset;
  }

  private long nextBaseOffset(int index) {
    return index + 1 < segments.size() ? segments.get(index + 1).baseOffset() : Long.MAX_VALUE;
  }

  private long applyBatch(
      LogSegment segment, SegmentBatchHeaderCursor cursor, ProducerStateManager replayed)
      throws InvalidRecordException {
    long end = cursor.lastOffset() + 1;
    segment.updateIndexes(
        cursor.position(),
        cursor.sizeInBytes(),
        end - 1,
        new RecordTimestampAndOffset(cursor.maxTimestamp(), end - 1),
        config.indexIntervalBytes());
    epochs.assign(cursor.leaderEpoch(), cursor.baseOffset());
    AbortedTxn aborted = ProducerStateRebuilder.apply(cursor, replayed);
    if (aborted != null) {
      segment.txnIndex().append(aborted);
    }
    return end;
  }

  /**
   * Truncates a segment at its first invalid batch. Throws instead if valid batches follow it and
   * the damage does not look like a power loss.
   *
   * @param badOffsets true if the batch has a valid CRC but invalid offsets; zeros in such a batch
   *     do not indicate a power loss
   */
  private void truncateTail(
      int index, int validBytes, long end, @Nullable String corruption, boolean badOffsets) {
    boolean partialBatch = corruption == null;
    String problem = partialBatch ? "last batch is incomplete" : corruption;
    LogSegment segment = segments.get(index);
    // Only data at or after the recovery point was not fsynced, so only that data can be damaged by
    // a power loss. A new log has no checkpointed recovery point, so all of its data counts as not
    // fsynced.
    boolean unflushed = !badOffsets && end >= checkpoints.recoveryPoint;
    boolean lostToPowerFailure =
        unflushed && UnflushedPageLossDetector.hasLostPages(segment, validBytes);
    Path nextValidFile = null;
    // If a power loss zeroed pages of this batch, the rest of the log is discarded anyway. In that
    // case skip the search for a later valid batch, which is slow in a preallocated file.
    long nextValidPosition =
        lostToPowerFailure
            ? -1
            : SegmentTornWriteDetector.findValidBatchAfter(segment, validBytes, end);
    if (nextValidPosition >= 0) {
      nextValidFile = segment.path();
    }
    for (int i = index + 1; i < segments.size() && nextValidFile == null; i++) {
      if (segments.get(i).sizeInBytes() > 0) {
        nextValidFile = segments.get(i).path();
        nextValidPosition = 0;
      }
    }
    lostToPowerFailure |=
        unflushed
            && partialBatch
            && !segment.path().equals(nextValidFile)
            && UnflushedPageLossDetector.isPartialBatch(segment, validBytes);
    if (nextValidFile != null && !lostToPowerFailure) {
      throw StorageException.corrupt(
          segment.path(),
          validBytes,
          "cannot open the log because it is damaged in the middle: "
              + problem
              + "; records follow in "
              + nextValidFile
              + " at position "
              + nextValidPosition
              + ". If another replica is in sync, move this partition's directory away and restart"
              + " to copy it from there; otherwise restore the file. As a last resort, which loses all later records, copy the directory, truncate the file at the damage and move the later segments away");
    }
    LOG.warn(
        "Truncating an incomplete write at the end of a log segment during recovery file={}"
            + " position={} bytes={} offset={} problem=\"{}\"",
        segment.path(),
        validBytes,
        segment.sizeInBytes() - validBytes,
        end,
        problem);
    segment.truncateTail(validBytes);
    // Another power cut could mix the torn bytes with the next write, which looks like damage.
    segment.fsync();
    // A preallocated segment ends in zeros after every crash.
    truncated |= !config.preallocate();
    if (lostToPowerFailure && end < nextBaseOffset(index)) {
      // Delete the later segments only if the truncated segment now ends before the next segment's
      // base offset. If there is no such gap, the truncation removed only unused preallocated
      // space.
      deleteSegmentsAfter(index);
    }
  }

  /** Deletes the segments that follow a gap left by a power loss. */
  private void deleteSegmentsAfter(int index) {
    List<LogSegment> removed = segments.subList(index + 1, segments.size());
    for (LogSegment segment : removed) {
      LOG.warn(
          "Deleting a log segment during recovery, because records before it were lost in a power"
              + " failure and the log cannot have a gap file={} bytes={}",
          segment.path(),
          segment.sizeInBytes());
      segment.deleteFiles();
      segment.release();
    }
    if (!removed.isEmpty()) {
      // Another power cut must not bring them back beside the records that get their offsets.
      DurableFileOps.fsyncDirectory(directory);
    }
    removed.clear();
  }

  /**
   * Replaces a log that ends below its checkpointed log start offset with an empty log at that
   * offset.
   */
  private long resetToLogStartOffset() {
    LOG.warn(
        "The log end offset is lower than the checkpointed log start offset, so all records were already deleted; removing the remaining segments partition={}"
            + " logStartOffset={}",
        topicPartition,
        checkpoints.logStartOffset);
    for (LogSegment segment : segments) {
      segment.deleteFiles();
      segment.release();
    }
    segments.clear();
    segments.add(LogSegment.create(directory, checkpoints.logStartOffset, 0, nowMs));
    ProducerStateSnapshotFile.deleteAbove(directory, -1);
    epochs.clear();
    producersAtEnd = null;
    return checkpoints.logStartOffset;
  }
}
