package io.castellan.server.kafka.log;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.PageCacheEstimator;
import io.castellan.server.kafka.log.segment.PostRecoverySegmentCrcCheck;
import io.castellan.server.kafka.log.segment.RecordTimestampAndOffset;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.kafka.log.segment.SegmentFileMissingException;
import io.castellan.server.kafka.log.segment.SegmentTimestampSearch;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of a partition's log, for readers on any thread. The partition's lane
 * publishes a new view after each change. A reader takes one view per read, so the offsets and
 * segments that it sees are consistent.
 *
 * <p>A read does a few small file reads to find the first batch. The batches themselves are sent
 * directly from the file.
 */
public final class LogView {
  /**
   * A read near the end of the log scans up to this many bytes of recent batches instead of using
   * the offset index. The index may have no entry for those batches yet, and may not be in the page
   * cache.
   */
  private static final int MAX_LINEAR_SCAN_BYTES = 8192;

  /**
   * How many log bytes, from the position that an index entry points to, must be in the page cache
   * for a read to count as non-blocking. This lets the scan for the requested batch skip one batch
   * of the default maximum size.
   */
  private static final int HEADER_SCAN_BYTES = 1 << 20;

  private final LogSegment[] segments;
  private final int activeBytes;
  private final int lastAppendPosition;
  private final long lastAppendOffset;
  private final long logStartOffset;
  private final long highWatermark;
  private final long lastStableOffset;
  private final long logEndOffset;
  private final long cleanerOffset;
  private final int truncationCount;

  /** The largest timestamp in the visible part of the active segment. */
  private final RecordTimestampAndOffset activeMaxTimestamp;

  private final List<LeaderEpochFileCache.Entry> leaderEpochs;
  private final @Nullable RemoteLog remote;
  private final PartitionLogEventListener owner;
  private final Supplier<LogView> latestView;

  /** Set on the latest view while the log shortens a file, before it publishes the next view. */
  volatile boolean truncating;

  /**
   * Takes a snapshot of a log. Runs on the log's lane, and no appends may be queued for writing.
   *
   * @param firstUnstableOffset the first offset of the earliest open transaction, or -1 if there is
   *     none
   * @param latestView supplies the log's latest view, to retry a read after a segment of this view
   *     is deleted
   */
  LogView(
      PartitionLogOffsets offsets,
      LogSegments segments,
      long firstUnstableOffset,
      List<LeaderEpochFileCache.Entry> leaderEpochs,
      @Nullable RemoteLog remote,
      PartitionLogEventListener owner,
      Supplier<LogView> latestView) {
    this.remote = remote;
    this.segments = segments.array();
    this.activeBytes = segments.active().sizeInBytes();
    this.activeMaxTimestamp = segments.active().maxTimestamp();
    this.lastAppendPosition = offsets.lastAppendPosition;
    this.lastAppendOffset = offsets.lastAppendOffset;
    this.logStartOffset = offsets.logStartOffset;
    this.highWatermark = offsets.highWatermark;
    long stableOffset =
        firstUnstableOffset < 0 ? highWatermark : Math.min(firstUnstableOffset, highWatermark);
    this.lastStableOffset = Math.max(stableOffset, logStartOffset);
    this.logEndOffset = offsets.logEndOffset;
    this.cleanerOffset = offsets.cleanerOffset;
    this.truncationCount = offsets.truncationCount;
    this.leaderEpochs = leaderEpochs;
    this.owner = owner;
    this.latestView = latestView;
  }

  /** Returns the first offset of the log, which may be in tiered storage. */
  public long logStartOffset() {
    return logStartOffset;
  }

  /** Returns the first offset that is on this broker's disk. */
  public long localStartOffset() {
    return Math.max(logStartOffset, segments[0].baseOffset());
  }

  /** Returns true if the log has this offset only in tiered storage. */
  public boolean isRemote(long offset) {
    return offset >= logStartOffset && offset < segments[0].baseOffset();
  }

