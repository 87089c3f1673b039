package io.castellan.server.kafka.handler.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.store.TopicStore;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;

/**
 * The state shared by the handlers of LeaderAndIsr, UpdateMetadata and StopReplica, which a
 * controller on another broker sends. Thread-safe.
 *
 * <p>Requests from a previous controller are fenced by the controller epoch, and requests for a
 * previous incarnation of this broker by the broker epoch (KIP-380).
 */
public final class ControllerRequestContext {
  private static final long ANY_BROKER_EPOCH = -1;

  private final MetadataCache metadataCache;
  private final TopicStore topicStore;
  private final LongSupplier ownBrokerEpoch;
  private final IntUnaryOperator onControllerEpoch;
  private final ReplicaStateChangeApplier replicaStateApplier;
  private final HostedPartitionRegistry partitions;
  private final MetadataReadiness initialMetadata;

  /**
   * Creates the context.
   *
   * @param ownBrokerEpoch supplies this broker's epoch
   * @param onControllerEpoch records the controller epoch of a request, and returns the highest one
   *     known
   * @param replicaStateApplier applies partition state changes
   * @param partitions the partitions that this broker currently hosts
   */
  public ControllerRequestContext(
      MetadataCache metadataCache,
      TopicStore topicStore,
      LongSupplier ownBrokerEpoch,
      IntUnaryOperator onControllerEpoch,
      ReplicaStateChangeApplier replicaStateApplier,
      HostedPartitionRegistry partitions) {
    this.metadataCache = metadataCache;
    this.topicStore = topicStore;
    this.ownBrokerEpoch = ownBrokerEpoch;
    this.onControllerEpoch = onControllerEpoch;
    this.replicaStateApplier = replicaStateApplier;
    this.partitions = partitions;
    this.initialMetadata = new MetadataReadiness(metadataCache, topicStore, partitions);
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
    if (brokerEpoch != ANY_BROKER_EPOCH && brokerEpoch < ownBrokerEpoch.getAsLong()) {
      return ErrorCode.STALE_BROKER_EPOCH;
    }
    return controllerEpoch < onControllerEpoch.applyAsInt(controllerEpoch)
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
    topicStore.loadConfigs(
        topics.stream().filter(topic -> partitions.ofTopic(topic).isEmpty()).toList(), callback);
  }

  /**
   * Records that a LeaderAndIsr request has been applied. The first such request lists all of this
   * broker's partitions.
   */
  void onLeaderAndIsrApplied() {
    initialMetadata.onLeaderAndIsrApplied();
  }
}
