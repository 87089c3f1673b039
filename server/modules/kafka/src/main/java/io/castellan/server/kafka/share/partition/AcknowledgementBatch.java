package io.castellan.server.kafka.share.partition;

import java.util.Collections;
import java.util.List;

/**
 * A member's acknowledgement of a range of acquired records.
 *
 * @param firstOffset inclusive
 * @param lastOffset inclusive
 * @param types one acknowledge type per record, or a single type for the whole range
 */
public record AcknowledgementBatch(long firstOffset, long lastOffset, List<Byte> types) {
  /** The acknowledge type for an offset that has no record. */
  static final byte GAP = 0;

  /** The record was processed successfully. */
  static final byte ACCEPT = 1;

  /** The record is released for another delivery attempt. */
  static final byte RELEASE = 2;

  /** The record cannot be processed and must not be delivered again. */
  static final byte REJECT = 3;

  /** The member renews its acquisition lock (KIP-1222). */
  static final byte RENEW = 4;

  /**
   * Returns whether the acknowledgement batches are in offset order, do not overlap and have valid
   * acknowledge types.
   *
   * @param isRenewAck whether the request declares that it contains RENEW acknowledgements
   */
  public static boolean areValid(List<AcknowledgementBatch> batches, boolean isRenewAck) {
    long next = 0;
    for (AcknowledgementBatch batch : batches) {
      long count = batch.lastOffset - batch.firstOffset + 1;
      if (batch.firstOffset < next || count <= 0 || !batch.hasTypesFor(count, isRenewAck)) {
        return false;
      }
      next = batch.lastOffset + 1;
    }
    return true;
  }

  private boolean hasTypesFor(long count, boolean isRenewAck) {
    return (types.size() == 1 || types.size() == count)
        && types.stream().allMatch(type -> type >= GAP && type <= (isRenewAck ? RENEW : REJECT));
  }

  /** Returns whether the batch renews any acquisition lock. */
  public boolean renews() {
    return types.contains(RENEW);
  }

  /** Returns the number of records with an acknowledge type. */
  public long count(byte type) {
    return types.size() == 1
        ? (types.get(0) == type ? lastOffset - firstOffset + 1 : 0)
        : Collections.frequency(types, type);
  }

  /** Returns the acknowledge type of one offset. */
  byte typeAt(long offset) {
    return types.get(types.size() == 1 ? 0 : (int) (offset - firstOffset));
  }

  /**
   * Returns the last offset of the consecutive records, starting at {@code offset}, that have the
   * same acknowledge type.
   */
  long lastOffsetWithSameType(long offset) {
    if (types.size() == 1) {
      return lastOffset;
    }
    byte type = typeAt(offset);
    long last = offset;
    while (last < lastOffset && typeAt(last + 1) == type) {
      last++;
    }
    return last;
  }
}
