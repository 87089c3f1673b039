package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine;
import java.util.concurrent.CompletableFuture;

/** The next action that the replica fetcher must take for a follower partition. */
public sealed interface NextReplicaFetcherStep {
  /**
   * The fetcher must send a request to the leader.
   *
   * @param step a {@link FollowerFetchStateMachine.Fetch}, or a step that looks up an offset
   * @param logStartOffset the follower's log start offset
   */
  record SendRequest(FollowerFetchStateMachine.Step step, long logStartOffset)
      implements NextReplicaFetcherStep {}

  /**
   * The fetcher must retry after a backoff, for example because the disk is full or the fetched
   * batches were corrupt.
   */
  record BackOff() implements NextReplicaFetcherStep {}

  /** The fetcher must leave the partition out until a download from tiered storage has ended. */
  record Await(CompletableFuture<?> download) implements NextReplicaFetcherStep {}

  /**
   * The fetcher must stop fetching the partition, because the leader epoch has changed or the disk
   * has failed.
   */
  record Stop() implements NextReplicaFetcherStep {}
}
