package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.BrokerImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The controller's in-memory view of brokers and topics, shared by all parts of the controller.
 * Accessed only by the controller's thread.
 */
final class ControllerContext {
  final ControllerConfig config;

  final Map<Integer, BrokerImage> liveBrokers = new TreeMap<>();

  /** Live brokers in controlled shutdown, which must not be elected leader. */
  final Set<Integer> shuttingDownBrokers = new HashSet<>();

  final Map<String, ControllerTopicState> topics = new HashMap<>();

  /** Topics with a pending deletion request. */
  final Set<String> topicsToDelete = new HashSet<>();

  /** Replicas in a failed log directory, by broker. */
  private final Map<Integer, Set<TopicPartition>> failedReplicasByBroker = new HashMap<>();

  ControllerContext(ControllerConfig config) {
    this.config = config;
  }

  /**
   * Returns whether a replica can lead or follow: its broker is live and its log directory has not
   * failed.
   */
  boolean isOnline(int broker, TopicPartition partition) {
    return liveBrokers.containsKey(broker) && !isFailed(broker, partition);
  }

  /**
   * Returns those of the given brokers that are live and may have lost records since they last ran.
   */
  Set<Integer> withPossibleDataLoss(Set<Integer> brokers) {
    Set<Integer> dataLossSuspects = new HashSet<>(brokers);
    dataLossSuspects.removeIf(id -> {
      BrokerImage broker = liveBrokers.get(id);
      return broker == null || !broker.possibleDataLoss();
    });
    return dataLossSuspects;
  }

  /**
   * Returns the partition's effective min.insync.replicas. If its brokers are configured
   * differently, the smallest value is returned.
   */
  int minIsr(ControllerPartitionState partition) {
    return config
        .minIsr()
        .applyAsInt(
            partition.topicPartition.topic(),
            partition.assignment.replicas().stream()
                .filter(liveBrokers::containsKey)
                .map(liveBrokers::get)
                .toList());
  }

  /** Returns whether the broker is not in controlled shutdown. */
  boolean isNotShuttingDown(int broker) {
    return !shuttingDownBrokers.contains(broker);
  }

  private boolean isFailed(int broker, TopicPartition partition) {
    Set<TopicPartition> replicas = failedReplicasByBroker.get(broker);
    return replicas != null && replicas.contains(partition);
  }

  /**
   * Marks a replica's log as failed or recovered.
   *
   * @return whether the state changed
   */
  boolean setFailed(int broker, TopicPartition partition, boolean isFailed) {
    return isFailed
        ? failedReplicasByBroker.computeIfAbsent(broker, id -> new HashSet<>()).add(partition)
        : failedReplicasByBroker.containsKey(broker)
            && failedReplicasByBroker.getOrDefault(broker, Set.of()).remove(partition);
  }

  /**
   * Removes a broker that is gone. Also forgets which of its replicas had failed, because they may
   * be repaired by the time the broker returns.
   */
  void removeBroker(int broker) {
    failedReplicasByBroker.remove(broker);
    shuttingDownBrokers.remove(broker);
    liveBrokers.remove(broker);
  }

  /** Returns the partition's replicas that are in a failed log directory. */
  List<Integer> failedReplicas(ControllerPartitionState partition) {
    return failedReplicasByBroker.isEmpty()
        ? List.of()
        : partition.assignment.replicas().stream()
            .filter(replica -> isFailed(replica, partition.topicPartition))
            .toList();
  }

  /**
   * Returns whether the controller is managing the topic's partitions. Management starts once the
   * topic has its topic ID, if one is required. It ends when the topic is marked for deletion.
   */
  boolean isActive(ControllerTopicState topic) {
    return topic.started && !topic.deleting && !topicsToDelete.contains(topic.name);
  }

  @Nullable ControllerPartitionState find(TopicPartition topicPartition) {
    ControllerTopicState topic = topics.get(topicPartition.topic());
    return topic == null ? null : topic.partitions.get(topicPartition.partition());
  }
}
