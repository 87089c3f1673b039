package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.GroupConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.config.ShareGroupDeadLetterSettings;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.share.partition.SharePartitionConfig;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShareGroupConfigProviderTest {
  private Settings broker = broker(Map.of());
  private final ShareGroupConfigProvider provider =
      new ShareGroupConfigProvider(() -> broker, () -> ClusterImage.empty("c"));

  private static Settings broker(Map<String, String> overrides) {
    Map<String, String> all = new TreeMap<>(overrides);
    all.put("zookeeper.connect", "z:2181");
    return BrokerConfig.of(all).settings();
  }

  @Test
  void maxRecordLocksDefaultsTo2000UnlessBrokerSetsIt() {
    assertEquals(2000, maxRecordLocks(Map.of()));
    assertEquals(2000, maxRecordLocks(Map.of("group.share.min.partition.max.record.locks", "500")));
    assertEquals(200, maxRecordLocks(Map.of("group.share.partition.max.record.locks", "200")));
  }

  private static int maxRecordLocks(Map<String, String> overrides) {
    return GroupConfig.settings(Map.of(), broker(overrides))
        .getInt("share.partition.max.record.locks");
  }

  @Test
  void deadLetterTopicConfigIsDynamic() {
    assertEquals(new ShareGroupDeadLetterSettings("dlq.", false), provider.deadLetterTopics());
    broker =
        broker(
            Map.of(
                "errors.deadletterqueue.topic.name.prefix", "lost.",
                "errors.deadletterqueue.auto.create.topics.enable", "true"));
    assertEquals(new ShareGroupDeadLetterSettings("lost.", true), provider.deadLetterTopics());
  }

  @ParameterizedTest
  @CsvSource({"V4_4_IV0, 2, true", "V4_4_IV0, 1, false", "V4_3_IV0, 1, true"})
  void deadLettersFollowTheShareVersion(MetadataVersion version, int level, boolean enabled) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.setFeatures(
        new FinalizedFeatures(
            1, Map.of("metadata.version", (int) version.level(), "share.version", level)));
    delta.putConfig(
        ConfigEntity.Type.GROUP.named("g"), Map.of("errors.deadletterqueue.topic.name", "dlq.g"));
    ClusterImage image = ClusterImage.empty("c").apply(delta);
    assertEquals(
        enabled,
        new ShareGroupConfigProvider(() -> broker, () -> image)
            .partitionConfig("g")
            .deadLettersEnabled());
  }

  @Test
  void theLongestResetDurationFitsInMilliseconds() {
    var reset =
        (SharePartitionConfig.AutoOffsetReset.ByDuration)
            SharePartitionConfig.AutoOffsetReset.of("by_duration:PT" + Long.MAX_VALUE + "S");
    assertTrue(reset.age().toMillis() > System.currentTimeMillis());
  }
}
