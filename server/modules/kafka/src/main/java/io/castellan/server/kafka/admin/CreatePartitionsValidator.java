package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Validates a CreatePartitions request for one topic and assigns replicas to the new partitions.
 */
public final class CreatePartitionsValidator {
  private CreatePartitionsValidator() {}

  /**
   * Validates the request and assigns replicas.
   *
   * @param count the new total number of partitions
   * @param assignments the replicas of each new partition, or null to assign them automatically
   * @return the replicas of each new partition
   */
  public static SortedMap<Integer, List<Integer>> assignReplicas(
      String topic, int count, @Nullable List<List<Integer>> assignments, ClusterImage image)
      throws InvalidAdminRequestException {
    TopicImage existing = image.topic(topic);
    if (existing == null) {
      throw new InvalidAdminRequestException(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          image.isKraft()
              ? "This server does not host this topic-partition."
              : "The topic '" + topic + "' does not exist.");
    }
    int currentCount = existing.partitions().size();
    if (count < currentCount) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_PARTITIONS,
          image.isKraft()
              ? "The topic %s currently has %d partition(s); %d would not be an increase."
                  .formatted(topic, currentCount, count)
              : "Topic currently has %d partitions, which is higher than the requested %d."
                  .formatted(currentCount, count));
    }
    if (!TopicImage.fitsDirectory(topic, count - 1)) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_PARTITIONS,
          "The topic's name is too long for the directories of " + count + " partitions.");
    }
    if (count == currentCount) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_PARTITIONS,
          "Topic already has "
              + currentCount
              + (image.isKraft() ? " partition(s)." : " partitions."));
    }
    List<Integer> firstPartitionReplicas =
        existing.partitions().get(0).assignment().originalReplicas();
    return assignments == null
        ? assignAutomatically(existing, count, firstPartitionReplicas, image)
        : validateManualAssignment(
            currentCount, count - currentCount, firstPartitionReplicas.size(), assignments, image);
  }

  /** Returns whether all of these partitions have a leader. */
  public static boolean allHaveLeaders(
      ClusterImage image, String topic, Iterable<Integer> partitions) {
    for (int partition : partitions) {
      PartitionImage partitionImage = image.partition(topic, partition);
      if (partitionImage == null || partitionImage.leader() == PartitionImage.NO_LEADER) {
        return false;
      }
    }
    return true;
  }

  /**
   * Assigns replicas to the new partitions. The round-robin placement starts from the same broker
   * as for partition 0, so that the topic stays balanced across brokers.
   */
  private static SortedMap<Integer, List<Integer>> assignAutomatically(
      TopicImage existing, int count, List<Integer> firstPartitionReplicas, ClusterImage image)
      throws InvalidAdminRequestException {
    List<Integer> ids = new ArrayList<>(image.brokers().keySet());
    int start = 0;
    while (start < ids.size() - 1 && ids.get(start) < firstPartitionReplicas.get(0)) {
      start++;
    }
    int currentCount = existing.partitions().size();
    return PlacementRules.place(
        image, currentCount, count - currentCount, firstPartitionReplicas.size(), start, start);
  }

  private static SortedMap<Integer, List<Integer>> validateManualAssignment(
      int currentCount,
      int added,
      int replicationFactor,
      List<List<Integer>> assignments,
      ClusterImage image)
      throws InvalidAdminRequestException {
    TreeSet<Integer> unknown = new TreeSet<>();
    assignments.forEach(unknown::addAll);
    unknown.removeAll(image.brokers().keySet());
    if (!unknown.isEmpty() && !image.isKraft()) {
      throw invalidAssignment("Unknown broker(s) in replica assignment: " + joined(unknown) + ".");
    }
    if (assignments.size() != added) {
      throw invalidAssignment(
          image.isKraft()
              ? "Attempted to add %d additional partition(s), but only %d assignment(s) were specified."
                  .formatted(added, assignments.size())
              : "Increasing the number of partitions by %d but %d assignments provided."
                  .formatted(added, assignments.size()));
    }
    SortedMap<Integer, List<Integer>> assigned = new TreeMap<>();
    for (int i = 0; i < added; i++) {
      assigned.put(currentCount + i, assignments.get(i));
    }
    PlacementRules.check(image, assigned, replicationFactor);
    if (image.isKraft()) {
      return assigned;
    }
    for (int i = 0; i < added; i++) {
      List<Integer> replicas = assignments.get(i);
      int partition = currentCount + i;
      if (replicas.isEmpty()) {
        throw invalidAssignment(
            "Cannot have replication factor of 0 for partition id " + partition + ".");
      }
      if (replicas.stream().distinct().count() != replicas.size()) {
        throw invalidAssignment(
            "Duplicate brokers not allowed in replica assignment: "
                + joined(replicas)
                + " for partition id "
                + partition
                + ".");
      }
    }
    checkReplicationFactor(assigned, replicationFactor);
    return assigned;
  }

  private static void checkReplicationFactor(
      SortedMap<Integer, List<Integer>> assigned, int replicationFactor)
      throws InvalidAdminRequestException {
    List<Integer> partitions = new ArrayList<>();
    List<Integer> factors = new ArrayList<>();
    assigned.forEach((partition, replicas) -> {
      if (replicas.size() != replicationFactor) {
        partitions.add(partition);
        factors.add(replicas.size());
      }
    });
    if (!partitions.isEmpty()) {
      throw invalidAssignment(
          "Inconsistent replication factor between partitions, partition 0 has "
              + replicationFactor
              + " while partitions ["
              + joined(partitions)
              + "] have replication factors ["
              + joined(factors)
              + "], respectively.");
    }
  }

  private static InvalidAdminRequestException invalidAssignment(String message) {
    return new InvalidAdminRequestException(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
  }

  private static String joined(Iterable<Integer> ids) {
    StringBuilder text = new StringBuilder();
    for (int id : ids) {
      text.append(text.isEmpty() ? "" : ", ").append(id);
    }
    return text.toString();
  }
}
