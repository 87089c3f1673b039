package io.castellan.server.kafka.cluster;

import io.castellan.server.kafka.TopicPartition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The controller's view of the cluster, shared by its components. Owned by the controller. */
final class ClusterState {
  final ControllerRules rules;

  final Map<Integer, BrokerImage> live = new TreeMap<>();

  /** Live brokers in controlled shutdown, which must not be elected leader. */
  final Set<Integer> leaving = new HashSet<>();

  final Map<String, TopicEntry> topics = new HashMap<>();

  /** Topics with a pending deletion request. */
  final Set<String> deleteRequests = new HashSet<>();

  /** Replicas in a failed log directory, by broker. */
  private final Map<Integer, Set<TopicPartition>> failed = new HashMap<>();

  ClusterState(ControllerRules rules) {
    this.rules = rules;
  }

  /**
   * Returns whether a replica can lead or follow: its broker is live and its log directory has not
   * failed.
   */
  boolean isOnline(int broker, TopicPartition partition) {
    return live.containsKey(broker) && !isFailed(broker, partition);
  }

  /**
   * Returns those of the given brokers that are live and may have lost records since they last ran.
   */
  Set<Integer> doubted(Set<Integer> brokers) {
    Set<Integer> doubted = new HashSet<>(brokers);
    doubted.removeIf(
        id -> {
          BrokerImage known = live.get(id);
          return known == null || !known.mayLackRecords();
        });
    return doubted;
  }

  /** Returns the ISR size below which no replica of the partition acknowledges acks=all writes. */
  int leastInSync(PartitionEntry partition) {
    return rules
        .leastInSync()
        .applyAsInt(
            partition.topicPartition.topic(),
            partition.assignment.replicas().stream()
                .filter(live::containsKey)
                .map(live::get)
                .toList());
  }

  /** Returns whether the broker is not in controlled shutdown. */
  boolean isStaying(int broker) {
    return !leaving.contains(broker);
  }

  private boolean isFailed(int broker, TopicPartition partition) {
    Set<TopicPartition> replicas = failed.get(broker);
    return replicas != null && replicas.contains(partition);
  }

  /**
   * Marks a replica's log as failed or recovered.
   *
   * @return whether the state changed
   */
  boolean setFailed(int broker, TopicPartition partition, boolean isFailed) {
    return isFailed
        ? failed.computeIfAbsent(broker, id -> new HashSet<>()).add(partition)
        : failed.containsKey(broker) && failed.getOrDefault(broker, Set.of()).remove(partition);
  }

  /**
   * Removes a broker that is gone, along with its failed replicas, which may be repaired when it
   * returns.
   */
  void forgetBroker(int broker) {
    failed.remove(broker);
    leaving.remove(broker);
    live.remove(broker);
  }

  /** Returns the partition's replicas that are in a failed log directory. */
  List<Integer> failedReplicas(PartitionEntry partition) {
    return failed.isEmpty()
        ? List.of()
        : partition.assignment.replicas().stream()
            .filter(replica -> isFailed(replica, partition.topicPartition))
            .toList();
  }

  /**
   * Returns whether the controller manages the topic's partitions: the topic has started and is not
   * marked for deletion.
   */
  boolean isRunning(TopicEntry topic) {
    return topic.begun && !topic.deleting && !deleteRequests.contains(topic.name);
  }

  @Nullable PartitionEntry find(TopicPartition topicPartition) {
    TopicEntry topic = topics.get(topicPartition.topic());
    return topic == null ? null : topic.partitions.get(topicPartition.partition());
  }
}
