package io.castellan.server.kafka.group.share;

import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Map;
import java.util.Set;

/**
 * Initializes and deletes a share group's state in the share coordinators. Each result is reported
 * once, through {@link ShareGroup#onStateInitialized} or {@link ShareGroup#onStateDeleted}.
 */
public interface ShareGroupStateClient {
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
