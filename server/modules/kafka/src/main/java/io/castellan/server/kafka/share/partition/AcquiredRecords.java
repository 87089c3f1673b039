package io.castellan.server.kafka.share.partition;

/**
 * A range of records acquired by a member.
 *
 * @param firstOffset inclusive
 * @param lastOffset inclusive
 * @param deliveryCount the number of deliveries, including this one
 */
public record AcquiredRecords(long firstOffset, long lastOffset, short deliveryCount) {
  /** Returns the number of offsets in the range. */
  public long count() {
    return lastOffset - firstOffset + 1;
  }
}
