package io.castellan.server.kafka.cluster;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import io.castellan.server.kafka.znodes.TopicZnode.Assignment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs partition reassignments. Part of the {@link Controller}.
 *
 * <p>The topic's znode first lists the old and new replicas together, and a new leader epoch
 * notifies all of them. Once the new replicas are in the ISR, the state is written without the old
 * ones, the old ones are deleted, and the znode is set to the target. Every step is visible in
 * ZooKeeper, so another controller can resume from it.
 *
 * <p>A cancelled or replaced reassignment leaves behind the replicas that it added. They are
 * deleted as soon as a stored state excludes them. If no other ISR member is available by then,
 * they are restored to the assignment until others have caught up.
 */
final class Reassignments {

  private final ClusterState cluster;
  private final TopicWrites writes;

  /** The reassignments requested through the znode, which is updated as they complete. */
  private final Map<TopicPartition, List<Integer>> askedByZnode = new LinkedHashMap<>();

  Reassignments(ClusterState cluster, TopicWrites writes) {
    this.cluster = cluster;
    this.writes = writes;
  }

  /**
   * Validates a reassignment request.
   *
   * @param target the target replicas, preferred leader first; null to cancel the ongoing
   *     reassignment
   * @return null if the request is valid
   */
  @Nullable Objection judge(TopicPartition topicPartition, @Nullable List<Integer> target) {
    PartitionEntry partition = cluster.find(topicPartition);
    if (partition == null || cluster.deleteRequests.contains(topicPartition.topic())) {
      return new Objection(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "The partition does not exist.");
    }
    Assignment planned = planned(partition);
    if (target == null) {
      return planned.isBeingReassigned()
          ? losesAll(partition, origin(planned))
          : new Objection(
              ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, "No partition reassignment is in progress.");
    }
    if (target.isEmpty()) {
      return refused("Empty replica list specified in partition reassignment.");
    }
    if (new HashSet<>(target).size() != target.size()) {
      return refused("Duplicate replica ids in partition reassignment replica list: " + target);
    }
    if (target.stream().anyMatch(id -> id < 0)) {
      return refused("Invalid broker id in replica list: " + target);
    }
    List<Integer> added = target.stream().filter(id -> !origin(planned).contains(id)).toList();
    if (!cluster.live.keySet().containsAll(added)) {
      return refused(
          "Replica assignment has brokers that are not alive. Replica list: "
              + added
              + ", live broker list: "
              + cluster.live.keySet());
    }
    List<Integer> kept = new ArrayList<>(target);
    kept.addAll(origin(planned));
    return losesAll(partition, kept);
  }

  /**
   * Rejects a change that would delete every ISR member, which can happen because replacing a
   * reassignment deletes the replicas that it added. Apache Kafka has no such check.
   */
  private static @Nullable Objection losesAll(PartitionEntry partition, List<Integer> kept) {
    // The pending state may be stored before the new assignment is.
    for (PartitionStateZnode state : Arrays.asList(partition.state, partition.wanted)) {
      if (state != null
          && !state.isr().isEmpty()
          && state.isr().stream().noneMatch(kept::contains)) {
        return refused(
            "Unable to revert partition assignment because it would delete all replicas in sync: "
                + state.isr());
      }
    }
    return null;
  }

