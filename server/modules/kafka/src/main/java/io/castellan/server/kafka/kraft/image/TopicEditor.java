package io.castellan.server.kafka.kraft.image;

import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.PartitionChangeRecord;
import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.kafka.protocol.metadata.TopicRecord;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.ReplicaDetails;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Replays the topic and partition records for one {@link MetadataEditor}. */
final class TopicEditor {
  /** The leader in a change record that keeps the leader and its epoch. */
  private static final int NO_LEADER_CHANGE = -2;

  /** A topic that is being changed. A partition's index is its position; gaps are null. */
  private record Draft(String name, List<@Nullable PartitionImage> partitions) {
    void put(PartitionImage partition) {
      while (partitions.size() <= partition.partition()) {
        partitions.add(null);
      }
      partitions.set(partition.partition(), partition);
    }
  }

  private final ClusterImage base;
  private final IntFunction<@Nullable RegisterBrokerRecord> brokers;
  private final Map<Uuid, Draft> drafts = new HashMap<>();
  private final Map<Uuid, String> removed = new HashMap<>();

  /** Most partitions have one of a few sets of details, so they share the instances. */
  private final Map<ReplicaDetails, ReplicaDetails> sharedDetails = new HashMap<>();

  TopicEditor(ClusterImage base, IntFunction<@Nullable RegisterBrokerRecord> brokers) {
    this.base = base;
    this.brokers = brokers;
  }

  void add(TopicRecord record) {
    drafts.put(record.topicId(), new Draft(record.name(), new ArrayList<>()));
  }

  /** Removes a topic and returns its name. */
  String remove(Uuid id) {
    String name = draft(id).name;
    drafts.remove(id);
    removed.put(id, name);
    return name;
  }

  void put(PartitionRecord record) {
    ReplicaDetails details =
        new ReplicaDetails(
            record.addingReplicas(),
            record.removingReplicas(),
            record.leaderRecoveryState() != 0,
            record.directories(),
            requireNonNullElse(record.eligibleLeaderReplicas(), List.of()),
            requireNonNullElse(record.lastKnownElr(), List.of()));
    draft(record.topicId())
        .put(
            partition(
                record.partitionId(),
                record.leader(),
                record.leaderEpoch(),
                record.replicas(),
                record.isr(),
                record.partitionEpoch(),
                details));
  }

  void change(PartitionChangeRecord record) {
    Draft topic = draft(record.topicId());
    PartitionImage old =
        record.partitionId() < topic.partitions.size()
            ? topic.partitions.get(record.partitionId())
            : null;
    if (old == null) {
      throw new IllegalArgumentException(
          "topic " + topic.name + " has no partition " + record.partitionId());
    }
    ReplicaDetails before = old.details();
    ReplicaDetails details =
        new ReplicaDetails(
            requireNonNullElse(record.addingReplicas(), before.adding()),
            requireNonNullElse(record.removingReplicas(), before.removing()),
            record.leaderRecoveryState() < 0
                ? before.recovering()
                : record.leaderRecoveryState() != 0,
            requireNonNullElse(record.directories(), before.directories()),
            requireNonNullElse(record.eligibleLeaderReplicas(), before.eligible()),
            requireNonNullElse(record.lastKnownElr(), before.lastKnownEligible()));
    // The record carries no epochs. Every node derives them by counting, so this must match Apache
    // Kafka: each change raises the partition epoch, and one that names a leader the leader epoch.
    boolean elected = record.leader() != NO_LEADER_CHANGE;
    topic.put(
        partition(
            old.partition(),
            elected ? record.leader() : old.leader(),
            old.leaderEpoch() + (elected ? 1 : 0),
            requireNonNullElse(record.replicas(), old.replicas()),
            requireNonNullElse(record.isr(), old.isr()),
            old.partitionEpoch() + 1,
            details));
  }

  /** Clears the eligible leader replicas of a topic, or of all topics if the name is empty. */
  void clearElr(String name) {
    update(
        name,
        old -> {
          ReplicaDetails details = old.details();
          return details.eligible().isEmpty() && details.lastKnownEligible().isEmpty()
              ? old
              : partition(
                  old.partition(),
                  old.leader(),
                  old.leaderEpoch(),
                  old.replicas(),
                  old.isr(),
                  old.partitionEpoch() + 1,
                  new ReplicaDetails(
                      details.adding(),
                      details.removing(),
                      details.recovering(),
                      details.directories(),
                      List.of(),
                      List.of()));
        });
  }

  /** Recomputes the offline replicas after a broker's directories have changed. */
  void onDirectoriesChanged() {
    update(
        "",
        old ->
            failedReplicas(old.replicas(), old.details()).equals(old.failedReplicas())
                ? old
                : partition(
                    old.partition(),
                    old.leader(),
                    old.leaderEpoch(),
                    old.replicas(),
                    old.isr(),
                    old.partitionEpoch(),
                    old.details()));
  }

  private void update(String name, UnaryOperator<PartitionImage> change) {
    for (TopicImage topic : base.topics().values()) {
      if ((name.isEmpty() || name.equals(topic.name()))
          && !removed.containsKey(topic.id())
          && topic.partitions().stream().anyMatch(old -> !change.apply(old).equals(old))) {
        var _ = draft(topic.id());
      }
    }
    for (Draft topic : drafts.values()) {
      if (name.isEmpty() || name.equals(topic.name)) {
        topic.partitions.replaceAll(old -> old == null ? null : change.apply(old));
      }
    }
  }

  private PartitionImage partition(
      int index,
      int leader,
      int leaderEpoch,
      List<Integer> replicas,
      List<Integer> isr,
      int partitionEpoch,
      ReplicaDetails details) {
    ReplicaDetails valid = details;
    if (details.directories().size() != replicas.size() && !details.directories().isEmpty()) {
      // Before 3.7-IV2, a change of the replicas says nothing of their directories.
      valid =
          new ReplicaDetails(
              details.adding(),
              details.removing(),
              details.recovering(),
              List.of(),
              details.eligible(),
              details.lastKnownEligible());
    }
    return new PartitionImage(
        index,
        leader,
        leaderEpoch,
        replicas,
        isr,
        partitionEpoch,
        failedReplicas(replicas, valid),
        sharedDetails.computeIfAbsent(valid, same -> same));
  }

  private List<Integer> failedReplicas(List<Integer> replicas, ReplicaDetails details) {
    List<Integer> failed = new ArrayList<>(0);
    for (int i = 0; i < details.directories().size(); i++) {
      RegisterBrokerRecord broker = brokers.apply(replicas.get(i));
      if (broker != null && !DirectoryIds.isOnline(broker, details.directories().get(i))) {
        failed.add(replicas.get(i));
      }
    }
    return failed;
  }

  private Draft draft(Uuid id) {
    Draft draft = drafts.get(id);
    if (draft == null) {
      TopicImage topic = removed.containsKey(id) ? null : base.topic(id);
      if (topic == null) {
        throw new IllegalArgumentException("there is no topic with the ID " + id);
      }
      draft = new Draft(topic.name(), new ArrayList<>(topic.partitions().size()));
      topic.partitions().forEach(draft::put);
      drafts.put(id, draft);
    }
    return draft;
  }

  void publish(ClusterMetadataDelta delta) {
    // Removals come first: the delta is keyed by name, and a new topic may reuse a removed one's.
    removed.values().forEach(delta::removeTopic);
    drafts.forEach((id, topic) ->
        delta.putTopic(
            new TopicImage(
                topic.name, id, topic.partitions.stream().filter(Objects::nonNull).toList())));
  }
}
