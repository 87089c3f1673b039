package io.castellan.server.kafka.log;

import io.castellan.server.storage.StorageException;

/**
 * The checksums that a recovery from a {@link RecoveryMark} has skipped: those of the batches
 * between the recovery point and the mark. They were never flushed, so a volume that was detached
 * or restored from a snapshot may have lost them without a reboot.
 *
 * <p>One background thread calls {@link #advance} until all are checked. A reader, on any thread,
 * that gets there first checks the batches it is about to return. So a damaged batch is never
 * served, and the start does not wait.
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
   * @param fromOffset the recovery point
   * @param untilOffset the offset of the mark
   * @param from the position of a batch at or before the recovery point
   * @param until the position of the mark
   */
  Verification(Segment segment, long fromOffset, long untilOffset, int from, int until) {
    this.segment = segment;
    this.fromOffset = fromOffset;
    this.untilOffset = untilOffset;
    this.from = from;
    this.until = until;
  }

  /** The recovery point must not pass this offset while batches are unchecked. */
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

  /** The segment is about to be truncated. */
  void truncateTo(int position) {
    until = Math.min(until, position);
  }

  /** Checks some more batches. May wait for the disk. */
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
      if (until
          == end) { // else a follower truncated the file during the read; the step is repeated
        throw failed;
      }
    } finally {
      segment.release();
    }
  }

  /**
   * Returns how many of the bytes that a reader has found may be served.
   *
   * @param position of a batch
   * @throws StorageException if that batch is damaged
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
          segment.path(), position, "damaged batch, about to be removed");
    }
    return reached - position;
  }

  /** Returns the end of the valid batches, which is before {@code wanted} only at a damaged one. */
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
