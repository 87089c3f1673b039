package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Handles requested leader elections and detects leader imbalance. Part of the {@link
 * ControllerStateMachine}.
 */
public final class LeaderElectionManager {
  private static final int PERCENT = 100;

  private final ControllerContext context;
  private final PartitionStateMachine partitionStateMachine;

  LeaderElectionManager(ControllerContext context, PartitionStateMachine partitionStateMachine) {
    this.context = context;
    this.partitionStateMachine = partitionStateMachine;
  }

  void elect(
      ElectionType type, Collection<TopicPartition> partitions, ControllerEventSideEffects output) {
    for (TopicPartition topicPartition : partitions) {
      ControllerTopicState topic = context.topics.get(topicPartition.topic());
      ControllerPartitionState partition = context.find(topicPartition);
      if (topic != null && partition != null && isNeeded(type, partition)) {
        partition.requestedElection = type;
        partitionStateMachine.reconcile(topic, List.of(partition), output);
      }
    }
  }

  /**
   * Returns whether a requested leader election is needed. A preferred election is needed if the
   * preferred replica is not the leader. An unclean election is needed if there is no leader.
   */
  private static boolean isNeeded(ElectionType type, ControllerPartitionState partition) {
    PartitionState state = partition.state;
    return state != null
        && switch (type) {
          case PREFERRED -> state.leader() != partition.assignment.replicas().get(0);
          case UNCLEAN -> state.leader() == PartitionImage.NO_LEADER;
        };
  }

  /**
   * Returns the status of a requested leader election for a partition, as an error code. May be
   * called before or after the election.
   *
   * @return {@code ELECTION_NOT_NEEDED} if the partition has the desired leader, so after the
   *     election this code means success
   */
  public ErrorCode electionStatus(ElectionType type, TopicPartition topicPartition) {
    ControllerPartitionState partition = context.find(topicPartition);
    if (partition == null || context.topicsToDelete.contains(topicPartition.topic())) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (!isNeeded(type, partition)) {
      return partition.state == null
          ? ErrorCode.LEADER_NOT_AVAILABLE
          : ErrorCode.ELECTION_NOT_NEEDED;
    }
    return type == ElectionType.PREFERRED
        ? ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE
        : ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE;
  }

  /**
   * Returns all partitions that need an election of the given type. A preferred election is needed
   * if the preferred replica is not the leader. An unclean election is needed if there is no
   * leader.
   */
  public List<TopicPartition> partitionsNeedingElection(ElectionType type) {
    return partitions(partition -> isNeeded(type, partition));
  }

  /**
   * Returns the partitions that could move back to their preferred leader, for brokers whose leader
   * imbalance exceeds the threshold.
   *
   * @param percentage the allowed imbalance per broker
   */
  public List<TopicPartition> imbalancedPartitions(int percentage) {
    Map<Integer, Integer> preferredCounts = new HashMap<>();
    Map<Integer, List<TopicPartition>> notLedByPreferred = new HashMap<>();
    for (ControllerTopicState topic : context.topics.values()) {
      if (!context.isActive(topic)) {
        continue;
      }
      for (ControllerPartitionState partition : topic.partitions.values()) {
        int preferredLeader = partition.assignment.replicas().get(0);
        preferredCounts.merge(preferredLeader, 1, Integer::sum);
        if (!partition.isLedBy(preferredLeader)) {
          notLedByPreferred
              .computeIfAbsent(preferredLeader, id -> new ArrayList<>())
              .add(partition.topicPartition);
        }
      }
    }
    List<TopicPartition> imbalanced = new ArrayList<>();
    notLedByPreferred.forEach((broker, partitions) -> {
      int total = preferredCounts.getOrDefault(broker, 1);
      if (partitions.size() * PERCENT > percentage * total) {
        partitions.stream()
            .filter(partition -> canLead(broker, partition))
            .forEach(imbalanced::add);
      }
    });
    return imbalanced;
  }

  private boolean canLead(int broker, TopicPartition topicPartition) {
    ControllerPartitionState partition = context.find(topicPartition);
    return partition != null
        && partition.state != null
        && partition.state.isr().contains(broker)
        && !partition.assignment.isBeingReassigned()
        && context.isOnline(broker, topicPartition)
        && context.isNotShuttingDown(broker);
  }

  List<TopicPartition> partitionsLedBy(int broker) {
    return partitions(
        partition -> partition.isLedBy(broker) && partition.assignment.replicas().size() > 1);
  }

  List<TopicPartition> partitionsWithPendingWrite(int broker) {
    return partitions(partition ->
        partition.pendingState != null && partition.assignment.replicas().contains(broker));
  }

  private List<TopicPartition> partitions(Predicate<ControllerPartitionState> filter) {
    return context.topics.values().stream()
        .filter(topic -> !context.topicsToDelete.contains(topic.name))
        .flatMap(topic -> topic.partitions.values().stream())
        .filter(filter)
        .map(partition -> partition.topicPartition)
        .toList();
  }
}
