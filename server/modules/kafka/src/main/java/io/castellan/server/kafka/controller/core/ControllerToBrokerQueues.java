package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The controller's pending requests for all other live brokers, one {@link ControllerToBrokerQueue}
 * each. A restarted broker has lost its state, so it gets a new queue with the full metadata.
 */
public final class ControllerToBrokerQueues {
  private final int localBrokerId;
  private final Map<Integer, ControllerToBrokerQueue> queues = new TreeMap<>();
  private final Map<String, TopicImage> topics = new HashMap<>();
  private Map<Integer, BrokerImage> liveBrokers = Map.of();

  /**
   * Creates the controller's set of per-broker request queues, which starts empty.
   *
   * @param localBrokerId the controller's own broker, which needs no queue
   */
  public ControllerToBrokerQueues(int localBrokerId) {
    this.localBrokerId = localBrokerId;
  }

  /** Returns the controller's request queue for each broker, by broker ID. */
  public Map<Integer, ControllerToBrokerQueue> all() {
    return Collections.unmodifiableMap(queues);
  }

  /** Returns the live brokers as sent in UpdateMetadata, including the controller's own. */
  public Map<Integer, BrokerImage> liveBrokers() {
    return liveBrokers;
  }

  /** Adds the requests in the controller state machine's output to the queues of their brokers. */
  public void add(ControllerEventSideEffects output) {
    ClusterMetadataDelta delta = output.delta();
    delta.removedTopics().forEach(topics::remove);
    delta.topics().values().forEach(this::addTopicUpdate);
    Map<Integer, BrokerImage> brokers = delta.brokers();
    // After a controller failover, the live brokers already have most partition states from the
    // previous controller. Queue these states separately as unchanged, so that resending them does
    // not delay new updates.
    boolean controllerStarting = liveBrokers.isEmpty();
    Set<Integer> newBrokers =
        brokers != null && !brokers.equals(liveBrokers)
            ? onBrokersChanged(new TreeMap<>(brokers))
            : Set.of();
    output
        .removedTopics()
        .forEach(topic -> queues.values().forEach(queue -> queue.removeTopic(topic)));
    output
        .leaderAndIsrUpdates()
        .forEach((id, updates) -> {
          ControllerToBrokerQueue queue = queues.get(id);
          if (queue != null) {
            updates.forEach(
                controllerStarting && newBrokers.contains(id)
                    ? queue::addUnchangedState
                    : queue::add);
          }
        });
    for (StopReplica stop : output.stopReplicas()) {
      ControllerToBrokerQueue queue = queues.get(stop.brokerId());
      if (queue != null) {
        queue.add(stop);
      }
    }
  }

  private void addTopicUpdate(TopicImage topic) {
    List<PartitionImage> changed = changedPartitions(topics.put(topic.name(), topic), topic);
    if (!changed.isEmpty()) {
      queues.values().forEach(queue -> queue.add(topic, changed));
    }
  }

  private static List<PartitionImage> changedPartitions(
      @Nullable TopicImage before, TopicImage topic) {
    return before == null || !before.id().equals(topic.id())
        ? topic.partitions()
        : topic.partitions().stream()
            .filter(partition -> !partition.equals(before.partition(partition.partition())))
            .toList();
  }

  /**
   * Queues an UpdateMetadata request for every broker after the set of live brokers has changed.
   * The request lists the live brokers and the partitions whose replicas went online or offline.
   *
   * @return the new and restarted brokers
   */
  private Set<Integer> onBrokersChanged(Map<Integer, BrokerImage> brokers) {
    Set<Integer> joinedOrLeft = new HashSet<>(liveBrokers.keySet());
    joinedOrLeft.addAll(brokers.keySet());
    joinedOrLeft.removeIf(id -> liveBrokers.containsKey(id) && brokers.containsKey(id));
    queues.keySet().removeIf(id -> !hasSameEpoch(liveBrokers.get(id), brokers.get(id)));
    liveBrokers = brokers;
    queues.values().forEach(ControllerToBrokerQueue::addLiveBrokersUpdate);
    for (TopicImage topic : topics.values()) {
      List<PartitionImage> affected =
          topic.partitions().stream()
              .filter(partition -> partition.replicas().stream().anyMatch(joinedOrLeft::contains))
              .toList();
      if (!affected.isEmpty()) {
        queues.values().forEach(queue -> queue.add(topic, affected));
      }
    }
    Set<Integer> newBrokers = new HashSet<>();
    for (int id : brokers.keySet()) {
      if (id != localBrokerId && !queues.containsKey(id)) {
        ControllerToBrokerQueue queue = new ControllerToBrokerQueue();
        queues.put(id, queue);
        queue.addFullMetadata(topics.values());
        newBrokers.add(id);
      }
    }
    return newBrokers;
  }

  private static boolean hasSameEpoch(@Nullable BrokerImage before, @Nullable BrokerImage current) {
    return before != null && current != null && before.epoch() == current.epoch();
  }
}
