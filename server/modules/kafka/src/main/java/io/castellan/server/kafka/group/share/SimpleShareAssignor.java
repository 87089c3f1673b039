package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The assignor for share groups. Every partition gets a member and every member gets a partition;
 * with more members than partitions, partitions are shared. Sticky as far as balance allows, and
 * deterministic.
 */
final class SimpleShareAssignor {
  private final Map<String, Set<Uuid>> subscriptions;
  private final Map<String, Set<TopicIdPartition>> assignments = new TreeMap<>();
  private final Map<TopicIdPartition, Integer> memberCounts = new HashMap<>();

  private SimpleShareAssignor(Map<String, Set<Uuid>> subscriptions) {
    this.subscriptions = new TreeMap<>(subscriptions);
    subscriptions.keySet().forEach(memberId -> assignments.put(memberId, new HashSet<>()));
  }

  /**
   * Computes the target assignment by member id.
   *
   * @param subscriptions the subscribed topics of each member
   * @param previous the previous target assignment
   * @param partitions all assignable partitions
   */
  static Map<String, Set<TopicIdPartition>> computeAssignment(
      Map<String, Set<Uuid>> subscriptions,
      Map<String, Set<TopicIdPartition>> previous,
      Set<TopicIdPartition> partitions) {
    SimpleShareAssignor assignor = new SimpleShareAssignor(subscriptions);
    Map<Uuid, List<TopicIdPartition>> topics = new TreeMap<>();
    for (TopicIdPartition partition : new TreeSet<>(partitions)) {
      topics.computeIfAbsent(partition.topicId(), id -> new ArrayList<>()).add(partition);
    }
    topics.forEach((topic, topicPartitions) -> assignor.assign(topic, topicPartitions, previous));
    assignor.assignIdleMembers(topics);
    return assignor.assignments;
  }

  private void assign(
      Uuid topic,
      List<TopicIdPartition> topicPartitions,
      Map<String, Set<TopicIdPartition>> previous) {
    List<String> members = new ArrayList<>();
    subscriptions.forEach((memberId, topics) -> {
      if (topics.contains(topic)) {
        members.add(memberId);
      }
    });
    if (members.isEmpty()) {
      return;
    }
    int membersPerPartition =
        (members.size() + topicPartitions.size() - 1) / topicPartitions.size();
    int partitionsPerMember =
        (topicPartitions.size() * membersPerPartition + members.size() - 1) / members.size();
    Map<String, Integer> keptCounts = new HashMap<>();
    for (TopicIdPartition partition : topicPartitions) {
      for (String memberId : members) {
        if (memberCounts.getOrDefault(partition, 0) < membersPerPartition
            && keptCounts.getOrDefault(memberId, 0) < partitionsPerMember
            && previous.getOrDefault(memberId, Set.of()).contains(partition)) {
          addPartition(memberId, partition);
          keptCounts.merge(memberId, 1, Integer::sum);
        }
      }
    }
    for (TopicIdPartition partition : topicPartitions) {
      if (memberCounts.getOrDefault(partition, 0) == 0) {
        addPartition(leastLoaded(members, partition), partition);
      }
    }
  }

  private String leastLoaded(List<String> members, TopicIdPartition partition) {
    String best = members.get(0);
    for (String memberId : members) {
      Set<TopicIdPartition> assignment = assignments.getOrDefault(memberId, Set.of());
      if (!assignment.contains(partition)
          && assignment.size() < assignments.getOrDefault(best, Set.of()).size()) {
        best = memberId;
      }
    }
    return best;
  }

  private void addPartition(String memberId, TopicIdPartition partition) {
    if (assignments.getOrDefault(memberId, new HashSet<>()).add(partition)) {
      memberCounts.merge(partition, 1, Integer::sum);
    }
  }

  /**
   * Gives one partition to each member that has none. Among the member's subscribed partitions, it
   * picks the one shared by the fewest members.
   */
  private void assignIdleMembers(Map<Uuid, List<TopicIdPartition>> topics) {
    assignments.forEach((memberId, assignment) -> {
      if (!assignment.isEmpty()) {
        return;
      }
      TopicIdPartition leastShared = null;
      for (Uuid topic : new TreeSet<>(subscriptions.getOrDefault(memberId, Set.of()))) {
        for (TopicIdPartition partition : topics.getOrDefault(topic, List.of())) {
          if (leastShared == null
              || memberCounts.getOrDefault(partition, 0)
                  < memberCounts.getOrDefault(leastShared, 0)) {
            leastShared = partition;
          }
        }
      }
      if (leastShared != null) {
        addPartition(memberId, leastShared);
      }
    });
  }
}
