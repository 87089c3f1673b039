package io.castellan.server.kafka.group.share;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Map;
import java.util.Set;

/**
 * Initializes and deletes a share group's state in the share coordinators. Each result is reported
 * once, through {@link ShareGroup#onStateInitialized} or {@link ShareGroup#onStateDeleted}.
 */
public interface ShareGroupStateClient {
  /**
   * How long an admin's request waits for share coordinators that are starting or moving. It is
   * well below the clients' request timeouts.
   */
  int MAX_WAIT_MS = 5_000;

  /** The pauses between attempts to reach such a coordinator. */
  RetryBackoff BACKOFF = new RetryBackoff(50, 1_000);

  /**
   * The result of {@link #initialize}.
   *
   * @param stateEpoch the epoch of the request
   * @param partitions those that have state of that epoch or a higher one
   * @param highestEpoch the highest state epoch among them
   */
  record InitResult(int stateEpoch, Set<TopicIdPartition> partitions, int highestEpoch) {}

  /**
   * Initializes the state of share partitions.
   *
   * @param stateEpoch increases each time a partition is initialized again
   * @param startOffsets the start offset by partition; -1 to use the group's auto offset reset
   *     config
   */
  void initialize(String groupId, int stateEpoch, Map<TopicIdPartition, Long> startOffsets);

  /** Deletes the state of share partitions, because the group or the topic is being deleted. */
  void delete(String groupId, Set<TopicIdPartition> partitions);
}
