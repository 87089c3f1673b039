package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The effects of one controller event. They must be executed in this order: LeaderAndIsr,
 * UpdateMetadata, StopReplica, ZooKeeper writes. Built by the controller and read-only afterwards.
 */
public final class ControllerEventSideEffects {

  /**
   * An instruction to stop one replica.
   *
   * @param leaderEpoch the current leader epoch, or -2 if the topic is being deleted
   * @param delete whether to delete the log too, which is confirmed through {@link
   *     ControllerStateMachine#onReplicaDeleted}
   */
  public record StopReplica(
      int brokerId, TopicPartition topicPartition, int leaderEpoch, boolean delete) {}

  /**
   * A partition leader change made by one of the controller's ZooKeeper writes.
   *
   * @param unclean whether the new leader was outside the ISR and may lack records
   */
  public record NewLeader(TopicPartition topicPartition, int leader, boolean unclean) {}

  private final Map<Integer, List<LeaderAndIsrUpdate>> leaderAndIsrUpdates = new TreeMap<>();
  private final Map<String, ControllerTopicState> changedTopics = new LinkedHashMap<>();
  private final ClusterMetadataDelta delta = new ClusterMetadataDelta();
  private final List<TopicImage> removedTopics = new ArrayList<>();
  private final Map<String, Set<Integer>> blockedDeletions = new TreeMap<>();
  private final List<StopReplica> stopReplicas = new ArrayList<>();
  private final List<MetadataWrite> writes = new ArrayList<>();
  private final List<NewLeader> newLeaders = new ArrayList<>();
  private final List<TopicPartition> completedWrites = new ArrayList<>();
  private final List<TopicPartition> skippedLeaderCandidates = new ArrayList<>();
  private final List<TopicPartition> rejectedIsrExpansions = new ArrayList<>();

  ControllerEventSideEffects() {}

  void addLeaderAndIsr(int brokerId, LeaderAndIsrUpdate update) {
    leaderAndIsrUpdates.computeIfAbsent(brokerId, id -> new ArrayList<>()).add(update);
  }

  void addStopReplica(StopReplica stop) {
    stopReplicas.add(stop);
  }

  void write(MetadataWrite write) {
    writes.add(write);
  }

  void addNewLeader(TopicPartition partition, int leader, boolean unclean) {
    newLeaders.add(new NewLeader(partition, leader, unclean));
  }

  /**
   * Marks a topic as changed, so that its metadata is added to the cluster metadata update at the
   * end of the current controller event.
   */
  void markTopicChanged(ControllerTopicState topic) {
    changedTopics.put(topic.name, topic);
  }

  /** Removes a topic from the cluster metadata. */
  public void removeTopic(TopicImage topic) {
    changedTopics.remove(topic.name());
    delta.removeTopic(topic.name());
    removedTopics.add(topic);
  }

  /** Records that a topic's deletion cannot finish until these brokers are back. */
  void addBlockedDeletion(String topic, Set<Integer> brokers) {
    blockedDeletions.put(topic, brokers);
  }

  /** Records that the partition no longer has a ZooKeeper write in flight. */
  void markWriteCompleted(TopicPartition partition) {
    completedWrites.add(partition);
  }

  void markCompletedIfNoPendingWrite(@Nullable ControllerPartitionState partition) {
    if (partition != null && partition.pendingState == null) {
      completedWrites.add(partition.topicPartition);
    }
  }

  /**
   * Records that a leader candidate was skipped because it may have lost records that other
   * replicas have.
   */
  void addSkippedLeaderCandidate(TopicPartition partition) {
    skippedLeaderCandidates.add(partition);
  }

  /**
   * Records that an ISR expansion was rejected because a replica in the proposed ISR has restarted
   * since it caught up with the leader.
   */
  void addRejectedIsrExpansion(TopicPartition partition) {
    rejectedIsrExpansions.add(partition);
  }

  /**
   * Adds the topics that changed during this controller event to the metadata update for the
   * brokers, and returns this batch.
   */
  ControllerEventSideEffects build(ControllerContext context) {
    for (ControllerTopicState topic : changedTopics.values()) {
      if ((topic.hasHadLeader() || topic.statesRefused) && !topic.deleting) {
        delta.putTopic(topic.image(context));
      }
    }
    changedTopics.clear();
    return this;
  }

  /** Returns the LeaderAndIsr updates by broker ID. */
  public Map<Integer, List<LeaderAndIsrUpdate>> leaderAndIsrUpdates() {
    return leaderAndIsrUpdates;
  }

  /** Returns the metadata changes to send to all brokers with UpdateMetadata. */
  public ClusterMetadataDelta delta() {
    return delta;
  }

  /**
   * Returns the last known metadata of the topics that brokers must remove from their metadata
   * cache.
   */
  public List<TopicImage> removedTopics() {
    return removedTopics;
  }

  /** Returns the brokers that each blocked topic deletion is waiting for. */
  public Map<String, Set<Integer>> blockedDeletions() {
    return blockedDeletions;
  }

  /**
   * Returns the StopReplica instructions in this batch of controller actions, in the order in which
   * they were added.
   */
  public List<StopReplica> stopReplicas() {
    return stopReplicas;
  }

  /**
   * Returns the ZooKeeper writes in this batch of controller actions, in the order in which they
   * were added.
   */
  public List<MetadataWrite> writes() {
    return writes;
  }

  /**
   * Returns the partitions that get a new leader through the ZooKeeper writes in this batch of
   * controller actions.
   */
  public List<NewLeader> newLeaders() {
    return newLeaders;
  }

  /**
   * Returns the partitions where an ISR member was not elected because it may have lost records
   * that other replicas have.
   */
  public List<TopicPartition> skippedLeaderCandidates() {
    return skippedLeaderCandidates;
  }

  /**
   * Returns the partitions whose ISR expansion was rejected because a proposed replica has
   * restarted since it caught up, and so may have lost records.
   */
  public List<TopicPartition> rejectedIsrExpansions() {
    return rejectedIsrExpansions;
  }

  /**
   * Returns the partitions whose ZooKeeper writes have completed, so that operations waiting for
   * those writes can proceed.
   */
  public List<TopicPartition> completedWrites() {
    return completedWrites;
  }
}
