package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.TopicConfig;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogConfigResolverTest {
  @ParameterizedTest
  @CsvSource({
    "retention.ms, forever, -1, 2000",
    "retention.bytes, 1T, 1000, -1",
    "cleanup.policy, archive, -1, -1",
    "segment.bytes, 13, 1000, 2000"
  })
  void invalidOverrideNeverShortensRetention(String key, String value, long ms, long bytes) {
    BrokerConfig broker =
        BrokerConfig.of(
            Map.of(
                "zookeeper.connect", "127.0.0.1:1",
                "log.retention.ms", "1000",
                "log.retention.bytes", "2000"));

    TopicConfig config =
        new LogConfigResolver().resolve("t", Map.of(key, value), broker.settings());

    assertEquals(ms, config.retentionMs());
    assertEquals(bytes, config.retentionBytes());
  }

  @ParameterizedTest
  @CsvSource({"__amqp_quorum, delete, compact", "__amqp_definitions, compact, delete"})
  void aPrivateTopicKeepsItsRecordsWhateverIsStored(String topic, String policy, String other) {
    var broker = BrokerConfig.of(Map.of("zookeeper.connect", "127.0.0.1:1")).settings();
    Map<String, String> stored = Map.of("retention.bytes", "1", "cleanup.policy", other);
    TopicConfig config = new LogConfigResolver().resolve(topic, stored, broker);
    assertEquals(-1, config.retentionMs());
    assertEquals(-1, config.retentionBytes());
    assertEquals(policy.equals("compact"), config.compact());
    assertTrue(config.delete());
    assertTrue(!config.compact() || config.deleteRetentionMs() == Long.MAX_VALUE);
  }
}
