package io.castellan.server.kafka.replication.core;

/** The leader's view of one follower's replication progress. */
final class FollowerReplicaState {
  private static final long UNKNOWN = -1;

  /**
   * The timestamp used for an event that has not happened yet. It is earlier than any value that
   * the clock can return.
   */
  private static final long NEVER = Long.MIN_VALUE / 2;

  private final int brokerId;
  private long logEndOffset = UNKNOWN;
  private long logStartOffset = UNKNOWN;
  private long brokerEpoch = UNKNOWN;
  private long lastCaughtUpMs = NEVER;
  private long lastFetchMs = NEVER;
  private long leaderEndOffsetAtLastFetch = UNKNOWN;
  private boolean isrJoinRejected;

  FollowerReplicaState(int brokerId) {
    this.brokerId = brokerId;
  }

  int brokerId() {
    return brokerId;
  }

  /** Returns the follower's log end offset, or -1 before its first fetch. */
  long logEndOffset() {
    return logEndOffset;
  }

  /** Returns the follower's log start offset, or -1 if it has not reported one. */
  long logStartOffset() {
    return logStartOffset;
  }

  /** Returns the broker epoch from the follower's last fetch, or -1 if it has not reported one. */
  long brokerEpoch() {
    return brokerEpoch;
  }

  /**
   * Resets the leader's view of this follower for a new leader epoch.
   *
   * @param newLeader whether another broker may have been leader since the previous epoch; if so,
   *     the follower's known offsets are discarded
   * @param inIsr whether the follower is in the ISR; if so, it counts as caught up now and has
   *     {@code replica.lag.time.max.ms} to fetch
   */
  void resetForLeaderEpoch(boolean newLeader, boolean inIsr, long leaderEndOffset, long nowMs) {
    isrJoinRejected = false;
    lastCaughtUpMs = inIsr ? nowMs : NEVER;
    if (newLeader) {
      logEndOffset = UNKNOWN;
      logStartOffset = UNKNOWN;
      brokerEpoch = UNKNOWN;
      leaderEndOffsetAtLastFetch = UNKNOWN;
      lastFetchMs = NEVER;
    } else {
      leaderEndOffsetAtLastFetch = leaderEndOffset;
      lastFetchMs = inIsr ? nowMs : NEVER;
    }
  }

  /** Returns true if the controller rejected the last proposal to add this follower to the ISR. */
  boolean isIsrJoinRejected() {
    return isrJoinRejected;
  }

  void onIsrJoinRejected() {
    isrJoinRejected = true;
  }

  /** Records a new proposal to add this follower to the ISR. */
  void onIsrJoinProposed() {
    isrJoinRejected = false;
  }

  /**
   * Records a follower's fetch. If the fetch offset is at the leader's log end offset, the follower
   * is caught up now. If it has only reached the log end offset that the leader had at the previous
   * fetch, the follower was caught up at the time of that fetch. Without the second rule, a
   * follower would never count as caught up under continuous appends.
   */
  void onFetch(
      long fetchOffset, long startOffset, long fetchBrokerEpoch, long leaderEndOffset, long nowMs) {
    if (fetchOffset >= leaderEndOffset) {
      lastCaughtUpMs = Math.max(lastCaughtUpMs, nowMs);
    } else if (leaderEndOffsetAtLastFetch != UNKNOWN && fetchOffset >= leaderEndOffsetAtLastFetch) {
      lastCaughtUpMs = Math.max(lastCaughtUpMs, lastFetchMs);
    }
    logEndOffset = fetchOffset;
    logStartOffset = startOffset;
    brokerEpoch = fetchBrokerEpoch;
    leaderEndOffsetAtLastFetch = leaderEndOffset;
    lastFetchMs = nowMs;
  }

  /**
   * Records that the follower was caught up at the time of its last Fetch request. The leader did
   * not process this partition in that request, because the partition had not changed.
   */
  void onCaughtUpWhileParked(long fetchTimeMs) {
    lastCaughtUpMs = Math.max(lastCaughtUpMs, fetchTimeMs);
    lastFetchMs = Math.max(lastFetchMs, fetchTimeMs);
  }

  boolean hasFetchedSince(long timeMs) {
    return lastFetchMs >= timeMs;
  }

  boolean isCaughtUp(long leaderEndOffset, long nowMs, long maxLagMs) {
    return logEndOffset == leaderEndOffset || nowMs - lastCaughtUpMs <= maxLagMs;
  }
}
