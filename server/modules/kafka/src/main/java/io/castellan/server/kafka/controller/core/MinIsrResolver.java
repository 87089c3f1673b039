package io.castellan.server.kafka.controller.core;

import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a partition's effective {@code min.insync.replicas} for the controller. Without a topic
 * override, each broker applies its own value, and the values differ during a rolling config
 * change. The controller therefore cannot assume that its own value applies on other brokers.
 */
public final class MinIsrResolver {
  private static final String KEY = "min.insync.replicas";

  private MinIsrResolver() {}

  /**
   * Returns the smallest {@code min.insync.replicas} that any of the given brokers would apply to
   * the topic.
   *
   * @param replicas the leader candidates; if there are none and the topic has no override, the
   *     result is 1
   */
  public static int resolve(ClusterImage image, String topic, List<BrokerImage> replicas) {
    Integer topicValue = parse(image.topicConfig(topic));
    if (topicValue != null) {
      return topicValue;
    }
    Integer clusterDefault = parse(image.config(ConfigEntity.ALL_BROKERS));
    int min = replicas.isEmpty() ? 1 : Integer.MAX_VALUE;
    for (BrokerImage replica : replicas) {
      Integer brokerValue = parse(image.brokerConfig(Integer.toString(replica.id())));
      brokerValue = brokerValue == null ? clusterDefault : brokerValue;
      min = Math.min(min, brokerValue == null ? replica.minIsr() : brokerValue);
    }
    return min;
  }

  private static @Nullable Integer parse(Map<String, String> config) {
    String setting = config.get(KEY);
    try {
      return setting == null ? null : Integer.valueOf(setting.strip());
    } catch (NumberFormatException invalid) {
      return null; // Treat an invalid min.insync.replicas as unset, as the brokers do.
    }
  }
}
