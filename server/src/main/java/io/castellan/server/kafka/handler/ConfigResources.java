package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.BrokerLayers;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.znodes.EntityName;

/** The wire codes of the config resource types, and helpers shared by the config handlers. */
final class ConfigResources {
  static final byte TOPIC = 2;
  static final byte BROKER = 4;
  static final byte BROKER_LOGGER = 8;
  static final byte CLIENT_METRICS = 16;
  static final byte GROUP = 32;

  private ConfigResources() {}

  /** Checks that a broker resource name is this broker's ID, or empty for the cluster default. */
  static void checkBroker(String name, int brokerId) throws RefusedException {
    if (name.isEmpty()) {
      return;
    }
    int asked;
    try {
      asked = Integer.parseInt(name);
    } catch (NumberFormatException e) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST, "Broker id must be an integer, but it is: " + name);
    }
    if (asked != brokerId) {
      throw new RefusedException(
          ErrorCode.INVALID_REQUEST,
          "Unexpected broker id, expected " + brokerId + " or empty string, but received " + name);
    }
  }

  /** Returns the path under {@code /config} for a group or a client metrics subscription. */
  static String path(byte type, String name) {
    return (type == GROUP ? "groups/" : "client-metrics/") + EntityName.write(name);
  }

  /** Returns this broker's current config layers: static, cluster default and per-broker. */
  static BrokerLayers layers(MetadataCache metadataCache, BrokerConfig config) {
    ClusterImage image = metadataCache.image();
    return BrokerLayers.usable(
        config.settings(),
        image.brokerConfig(BrokerLayers.DEFAULT_NAME),
        image.brokerConfig(String.valueOf(metadataCache.brokerId())),
        problem -> {}); // already logged when the config changed
  }

  /** Returns the layers for DescribeConfigs, which also include stored values that are invalid. */
  static BrokerLayers shown(MetadataCache metadataCache, BrokerLayers layers) {
    ClusterImage image = metadataCache.image();
    return layers.showing(
        image.brokerConfig(BrokerLayers.DEFAULT_NAME),
        image.brokerConfig(String.valueOf(metadataCache.brokerId())));
  }

  /** Returns the exception for an unsupported resource type. */
  static RefusedException unsupported(byte type) {
    return new RefusedException(ErrorCode.INVALID_REQUEST, "Unknown resource type " + type);
  }
}
