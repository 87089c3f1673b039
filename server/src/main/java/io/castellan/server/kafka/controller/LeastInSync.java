package io.castellan.server.kafka.controller;

import io.castellan.server.config.BrokerLayers;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterImage;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a partition's effective {@code min.insync.replicas} for the controller. Without a topic
 * override, each broker applies its own config, and these differ during a rolling change. The
 * controller's own config file therefore says nothing about the others.
 */
final class LeastInSync {
  private static final String KEY = "min.insync.replicas";

  private LeastInSync() {}

  /**
   * Returns the smallest value that any of these brokers would apply.
   *
   * @param replicas the leader candidates; if there are none and the topic has no override, the
   *     result is 1
   */
  static int of(ClusterImage image, String topic, List<BrokerImage> replicas) {
    Integer ofTopic = in(image.topicConfig(topic));
    if (ofTopic != null) {
      return ofTopic;
    }
    Integer ofCluster = in(image.brokerConfig(BrokerLayers.DEFAULT_NAME));
    int least = replicas.isEmpty() ? 1 : Integer.MAX_VALUE;
    for (BrokerImage replica : replicas) {
      Integer own = in(image.brokerConfig(Integer.toString(replica.id())));
      own = own == null ? ofCluster : own;
      least = Math.min(least, own == null ? replica.leastInSync() : own);
    }
    return least;
  }

  private static @Nullable Integer in(Map<String, String> settings) {
    String setting = settings.get(KEY);
    try {
      return setting == null ? null : Integer.valueOf(setting.strip());
    } catch (NumberFormatException unusable) {
      return null; // Brokers ignore an invalid value too.
    }
  }
}
