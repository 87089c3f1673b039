package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A controller operation that is waiting for offline brokers or log directories.
 *
 * @param brokers the brokers that it is waiting for
 * @param partitions the affected partitions, sorted
 */
public record StalledControllerOperation(
    Kind kind, Set<Integer> brokers, List<TopicPartition> partitions) {
  /** The type of operation that is stalled. */
  public enum Kind {
    /** The partition has no leader, because no replica that could be elected is online. */
    NO_LEADER,
    /** A target replica of a reassignment is offline. */
    REASSIGNMENT,
    /** A replica of a deleted topic is offline and cannot delete its log. */
    DELETION
  }

  /** What a partition is waiting for. */
  public record Cause(Kind kind, Set<Integer> brokers) {}

  /**
   * Returns the controller operations that are waiting for offline brokers or log directories.
   * Partitions that wait for the same brokers for the same reason share one entry.
   */
  static List<StalledControllerOperation> findAll(
      ControllerContext context, TopicDeletionManager deletions) {
    Map<Cause, List<TopicPartition>> found = new HashMap<>();
    for (ControllerTopicState topic : context.topics.values()) {
      for (ControllerPartitionState partition : topic.partitions.values()) {
        Cause cause = topic.deleting ? null : causeOf(context, partition);
        if (cause != null) {
          found.computeIfAbsent(cause, any -> new ArrayList<>()).add(partition.topicPartition);
        }
      }
    }
    deletions.forEachBlockedReplica(stop ->
        found
            .computeIfAbsent(
                new Cause(Kind.DELETION, Set.of(stop.brokerId())), any -> new ArrayList<>())
            .add(stop.topicPartition()));
    return of(found);
  }

  /** Returns one operation for each cause, in a stable order. */
  public static List<StalledControllerOperation> of(Map<Cause, List<TopicPartition>> found) {
    return found.entrySet().stream()
        .map(entry ->
            new StalledControllerOperation(
                entry.getKey().kind,
                entry.getKey().brokers,
                entry.getValue().stream().sorted().toList()))
        .sorted(
            Comparator.comparing(StalledControllerOperation::kind)
                .thenComparing(stall -> stall.partitions.get(0))
                .thenComparing(stall -> stall.brokers.toString()))
        .toList();
  }

  private static @Nullable Cause causeOf(
      ControllerContext context, ControllerPartitionState partition) {
    if (partition.pendingState != null) {
      return null;
    }
    PartitionState state = partition.state;
    if (state == null || state.leader() == PartitionImage.NO_LEADER) {
      List<Integer> candidates =
          state == null || state.isr().isEmpty() ? partition.assignment.replicas() : state.isr();
      return causeIfOffline(Kind.NO_LEADER, candidates, context, partition);
    }
    return partition.assignment.isBeingReassigned()
        ? causeIfOffline(Kind.REASSIGNMENT, partition.targetReplicas(), context, partition)
        : null;
  }

  private static @Nullable Cause causeIfOffline(
      Kind kind,
      List<Integer> replicas,
      ControllerContext context,
      ControllerPartitionState partition) {
    Set<Integer> offline = new TreeSet<>(replicas);
    offline.removeIf(id -> context.isOnline(id, partition.topicPartition));
    return offline.isEmpty() ? null : new Cause(kind, offline);
  }
}