  /** Returns the log's part in tiered storage, or null if the topic is not tiered. */
  public @Nullable RemoteLog remote() {
    return remote;
  }

  /** Returns the leader epochs from the log start offset on, in ascending order. */
  public List<LeaderEpochFileCache.Entry> leaderEpochs() {
    return leaderEpochs;
  }

  /**
   * Returns the offset below which records are replicated to the whole ISR and visible to
   * consumers.
   */
  public long highWatermark() {
    return highWatermark;
  }

  /** Returns the offset below which all transactions are complete, at most the high watermark. */
  public long lastStableOffset() {
    return lastStableOffset;
  }

  /** Returns the offset of the next record to be appended. */
  public long logEndOffset() {
    return logEndOffset;
  }

  /** Returns the first dirty offset, or -1 if the log was never compacted. */
  public long cleanerOffset() {
    return cleanerOffset;
  }

  /** Returns the number of truncations since the log was opened. */
  public int truncationCount() {
    return truncationCount;
  }

  /**
   * Returns true if the log was truncated after this view was taken, so its files may now hold
   * different records. May also return true after a move to another log directory.
   */
  public boolean isTruncatedSince() {
    return latestView.get().truncationCount != truncationCount;
  }

  /**
   * Returns true if a truncation, even one that is still running, or the segment's replacement can
   * explain a failed read.
   */
  boolean mayHaveChanged(LogSegment segment) {
    LogView latest = latestView.get();
    return latest.truncating
        || latest.truncationCount != truncationCount
        || latest.segments[latest.floorIndex(segment.baseOffset())] != segment;
  }

  /**
   * Returns a segment's largest timestamp. For the active segment, it uses the value captured in
   * this snapshot, because the segment's own value includes appends that readers cannot see yet.
   */
  private long maxTimestamp(int index) {
    return index == segments.length - 1
        ? activeMaxTimestamp.timestamp()
        : segments[index].maxTimestamp().timestamp();
  }

  /**
   * Returns the segments. The caller must not modify the array and must retain a segment before
   * reading it.
   */
  public LogSegment[] segments() {
    return segments;
  }

  /** Returns the total size of all segments. */
  public long sizeInBytes() {
    long size = activeBytes;
    for (int i = 0; i < segments.length - 1; i++) {
      size += segments[i].sizeInBytes();
    }
    return size;
  }

  /** Returns true if the offset lies in a later segment than the one with the given base offset. */
  boolean isInLaterSegment(long offset, long baseOffset) {
    return baseOffset < segments[segments.length - 1].baseOffset()
        && baseOffset < segments[floorIndex(offset)].baseOffset();
  }

  /** Returns the size of a segment, without the appends that this view does not include. */
  int visibleBytes(LogSegment segment) {
    return segment == segments[segments.length - 1] ? activeBytes : segment.sizeInBytes();
  }

  public int segmentCount() {
    return segments.length;
  }

  /** Returns the exclusive upper offset bound for a read at this isolation level. */
  public long maxReadOffset(FetchIsolation isolation) {
    return switch (isolation) {
      case LOG_END -> logEndOffset;
      case HIGH_WATERMARK -> highWatermark;
      case TXN_COMMITTED -> lastStableOffset;
    };
  }

  /**
   * Reads batches from one segment, starting with the batch that contains the offset. The result
   * may end in a partial batch because of {@code maxBytes}, and later segments may have more
   * records.
   *
   * @param minOneBatch whether to return a first batch larger than {@code maxBytes} in full
   *     (KIP-74); otherwise nothing is returned in that case
   */
  public LogReadResult read(
      long offset, int maxBytes, FetchIsolation isolation, boolean minOneBatch) {
    return requireNonNull(read(offset, maxBytes, isolation, minOneBatch, true));
  }

