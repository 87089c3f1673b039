package io.castellan.server.kafka.log;

/**
 * A log's mutable offsets: start, end, high watermark and the position of the last append. Owned by
 * the partition's lane; readers see them through a {@link LogView}.
 */
final class PartitionLogOffsets {
  long logStartOffset;

  /**
   * The offset of the next record, counting appends that are queued but not yet written to the
   * segment file.
   */
  long logEndOffset;

  long highWatermark;

  /** The first dirty offset, or -1 if the log was never compacted. */
  long cleanerOffset = -1;

  /**
   * The number of truncations so far. Only truncations that removed records visible to readers are
   * counted.
   */
  int truncationCount;

  /**
   * The position in the active segment at which the last write starts. One write may combine
   * several appends.
   */
  int lastAppendPosition;

  /**
   * The first offset of the last write to the active segment, or -1 if there has been none since
   * the last roll or truncation.
   */
  long lastAppendOffset = -1;

  /** Creates the offsets of a loaded log, clamping the high watermark to the log's range. */
  PartitionLogOffsets(long logStartOffset, long logEndOffset, long highWatermark) {
    this.logStartOffset = logStartOffset;
    this.logEndOffset = logEndOffset;
    this.highWatermark = clamp(highWatermark);
  }

  /** Clamps an offset to the range from the log start offset to the log end offset. */
  long clamp(long offset) {
    return Math.max(logStartOffset, Math.min(offset, logEndOffset));
  }

  /**
   * Lowers the log end offset and increments the truncation count. Concurrent readers compare that
   * count to detect that the records they are reading may be gone.
   */
  void truncateTo(long offset) {
    truncationCount++;
    resetEndTo(offset);
  }

  /**
   * Sets the log end offset, and caps the log start offset, high watermark and cleaner offset at
   * it.
   */
  void resetEndTo(long offset) {
    logEndOffset = offset;
    cleanerOffset = Math.min(cleanerOffset, offset);
    logStartOffset = Math.min(logStartOffset, offset);
    highWatermark = Math.min(highWatermark, offset);
    lastAppendOffset = -1;
  }
}
