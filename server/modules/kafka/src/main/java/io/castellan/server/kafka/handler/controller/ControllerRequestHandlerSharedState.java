package io.castellan.server.kafka.handler.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.membership.ControllerClient;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.membership.ZkStores;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The state shared by the handlers of LeaderAndIsr, UpdateMetadata and StopReplica, which a
 * controller on another broker sends. Thread-safe.
 *
 * <p>Requests from a previous controller are fenced by the controller epoch, and requests for a
 * previous incarnation of this broker by the broker epoch (KIP-380).
 */
public final class ControllerRequestHandlerSharedState {
  private static final long ANY_BROKER_EPOCH = -1;

  private final MetadataCache metadataCache;
  private final ZkStores zkStores;
  private final ControllerClient controllerClient;
  private final ReplicaStateChangeApplier replicaStateApplier;
  private final HostedPartitionRegistry partitions;
  private final BrokerMetadataReadinessTracker initialMetadata;

  /**
   * Creates the context.
   *
   * @param controllerClient holds the broker and controller epochs that fence requests
   * @param replicaStateApplier applies partition state changes
   * @param partitions the partitions that this broker currently hosts
   */
  public ControllerRequestHandlerSharedState(
      MetadataCache metadataCache,
      ZkStores zkStores,
      ControllerClient controllerClient,
      ReplicaStateChangeApplier replicaStateApplier,
      HostedPartitionRegistry partitions) {
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
    this.controllerClient = controllerClient;
    this.replicaStateApplier = replicaStateApplier;
    this.partitions = partitions;
    this.initialMetadata = new BrokerMetadataReadinessTracker(metadataCache, zkStores, partitions);
  }

  /**
   * Returns a future that completes when the controller has sent the cluster metadata and this
   * broker's partition roles.
   */
  public CompletableFuture<Void> initialMetadataReceived() {
    return initialMetadata.done();
  }

  ReplicaStateChangeApplier replicaStateApplier() {
    return replicaStateApplier;
  }

  ClusterImage image() {
    return metadataCache.image();
  }

  /**
   * Returns the error for a request with stale epochs, or NONE.
   *
   * @param controllerEpoch the sender's controller epoch
   * @param brokerEpoch the broker epoch that the request is meant for, or -1 for any
   */
  ErrorCode validateEpochs(int controllerEpoch, long brokerEpoch) {
    if (brokerEpoch != ANY_BROKER_EPOCH && brokerEpoch < controllerClient.brokerEpoch()) {
      return ErrorCode.STALE_BROKER_EPOCH;
    }
    return controllerEpoch < controllerClient.onControllerEpoch(controllerEpoch)
        ? ErrorCode.STALE_CONTROLLER_EPOCH
        : ErrorCode.NONE;
  }

  /**
   * Applies a metadata update to the cluster image.
   *
   * @param update computes the delta from the current image
   * @param onPublished runs once the new image is visible to clients
   */
  void publish(Function<ClusterImage, ClusterMetadataDelta> update, Runnable onPublished) {
    metadataCache.applyMetadataUpdate(
        update,
        () -> {
          initialMetadata.onMetadataUpdate();
          onPublished.run();
        });
  }

  /**
   * Loads the configs of topics that have no partition on this broker yet. They must be loaded
   * explicitly, because creating a topic sends no config change notification.
   */
  void loadTopicConfigs(Collection<String> topics, Runnable callback) {
    zkStores
        .topicAdmin()
        .loadConfigs(
            topics.stream().filter(topic -> partitions.ofTopic(topic).isEmpty()).toList(),
            callback);
  }

  /**
   * Records that a LeaderAndIsr request has been applied. The first such request lists all of this
   * broker's partitions.
   */
  void onLeaderAndIsrApplied() {
    initialMetadata.onLeaderAndIsrApplied();
  }
}
