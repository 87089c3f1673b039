package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;

/** The wire codes of the config resource types, and helpers shared by the config handlers. */
public final class ConfigResourceTypes {
  static final byte TOPIC = 2;
  static final byte BROKER = 4;
  static final byte BROKER_LOGGER = 8;
  static final byte CLIENT_METRICS = 16;
  static final byte GROUP = 32;

  private ConfigResourceTypes() {}

  /** Checks that a broker resource name is this broker's ID, or empty for the cluster default. */
  static void checkBroker(String name, int brokerId) throws InvalidAdminRequestException {
    if (name.isEmpty()) {
      return;
    }
    int requestedId;
    try {
      requestedId = Integer.parseInt(name);
    } catch (NumberFormatException e) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST, "Broker id must be an integer, but it is: " + name);
    }
    if (requestedId != brokerId) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST,
          "Unexpected broker id, expected " + brokerId + " or empty string, but received " + name);
    }
  }

  /** Returns the entity of a group or a client metrics subscription. */
  static ConfigEntity entity(byte type, String name) {
    return (type == GROUP ? ConfigEntity.Type.GROUP : ConfigEntity.Type.CLIENT_METRICS).named(name);
  }

  /**
   * Returns this broker's current config from its three sources: the static config, the dynamic
   * cluster-wide default and the dynamic per-broker config.
   */
  public static BrokerConfigLayers layers(MetadataCache metadataCache, BrokerConfig config) {
    return layers(metadataCache.image(), metadataCache.brokerId(), config);
  }

  static BrokerConfigLayers layers(ClusterImage image, int brokerId, BrokerConfig config) {
    return BrokerConfigLayers.withoutInvalid(
            config.settings(),
            image.config(ConfigEntity.ALL_BROKERS),
            image.brokerConfig(String.valueOf(brokerId)),
            // Invalid stored values are skipped silently here, because they have already been
            // logged.
            problem -> {})
        .describedAs(image.isKafka4());
  }

  /**
   * Returns the broker's static and dynamic configs as DescribeConfigs reports them, including
   * stored values that are invalid.
   */
  static BrokerConfigLayers layersIncludingInvalid(
      ClusterImage image, int brokerId, BrokerConfigLayers layers) {
    return layers.withStoredValues(
        image.config(ConfigEntity.ALL_BROKERS), image.brokerConfig(String.valueOf(brokerId)));
  }

  /** Returns the exception for an unsupported resource type. */
  static InvalidAdminRequestException unsupported(byte type) {
    return new InvalidAdminRequestException(
        ErrorCode.INVALID_REQUEST, "Unknown resource type " + type);
  }
}
