package io.castellan.server.kafka.replication.core;

/**
 * The end offset of a leader epoch in a log (KIP-101, KIP-279).
 *
 * @param epoch the largest known epoch at or below the requested one, or {@link #UNDEFINED_EPOCH}
 * @param endOffset the start offset of the next larger epoch or the log end offset; {@link
 *     #UNDEFINED_OFFSET} if unknown
 */
public record LeaderEpochEndOffset(int epoch, long endOffset) {
  /** Denotes an unknown leader epoch. */
  public static final int UNDEFINED_EPOCH = -1;

  /** Denotes an unknown offset. */
  public static final long UNDEFINED_OFFSET = -1;

  /** The OffsetForLeaderEpoch result for a leader epoch that is unknown. */
  public static final LeaderEpochEndOffset UNDEFINED =
      new LeaderEpochEndOffset(UNDEFINED_EPOCH, UNDEFINED_OFFSET);
}
