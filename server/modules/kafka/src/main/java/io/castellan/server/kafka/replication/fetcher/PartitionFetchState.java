package io.castellan.server.kafka.replication.fetcher;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.partition.FollowerHandle;
import io.castellan.server.kafka.partition.NextReplicaFetcherStep;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine;
import io.castellan.server.kafkaclient.TopicCalls;
import org.jspecify.annotations.Nullable;

/**
 * A replica fetcher's state for one partition, including the next request to send for it. Owned by
 * the fetcher's event loop.
 */
final class PartitionFetchState {
  private static final long UNKNOWN = -1;

  private final FollowerHandle partition;
  private NextReplicaFetcherStep.@Nullable SendRequest pendingRequest;
  private int firstFetchNumber;
  private boolean outOfRange;
  private long leaderEndOffset = UNKNOWN;
  private ErrorCode lastError = ErrorCode.NONE;

  PartitionFetchState(FollowerHandle partition) {
    this.partition = partition;
  }

  FollowerHandle partition() {
    return partition;
  }

  /**
   * Returns the request to send to the leader, or null while the partition is processing a response
   * or backing off.
   */
  NextReplicaFetcherStep.@Nullable SendRequest pendingRequest() {
    return pendingRequest;
  }

  /**
   * Sets the next request to send to the leader for this partition.
   *
   * @param fetchNumber the sequence number of the first Fetch request that can include the
   *     partition
   */
  void setPendingRequest(NextReplicaFetcherStep.SendRequest next, int fetchNumber) {
    clearPendingRequest();
    pendingRequest = next;
    firstFetchNumber = fetchNumber;
  }

  /**
   * Clears the partition's pending request to the leader, so that none is sent while the partition
   * processes a response or backs off.
   */
  void clearPendingRequest() {
    pendingRequest = null;
    outOfRange = false;
    leaderEndOffset = UNKNOWN;
  }

  /**
   * Returns true if the Fetch request with this sequence number included the partition's current
   * fetch offset, rather than an outdated one.
   */
  boolean isIncludedIn(int fetchNumber) {
    return pendingFetch() != null && firstFetchNumber <= fetchNumber;
  }

  /**
   * Records the error code that the leader returned for this partition. Returns true if it differs
   * from the previous error code.
   */
  boolean onError(ErrorCode error) {
    boolean changed = error != lastError;
    lastError = error;
    return changed;
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE: the leader's log end and start offsets must be requested with
   * ListOffsets before fetching resumes.
   */
  void onOutOfRange() {
    outOfRange = true;
  }

  boolean isOutOfRange() {
    return outOfRange && pendingRequest != null;
  }

  /**
   * Returns the leader's log end offset from the ListOffsets request that follows
   * OFFSET_OUT_OF_RANGE, or -1 until it is known.
   */
  long leaderEndOffset() {
    return leaderEndOffset;
  }

  void setLeaderEndOffset(long offset) {
    leaderEndOffset = offset;
  }

  boolean asksForLogStart() {
    return pendingRequest != null
        && pendingRequest.step() instanceof FollowerFetchStateMachine.FetchLogStart;
  }

  /** Returns the pending fetch, or null if the partition needs another kind of request first. */
  FollowerFetchStateMachine.@Nullable Fetch pendingFetch() {
    return !outOfRange
            && pendingRequest != null
            && pendingRequest.step() instanceof FollowerFetchStateMachine.Fetch fetch
        ? fetch
        : null;
  }

  /** Returns the pending OffsetForLeaderEpoch lookup, or null if there is none. */
  FollowerFetchStateMachine.@Nullable FetchEpochEndOffset pendingEpochLookup() {
    return pendingRequest != null
            && pendingRequest.step() instanceof FollowerFetchStateMachine.FetchEpochEndOffset lookup
        ? lookup
        : null;
  }

  /** Returns the ListOffsets timestamp with which to find the leader's local start, or 0. */
  long localStartTimestamp() {
    if (pendingRequest != null
        && pendingRequest.step() instanceof FollowerFetchStateMachine.FetchLocalStart lookup) {
      return lookup.skipsUploaded() ? TopicCalls.LATEST_TIERED : TopicCalls.EARLIEST_LOCAL;
    }
    return 0;
  }
}
