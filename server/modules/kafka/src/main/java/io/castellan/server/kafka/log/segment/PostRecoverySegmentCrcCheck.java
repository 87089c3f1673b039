package io.castellan.server.kafka.log.segment;

import io.castellan.server.storage.StorageException;

/**
 * Verifies in the background the CRCs of the batches that crash recovery skipped. These are the
 * batches between the recovery point and the offset saved in {@code RecoveryMark}. They were never
 * fsynced, so they can be lost even without a reboot, for example if the volume was detached or
 * restored from a snapshot.
 *
 * <p>One background thread calls {@link #verifyNextChunk} until all batches are verified. A reader
 * that reaches unverified batches first verifies them itself before returning them. A corrupt batch
 * is therefore never served, and startup does not wait for the check.
 */
public final class PostRecoverySegmentCrcCheck {
  private static final int CHUNK_BYTES = 16 << 20;

  private final LogSegment segment;
  private final long fromOffset;
  private final long endOffset;
  private volatile int verifiedPosition;
  private volatile int endPosition;
  private volatile boolean damaged;

  /**
   * Creates a CRC check of the batches that crash recovery skipped.
   *
   * @param fromOffset the log's recovery point
   * @param endOffset the offset after the skipped batches, at which recovery started to scan
   * @param verifiedPosition the file position at which to start checking: that of a batch at or
   *     before the recovery point
   * @param endPosition the file position of {@code endOffset}
   */
  PostRecoverySegmentCrcCheck(
      LogSegment segment, long fromOffset, long endOffset, int verifiedPosition, int endPosition) {
    this.segment = segment;
    this.fromOffset = fromOffset;
    this.endOffset = endOffset;
    this.verifiedPosition = verifiedPosition;
    this.endPosition = endPosition;
  }

  /**
   * Returns the offset at which this CRC check starts. The recovery point must not advance past it
   * until the check is done.
   */
  public long fromOffset() {
    return fromOffset;
  }

  /**
   * Returns whether the background CRC check has reached the end of its range without finding a
   * corrupt batch.
   */
  boolean isDone() {
    return verifiedPosition >= endPosition;
  }

  /** Returns whether a damaged batch was found, which {@code PartitionLog.repair} removes. */
  public boolean isDamaged() {
    return damaged;
  }

  /**
   * Returns whether a read from this file position may reach batches whose CRC has not been
   * verified yet.
   */
  public boolean isPendingAt(int position) {
    return position < endPosition && !isDone();
  }

  /**
   * Ends the CRC check at the given file position. Call this before truncating the segment at that
   * position.
   */
  void truncateTo(int position) {
    endPosition = Math.min(endPosition, position);
  }

  /** Verifies the CRCs of the segment's next unverified batches. May block on disk. */
  public void verifyNextChunk() {
    if (!segment.retain()) {
      // There is nothing to verify, because the log is closed or no longer contains this segment.
      return;
    }
    int end = endPosition;
    try {
      int start = verifiedPosition;
      int targetPosition = (int) Math.min(end, (long) start + CHUNK_BYTES);
      verifiedPosition =
          endOfValidBatches(
              SegmentBatchHeaderCursor.threadLocalForRecovery(), start, targetPosition);
    } catch (StorageException e) {
      if (endPosition == end) {
        // Rethrow unless the segment was truncated during the read. A read that fails because of a
        // concurrent truncation is harmless, and the next call repeats it.
        throw e;
      }
    } finally {
      segment.release();
    }
  }

  /**
   * Verifies the CRCs of the batches in a byte range that is about to be read, and returns how many
   * bytes from its start may be served.
   *
   * @param position the file position of the first batch in the range
   * @throws StorageException if the first batch is corrupt
   */
  public int validBytes(int position, int bytes) {
    int start = Math.max(position, verifiedPosition);
    int targetPosition = Math.min(endPosition, position + bytes);
    int reached =
        start >= targetPosition
            ? targetPosition
            : endOfValidBatches(SegmentBatchHeaderCursor.threadLocal(), start, targetPosition);
    if (reached >= targetPosition) {
      return bytes;
    }
    if (reached == position) {
      throw StorageException.corrupt(
          segment.path(), position, "the batch is damaged and will be removed by a log repair");
    }
    return reached - position;
  }

  /**
   * Returns the file position at which the valid batches end. It is below {@code targetPosition}
   * only if a batch is corrupt.
   */
  private int endOfValidBatches(SegmentBatchHeaderCursor cursor, int start, int targetPosition) {
    cursor.reset(segment.path(), segment.channel(), start, endPosition);
    int reached =
        LogSegmentRepairer.scanValid(cursor, segment.baseOffset(), endOffset, targetPosition)
            .position();
    if (reached < Math.min(targetPosition, endPosition)) {
      damaged = true;
      segment.requestRepair();
    }
    return reached;
  }
}
