package io.castellan.server.kafka.kraft.controller;

import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.controller.core.MinIsrResolver;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The configs that leader elections depend on.
 *
 * @param unclean the controller's own {@code unclean.leader.election.enable}
 * @param minIsr the controller's own {@code min.insync.replicas}
 */
public record ElectionConfig(int nodeId, boolean unclean, int minIsr) {
  static final String UNCLEAN = "unclean.leader.election.enable";
  static final String MIN_ISR = "min.insync.replicas";

  boolean allowsUnclean(ClusterImage image, String topic) {
    return Stream.of(
            image.topicConfig(topic),
            image.brokerConfig(Integer.toString(nodeId)),
            image.config(ConfigEntity.ALL_BROKERS))
        .map(config -> config.get(UNCLEAN))
        .filter(Objects::nonNull)
        .findFirst()
        .map(value -> Boolean.parseBoolean(value.strip()))
        .orElse(unclean);
  }

  int minIsr(ClusterImage image, String topic) {
    return MinIsrResolver.resolve(
        image, topic, List.of(new BrokerImage(nodeId, -1, List.of(), null, false, minIsr)));
  }
}