  /**
   * Reads batches, optionally without blocking on disk.
   *
   * @return the result, or null if {@code mayBlock} is false and the index or batch headers may not
   *     be in the page cache
   */
  public @Nullable LogReadResult read(
      long offset, int maxBytes, FetchIsolation isolation, boolean minOneBatch, boolean mayBlock) {
    // The loss may have come after the caller's check of the role. A consumer would skip the gap.
    if (isolation != FetchIsolation.LOG_END && owner.isIncomplete()) {
      return LogReadResult.CLOSED;
    }
    if (offset < logStartOffset || offset > logEndOffset) {
      return LogReadResult.OUT_OF_RANGE;
    }
    long limit = maxReadOffset(isolation);
    if (offset >= limit || (maxBytes <= 0 && !minOneBatch)) {
      return LogReadResult.EMPTY;
    }
    if (isRemote(offset)) {
      LogReadResult read =
          remote == null || isolation == FetchIsolation.LOG_END
              ? LogReadResult.MOVED
              : remote.read(this, offset, maxBytes, isolation, minOneBatch);
      if (read != null) {
        return read;
      }
    }
    try {
      return readBelow(limit, offset, maxBytes, minOneBatch, mayBlock);
    } catch (SegmentFileMissingException e) {
      // The segment was deleted or compacted after this view was taken, so retry with the latest
      // view.
      LogView newest = latestView.get();
      if (newest != this) {
        return newest.read(offset, maxBytes, isolation, minOneBatch, mayBlock);
      }
      // The segment file is missing even in the log's latest snapshot, so either the log is closed
      // or the file was deleted externally.
      segments[0].requestRepair();
      return LogReadResult.CLOSED;
    }
  }

  /**
   * Reads the segment that should have an offset of an AMQP log, and returns whether it is damaged.
   */
  public boolean isDamagedAt(TopicPartition partition, long offset) {
    int index = floorIndex(Math.max(offset, logStartOffset));
    LogSegment segment = segments[index];
    if (!hasRecordsAt(offset, FetchIsolation.LOG_END) || !segment.retain()) {
      return false;
    }
    try {
      long end = index + 1 < segments.length ? segments[index + 1].baseOffset() : logEndOffset;
      return new SegmentSalvage(partition, segment, visibleBytes(segment), end).isDamaged();
    } finally {
      segment.release();
    }
  }

  /** Returns true if the offset is within the readable range for this isolation level. */
  public boolean hasRecordsAt(long offset, FetchIsolation isolation) {
    return offset >= logStartOffset && offset < maxReadOffset(isolation);
  }

  private @Nullable LogReadResult readBelow(
      long limit, long offset, int maxBytes, boolean minOneBatch, boolean mayBlock) {
    for (int i = floorIndex(offset); i < segments.length && segments[i].baseOffset() < limit; i++) {
      LogSegment segment = segments[i];
      if (!segment.retain()) {
        throw new SegmentFileMissingException(segment.path());
      }
      LogSegmentSlice slice = null;
      try {
        int from = mayBlock ? scanStartPosition(i, offset) : scanStartPositionIfCached(i, offset);
        if (from == PageCacheEstimator.UNKNOWN
            || (!mayBlock
                && (segment.hasFailedRead()
                    || isUnverified(segment, from)
                    || !isLimitCached(i, limit)))) {
          return null;
        }
        slice = slice(i, from, offset, maxBytes, limit, minOneBatch, mayBlock);
      } finally {
        if (slice == null) {
          segment.release();
        }
      }
      if (slice != null) {
        return slice.sizeInBytes() == 0
            ? releaseEmpty(slice)
            : new LogReadResult(ErrorCode.NONE, slice);
      }
      // Compaction may have removed the rest of this segment, so continue with the next one.
    }
    return LogReadResult.EMPTY;
  }

  private static boolean isUnverified(LogSegment segment, int position) {
    PostRecoverySegmentCrcCheck pending = segment.verification();
    return pending != null && pending.isPendingAt(position);
  }

  /** Returns the position of a batch at or before the one that contains the offset. */
  private int scanStartPosition(int index, long offset) {
    if (isInLastAppend(index, offset)) {
      return lastAppendPosition;
    }
    LogSegment segment = segments[index];
    int recentPosition = segment.pageCache().recentAppendPosition(offset);
    return recentPosition != PageCacheEstimator.UNKNOWN
            && segment.sizeInBytes() - recentPosition <= MAX_LINEAR_SCAN_BYTES
        ? recentPosition
        : Math.max(recentPosition, segment.positionOf(offset));
  }

