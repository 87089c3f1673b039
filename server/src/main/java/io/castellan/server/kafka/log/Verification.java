package io.castellan.server.kafka.log;

import io.castellan.server.storage.StorageException;

/**
 * The CRC check of the batches between the recovery point and the {@link RecoveryMark}, which
 * recovery skipped. They were never fsynced, so a volume that was detached or restored from a
 * snapshot may have lost them without a reboot.
 *
 * <p>One background thread calls {@link #advance} until all are verified. A reader on any thread
 * that gets there first verifies the batches that it is about to return. A corrupt batch is
 * therefore never served, and startup does not wait for the check.
 */
public final class Verification {
  private static final int STEP_BYTES = 16 << 20;

  private final Segment segment;
  private final long fromOffset;
  private final long untilOffset;
  private volatile int from;
  private volatile int until;
  private volatile boolean damaged;

  /**
   * Creates a pending check.
   *
   * @param fromOffset the recovery point
   * @param endOffset the offset of the recovery mark
   * @param verifiedPosition the position of a batch at or before the recovery point
   * @param endPosition the position of the recovery mark
   */
  Verification(Segment segment, long fromOffset, long untilOffset, int from, int until) {
    this.segment = segment;
    this.fromOffset = fromOffset;
    this.untilOffset = untilOffset;
    this.from = from;
    this.until = until;
  }

  /** Returns the offset that the recovery point must not pass until the check is done. */
  long fromOffset() {
    return fromOffset;
  }

  /** Returns whether every batch has been checked and is valid. */
  boolean isDone() {
    return from >= until;
  }

  /** Returns whether a damaged batch was found, which {@link PartitionLog#repair} removes. */
  public boolean isDamaged() {
    return damaged;
  }

  /** Returns whether a read from this position may meet unchecked batches. */
  boolean isPendingAt(int position) {
    return position < until && !isDone();
  }

  /** Limits the check to a position before the segment is truncated there. */
  void truncateTo(int position) {
    until = Math.min(until, position);
  }

  /** Verifies the next chunk of batches. May block on disk. */
  public void advance() {
    if (!segment.retain()) {
      return; // the log is closed, or has dropped the segment
    }
    int end = until;
    try {
      int start = from;
      int wanted = (int) Math.min(end, (long) start + STEP_BYTES);
      from = validUntil(BatchCursor.ofRecovery(), start, wanted);
    } catch (StorageException failed) {
      if (until == end) {
        // otherwise the file was truncated during the read, and the next call retries
        throw failed;
      }
    } finally {
      segment.release();
    }
  }

  /**
   * Returns how many bytes of a read are verified and may be served.
   *
   * @param position the position of the read's first batch
   * @throws StorageException if the first batch is corrupt
   */
  int validBytes(int position, int bytes) {
    int start = Math.max(position, from);
    int wanted = Math.min(until, position + bytes);
    int reached = start >= wanted ? wanted : validUntil(BatchCursor.ofThread(), start, wanted);
    if (reached >= wanted) {
      return bytes;
    }
    if (reached == position) {
      throw StorageException.corrupt(
          segment.path(), position, "the batch is damaged and will be removed by a log repair");
    }
    return reached - position;
  }

  /**
   * Returns the end position of the valid batches, which is below {@code targetPosition} only if a
   * batch is corrupt.
   */
  private int validUntil(BatchCursor cursor, int start, int wanted) {
    cursor.over(segment.path(), segment.channel(), start, until);
    int reached =
        SegmentRepair.scanValid(cursor, segment.baseOffset(), untilOffset, wanted).position();
    if (reached < Math.min(wanted, until)) {
      damaged = true;
      segment.reportProblem();
    }
    return reached;
  }
}
