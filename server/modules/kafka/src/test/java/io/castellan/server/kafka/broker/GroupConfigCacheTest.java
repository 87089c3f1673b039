package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GroupConfigCacheTest {
  private ClusterImage cluster = ClusterImage.empty("c");
  private Settings broker = broker("50000");
  private final GroupConfigCache<List<Integer>> cache =
      new GroupConfigCache<>(() -> broker, () -> cluster, GroupConfigCacheTest::read);

  private static Settings broker(String sessionMs) {
    return BrokerConfig.of(
            Map.of("zookeeper.connect", "z:2181", "group.consumer.session.timeout.ms", sessionMs))
        .settings();
  }

  private static List<Integer> read(Settings group) {
    return List.of(
        group.getInt("consumer.session.timeout.ms"),
        group.getInt("consumer.heartbeat.interval.ms"));
  }

  private void set(String group, Map<String, String> config) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.putConfig(ConfigPaths.parse("groups/" + group), config);
    cluster = cluster.apply(delta);
  }

  @Test
  void groupOverrideAppliesImmediatelyAndOnlyToThatGroup() {
    assertEquals(List.of(50_000, 5_000), cache.get("g"));

    set("g", Map.of("consumer.heartbeat.interval.ms", "6000"));
    assertEquals(List.of(50_000, 6_000), cache.get("g"));
    assertSame(cache.get("g"), cache.get("g"), "the parsed config is cached");
    assertEquals(List.of(50_000, 5_000), cache.get("h"));

    set("g", Map.of("consumer.heartbeat.interval.ms", "7000"));
    assertEquals(List.of(50_000, 7_000), cache.get("g"));

    set("g", Map.of());
    assertEquals(List.of(50_000, 5_000), cache.get("g"));
  }

  @Test
  void brokerDefaultChangeAppliesToGroupsWithoutOverride() {
    set("g", Map.of("consumer.heartbeat.interval.ms", "6000"));
    set("h", Map.of("consumer.session.timeout.ms", "51000"));
    assertEquals(List.of(50_000, 6_000), cache.get("g"));
    assertEquals(List.of(51_000, 5_000), cache.get("h"));
    broker = broker("55000");
    assertEquals(List.of(55_000, 6_000), cache.get("g"));
    assertEquals(List.of(51_000, 5_000), cache.get("h"));
    assertEquals(List.of(55_000, 5_000), cache.get("others"));
  }

  @Test
  void invalidGroupConfigFallsBackToDefaults() {
    set("g", Map.of("consumer.heartbeat.interval.ms", "often"));
    assertEquals(List.of(50_000, 5_000), cache.get("g"));
  }

  @Test
  void theBrokersLimitsApplyToValuesThatWereStoredEarlier() {
    set(
        "g",
        Map.of("consumer.session.timeout.ms", "90000", "consumer.heartbeat.interval.ms", "100"));
    assertEquals(List.of(60_000, 5_000), cache.get("g"));
  }
}