  /**
   * Returns the file position from which to scan for an offset, if the segment's index and batches
   * are probably in the page cache. Otherwise returns {@link PageCacheEstimator#UNKNOWN}.
   */
  private int scanStartPositionIfCached(int index, long offset) {
    LogSegment segment = segments[index];
    boolean isRecent =
        segment.pageCache().recentAppendPosition(offset) != PageCacheEstimator.UNKNOWN;
    if (!isRecent && !segment.isOffsetIndexCached()) {
      return PageCacheEstimator.UNKNOWN;
    }
    int from = scanStartPosition(index, offset);
    int end = visibleBytes(segment);
    return from >= end || segment.isCached(from, Math.min(HEADER_SCAN_BYTES, end - from), end)
        ? from
        : PageCacheEstimator.UNKNOWN;
  }

  /** Returns true if {@link #positionOf} can find the read limit without blocking on disk. */
  private boolean isLimitCached(int index, long limit) {
    return isAtOrAfterEnd(index, limit)
        || segments[index].pageCache().recentAppendPosition(limit) != PageCacheEstimator.UNKNOWN
        || scanStartPositionIfCached(index, limit) != PageCacheEstimator.UNKNOWN;
  }

  private boolean isAtOrAfterEnd(int index, long offset) {
    return offset
        >= (index == segments.length - 1 ? logEndOffset : segments[index + 1].baseOffset());
  }

  /**
   * Returns true if the offset is part of the most recent append. Caught-up consumers then need no
   * index lookup, because the file position of that append is known.
   */
  private boolean isInLastAppend(int index, long offset) {
    return index == segments.length - 1
        && offset >= lastAppendOffset
        && lastAppendOffset >= segments[index].baseOffset();
  }

  private static LogReadResult releaseEmpty(LogSegmentSlice slice) {
    slice.release();
    return LogReadResult.EMPTY;
  }

  private @Nullable LogSegmentSlice slice(
      int index,
      int from,
      long offset,
      int maxBytes,
      long limit,
      boolean minOneBatch,
      boolean mayBlock) {
    LogSegment segment = segments[index];
    int until = positionOf(limit, index);
    int position = from;
    int firstBatchBytes = 0;
    long firstBatchOffset = -1;
    boolean isFresh = segment.pageCache().isRecentlyWritten(from, until);
    // Look up the file position of the first batch to read. The lookup is skipped for a read of the
    // most recent append that fits in maxBytes, because that append's position is already known.
    if (from >= until
        || !isInLastAppend(index, offset)
        || offset > lastAppendOffset
        || !isFresh
        || maxBytes < until - from) {
      SegmentBatchHeaderCursor cursor = segment.findFrom(from, offset, until);
      if (cursor == null) {
        return null;
      }
      position = cursor.position();
      firstBatchBytes = cursor.sizeInBytes();
      firstBatchOffset = cursor.lastOffset();
    }
    int size = Math.min(maxBytes, until - position);
    if (size < firstBatchBytes) {
      // The first batch does not fit in maxBytes, so return either the whole batch or nothing
      // (KIP-74).
      size = minOneBatch ? firstBatchBytes : 0;
    }
    PostRecoverySegmentCrcCheck pending = segment.verification();
    if (pending != null) {
      size = pending.validBytes(position, size);
    }
    if (isAtOrAfterEnd(index, firstBatchOffset)) {
      throw StorageException.corrupt(
          segment.path(), position, "the batch's offset is beyond the segment");
    }
    // If sendfile met the end of a shortened file, it could only close the connection. Asking an
    // active segment for its size waits for a write in progress.
    if (index < segments.length - 1 || (mayBlock && (!isFresh || segment.hasFailedRead()))) {
      int available = segment.bytesOnDisk() - position;
      if (available < Math.max(firstBatchBytes, 1)) {
        throw StorageException.corrupt(segment.path(), position, "the file ends within the batch");
      }
      size = Math.min(size, available);
    }
    segment.ensureOpen();
    return new LogSegmentSlice(new LocalSliceSource(this, segment), position, size);
  }

