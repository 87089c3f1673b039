package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs partition reassignments. Part of the {@link ControllerStateMachine}.
 *
 * <p>First the topic's znode lists the old and new replicas together, and all of them are notified
 * with a new leader epoch. Once the new replicas are in the ISR, the partition state is written
 * without the old replicas. Then the old replicas are deleted and the topic's znode is set to the
 * target assignment. Every step is visible in ZooKeeper, so another controller can resume from it.
 *
 * <p>If a reassignment is cancelled or replaced, the replicas that it added are deleted as soon as
 * the partition state in ZooKeeper excludes them. If they are the only available ISR members by
 * then, they are instead put back in the assignment until other replicas have caught up.
 */
final class ReassignmentManager {

  private final ControllerContext context;
  private final AssignmentWriter topicWriter;

  /**
   * The reassignments requested through {@code /admin/reassign_partitions}. That znode is rewritten
   * as they complete.
   */
  private final Map<TopicPartition, List<Integer>> znodeReassignments = new LinkedHashMap<>();

  ReassignmentManager(ControllerContext context, AssignmentWriter topicWriter) {
    this.context = context;
    this.topicWriter = topicWriter;
  }

  /**
   * Validates a reassignment request.
   *
   * @param target the target replicas, preferred leader first; null to cancel the ongoing
   *     reassignment
   * @return null if the request is valid
   */
  @Nullable ReassignmentError validate(
      TopicPartition topicPartition, @Nullable List<Integer> target) {
    return validate(topicPartition, target, context.liveBrokers.keySet());
  }

  private @Nullable ReassignmentError validate(
      TopicPartition topicPartition, @Nullable List<Integer> target, Set<Integer> brokers) {
    ControllerPartitionState partition = context.find(topicPartition);
    if (partition == null || context.topicsToDelete.contains(topicPartition.topic())) {
      return new ReassignmentError(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "The partition does not exist.");
    }
    // A partition state write that is still in flight may reach ZooKeeper before the assignment.
    List<List<Integer>> isrs =
        Stream.of(partition.state, partition.pendingState)
            .filter(Objects::nonNull)
            .map(PartitionState::isr)
            .toList();
    return ReassignmentRules.validate(latestAssignment(partition), target, isrs, brokers);
  }

  /**
   * Handles an AlterPartitionReassignments request, which overrides a reassignment requested
   * through the znode.
   */
  void onRequest(
      TopicPartition topicPartition,
      @Nullable List<Integer> target,
      ControllerEventSideEffects output) {
    if (validate(topicPartition, target) == null) {
      if (znodeReassignments.remove(topicPartition) != null) {
        output.write(new MetadataWrite.SetReassignments(Map.copyOf(znodeReassignments)));
      }
      start(topicPartition, target, output);
    }
  }

  /** Starts, replaces or cancels a partition's reassignment. */
  private void start(
      TopicPartition topicPartition,
      @Nullable List<Integer> target,
      ControllerEventSideEffects output) {
    ControllerTopicState topic = context.topics.get(topicPartition.topic());
    ControllerPartitionState partition = context.find(topicPartition);
    if (topic == null || partition == null) {
      return;
    }
    partition.reassignmentTooLarge = false;
    ReplicaAssignment latest = latestAssignment(partition);
    topic.pendingAssignments.put(
        topicPartition.partition(),
        latest.reassignedTo(target == null ? latest.originalReplicas() : target));
    topicWriter.write(topic, output);
  }

  /**
   * Starts the reassignments listed in {@code /admin/reassign_partitions}, and removes the invalid
   * ones from that znode.
   */
  void onReassignmentRequest(
      Map<TopicPartition, List<Integer>> targets, ControllerEventSideEffects output) {
    // A reassignment znode without entries must be deleted, because tools cannot submit a
    // reassignment while it exists.
    boolean changed = targets.isEmpty();
    for (var entry : targets.entrySet()) {
      if (znodeReassignments.putIfAbsent(entry.getKey(), entry.getValue()) != null) {
        continue;
      }
      ControllerPartitionState partition = context.find(entry.getKey());
      // The znode cannot return an error, so as in Apache Kafka it waits for brokers that are down.
      if (validate(entry.getKey(), entry.getValue(), Set.copyOf(entry.getValue())) != null
          || (partition != null
              && latestAssignment(partition).equals(ReplicaAssignment.of(entry.getValue())))) {
        znodeReassignments.remove(entry.getKey());
        changed = true;
      } else if (partition != null && !partition.targetReplicas().equals(entry.getValue())) {
        start(entry.getKey(), entry.getValue(), output);
      }
    }
    if (changed) {
      output.write(new MetadataWrite.SetReassignments(Map.copyOf(znodeReassignments)));
    }
  }

  /**
   * Updates the controller's in-memory replica assignment after that assignment has been written to
   * the topic's znode.
   */
  void onAssignmentWritten(
      ControllerPartitionState partition,
      ReplicaAssignment assignment,
      ControllerEventSideEffects output) {
    if (!partition.assignment.equals(assignment)) {
      Set<Integer> previousReplicas = partition.allReplicas();
      assignment.replicas().forEach(previousReplicas::remove);
      partition.abandonedReplicas = List.copyOf(previousReplicas);
      partition.assignment = assignment;
      partition.needsEpochBump = true;
    }
    if (!assignment.isBeingReassigned()
        && znodeReassignments.remove(partition.topicPartition) != null) {
      output.write(new MetadataWrite.SetReassignments(Map.copyOf(znodeReassignments)));
    }
  }

