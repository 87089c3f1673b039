package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Decides whether the APIs of consumer, share and streams groups are served. A protocol needs
 * {@code group.coordinator.rebalance.protocols} and, with a metadata log, its feature. In ZooKeeper
 * the features are {@linkplain ClusterFeatures#FIXED_LEVELS fixed}, and not stored.
 *
 * <p>The level is read for each request, so a change also reaches open connections. The groups of a
 * protocol that is off keep their offsets, and can be listed and deleted.
 */
final class GroupProtocolGate {
  private final KafkaApiHandlerRegistry registry;
  private final BrokerConfig config;
  private final Supplier<ClusterImage> image;

  GroupProtocolGate(
      KafkaApiHandlerRegistry registry, BrokerConfig config, Supplier<ClusterImage> image) {
    this.registry = registry;
    this.config = config;
    this.image = image;
  }

  /** Guards the handlers, which must all be registered. */
  void install() {
    guard(
        config.consumerGroups().served(),
        Feature.GROUP_VERSION,
        ApiKey.CONSUMER_GROUP_HEARTBEAT,
        ApiKey.CONSUMER_GROUP_DESCRIBE);
    guard(
        config.streamsGroups().served(),
        Feature.STREAMS_VERSION,
        ApiKey.STREAMS_GROUP_HEARTBEAT,
        ApiKey.STREAMS_GROUP_DESCRIBE,
        ApiKey.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE);
    guard(
        config.shareGroups().served(),
        Feature.SHARE_VERSION,
        ApiKey.SHARE_GROUP_HEARTBEAT,
        ApiKey.SHARE_GROUP_DESCRIBE,
        ApiKey.SHARE_FETCH,
        ApiKey.SHARE_ACKNOWLEDGE,
        ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS,
        ApiKey.ALTER_SHARE_GROUP_OFFSETS,
        ApiKey.DELETE_SHARE_GROUP_OFFSETS);
  }

  private void guard(boolean configured, Feature feature, ApiKey heartbeat, ApiKey... others) {
    BooleanSupplier enabled = () -> configured && isOn(feature);
    registry.serveWhile(heartbeat, enabled);
    // Some clients choose their protocol by the heartbeats that a broker advertises.
    registry.advertiseWhile(heartbeat, enabled);
    for (ApiKey api : others) {
      registry.serveWhile(api, enabled);
      // An admin client need not reconnect after the feature is turned on.
      registry.advertiseWhile(api, () -> configured);
    }
  }

  private boolean isOn(Feature feature) {
    return config.kraft() == null
        || image.get().features().levels().getOrDefault(feature.featureName(), 0) > 0;
  }
}
