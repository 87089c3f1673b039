package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.logs.LogCluster;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Deletes topics in three steps: hide the topic from clients, delete every replica's log, and
 * delete the znodes once all brokers have confirmed. An offline broker blocks only the last step
 * and deletes its logs when it returns. Part of the {@link ControllerStateMachine}.
 */
final class TopicDeletionManager {
  private final ControllerContext context;
  private final ReassignmentManager reassignments;

  /** Replicas whose deletion has not been confirmed, by topic. */
  private final Map<String, Set<StopReplica>> pendingReplicaDeletions = new HashMap<>();

  TopicDeletionManager(ControllerContext context, ReassignmentManager reassignments) {
    this.context = context;
    this.reassignments = reassignments;
  }

  /** A request is a znode, which gets around the handlers that guard the AMQP server's topics. */
  boolean isDeletable(String name) {
    return context.config.deleteTopicEnabled() && !LogCluster.isPrivate(name);
  }

  /** Handles topic deletion requests. */
  void onDeleteRequests(Collection<String> names, ControllerEventSideEffects output) {
    for (String name : names) {
      if (!isDeletable(name) || !context.topics.containsKey(name)) {
        output.write(new MetadataWrite.RemoveDeleteRequest(name));
      } else if (context.topicsToDelete.add(name)) {
        tryDelete(name, output);
      }
    }
  }

  /** Resumes all requested deletions, which a previous controller may have started. */
  void resumeDeletions(ControllerEventSideEffects output) {
    context.topicsToDelete.forEach(topic -> tryDelete(topic, output));
  }

  /**
   * Starts deleting a topic, unless a ZooKeeper write for the topic is in flight. Such a write
   * could recreate a znode after its deletion.
   */
  void tryDelete(String name, ControllerEventSideEffects output) {
    ControllerTopicState topic = context.topics.get(name);
    if (topic == null
        || !context.topicsToDelete.contains(name)
        || topic.deleting
        || topic.hasAnyWriteInFlight()) {
      return;
    }
    topic.deleting = true;
    reassignments.onTopicRemoved(name, output);
    output.removeTopic(topic.image(context));
    stopReplicas(topic, false, output);
    Set<StopReplica> stops = stopReplicas(topic, true, output);
    pendingReplicaDeletions.put(name, stops);
    Set<Integer> offlineBrokers = new TreeSet<>();
    stops.stream().filter(this::isBlocked).forEach(stop -> offlineBrokers.add(stop.brokerId()));
    if (!offlineBrokers.isEmpty()) {
      output.addBlockedDeletion(name, offlineBrokers);
    }
    maybeDeleteMetadata(name, output);
  }

  /**
   * Stops a topic's replicas and optionally deletes their logs.
   *
   * @return one StopReplica entry for each replica, including offline replicas
   */
  Set<StopReplica> stopReplicas(
      ControllerTopicState topic, boolean delete, ControllerEventSideEffects output) {
    Set<StopReplica> stops = new HashSet<>();
    for (ControllerPartitionState partition : topic.partitions.values()) {
      for (int replica : partition.allReplicas()) {
        StopReplica stop =
            new StopReplica(
                replica,
                partition.topicPartition,
                ControllerStateMachine.EPOCH_DURING_DELETE,
                delete);
        stops.add(stop);
        if (context.liveBrokers.containsKey(replica)) {
          output.addStopReplica(stop);
        }
      }
    }
    return stops;
  }

  /**
   * Resends unconfirmed replica deletions to brokers that have come back online or recovered a log
   * directory. Also resends the UpdateMetadata that removes the deleted topics. A broker that lost
   * its ZooKeeper session without restarting still has those topics in its metadata cache.
   */
  void resendToBrokers(Set<Integer> brokerIds, ControllerEventSideEffects output) {
    if (brokerIds.isEmpty()) {
      return;
    }
    pendingReplicaDeletions.forEach((name, stops) -> {
      ControllerTopicState topic = context.topics.get(name);
      if (topic != null) {
        output.removeTopic(topic.image(context));
      }
      stops.stream()
          .filter(stop -> brokerIds.contains(stop.brokerId()))
          .forEach(output::addStopReplica);
    });
  }

  /** Returns whether the topic's deletion is waiting for an offline broker or log directory. */
  boolean isBlocked(String topic) {
    return pendingReplicaDeletions.getOrDefault(topic, Set.of()).stream().anyMatch(this::isBlocked);
  }

  /**
   * Calls the action for each replica whose deletion is waiting for an offline broker or log
   * directory.
   */
  void forEachBlockedReplica(Consumer<StopReplica> action) {
    pendingReplicaDeletions
        .values()
        .forEach(stops -> stops.stream().filter(this::isBlocked).forEach(action));
  }

  private boolean isBlocked(StopReplica stop) {
    return !context.isOnline(stop.brokerId(), stop.topicPartition());
  }

  DeletionCounts counts() {
    List<StopReplica> stops =
        pendingReplicaDeletions.values().stream().flatMap(Set::stream).toList();
    return new DeletionCounts(
        context.topicsToDelete.size(),
        stops.size(),
        (int) context.topicsToDelete.stream().filter(this::isBlocked).count(),
        (int) stops.stream().filter(this::isBlocked).count());
  }

  /** Returns whether any replica of the topic has yet to confirm its deletion. */
  boolean hasPendingReplicas(String topic) {
    return pendingReplicaDeletions.containsKey(topic);
  }

  /** Handles the confirmed deletion of a replica's log. */
  void onReplicaDeleted(
      int replica, TopicPartition topicPartition, ControllerEventSideEffects output) {
    Set<StopReplica> stops = pendingReplicaDeletions.get(topicPartition.topic());
    if (stops != null
        && stops.remove(
            new StopReplica(
                replica, topicPartition, ControllerStateMachine.EPOCH_DURING_DELETE, true))) {
      maybeDeleteMetadata(topicPartition.topic(), output);
    }
  }

  private void maybeDeleteMetadata(String name, ControllerEventSideEffects output) {
    ControllerTopicState topic = context.topics.get(name);
    Set<StopReplica> stops = pendingReplicaDeletions.get(name);
    if (topic != null && stops != null && stops.isEmpty()) {
      pendingReplicaDeletions.remove(name);
      output.write(new MetadataWrite.DeleteTopic(name, Set.copyOf(topic.partitions.keySet())));
    }
  }

  /**
   * Clears the deletion state of a topic whose znodes were removed by this controller or
   * externally.
   */
  void onTopicDeleted(String name) {
    pendingReplicaDeletions.remove(name);
    context.topicsToDelete.remove(name);
  }
}
