package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.storage.StorageException;

/** Finds when a producer's previous transaction ended in a log. Blocks on disk I/O. */
public final class TxnMarkerSearch {
  /** The result if the producer has never had a marker in this log. */
  public static final long NONE = Long.MIN_VALUE;

  /** The result if the marker may have been deleted, was not reached, or has no timestamp. */
  public static final long UNKNOWN = RecordBatch.NO_TIMESTAMP;

  private static final int FIRST_WINDOW = 64;

  private TxnMarkerSearch() {}

  /**
   * Returns the timestamp of the producer's last marker before an offset. Batches can only be read
   * forwards, so the search goes back in windows of growing size.
   *
   * @param maxOffsets how far back to search
   */
  public static long lastBefore(LogView view, long producerId, long offset, long maxOffsets) {
    long start = Math.max(view.segments()[0].baseOffset(), offset - maxOffsets);
    long until = offset;
    for (long window = FIRST_WINDOW; until > start; window *= 4) {
      long from = Math.max(start, until - window);
      long found = NONE;
      for (int i = view.floorIndex(until - 1); found == NONE && i >= view.floorIndex(from); i--) {
        found = lastIn(view, view.segments()[i], producerId, from, until);
      }
      if (found != NONE) {
        return found;
      }
      until = from;
    }
    return start == 0 && view.cleanerOffset() <= 0 ? NONE : UNKNOWN;
  }

  private static long lastIn(
      LogView view, LogSegment segment, long producerId, long from, long until) {
    if (!segment.retain()) {
      return UNKNOWN;
    }
    try {
      long found = NONE;
      SegmentBatchHeaderCursor cursor = segment.find(from, view.visibleBytes(segment));
      while (cursor != null && cursor.baseOffset() < until) {
        if (cursor.isControlBatch() && cursor.batch().producerId() == producerId) {
          found = cursor.maxTimestamp();
        }
        cursor = cursor.next() ? cursor : null;
      }
      return found;
    } catch (InvalidRecordException | StorageException e) {
      return UNKNOWN;
    } finally {
      segment.release();
    }
  }
}
