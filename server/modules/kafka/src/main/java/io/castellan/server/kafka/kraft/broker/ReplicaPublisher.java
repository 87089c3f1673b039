package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.LeaderAndIsrPartitionState;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.lane.Lane;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Derives the roles of this broker's replicas from the differences between images, in place of
 * ZooKeeper mode's LeaderAndIsr and StopReplica requests. Owned by the lane.
 */
final class ReplicaPublisher {
  private static final int TOPIC_DELETED = -2;

  private final int brokerId;
  private final ReplicaStateChangeApplier replicas;
  private final ReplicaManager logs;
  private final PreviousRun previousRun;
  private final DirectoryReporter directories;
  private final Lane lane;

  /**
   * The logs that are being deleted. A new log of the same name waits until checkpoints omit the
   * old one.
   */
  private final Set<TopicPartition> deleting = new HashSet<>();

  private final Set<TopicPartition> failedDeletions = new HashSet<>();
  private @Nullable ClusterImage current;

  ReplicaPublisher(
      int brokerId,
      ReplicaStateChangeApplier replicas,
      ReplicaManager logs,
      PreviousRun previousRun,
      DirectoryReporter directories,
      Lane lane) {
    this.brokerId = brokerId;
    this.replicas = replicas;
    this.logs = logs;
    this.previousRun = previousRun;
    this.directories = directories;
    this.lane = lane;
  }

  /**
   * Applies an image, the first of which must be newer than any that the logs have seen.
   *
   * @return a future that completes, on any thread, when the replicas have their roles
   */
  CompletableFuture<?> publish(ClusterImage next) {
    ClusterImage before = current;
    current = next;
    if (before == null) {
      // With no earlier image, nothing shows that an unassigned log was deleted rather than
      // forgotten by the controllers. So it is set aside instead of being deleted here.
      logs.setAsideStrays(id -> assignedId(next, id), id -> previousRun.vouchesFor(id, next));
      return applyAll();
    }
    Batch batch = new Batch();
    ClusterMetadataDelta delta = next.changesSince(before);
    delta.removedTopics().forEach(name -> update(before.topic(name), null, batch));
    delta.topics().forEach((name, topic) -> update(before.topic(name), topic, batch));
    delta
        .topicConfigs()
        .forEach((name, config) -> {
          if (next.topic(name) != null) {
            replicas.updateTopicConfig(name, config);
          }
        });
    return batch.finish();
  }

  /** Applies every role again, and so learns which replicas have failed or recovered. */
  CompletableFuture<?> applyAll() {
    Batch batch = new Batch();
    for (TopicPartition id : List.copyOf(failedDeletions)) {
      failedDeletions.remove(id);
      if (hosted(id) == null) {
        delete(id, TOPIC_DELETED);
      }
    }
    requireNonNull(current)
        .topics()
        .values()
        .forEach(topic ->
            topic.partitions().stream()
                .filter(this::isHosted)
                .forEach(partition -> batch.apply(topic, partition, false)));
    return batch.finish();
  }

  private @Nullable Uuid assignedId(ClusterImage image, TopicPartition id) {
    TopicImage topic = image.topic(id.topic());
    return topic != null && isHosted(topic.partition(id.partition())) ? topic.id() : null;
  }

  private boolean isHosted(@Nullable PartitionImage partition) {
    return partition != null && partition.replicas().contains(brokerId);
  }

  private @Nullable PartitionImage hosted(TopicPartition id) {
    PartitionImage partition = requireNonNull(current).partition(id.topic(), id.partition());
    return isHosted(partition) ? partition : null;
  }

  private void update(@Nullable TopicImage before, @Nullable TopicImage after, Batch batch) {
    // A topic may have been deleted and created again between two images. Only its id shows that
    // the old logs must go (KIP-516).
    boolean isSame = before != null && after != null && before.id().equals(after.id());
    for (PartitionImage old : before == null ? List.<PartitionImage>of() : before.partitions()) {
      PartitionImage now = isSame ? requireNonNull(after).partition(old.partition()) : null;
      if (isHosted(old) && !isHosted(now)) {
        delete(
            new TopicPartition(requireNonNull(before).name(), old.partition()),
            now == null ? TOPIC_DELETED : now.leaderEpoch());
      }
    }
    for (PartitionImage now : after == null ? List.<PartitionImage>of() : after.partitions()) {
      PartitionImage old = isSame ? requireNonNull(before).partition(now.partition()) : null;
      // Every change of leader, ISR or replicas raises the partition epoch, so it also shows those
      // that were made and undone in skipped images.
      if (isHosted(now) && (old == null || old.partitionEpoch() != now.partitionEpoch())) {
        batch.apply(requireNonNull(after), now, !isHosted(old));
      }
    }
  }

  private void delete(TopicPartition id, int leaderEpoch) {
    if (!deleting.add(id)) {
      return; // No log has been created since.
    }
    replicas
        .stopReplica(id, leaderEpoch, true)
        .thenAcceptAsync(
            error -> {
              deleting.remove(id);
              PartitionImage recreated = hosted(id);
              if (recreated != null) {
                Batch batch = new Batch();
                batch.apply(
                    requireNonNull(requireNonNull(current).topic(id.topic())), recreated, true);
                batch.finish();
              } else if (error != ErrorCode.NONE) {
                failedDeletions.add(id);
              }
            },
            lane);
  }

  /** The roles that one image changes, whose results are handled in one task. */
  private final class Batch {
    private final Map<TopicPartition, CompletableFuture<ErrorCode>> results = new HashMap<>();
    private final Map<String, Map<String, String>> configs = new HashMap<>();

    void apply(TopicImage topic, PartitionImage partition, boolean isNew) {
      TopicPartition id = new TopicPartition(topic.name(), partition.partition());
      if (!deleting.contains(id)) {
        Map<String, String> config =
            configs.computeIfAbsent(topic.name(), requireNonNull(current)::topicConfig);
        results.put(
            id,
            replicas
                .becomeLeaderOrFollower(
                    new LeaderAndIsrPartitionState(
                        id,
                        topic.id(),
                        partition.leader(),
                        partition.leaderEpoch(),
                        partition.isr(),
                        partition.replicas(),
                        partition.partitionEpoch(),
                        isNew,
                        config,
                        partition.details().adding(),
                        partition.details().removing(),
                        partition.details().eligible(),
                        true))
                .toCompletableFuture());
      }
    }

    CompletableFuture<?> finish() {
      CompletableFuture<Void> finished = new CompletableFuture<>();
      if (results.isEmpty()) {
        return completedFuture(null);
      }
      CompletableFuture.allOf(results.values().toArray(CompletableFuture<?>[]::new))
          .thenRun(() ->
              lane.execute(() -> {
                // A config that changed meanwhile has missed the replicas that were not
                // served yet.
                configs.forEach((topic, config) -> {
                  if (requireNonNull(current).topic(topic) != null
                      && !config.equals(current.topicConfig(topic))) {
                    replicas.updateTopicConfig(topic, current.topicConfig(topic));
                  }
                });
                results.forEach((id, error) ->
                    directories.onApplied(
                        id,
                        error.join() == ErrorCode.NONE
                            || error.join() == ErrorCode.STALE_CONTROLLER_EPOCH));
                finished.complete(null);
              }));
      return finished;
    }
  }
}
