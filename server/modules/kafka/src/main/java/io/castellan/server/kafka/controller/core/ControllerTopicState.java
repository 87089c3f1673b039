package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The controller's state for one topic. Owned by the controller. */
final class ControllerTopicState {
  final String name;
  final SortedMap<Integer, ControllerPartitionState> partitions = new TreeMap<>();

  /** The replica assignments that are not yet stored in ZooKeeper, by partition. */
  final SortedMap<Integer, ReplicaAssignment> pendingAssignments = new TreeMap<>();

  /**
   * The replica assignments, by partition, that are currently being written to the topic's znode.
   */
  Map<Integer, ReplicaAssignment> assignmentsInFlight = Map.of();

  @Nullable Uuid id;

  /** The topic ID that is being written to the topic's znode, or null if there is none. */
  @Nullable Uuid pendingId;

  /** The data version of the topic's znode. */
  int version;

  /**
   * Whether the controller may notify brokers of this topic. It may once the topic has a topic ID,
   * or immediately if the cluster does not use topic IDs.
   */
  boolean started;

  /** Whether a write of the topic's znode is in flight. */
  boolean writeInFlight;

  /** Whether the topic is hidden from clients and its replicas are being deleted. */
  boolean deleting;

  /**
   * Whether ZooKeeper had no room for a first state. The topic is then published without leaders.
   */
  boolean statesRefused;

  ControllerTopicState(String name, TopicAssignment stored, int version) {
    this.name = name;
    this.id = stored.topicId();
    this.version = version;
    addPartitions(stored);
  }

  /** Adds the partitions that the topic's znode lists and the controller does not track yet. */
  void addPartitions(TopicAssignment stored) {
    stored
        .partitions()
        .forEach((partitionIndex, assignment) ->
            partitions.computeIfAbsent(
                partitionIndex,
                n -> new ControllerPartitionState(new TopicPartition(name, n), assignment)));
  }

  Uuid idOrZero() {
    return id == null ? Uuid.ZERO : id;
  }

  boolean hasAnyWriteInFlight() {
    return writeInFlight
        || partitions.values().stream().anyMatch(partition -> partition.pendingState != null);
  }

  /** Returns whether a new assignment for the partition is queued or being written. */
  boolean hasPendingAssignment(ControllerPartitionState partition) {
    return pendingAssignments.containsKey(partition.topicPartition.partition());
  }

  /**
   * Returns whether a pending write of the topic's znode removes replicas from this partition.
   * Until that write completes, the leader and ISR must not change. Otherwise the ISR could end up
   * with only the removed replicas.
   */
  boolean hasPendingReplicaRemoval(ControllerPartitionState partition) {
    ReplicaAssignment change = pendingAssignments.get(partition.topicPartition.partition());
    return change != null && !change.replicas().containsAll(partition.assignment.replicas());
  }

  /**
   * Returns the content to write to the topic's znode, including any replica assignments and topic
   * ID that are not stored yet.
   */
  TopicAssignment assignment() {
    SortedMap<Integer, ReplicaAssignment> assigned = new TreeMap<>();
    partitions.forEach(
        (partitionIndex, partition) -> assigned.put(partitionIndex, partition.assignment));
    assigned.putAll(pendingAssignments);
    return new TopicAssignment(assigned, id == null ? pendingId : id);
  }

  /** Returns whether any partition of this topic has ever had a leader. */
  boolean hasHadLeader() {
    return partitions.values().stream().anyMatch(partition -> partition.state != null);
  }

  /**
   * Returns the topic's metadata for clients. It includes partitions that have had no leader yet,
   * so that the mapping of keys and groups to partitions stays stable while a new topic comes
   * online.
   *
   * @param context supplies the replicas in failed log directories
   */
  TopicImage image(ControllerContext context) {
    List<PartitionImage> images = new ArrayList<>(partitions.size());
    for (ControllerPartitionState partition : partitions.values()) {
      images.add(partition.image(context.failedReplicas(partition)));
    }
    return new TopicImage(name, idOrZero(), images);
  }
}
