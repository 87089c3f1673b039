package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Sends a share group's requests to initialize or delete share partition state to the share
 * coordinators, with retries. Each request is first recorded in the group's log, so that a new
 * group coordinator can resend it after a failover. Owned by its group.
 */
final class ShareStateRequestSender {
  private static final int RETRY_MS = 1000;

  private final ShareGroup group;
  private final ShareGroupStateClient stateClient;

  /** The callbacks that wait for all share partition state to be deleted. */
  private final List<CoordinatorResult.CommitCallback> pendingDeletions = new ArrayList<>();

  /** The earliest time at which to retry the pending requests to the share coordinator. */
  private long nextAttemptMs;

  /**
   * The state epoch of the pending share partition initialization; 0 if there is none. Retries
   * reuse this epoch. If a retry had a higher epoch and arrived late, the share coordinator would
   * initialize the partition again and lose the consumers' progress.
   */
  private int initStateEpoch;

  /** Whether the last request to delete share partition state failed for at least one partition. */
  private boolean deleteFailed;

  /** The time from which a failed request fails the waiting group deletions. */
  private long deletionDeadlineMs;

  private int initFailures;

  ShareStateRequestSender(ShareGroup group, ShareGroupStateClient stateClient) {
    this.group = group;
    this.stateClient = stateClient;
  }

  private ShareStatePartitionMetadata stateMetadata() {
    return group.stateMetadata.get();
  }

  /** Returns the time at which {@link #sendPendingRequests} must next be called. */
  long wakeAtMs() {
    return stateMetadata().hasNoPendingChanges() ? Long.MAX_VALUE : nextAttemptMs;
  }

  /** Sends the pending initialize and delete requests, if they are due. */
  void sendPendingRequests(long nowMs, CoordinatorResult responses) {
    ShareStatePartitionMetadata stateMetadata = stateMetadata();
    if (stateMetadata.hasNoPendingChanges() || nowMs < nextAttemptMs) {
      return;
    }
    nextAttemptMs = nowMs + RETRY_MS;
    if (!stateMetadata.initializing().isEmpty()) {
      Map<TopicIdPartition, Long> offsets = new HashMap<>();
      for (TopicIdPartition partition :
          ShareStatePartitionMetadata.partitions(stateMetadata.initializing())) {
        // A partition added to a topic that the group already consumes starts at offset 0. Any
        // other partition gets start offset -1, which means that the group's auto offset reset
        // config applies.
        offsets.put(
            partition, stateMetadata.initialized().containsKey(partition.topicId()) ? 0L : -1L);
      }
      if (initStateEpoch == 0) {
        initStateEpoch = group.epoch();
      }
      int stateEpoch = initStateEpoch;
      responses.respond(
          partitions -> stateClient.initialize(group.id(), stateEpoch, partitions), offsets);
    }
    if (!stateMetadata.deleting().isEmpty()) {
      deleteFailed = false;
      responses.respond(
          partitions -> stateClient.delete(group.id(), partitions),
          ShareStatePartitionMetadata.partitions(stateMetadata.deleting()));
    }
  }

  /** Returns whether the pending initialization has this epoch. Other results are obsolete. */
  boolean isPending(int stateEpoch) {
    return stateEpoch == initStateEpoch;
  }

  /** Makes the next attempt due, with the group epoch as its state epoch. */
  void restartInitialization() {
    initStateEpoch = 0;
    nextAttemptMs = 0;
  }

  /**
   * Forgets a state epoch whose initialization is over, or whose group epoch was rolled back before
   * a request used it. Call only while the group's state is the committed one.
   */
  void dropUnusedEpoch() {
    if (stateMetadata().initializing().isEmpty() || initStateEpoch > group.epoch()) {
      initStateEpoch = 0;
      initFailures = 0;
    }
  }

  /**
   * Handles the result of initializing share partition state, and returns whether the group's
   * record of initialized partitions must be updated.
   */
  boolean onStateInitialized(Set<TopicIdPartition> partitions, long nowMs) {
    ShareStatePartitionMetadata after = stateMetadata().markInitialized(partitions);
    if (!after.initializing().isEmpty() && after.deleting().isEmpty()) {
      // The state topic is usually just being created. An early attempt must not repeat a deletion
      // that is in flight.
      nextAttemptMs =
          Math.min(nextAttemptMs, nowMs + ShareGroupStateClient.BACKOFF.delayMs(++initFailures));
    }
    return onProgress(after);
  }

  /**
   * Handles the result of deleting share partition state. Returns whether the group must update its
   * stored list of partitions that await deletion.
   */
  boolean onStateDeleted(Set<TopicIdPartition> partitions) {
    deleteFailed =
        !partitions.containsAll(ShareStatePartitionMetadata.partitions(stateMetadata().deleting()));
    return onProgress(stateMetadata().markDeleted(partitions));
  }

  private boolean onProgress(ShareStatePartitionMetadata after) {
    if (after.equals(stateMetadata())) {
      // The share coordinator's response changed nothing: no topic finished initialization or
      // deletion. The request will be sent again after the backoff.
      return false;
    }
    nextAttemptMs = 0;
    return true;
  }

  /**
   * Registers a callback to run once the group has no share partition state; see {@link
   * #checkPendingDeletions}.
   */
  void awaitDeletion(CoordinatorResult.CommitCallback callback, long nowMs) {
    if (pendingDeletions.isEmpty()) {
      deletionDeadlineMs = nowMs + ShareGroupStateClient.MAX_WAIT_MS;
    }
    pendingDeletions.add(callback);
  }

  /**
   * Responds to waiting requests to delete the group, once the deletion of its share partition
   * state has succeeded or failed. Must be called with no log write in flight.
   */
  void checkPendingDeletions(long nowMs, CoordinatorResult out) {
    if (pendingDeletions.isEmpty()) {
      return;
    }
    ShareStatePartitionMetadata stateMetadata = stateMetadata();
    if (!group.isEmpty()) {
      completeDeletions(ErrorCode.NON_EMPTY_GROUP, nowMs, out);
    } else if (stateMetadata.isEmpty()) {
      completeDeletions(ErrorCode.NONE, nowMs, out);
    } else if (stateMetadata.deleting().isEmpty()
        || (deleteFailed && nowMs >= deletionDeadlineMs)) {
      completeDeletions(ErrorCode.COORDINATOR_NOT_AVAILABLE, nowMs, out);
    }
  }

  /** Completes all waiting group deletions with the given result. */
  void completeDeletions(ErrorCode outcome, long nowMs, CoordinatorResult out) {
    List<CoordinatorResult.CommitCallback> callbacks = List.copyOf(pendingDeletions);
    pendingDeletions.clear();
    callbacks.forEach(callback -> callback.onCommitted(outcome, nowMs, out));
  }
}