  /**
   * Returns the position of the first batch at or above an offset in a segment, or the segment's
   * end if there is none.
   */
  private int positionOf(long limit, int index) {
    int end = visibleBytes(segments[index]);
    if (isAtOrAfterEnd(index, limit)) {
      return end;
    }
    SegmentBatchHeaderCursor cursor =
        segments[index].findFrom(scanStartPosition(index, limit), limit, end);
    return cursor == null ? end : cursor.position();
  }

  /**
   * Returns the aborted transactions that overlap an offset range.
   *
   * @param firstSegmentIndex the index of the segment in which the range starts
   */
  public List<AbortedTxn> abortedTxns(
      int firstSegmentIndex, long fetchOffset, long upperBoundOffset) {
    List<AbortedTxn> aborted = new ArrayList<>();
    for (int i = firstSegmentIndex; i < segments.length; i++) {
      for (AbortedTxn txn : segments[i].txnIndex().all()) {
        if (txn.lastOffset() >= fetchOffset && txn.firstOffset() < upperBoundOffset) {
          aborted.add(txn);
        }
        if (txn.lastStableOffset() >= upperBoundOffset) {
          return aborted;
        }
      }
    }
    return aborted;
  }

  /** Returns an offset that is above all stable records before a position in a segment. */
  long upperBound(int index, int endPosition) {
    long bound = segments[index].upperBoundOffset(endPosition);
    if (bound >= 0) {
      return Math.min(bound, lastStableOffset);
    }
    return index + 1 < segments.length
        ? Math.min(segments[index + 1].baseOffset(), lastStableOffset)
        : lastStableOffset;
  }

  /**
   * Returns the first local record with a timestamp at or after the given one, or null if there is
   * none.
   */
  public @Nullable TimestampAndOffset offsetForTimestamp(long timestamp) {
    try {
      return firstAtOrAfter(timestamp);
    } catch (SegmentFileMissingException e) {
      LogView newest = latestView.get();
      return newest == this ? handleMissingSegment(e) : newest.offsetForTimestamp(timestamp);
    }
  }

  /**
   * Handles a segment file that is missing during a lookup of an offset by timestamp. Returns null
   * if the log has been closed. Otherwise the file was deleted externally, so this method requests
   * a log repair and rethrows the exception. Returning null would wrongly report that no record
   * matches.
   */
  private @Nullable TimestampAndOffset handleMissingSegment(SegmentFileMissingException e) {
    LogSegment active = segments[segments.length - 1];
    if (!active.retain()) {
      return null;
    }
    active.release();
    active.requestRepair();
    throw e;
  }