  /** Drops reassignments that do not fit in the topic's znode. */
  void onWriteTooLarge(
      Collection<ControllerPartitionState> partitions, ControllerEventSideEffects output) {
    boolean znodeChanged = false;
    for (ControllerPartitionState partition : partitions) {
      partition.reassignmentTooLarge = true;
      znodeChanged |= znodeReassignments.remove(partition.topicPartition) != null;
    }
    if (znodeChanged) {
      output.write(new MetadataWrite.SetReassignments(Map.copyOf(znodeReassignments)));
    }
  }

  /** Returns why the last requested reassignment did not start, or null if it started. */
  @Nullable ReassignmentError lastFailure(TopicPartition topicPartition) {
    ControllerPartitionState partition = context.find(topicPartition);
    return partition != null && partition.reassignmentTooLarge
        ? new ReassignmentError(
            ErrorCode.POLICY_VIOLATION,
            "The topic's assignment would exceed the maximum znode size (jute.maxbuffer). Reassign"
                + " fewer partitions at a time.")
        : null;
  }

  /**
   * Returns whether the partition could be led only by ISR members that are no longer in its
   * replica assignment. This can happen if a replica fails while a reassignment is being cancelled,
   * if a leader writes the ISR to ZooKeeper directly, or if the assignment is edited manually.
   */
  boolean needsRemovedIsrMembers(ControllerPartitionState partition, PartitionState state) {
    List<Integer> replicas = partition.assignment.replicas();
    return !replicas.containsAll(state.isr())
        && state.isr().stream()
            .noneMatch(id ->
                replicas.contains(id)
                    && context.isOnline(id, partition.topicPartition)
                    && context.isNotShuttingDown(id));
  }

  /**
   * Adds every ISR member that is missing from the replica assignment back to the assignment, as
   * one of the {@code removingReplicas}. These replicas stay assigned until other replicas have
   * caught up.
   */
  void restoreIsrMembers(
      ControllerTopicState topic,
      ControllerPartitionState partition,
      PartitionState state,
      ControllerEventSideEffects output) {
    Set<Integer> all = new LinkedHashSet<>(partition.assignment.replicas());
    Set<Integer> removing = new LinkedHashSet<>(partition.assignment.removing());
    for (int member : state.isr()) {
      if (all.add(member)) {
        removing.add(member);
      }
    }
    topic.pendingAssignments.put(
        partition.topicPartition.partition(),
        new ReplicaAssignment(
            List.copyOf(all), partition.assignment.adding(), List.copyOf(removing)));
    topicWriter.write(topic, output);
  }

  /**
   * Deletes the replicas that a cancelled reassignment had added, once none of them is in the ISR
   * stored in ZooKeeper.
   */
  void deleteAbandonedReplicas(
      ControllerPartitionState partition, PartitionState state, ControllerEventSideEffects output) {
    if (!partition.needsEpochBump
        && partition.abandonedReplicas.stream().noneMatch(state.isr()::contains)) {
      deleteReplicas(partition, partition.abandonedReplicas, output);
      partition.abandonedReplicas = List.of();
    }
  }

  /**
   * Completes a reassignment: deletes the old replicas and updates the topic's znode. Called once
   * the partition state in ZooKeeper no longer includes the old replicas.
   */
  void complete(
      ControllerTopicState topic,
      ControllerPartitionState partition,
      ControllerEventSideEffects output) {
    List<Integer> removed = partition.assignment.removing();
    partition.assignment = ReplicaAssignment.of(partition.targetReplicas());
    deleteReplicas(partition, removed, output);
    topic.pendingAssignments.put(partition.topicPartition.partition(), partition.assignment);
    topicWriter.write(topic, output);
  }

  /** Removes a deleted topic's reassignments from {@code /admin/reassign_partitions}. */
  void onTopicRemoved(String topic, ControllerEventSideEffects output) {
    if (znodeReassignments.keySet().removeIf(partition -> partition.topic().equals(topic))) {
      output.write(new MetadataWrite.SetReassignments(Map.copyOf(znodeReassignments)));
    }
  }

  private static void deleteReplicas(
      ControllerPartitionState partition,
      Collection<Integer> replicas,
      ControllerEventSideEffects output) {
    int epoch = partition.state == null ? -1 : partition.state.leaderEpoch();
    for (int replica : replicas) {
      output.addStopReplica(new StopReplica(replica, partition.topicPartition, epoch, false));
      output.addStopReplica(new StopReplica(replica, partition.topicPartition, epoch, true));
    }
  }

  /** Returns all ongoing reassignments. */
  Map<TopicPartition, ReplicaAssignment> ongoing() {
    Map<TopicPartition, ReplicaAssignment> reassignments = new LinkedHashMap<>();
    for (ControllerTopicState topic : context.topics.values()) {
      for (ControllerPartitionState partition : topic.partitions.values()) {
        if (partition.assignment.isBeingReassigned()) {
          reassignments.put(partition.topicPartition, partition.assignment);
        }
      }
    }
    return reassignments;
  }

  /**
   * Returns the partition's newest replica assignment: the one waiting to be written to ZooKeeper
   * if there is one, otherwise the stored one.
   */
  private ReplicaAssignment latestAssignment(ControllerPartitionState partition) {
    ControllerTopicState topic = context.topics.get(partition.topicPartition.topic());
    return topic == null
        ? partition.assignment
        : topic.pendingAssignments.getOrDefault(
            partition.topicPartition.partition(), partition.assignment);
  }

  /** Returns the partition's replica count before any ongoing reassignment. */
  int replicaCount(TopicPartition topicPartition) {
    ControllerPartitionState partition = context.find(topicPartition);
    return partition == null ? 0 : latestAssignment(partition).originalReplicas().size();
  }
}