  private static Objection refused(String message) {
    return new Objection(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
  }

  /**
   * Handles an AlterPartitionReassignments request, which overrides a reassignment requested
   * through the znode.
   */
  void onRequest(
      TopicPartition topicPartition, @Nullable List<Integer> target, ControllerOutput output) {
    if (judge(topicPartition, target) == null) {
      if (askedByZnode.remove(topicPartition) != null) {
        output.write(new ControllerWrite.SetReassignments(Map.copyOf(askedByZnode)));
      }
      start(topicPartition, target, output);
    }
  }

  /** Starts, replaces or cancels a partition's reassignment. */
  private void start(
      TopicPartition topicPartition, @Nullable List<Integer> target, ControllerOutput output) {
    TopicEntry topic = cluster.topics.get(topicPartition.topic());
    PartitionEntry partition = cluster.find(topicPartition);
    if (topic == null || partition == null) {
      return;
    }
    partition.moveRefused = false;
    List<Integer> origin = origin(planned(partition));
    List<Integer> goal = target == null ? origin : target;
    Set<Integer> all = new LinkedHashSet<>(goal);
    all.addAll(origin);
    topic.changes.put(
        topicPartition.partition(),
        new Assignment(
            List.copyOf(all),
            all.stream().filter(id -> !origin.contains(id)).toList(),
            all.stream().filter(id -> !goal.contains(id)).toList()));
    writes.write(topic, output);
  }

  /** Starts the reassignments listed in the znode and removes invalid ones from it. */
  void onZnode(Map<TopicPartition, List<Integer>> targets, ControllerOutput output) {
    // Delete an empty znode, because tools submit nothing while it exists.
    boolean changed = targets.isEmpty();
    for (var wish : targets.entrySet()) {
      if (askedByZnode.putIfAbsent(wish.getKey(), wish.getValue()) != null) {
        continue;
      }
      PartitionEntry partition = cluster.find(wish.getKey());
      if (judge(wish.getKey(), wish.getValue()) != null
          || (partition != null && planned(partition).equals(Assignment.of(wish.getValue())))) {
        askedByZnode.remove(wish.getKey());
        changed = true;
      } else if (partition != null && !partition.target().equals(wish.getValue())) {
        start(wish.getKey(), wish.getValue(), output);
      }
    }
    if (changed) {
      output.write(new ControllerWrite.SetReassignments(Map.copyOf(askedByZnode)));
    }
  }

  /** Adopts an assignment that has been written to the topic's znode. */
  void onAssigned(PartitionEntry partition, Assignment assignment, ControllerOutput output) {
    if (!partition.assignment.equals(assignment)) {
      Set<Integer> hosts = partition.hosts();
      assignment.replicas().forEach(hosts::remove);
      partition.abandoned = List.copyOf(hosts);
      partition.assignment = assignment;
      partition.renew = true;
    }
    if (!assignment.isBeingReassigned() && askedByZnode.remove(partition.topicPartition) != null) {
      output.write(new ControllerWrite.SetReassignments(Map.copyOf(askedByZnode)));
    }
  }

  /** Drops reassignments that do not fit in the topic's znode. */
  void onRefused(Collection<PartitionEntry> partitions, ControllerOutput output) {
    boolean askedByTool = false;
    for (PartitionEntry partition : partitions) {
      partition.moveRefused = true;
      askedByTool |= askedByZnode.remove(partition.topicPartition) != null;
    }
    if (askedByTool) {
      output.write(new ControllerWrite.SetReassignments(Map.copyOf(askedByZnode)));
    }
  }

  /** Returns why the last requested reassignment did not start, or null if it started. */
  @Nullable Objection refusal(TopicPartition topicPartition) {
    PartitionEntry partition = cluster.find(topicPartition);
    return partition != null && partition.moveRefused
        ? new Objection(
            ErrorCode.POLICY_VIOLATION,
            "The topic's assignment would exceed the maximum znode size (jute.maxbuffer). Reassign"
                + " fewer partitions at a time.")
        : null;
  }

  /**
   * Returns whether the ISR contains brokers that are no longer assigned, while no assigned ISR
   * member can lead. This happens if a replica fails during a cancellation, a leader writes the ISR
   * directly, or the assignment is edited manually.
   */
  boolean hasGivenUpTooMuch(PartitionEntry partition, PartitionStateZnode state) {
    List<Integer> replicas = partition.assignment.replicas();
    return !replicas.containsAll(state.isr())
        && state.isr().stream()
            .noneMatch(
                id ->
                    replicas.contains(id)
                        && cluster.isOnline(id, partition.topicPartition)
                        && cluster.isStaying(id));
  }

  /**
   * Adds unassigned ISR members back to the assignment as removing replicas, until others have
   * caught up.
   */
  void takeBack(
      TopicEntry topic,
      PartitionEntry partition,
      PartitionStateZnode state,
      ControllerOutput output) {
    Set<Integer> all = new LinkedHashSet<>(partition.assignment.replicas());
    Set<Integer> removing = new LinkedHashSet<>(partition.assignment.removing());
    for (int member : state.isr()) {
      if (all.add(member)) {
        removing.add(member);
      }
    }
    topic.changes.put(
        partition.topicPartition.partition(),
        new Assignment(List.copyOf(all), partition.assignment.adding(), List.copyOf(removing)));
    writes.write(topic, output);
  }

  /** Deletes the replicas of a cancelled reassignment once the stored ISR contains none of them. */
  void deleteAbandoned(
      PartitionEntry partition, PartitionStateZnode state, ControllerOutput output) {
    if (!partition.renew && partition.abandoned.stream().noneMatch(state.isr()::contains)) {
      delete(partition, partition.abandoned, output);
      partition.abandoned = List.of();
    }
  }

  /**
   * Completes a reassignment whose stored state excludes the old replicas: deletes them and updates
   * the topic's znode.
   */
  void end(TopicEntry topic, PartitionEntry partition, ControllerOutput output) {
    List<Integer> removed = partition.assignment.removing();
    partition.assignment = Assignment.of(partition.target());
    delete(partition, removed, output);
    topic.changes.put(partition.topicPartition.partition(), partition.assignment);
    writes.write(topic, output);
  }

  /** Drops the reassignments of a removed topic from the znode. */
  void onTopicGone(String topic, ControllerOutput output) {
    if (askedByZnode.keySet().removeIf(partition -> partition.topic().equals(topic))) {
      output.write(new ControllerWrite.SetReassignments(Map.copyOf(askedByZnode)));
    }
  }

  private static void delete(
      PartitionEntry partition, Collection<Integer> replicas, ControllerOutput output) {
    int epoch = partition.state == null ? -1 : partition.state.leaderEpoch();
    for (int replica : replicas) {
      output.stop(new StopReplica(replica, partition.topicPartition, epoch, false));
      output.stop(new StopReplica(replica, partition.topicPartition, epoch, true));
    }
  }

  /** Returns all ongoing reassignments. */
  Map<TopicPartition, Assignment> underWay() {
    Map<TopicPartition, Assignment> moving = new LinkedHashMap<>();
    for (TopicEntry topic : cluster.topics.values()) {
      for (PartitionEntry partition : topic.partitions.values()) {
        if (partition.assignment.isBeingReassigned()) {
          moving.put(partition.topicPartition, partition.assignment);
        }
      }
    }
    return moving;
  }

  /** Returns the pending assignment if there is one, otherwise the stored one. */
  private Assignment planned(PartitionEntry partition) {
    TopicEntry topic = cluster.topics.get(partition.topicPartition.topic());
    return topic == null
        ? partition.assignment
        : topic.changes.getOrDefault(partition.topicPartition.partition(), partition.assignment);
  }

  /** Returns the partition's replica count before any ongoing reassignment. */
  int replicaCount(TopicPartition topicPartition) {
    PartitionEntry partition = cluster.find(topicPartition);
    return partition == null ? 0 : origin(planned(partition)).size();
  }

  /** Returns the replicas without those that an ongoing reassignment is adding. */
  private static List<Integer> origin(Assignment assignment) {
    List<Integer> origin = new ArrayList<>(assignment.replicas());
    origin.removeAll(assignment.adding());
    return origin;
  }
}
