package io.castellan.server.kafka.controller.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MinIsrResolverTest {
  private static final BrokerImage MIN_ISR_2 = new BrokerImage(1, 1, List.of(), null, false, 2);
  private static final BrokerImage MIN_ISR_1 = new BrokerImage(2, 1, List.of(), null, false, 1);

  private final ClusterMetadataDelta configs = new ClusterMetadataDelta();

  private int resolve(BrokerImage... replicas) {
    return MinIsrResolver.resolve(ClusterImage.empty("c").apply(configs), "t", List.of(replicas));
  }

  /**
   * The controller must not assume a higher min.insync.replicas than the partition leader uses.
   * Otherwise it could list a replica that lacks acknowledged writes as an eligible leader replica
   * (KIP-966).
   */
  @Test
  void usesSmallestMinIsrWhenReplicaBrokersHaveDifferentConfigs() {
    assertEquals(1, resolve(MIN_ISR_2, MIN_ISR_1));
    assertEquals(2, resolve(MIN_ISR_2, MIN_ISR_2));
    assertEquals(1, resolve());
  }

  @Test
  void dynamicConfigsOverrideStaticValues() {
    configs.putConfig(ConfigEntity.ALL_BROKERS, Map.of("min.insync.replicas", "3"));
    assertEquals(3, resolve(MIN_ISR_2, MIN_ISR_1));
    configs.putConfig(ConfigEntity.broker("1"), Map.of("min.insync.replicas", "2"));
    assertEquals(2, resolve(MIN_ISR_2, MIN_ISR_1));
    configs.putTopicConfig("t", Map.of("min.insync.replicas", "4"));
    assertEquals(4, resolve(MIN_ISR_2, MIN_ISR_1));
  }
}
