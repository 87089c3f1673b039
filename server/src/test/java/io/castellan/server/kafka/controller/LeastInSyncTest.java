package io.castellan.server.kafka.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LeastInSyncTest {
  private static final BrokerImage CHANGED = new BrokerImage(1, 1, List.of(), null, false, 2);
  private static final BrokerImage NOT_YET = new BrokerImage(2, 1, List.of(), null, false, 1);

  private final ClusterDelta settings = new ClusterDelta();

  private int of(BrokerImage... replicas) {
    return LeastInSync.of(ClusterImage.empty("c").apply(settings), "t", List.of(replicas));
  }

  /**
   * With a higher value, a replica could wrongly be considered an eligible leader although the
   * leader acknowledged writes alone.
   */
  @Test
  void usesSmallestValueDuringRollingChange() {
    assertEquals(1, of(CHANGED, NOT_YET));
    assertEquals(2, of(CHANGED, CHANGED));
    assertEquals(1, of());
  }

  @Test
  void dynamicConfigsOverrideStaticValues() {
    settings.putBrokerConfig("<default>", Map.of("min.insync.replicas", "3"));
    assertEquals(3, of(CHANGED, NOT_YET));
    settings.putBrokerConfig("1", Map.of("min.insync.replicas", "2"));
    assertEquals(2, of(CHANGED, NOT_YET));
    settings.putTopicConfig("t", Map.of("min.insync.replicas", "4"));
    assertEquals(4, of(CHANGED, NOT_YET));
  }
}
