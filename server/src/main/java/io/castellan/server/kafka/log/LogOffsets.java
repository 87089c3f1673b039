package io.castellan.server.kafka.log;

import java.util.List;
import java.util.function.Supplier;

/**
 * A log's mutable offsets: start, end, high watermark and the position of the last append. Owned by
 * the partition's lane; readers see them through a {@link LogView}.
 */
final class LogOffsets {
  long logStartOffset;

  /** The offset of the next record. Includes staged appends. */
  long logEndOffset;

  long highWatermark;

  /** The first dirty offset, or -1 if the log was never compacted. */
  long cleanerOffset = -1;

  /** The number of truncations that removed records that readers may have seen. */
  int truncationCount;

  /** The position in the active segment at which the last group write starts. */
  int lastAppendPosition;

  /**
   * The first offset of the last group write, or -1 if there has been none since the last roll or
   * truncation.
   */
  long lastAppendOffset = -1;

  /** Creates the offsets of a loaded log, clamping the high watermark to the log's range. */
  LogOffsets(long logStartOffset, long logEndOffset, long highWatermark) {
    this.logStartOffset = logStartOffset;
    this.logEndOffset = logEndOffset;
    this.highWatermark = clamp(highWatermark);
  }

  /** Clamps an offset to the range from the log start offset to the log end offset. */
  long clamp(long offset) {
    return Math.max(logStartOffset, Math.min(offset, logEndOffset));
  }

  /**
   * Records a truncation, which invalidates anything that readers have found beyond the new log end
   * offset.
   */
  void truncateTo(long offset) {
    truncationCount++;
    resetEndTo(offset);
  }

  /** Sets the log end offset and caps the other offsets at it. */
  void resetEndTo(long offset) {
    logEndOffset = offset;
    cleanerOffset = Math.min(cleanerOffset, offset);
    logStartOffset = Math.min(logStartOffset, offset);
    highWatermark = Math.min(highWatermark, offset);
    lastAppendOffset = -1;
  }

  /**
   * Creates a snapshot for readers. There must be no staged appends.
   *
   * @param firstUnstableOffset the first offset of the earliest open transaction, or -1 if there is
   *     none
   * @param latestView supplies the log's latest view
   */
  LogView view(
      LogSegments segments,
      long firstUnstableOffset,
      List<LeaderEpochFileCache.Entry> epochs,
      Supplier<LogView> latestView) {
    long lastStableOffset =
        firstUnstableOffset < 0 ? highWatermark : Math.min(firstUnstableOffset, highWatermark);
    return new LogView(
        segments.array(),
        segments.active().sizeInBytes(),
        lastAppendPosition,
        lastAppendOffset,
        logStartOffset,
        highWatermark,
        Math.max(lastStableOffset, logStartOffset),
        logEndOffset,
        cleanerOffset,
        truncationCount,
        segments.active().maxTimestamp(),
        epochs,
        latestView);
  }
}
