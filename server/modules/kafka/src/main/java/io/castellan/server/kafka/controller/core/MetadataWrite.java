package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.TopicAssignment;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A write to the metadata store by the controller, fenced by its controller epoch. The result is
 * reported back to the controller unless noted otherwise.
 */
public sealed interface MetadataWrite {

  /**
   * Replaces a topic's assignment. The result goes to {@link
   * ControllerStateMachine#onTopicWritten}.
   *
   * @param version the expected data version of the topic's znode
   */
  record SetTopic(String topic, TopicAssignment assignment, int version) implements MetadataWrite {}

  /**
   * Creates the state znodes of new partitions. Each result goes to {@link
   * ControllerStateMachine#onStateWritten} or {@link ControllerStateMachine#onStateConflict}.
   *
   * @param states the states by partition index
   */
  record CreateStates(String topic, Map<Integer, PartitionState> states) implements MetadataWrite {}

  /**
   * Replaces a partition's state. The result is reported as for {@link CreateStates}.
   *
   * @param version the expected data version of the state znode
   */
  record SetState(TopicPartition topicPartition, PartitionState state, int version)
      implements MetadataWrite {}

  /**
   * Deletes a topic's znodes: first its assignment and partition states, then its config, then its
   * deletion request. The result goes to {@link ControllerStateMachine#onTopicDeleted}.
   *
   * @param partitions the partitions that may have znodes
   */
  record DeleteTopic(String topic, Set<Integer> partitions) implements MetadataWrite {}

  /**
   * Rewrites the reassignment znode with the unfinished reassignments, or deletes it if there are
   * none. No result is reported.
   */
  record SetReassignments(Map<TopicPartition, List<Integer>> targets) implements MetadataWrite {}

  /**
   * Deletes the preferred replica election znode, which signals to the tool that the elections are
   * done.
   */
  record RemoveElectionRequest() implements MetadataWrite {}

  /** Removes a topic's deletion request. No result is reported. */
  record RemoveDeleteRequest(String topic) implements MetadataWrite {}
}
