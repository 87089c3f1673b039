package io.castellan.server.kafka.replication.core;

/** The state of a follower's log that determines where it must truncate. */
public interface FollowerLogOffsetsProvider {
  /** Returns the log start offset. */
  long logStartOffset();

  /** Returns the log end offset. */
  long logEndOffset();

  /** Returns the follower's high watermark. */
  long highWatermark();

  /**
   * Returns the log's latest leader epoch, or {@link LeaderEpochEndOffset#UNDEFINED_EPOCH} if there
   * is none.
   */
  int latestEpoch();

  /** Returns the end offset of a leader epoch in this log. */
  LeaderEpochEndOffset endOffsetForEpoch(int epoch);
}
