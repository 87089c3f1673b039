package io.castellan.server.kafka.log;

import java.util.List;
import java.util.function.Supplier;

/**
 * A log's mutable offsets: start, end, high watermark and the position of the last append. Owned by
 * the partition's lane; readers see them through a {@link LogView}.
 */
final class LogOffsets {
  long start;

  /** The offset of the next record. Includes staged appends. */
  long end;

  long highWatermark;

  /** The first dirty offset, or -1 if the log was never compacted. */
  long cleanedUntil = -1;

  /** The number of truncations that removed records that readers may have seen. */
  int truncations;

  /** The position in the active segment at which the last group write starts. */
  int lastAppendPosition;

  /**
   * The first offset of the last group write, or -1 if there has been none since the last roll or
   * truncation.
   */
  long lastAppendOffset = -1;

  /** Creates the offsets of a loaded log, clamping the high watermark to the log's range. */
  LogOffsets(long start, long end, long highWatermark) {
    this.start = start;
    this.end = end;
    this.highWatermark = bounded(highWatermark);
  }

  /** Clamps an offset to the range from the log start offset to the log end offset. */
  long bounded(long offset) {
    return Math.max(start, Math.min(offset, end));
  }

  /**
   * Records a truncation, which invalidates anything that readers have found beyond the new log end
   * offset.
   */
  void cutAt(long offset) {
    truncations++;
    endAt(offset);
  }

  /** Sets the log end offset and caps the other offsets at it. */
  void endAt(long offset) {
    end = offset;
    cleanedUntil = Math.min(cleanedUntil, offset);
    start = Math.min(start, offset);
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
      SegmentList segments,
      long unstable,
      List<LeaderEpochs.Entry> epochs,
      Supplier<LogView> latest) {
    long stable = unstable < 0 ? highWatermark : Math.min(unstable, highWatermark);
    return new LogView(
        segments.array(),
        segments.active().sizeInBytes(),
        lastAppendPosition,
        lastAppendOffset,
        start,
        highWatermark,
        Math.max(stable, start),
        end,
        cleanedUntil,
        truncations,
        segments.active().maxTimestamp(),
        epochs,
        latest);
  }
}
