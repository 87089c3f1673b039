package io.castellan.server.kafka.log.cleaner;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.storage.StorageException;

/**
 * The range of a compacted log that can be cleaned now, and how urgently.
 *
 * @param firstDirtyOffset the first offset that has not been cleaned
 * @param firstUncleanableOffset the base offset of the first segment that is active, contains the
 *     last stable offset, or has records newer than {@code min.compaction.lag.ms}
 * @param cleanBytes the size of the cleaned segments
 * @param dirtyBytes the size of the cleanable segments
 * @param overdueMs how far the oldest dirty record is past {@code max.compaction.lag.ms}, or 0
 * @param truncationCount the log's truncation count when the range was computed
 */
public record CleanableRange(
    long firstDirtyOffset,
    long firstUncleanableOffset,
    long cleanBytes,
    long dirtyBytes,
    long overdueMs,
    int truncationCount) {

  /** Computes the cleanable range of a log view. Thread-safe. */
  public static CleanableRange of(LogView view, TopicConfig config, long nowMs) {
    LogSegment[] segments = view.segments();
    long firstDirtyOffset = findFirstDirtyOffset(view);
    long limit = Math.min(view.lastStableOffset(), segments[segments.length - 1].baseOffset());
    if (config.minCompactionLagMs() > 0) {
      limit =
          Math.min(
              limit,
              firstOffsetNewerThan(view, firstDirtyOffset, nowMs - config.minCompactionLagMs()));
    }
    // Round the end of the cleanable range down to a segment boundary, because a segment is cleaned
    // entirely or not at all.
    int uncleanableIndex = view.floorIndex(Math.max(firstDirtyOffset, limit));
    long firstUncleanable = segments[uncleanableIndex].baseOffset();
    long cleanBytes = 0;
    long dirtyBytes = 0;
    int firstDirtySegment = view.floorIndex(Math.min(firstDirtyOffset, firstUncleanable));
    for (int i = 0; i < segments.length; i++) {
      cleanBytes += segments[i].baseOffset() < firstDirtyOffset ? segments[i].sizeInBytes() : 0;
      dirtyBytes += i >= firstDirtySegment && i < uncleanableIndex ? segments[i].sizeInBytes() : 0;
    }
    return new CleanableRange(
        firstDirtyOffset,
        firstUncleanable,
        cleanBytes,
        dirtyBytes,
        computeOverdueMs(view, firstDirtyOffset, config, nowMs),
        view.truncationCount());
  }

  /**
   * Returns the size of the closed segments that are not compacted yet, without reading any file.
   */
  public static long uncompactedBytes(LogView view) {
    LogSegment[] segments = view.segments();
    long bytes = 0;
    for (int i = view.floorIndex(findFirstDirtyOffset(view)); i < segments.length - 1; i++) {
      bytes += segments[i].sizeInBytes();
    }
    return bytes;
  }

  /**
   * Returns the cleaner checkpoint, or the log start offset if the checkpoint is outside the log.
   */
  private static long findFirstDirtyOffset(LogView view) {
    long checkpointed = view.cleanerOffset();
    return checkpointed < view.logStartOffset() || checkpointed > view.logEndOffset()
        ? view.logStartOffset()
        : checkpointed;
  }

  /**
   * Returns the base offset of the first closed segment that is not yet compacted and has a record
   * newer than {@code thresholdMs}.
   */
  private static long firstOffsetNewerThan(LogView view, long firstDirtyOffset, long thresholdMs) {
    LogSegment[] segments = view.segments();
    for (int i = view.floorIndex(firstDirtyOffset); i < segments.length - 1; i++) {
      if (segments[i].largestTimestampMs() > thresholdMs) {
        return segments[i].baseOffset();
      }
    }
    return Long.MAX_VALUE;
  }

  private static long computeOverdueMs(
      LogView view, long firstDirtyOffset, TopicConfig config, long nowMs) {
    if (config.maxCompactionLagMs() > nowMs) {
      return 0;
    }
    long cutoffMs = nowMs - config.maxCompactionLagMs();
    long oldest = Long.MAX_VALUE;
    LogSegment[] segments = view.segments();
    for (int i = view.floorIndex(firstDirtyOffset); i < segments.length - 1; i++) {
      long first = firstTimestamp(segments[i]);
      oldest = first > 0 ? Math.min(oldest, first) : oldest;
    }
    return Math.max(0, cutoffMs - oldest);
  }

  /**
   * Returns the timestamp of a segment's first batch, or -1 if the segment is empty or being
   * deleted.
   */
  private static long firstTimestamp(LogSegment segment) {
    if (!segment.retain()) {
      return -1;
    }
    try {
      SegmentBatchHeaderCursor cursor = segment.cursor(0, segment.sizeInBytes());
      return cursor.next() ? cursor.maxTimestamp() : -1;
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(segment.path(), e.position(), String.valueOf(e.getMessage()));
    } finally {
      segment.release();
    }
  }

  /** Returns the dirty fraction of the log, from 0 to 1. */
  public double dirtyRatio() {
    long totalBytes = cleanBytes + dirtyBytes;
    return totalBytes == 0 ? 0 : (double) dirtyBytes / totalBytes;
  }

  /**
   * Returns true if {@code min.cleanable.dirty.ratio} or {@code max.compaction.lag.ms} is exceeded.
   */
  public boolean needsCleaning(TopicConfig config) {
    return dirtyBytes > 0 && (overdueMs > 0 || dirtyRatio() > config.minCleanableDirtyRatio());
  }
}
