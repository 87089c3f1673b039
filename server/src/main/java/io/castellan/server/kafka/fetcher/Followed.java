package io.castellan.server.kafka.fetcher;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.partition.FollowerProxy;
import io.castellan.server.kafka.partition.FollowerTurn;
import io.castellan.server.kafka.replica.FollowerSync;
import org.jspecify.annotations.Nullable;

/**
 * A replica fetcher's state for one partition, including the next request to send for it. Owned by
 * the fetcher's event loop.
 */
final class Followed {
  private static final long UNKNOWN = -1;

  private final FollowerProxy partition;
  private FollowerTurn.@Nullable Ask ask;
  private int firstFetch;
  private boolean outOfRange;
  private long leaderEnd = UNKNOWN;
  private ErrorCode lastError = ErrorCode.NONE;

  Followed(FollowerProxy partition) {
    this.partition = partition;
  }

  FollowerProxy partition() {
    return partition;
  }

  /**
   * Returns the request to send to the leader, or null while the partition is processing a response
   * or backing off.
   */
  FollowerTurn.@Nullable Ask ask() {
    return ask;
  }

  /**
   * Sets the next request to send for this partition.
   *
   * @param fetch the sequence number of the first Fetch that can include it
   */
  void wants(FollowerTurn.Ask next, int fetch) {
    wantsNothing();
    ask = next;
    firstFetch = fetch;
  }

  /** Clears the request while the partition processes a response or backs off. */
  void wantsNothing() {
    ask = null;
    outOfRange = false;
    leaderEnd = UNKNOWN;
  }

  /**
   * Returns true if the Fetch with this sequence number carried the partition's current request.
   */
  boolean isAskedBy(int fetch) {
    return fetch() != null && firstFetch <= fetch;
  }

  /** Records the leader's error code. Returns true if it differs from the previous one. */
  boolean onError(ErrorCode error) {
    boolean news = error != lastError;
    lastError = error;
    return news;
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE: the leader's log end and start offsets must be listed before
   * fetching resumes.
   */
  void onOutOfRange() {
    outOfRange = true;
  }

  boolean isOutOfRange() {
    return outOfRange && ask != null;
  }

  /**
   * Returns the leader's log end offset, listed after OFFSET_OUT_OF_RANGE, or -1 until it is known.
   */
  long leaderEnd() {
    return leaderEnd;
  }

  void onLeaderEnd(long offset) {
    leaderEnd = offset;
  }

  /** Returns the pending fetch, or null if the partition needs another kind of request first. */
  FollowerSync.@Nullable Fetch fetch() {
    return !outOfRange && ask != null && ask.step() instanceof FollowerSync.Fetch fetch
        ? fetch
        : null;
  }

  /** Returns the pending OffsetForLeaderEpoch lookup, or null if there is none. */
  FollowerSync.@Nullable AskEpochEnd epochEnd() {
    return ask != null && ask.step() instanceof FollowerSync.AskEpochEnd end ? end : null;
  }
}
