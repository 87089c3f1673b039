package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.replica.FollowerSync;

/** The next action that the replica fetcher must take for a follower partition. */
public sealed interface FollowerTurn {
  /**
   * Send a request to the leader.
   *
   * @param step a {@link FollowerSync.Fetch} or {@link FollowerSync.AskEpochEnd}
   * @param logStartOffset the follower's log start offset
   */
  record Ask(FollowerSync.Step step, long logStartOffset) implements FollowerTurn {}

  /**
   * Retry after a backoff, for example because the disk is full or the fetched batches were
   * corrupt.
   */
  record Rest() implements FollowerTurn {}

  /** Stop fetching, because the leader epoch has changed or the disk has failed. */
  record End() implements FollowerTurn {}
}
