package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests changing broker configs while the broker runs (KIP-226). */
@Tag("both-modes")
class DynamicBrokerReconfigurationTest {
  private static final ConfigResource BROKER_0 =
      new ConfigResource(ConfigResource.Type.BROKER, "0");
  private static final ConfigResource CLUSTER_DEFAULT =
      new ConfigResource(ConfigResource.Type.BROKER, "");
  private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "t");

  @TempDir Path dir;
  private SingleBrokerTestCluster broker;
  private Admin admin;

  @BeforeEach
  void start() throws Exception {
    broker = new SingleBrokerTestCluster(dir);
    admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
    admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get(60, TimeUnit.SECONDS);
  }

  @AfterEach
  void stop() {
    admin.close();
    broker.close();
  }

  @Test
  void topicDefaultsTakeEffectImmediately() throws Exception {
    produce();
    alter(CLUSTER_DEFAULT, "message.max.bytes", AlterConfigOp.OpType.SET, "500");
    assertTooLarge();
    assertEquals("500", entry(TOPIC, "max.message.bytes").value());
    assertEquals(
        ConfigEntry.ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG,
        entry(TOPIC, "max.message.bytes").source());
    // A per-broker config overrides the cluster-wide default.
    alter(BROKER_0, "message.max.bytes", AlterConfigOp.OpType.SET, "5000");
    produce();
    assertEquals(
        ConfigEntry.ConfigSource.DYNAMIC_BROKER_CONFIG,
        entry(BROKER_0, "message.max.bytes").source());
    alter(BROKER_0, "message.max.bytes", AlterConfigOp.OpType.DELETE, "");
    assertTooLarge();
    alter(CLUSTER_DEFAULT, "message.max.bytes", AlterConfigOp.OpType.DELETE, "");
    produce();
  }

  @Test
  void dynamicConfigSurvivesRestart() throws Exception {
    alter(CLUSTER_DEFAULT, "message.max.bytes", AlterConfigOp.OpType.SET, "500");
    broker.restart();
    assertTooLarge();
  }

  /**
   * An invalid config value can reach ZooKeeper, because other tools write there directly and may
   * not validate it.
   */
  @Test
  @NeedsZooKeeper
  void invalidDynamicConfigValueInZooKeeperIsIgnoredWhileValidValuesApply() throws Exception {
    byte[] damaged =
        "{\"version\":1,\"config\":{\"log.retention.ms\":\"7d\",\"message.max.bytes\":\"500\"}}"
            .getBytes(StandardCharsets.UTF_8);
    alter(CLUSTER_DEFAULT, "message.max.bytes", AlterConfigOp.OpType.SET, "5000");
    ZooKeeper tool = new ZooKeeper(broker.zooKeeperConnect(), 10_000, event -> {});
    try {
      tool.setData("/config/brokers/<default>", damaged, -1);
    } finally {
      tool.close();
    }
    // Changing any config makes the broker reread its whole config from ZooKeeper.
    alter(BROKER_0, "log.cleaner.backoff.ms", AlterConfigOp.OpType.SET, "9000");
    alter(TOPIC, "retention.ms", AlterConfigOp.OpType.SET, "1000");
    assertEquals("1000", entry(TOPIC, "retention.ms").value());
    broker.restart();
    assertTooLarge();
    assertEquals("500", entry(BROKER_0, "message.max.bytes").value());
    assertEquals("168", entry(BROKER_0, "log.retention.hours").value());
    // DescribeConfigs must still return the invalid value, because admin tools can delete only
    // configs that DescribeConfigs reports.
    assertEquals("7d", entry(CLUSTER_DEFAULT, "log.retention.ms").value());
    assertEquals("7d", entry(BROKER_0, "log.retention.ms").value());
    alter(CLUSTER_DEFAULT, "message.max.bytes", AlterConfigOp.OpType.SET, "5000");
    produce();
    alter(CLUSTER_DEFAULT, "log.retention.ms", AlterConfigOp.OpType.DELETE, "");
    assertNull(entry(BROKER_0, "log.retention.ms").value());
  }

  @Test
  void rejectsDynamicUpdateOfReadOnlyOrInvalidBrokerConfig() throws Exception {
    for (Map.Entry<String, String> invalid :
        Map.of(
                "log.dirs", "/elsewhere", // log.dirs cannot be changed dynamically.
                // A dynamic update may at most double num.io.threads.
                "num.io.threads", "17",
                "max.connections", "-7",
                "log.cleanup.policy", "shred")
            .entrySet()) {
      ExecutionException failure =
          assertThrows(
              ExecutionException.class,
              () -> alter(BROKER_0, invalid.getKey(), AlterConfigOp.OpType.SET, invalid.getValue()),
              invalid.getKey());
      assertInstanceOf(InvalidRequestException.class, failure.getCause());
      String message = String.valueOf(failure.getMessage());
      assertTrue(message.contains(invalid.getKey()), message);
    }
    assertEquals("delete", entry(BROKER_0, "log.cleanup.policy").value());
  }

  private void alter(
      ConfigResource resource, String name, AlterConfigOp.OpType operation, String value)
      throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(resource, List.of(new AlterConfigOp(new ConfigEntry(name, value), operation))))
        .all()
        .get(60, TimeUnit.SECONDS);
  }

  private ConfigEntry entry(ConfigResource resource, String name) throws Exception {
    Map<ConfigResource, Config> all =
        admin.describeConfigs(List.of(resource)).all().get(60, TimeUnit.SECONDS);
    return requireNonNull(all.get(resource)).get(name);
  }

  private void assertTooLarge() {
    ExecutionException failure = assertThrows(ExecutionException.class, this::produce);
    assertInstanceOf(RecordTooLargeException.class, failure.getCause());
  }

  private void produce() throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", broker.bootstrap(), "retries", 0);
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.send(new ProducerRecord<>("t", new byte[1000])).get(60, TimeUnit.SECONDS);
    }
  }
}
