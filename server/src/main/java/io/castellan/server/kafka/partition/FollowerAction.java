package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.replication.core.FollowerSyncState;

/** The next action that the replica fetcher must take for a follower partition. */
public sealed interface FollowerAction {
  /**
   * Send a request to the leader.
   *
   * @param step a {@link FollowerSyncState.Fetch} or {@link FollowerSyncState.FetchEpochEndOffset}
   * @param logStartOffset the follower's log start offset
   */
  record SendRequest(FollowerSyncState.Step step, long logStartOffset) implements FollowerAction {}

  /**
   * Retry after a backoff, for example because the disk is full or the fetched batches were
   * corrupt.
   */
  record BackOff() implements FollowerAction {}

  /** Stop fetching, because the leader epoch has changed or the disk has failed. */
  record Stop() implements FollowerAction {}
}
