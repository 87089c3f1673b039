package io.castellan.server.kafka.cluster;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.znodes.TopicZnode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The controller's state for one topic. Owned by the controller. */
final class TopicEntry {
  final String name;
  final SortedMap<Integer, PartitionEntry> partitions = new TreeMap<>();

  /** Assignments not yet stored in ZooKeeper, by partition. */
  final SortedMap<Integer, TopicZnode.Assignment> changes = new TreeMap<>();

  /** The pending assignments included in the write in flight. */
  Map<Integer, TopicZnode.Assignment> changesInWrite = Map.of();

  @Nullable Uuid id;

  /** The topic ID being written. */
  @Nullable Uuid wantedId;

  /** The data version of the topic's znode. */
  int version;

  /** Set once the topic has an ID or needs none, from which point brokers are notified of it. */
  boolean begun;

  /** Whether a write of the topic's znode is in flight. */
  boolean writing;

  /** Whether the topic is hidden from clients and its replicas are being deleted. */
  boolean deleting;

  TopicEntry(String name, TopicZnode znode, int version) {
    this.name = name;
    this.id = znode.topicId();
    this.version = version;
    addPartitions(znode);
  }

  /** Adds the partitions that are not known yet. */
  void addPartitions(TopicZnode znode) {
    znode
        .partitions()
        .forEach(
            (number, assignment) ->
                partitions.computeIfAbsent(
                    number, n -> new PartitionEntry(new TopicPartition(name, n), assignment)));
  }

  Uuid idOrZero() {
    return id == null ? Uuid.ZERO : id;
  }

  boolean hasWriteOnItsWay() {
    return writing || partitions.values().stream().anyMatch(partition -> partition.wanted != null);
  }

  /** Returns whether a new assignment for the partition is queued or being written. */
  boolean isBeingChanged(PartitionEntry partition) {
    return changes.containsKey(partition.topicPartition.partition());
  }

  /**
   * Returns whether a pending assignment removes replicas of the partition. The leader and ISR must
   * not change in the meantime, or they could end up consisting of removed replicas only.
   */
  boolean isLosingReplicas(PartitionEntry partition) {
    TopicZnode.Assignment change = changes.get(partition.topicPartition.partition());
    return change != null && !change.replicas().containsAll(partition.assignment.replicas());
  }

  /** Returns the desired content of the topic's znode. */
  TopicZnode znode() {
    SortedMap<Integer, TopicZnode.Assignment> assigned = new TreeMap<>();
    partitions.forEach((number, partition) -> assigned.put(number, partition.assignment));
    assigned.putAll(changes);
    return new TopicZnode(assigned, id == null ? wantedId : id);
  }

  /** Returns whether any partition has had a leader. */
  boolean hasLed() {
    return partitions.values().stream().anyMatch(partition -> partition.state != null);
  }

  /**
   * Returns the topic's metadata for clients. It includes partitions that have had no leader yet,
   * so that the mapping of keys and groups to partitions stays stable while a new topic comes
   * online.
   *
   * @param context supplies the replicas in failed log directories
   */
  TopicImage image(ClusterState state) {
    List<PartitionImage> images = new ArrayList<>(partitions.size());
    for (PartitionEntry partition : partitions.values()) {
      images.add(partition.image(state.failedReplicas(partition)));
    }
    return new TopicImage(name, idOrZero(), images);
  }
}
