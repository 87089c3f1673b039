package io.castellan.server.kafka.handler.controller;

import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.store.TopicStore;
import java.util.concurrent.CompletableFuture;

/**
 * Detects when a remote controller has sent this broker enough state to serve clients: the cluster
 * metadata, and the leader or follower role of each local replica. Thread-safe.
 *
 * <p>A controller may first send only the live brokers. It sends the roles in several batches,
 * before or after the topic metadata. If the broker served clients before everything has arrived,
 * it would report topics as unknown, and some clients would then drop their queued records.
 */
final class MetadataReadiness {
  /**
   * How long a starting broker waits for the controller to send metadata for a topic that exists in
   * ZooKeeper. The controller may never send it, for example if all of the topic's replicas are
   * down.
   */
  private static final int MAX_WAIT_MS = 5000;

  private final MetadataCache metadataCache;
  private final TopicStore topicStore;
  private final HostedPartitionRegistry partitions;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private volatile boolean metadataReceived;

  /**
   * Creates a tracker that detects when this broker has enough metadata to serve clients.
   *
   * @param partitions the partitions that this broker currently hosts
   */
  MetadataReadiness(
      MetadataCache metadataCache, TopicStore topicStore, HostedPartitionRegistry partitions) {
    this.metadataCache = metadataCache;
    this.topicStore = topicStore;
    this.partitions = partitions;
  }

  CompletableFuture<Void> done() {
    return done;
  }

  /** Called after an UpdateMetadata request has been applied to this broker's metadata cache. */
  void onMetadataUpdate() {
    if (!metadataReceived) {
      metadataReceived = true;
      metadataCache.awaitImage(
          latest -> done.isDone(), MAX_WAIT_MS, latest -> {}, () -> done.complete(null));
    }
    checkComplete();
  }

  /** Called after a LeaderAndIsr request has been applied. */
  void onLeaderAndIsrApplied() {
    checkComplete();
  }

  private void checkComplete() {
    if (done.isDone() || !metadataReceived) {
      return;
    }
    ClusterImage image = metadataCache.image();
    if (image.topics().isEmpty()) {
      var _ =
          topicStore
              .hasTopics()
              .thenAccept(hasTopics -> {
                if (!hasTopics) {
                  done.complete(null);
                }
              });
    } else if (containsAllHostedTopics(image) && hostsAllAssignedPartitions(image)) {
      done.complete(null);
    }
  }

  private boolean containsAllHostedTopics(ClusterImage image) {
    return partitions
        .all()
        .allMatch(partition -> image.topic(partition.topicPartition().topic()) != null);
  }

  private boolean hostsAllAssignedPartitions(ClusterImage image) {
    int self = metadataCache.brokerId();
    for (TopicImage topic : image.topics().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if (partition.leaderEpoch() >= 0
            && partition.replicas().contains(self)
            && !partition.failedReplicas().contains(self)
            && partitions.find(topic.name(), partition.partition()) == null) {
          return false;
        }
      }
    }
    return true;
  }
}
