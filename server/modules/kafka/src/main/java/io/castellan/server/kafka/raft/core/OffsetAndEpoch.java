package io.castellan.server.kafka.raft.core;

/**
 * The end of a log or snapshot: the offset after its last record, and that record's epoch. The
 * order is that of elections, in which the later epoch wins, and then the longer log.
 */
public record OffsetAndEpoch(long offset, int epoch) implements Comparable<OffsetAndEpoch> {
  /** The end of an empty log. */
  public static final OffsetAndEpoch ZERO = new OffsetAndEpoch(0, 0);

  @Override
  public int compareTo(OffsetAndEpoch other) {
    return epoch != other.epoch
        ? Integer.compare(epoch, other.epoch)
        : Long.compare(offset, other.offset);
  }
}
