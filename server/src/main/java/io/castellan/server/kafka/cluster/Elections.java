package io.castellan.server.kafka.cluster;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Handles requested leader elections and detects leader imbalance. Part of the {@link Controller}.
 */
public final class Elections {
  private static final int PERCENT = 100;

  private final ClusterState cluster;
  private final PartitionStates states;

  Elections(ClusterState cluster, PartitionStates states) {
    this.cluster = cluster;
    this.states = states;
  }

  void hold(ElectionType type, Collection<TopicPartition> partitions, ControllerOutput output) {
    for (TopicPartition topicPartition : partitions) {
      TopicEntry topic = cluster.topics.get(topicPartition.topic());
      PartitionEntry partition = cluster.find(topicPartition);
      if (topic != null && partition != null && isNeeded(type, partition)) {
        partition.wish = type;
        states.settle(topic, List.of(partition), output);
      }
    }
  }

  /** Returns whether the current leader does not already satisfy this type of election. */
  private static boolean isNeeded(ElectionType type, PartitionEntry partition) {
    PartitionStateZnode state = partition.state;
    return state != null
        && switch (type) {
          case PREFERRED -> state.leader() != partition.assignment.replicas().get(0);
          case UNCLEAN -> state.leader() == PartitionImage.NO_LEADER;
        };
  }

  /**
   * Returns the status of an election, before or after it is run.
   *
   * @return {@code ELECTION_NOT_NEEDED} if the desired leader is in place; after an election,
   *     clients get {@code NONE} for it
   */
  public ErrorCode judge(ElectionType type, TopicPartition topicPartition) {
    PartitionEntry partition = cluster.find(topicPartition);
    if (partition == null || cluster.deleteRequests.contains(topicPartition.topic())) {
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

  /** Returns all partitions whose current leader does not satisfy this type of election. */
  public List<TopicPartition> needed(ElectionType type) {
    return partitions(partition -> isNeeded(type, partition));
  }

  /**
   * Returns the partitions that could move back to their preferred leader, for brokers whose leader
   * imbalance exceeds the threshold.
   *
   * @param percentage the allowed imbalance per broker
   */
  public List<TopicPartition> unbalanced(int percentage) {
    Map<Integer, Integer> preferred = new HashMap<>();
    Map<Integer, List<TopicPartition>> elsewhere = new HashMap<>();
    for (TopicEntry topic : cluster.topics.values()) {
      if (!cluster.isRunning(topic)) {
        continue;
      }
      for (PartitionEntry partition : topic.partitions.values()) {
        int first = partition.assignment.replicas().get(0);
        preferred.merge(first, 1, Integer::sum);
        if (!partition.isLedBy(first)) {
          elsewhere.computeIfAbsent(first, id -> new ArrayList<>()).add(partition.topicPartition);
        }
      }
    }
    List<TopicPartition> unbalanced = new ArrayList<>();
    elsewhere.forEach(
        (broker, partitions) -> {
          int all = preferred.getOrDefault(broker, 1);
          if (partitions.size() * PERCENT > percentage * all) {
            partitions.stream()
                .filter(partition -> canLead(broker, partition))
                .forEach(unbalanced::add);
          }
        });
    return unbalanced;
  }

  private boolean canLead(int broker, TopicPartition topicPartition) {
    PartitionEntry partition = cluster.find(topicPartition);
    return partition != null
        && partition.state != null
        && partition.state.isr().contains(broker)
        && !partition.assignment.isBeingReassigned()
        && cluster.isOnline(broker, topicPartition)
        && cluster.isStaying(broker);
  }

  List<TopicPartition> ledBy(int broker) {
    return partitions(
        partition -> partition.isLedBy(broker) && partition.assignment.replicas().size() > 1);
  }

  List<TopicPartition> unsettledOf(int broker) {
    return partitions(
        partition -> partition.wanted != null && partition.assignment.replicas().contains(broker));
  }

  private List<TopicPartition> partitions(Predicate<PartitionEntry> which) {
    return cluster.topics.values().stream()
        .filter(topic -> !cluster.deleteRequests.contains(topic.name))
        .flatMap(topic -> topic.partitions.values().stream())
        .filter(which)
        .map(partition -> partition.topicPartition)
        .toList();
  }
}