  private @Nullable TimestampAndOffset firstAtOrAfter(long timestamp) {
    for (int i = 0; i < segments.length; i++) {
      if (maxTimestamp(i) >= timestamp) {
        TimestampAndOffset found = searchSegment(i, timestamp, logStartOffset);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
  }

  /**
   * Returns the first record with the largest local timestamp (KIP-734), or null if no record has a
   * timestamp. The record may be below the log start offset while its segment exists, because the
   * index stores only each segment's maximum.
   */
  public @Nullable TimestampAndOffset offsetOfMaxTimestamp() {
    int maxSegmentIndex = -1;
    long timestamp = -1;
    for (int i = 0; i < segments.length; i++) {
      if (maxTimestamp(i) > timestamp) {
        maxSegmentIndex = i;
        timestamp = maxTimestamp(i);
      }
    }
    if (maxSegmentIndex < 0) {
      return null;
    }
    try {
      TimestampAndOffset found = searchSegment(maxSegmentIndex, timestamp, logStartOffset);
      return found != null
          ? found
          : searchSegment(maxSegmentIndex, timestamp, segments[maxSegmentIndex].baseOffset());
    } catch (SegmentFileMissingException e) {
      LogView newest = latestView.get();
      return newest == this ? handleMissingSegment(e) : newest.offsetOfMaxTimestamp();
    }
  }

  private @Nullable TimestampAndOffset searchSegment(int index, long timestamp, long fromOffset) {
    LogSegment segment = segments[index];
    if (!segment.retain()) {
      throw new SegmentFileMissingException(segment.path());
    }
    try {
      boolean active = index == segments.length - 1;
      TimestampAndOffset found =
          SegmentTimestampSearch.find(
              segment, timestamp, fromOffset, active ? activeBytes : segment.sizeInBytes());
      if (found != null && isAtOrAfterEnd(index, found.offset())) {
        throw StorageException.corrupt(segment.path(), "a batch's offset is beyond the segment");
      }
      return found;
    } finally {
      segment.release();
    }
  }

  /**
   * Returns segment base offsets for ListOffsets v0, newest first. Segments modified after the
   * timestamp are omitted. The log end offset is treated as the base offset of an extra segment
   * that was modified just now.
   *
   * @param timestamp the time in ms; -1 for latest, -2 for earliest
   * @param maxCount the maximum number of offsets
   * @param isolation the caller's isolation level; returned offsets are capped at the highest
   *     offset that it may read
   */
  public List<Long> segmentOffsetsBefore(
      long timestamp, int maxCount, FetchIsolation isolation, long nowMs) {
    int newest = timestamp == -2 ? 0 : segments.length - 1;
    boolean includeLogEnd = timestamp == -1 || timestamp >= nowMs;
    while (timestamp >= 0
        && !includeLogEnd
        && newest >= 0
        && segments[newest].lastModifiedMs() > timestamp) {
      newest--;
    }
    List<Long> offsets = new ArrayList<>();
    if (includeLogEnd && activeBytes > 0) {
      offsets.add(logEndOffset);
    }
    for (int i = newest; i >= 0 && offsets.size() < maxCount; i--) {
      offsets.add(i == 0 ? logStartOffset : Math.max(segments[i].baseOffset(), logStartOffset));
    }
    List<Long> listed = offsets.subList(0, Math.min(Math.max(maxCount, 0), offsets.size()));
    long limit = maxReadOffset(isolation);
    if (listed.isEmpty() || listed.get(0) <= limit) {
      return listed;
    }
    List<Long> visible = new ArrayList<>(List.of(limit));
    listed.stream().filter(offset -> offset <= limit).forEach(visible::add);
    return visible;
  }

  /**
   * Returns the largest known leader epoch at or below the given one, and its end offset (KIP-101).
   * Both are -1 if unknown.
   */
  public LeaderEpochFileCache.Entry endOffsetForEpoch(int epoch) {
    return LeaderEpochFileCache.endOffsetFor(leaderEpochs, epoch, logEndOffset);
  }

  /** Returns the leader epoch that contains an offset, or -1 if unknown. */
  public int leaderEpochForOffset(long offset) {
    return LeaderEpochFileCache.epochForOffset(leaderEpochs, offset);
  }

  /** Returns the log's latest leader epoch, or -1 if there is none. */
  public int latestLeaderEpoch() {
    return leaderEpochs.isEmpty()
        ? LeaderEpochFileCache.UNDEFINED_EPOCH
        : leaderEpochs.get(leaderEpochs.size() - 1).epoch();
  }

  /**
   * Returns true while the high watermark is below the start offset of the latest leader epoch. The
   * previous leader may already have reported a higher high watermark, so the latest offset must
   * not be reported to consumers yet.
   */
  public boolean isHighWatermarkBehindEpochStart() {
    return !leaderEpochs.isEmpty()
        && highWatermark < leaderEpochs.get(leaderEpochs.size() - 1).startOffset();
  }

  /** Returns the index of the last segment whose base offset is at or below the offset. */
  public int floorIndex(long offset) {
    int low = 0;
    int high = segments.length - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (segments[middle].baseOffset() <= offset) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }
}
