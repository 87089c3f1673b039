package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests topics whose config Apache Kafka, or an earlier release, has written to ZooKeeper. */
@NeedsZooKeeper
@Tag("slow")
class TieredTopicTest {
  private static final String TIERED =
      "{\"version\":1,\"config\":{\"remote.storage.enable\":\"true\"}}";
  private static final String SYSTEM_KEY = "remote.log.storage.system.enable";

  @TempDir Path dir;

  enum Trace {
    INDEX_CACHE,
    METADATA_TOPIC,
    EARLY_EPOCH,
    UNREADABLE_CONFIG
  }

  @ParameterizedTest
  @EnumSource
  void leavesLogUnchangedAtStartupAndServesOtherTopics(Trace trace) throws Exception {
    Path logs = dir.resolve("kafka");
    Path log = logs.resolve("t-0");
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(dir)) {
      try (Admin admin = admin(cluster)) {
        create(admin, "t", "other");
        if (trace == Trace.METADATA_TOPIC) {
          create(admin, "__remote_log_metadata");
        }
      }
      assertEquals(0, produce(cluster, "t"));
      Map<String, String> before = new TreeMap<>();
      cluster.restart(() -> {
        put(cluster, "/config/topics/t", trace == Trace.UNREADABLE_CONFIG ? "{" : TIERED);
        if (trace == Trace.INDEX_CACHE) {
          Files.createDirectory(logs.resolve("remote-log-index-cache"));
        } else if (trace == Trace.EARLY_EPOCH) {
          // All records are remote: the only local segment is the empty active one.
          Files.delete(SegmentFiles.path(log, 0, SegmentFiles.LOG));
          Files.createFile(SegmentFiles.path(log, 1, SegmentFiles.LOG));
        }
        Files.writeString(logs.resolve("log-start-offset-checkpoint"), "0\n1\nt 0 0\n");
        before.putAll(contents(log));
        return null;
      });

      // The second start finds no clean shutdown file, and so recovers the logs.
      for (int offset = 0; offset < 2; offset++) {
        try (Admin admin = admin(cluster)) {
          awaitOffline(admin, "t");
        }
        assertEquals(offset, produce(cluster, "other"));
        cluster.restart();
      }

      assertEquals(before, contents(log));
      assertTrue(Files.readAllLines(logs.resolve("log-start-offset-checkpoint")).contains("t 0 0"));
      assertTrue(
          Files.readAllLines(logs.resolve("replication-offset-checkpoint")).contains("t 0 1"));
    }
  }

  @Test
  void servesTopicThatOnlyHasKeyUntilClusterUsesTieredStorage() throws Exception {
    try (SingleBrokerTestCluster cluster =
        new SingleBrokerTestCluster(dir, Map.of(SYSTEM_KEY, "true"))) {
      try (Admin admin = admin(cluster)) {
        create(admin, "t", "repaired");
      }
      assertEquals(0, produce(cluster, "t"));
      put(cluster, "/config/topics/t", TIERED);
      put(cluster, "/config/topics/repaired", TIERED);
      cluster.restart();
      assertEquals(1, produce(cluster, "t"));

      try (Admin admin = admin(cluster)) {
        set(admin, "repaired", "remote.storage.enable", "false");
        create(admin, "__remote_log_metadata");
        awaitOffline(admin, "t");
      }
      assertEquals(0, produce(cluster, "repaired"));
    }
  }

  @Test
  void refusesOnlyTieredPartitionsWhileRunning() throws Exception {
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(dir);
        Admin admin = admin(cluster)) {
      create(admin, "altered", "other");
      NewTopic requested =
          new NewTopic("requested", 1, (short) 1).configs(Map.of("remote.storage.enable", "TRUE"));
      assertInvalid(() -> admin.createTopics(List.of(requested)).all().get());
      assertInvalid(() -> set(admin, "other", "remote.storage.enable", "true"));

      put(cluster, "/config/topics/altered", TIERED);
      put(
          cluster,
          "/config/changes/config_change_0000000099",
          "{\"version\":2,\"entity_path\":\"topics/altered\"}");
      put(cluster, "/config/topics/created", TIERED);
      put(cluster, "/brokers/topics/created", "{\"version\":1,\"partitions\":{\"0\":[0]}}");

      awaitOffline(admin, "altered");
      awaitOffline(admin, "created");
      assertFalse(Files.exists(dir.resolve("kafka/created-0")));
      assertEquals(0, produce(cluster, "other"));
      assertInvalid(() -> set(admin, "altered", "remote.storage.enable", "false"));
      assertInvalid(() -> set(admin, "altered", "cleanup.policy", "compact"));
      set(admin, "altered", "leader.replication.throttled.replicas", "*");

      admin.deleteTopics(List.of("altered")).all().get();
      Await.strictly(() -> Files.notExists(dir.resolve("kafka/altered-0")));
    }
  }

  private static Admin admin(SingleBrokerTestCluster cluster) {
    return Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()));
  }

  private static void create(Admin admin, String... topics) throws Exception {
    admin
        .createTopics(Stream.of(topics).map(name -> new NewTopic(name, 1, (short) 1)).toList())
        .all()
        .get();
  }

  private static void set(Admin admin, String topic, String key, String value) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, topic),
                List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
        .all()
        .get();
  }

  private static void assertInvalid(Executable request) {
    Throwable cause = assertThrows(ExecutionException.class, request).getCause();
    String message = assertInstanceOf(InvalidConfigurationException.class, cause).toString();
    assertTrue(message.contains("remote.log.storage.system.enable is false"), message);
  }

  private static void awaitOffline(Admin admin, String topic) throws Exception {
    Await.strictly(() ->
        admin.listTopics().names().get().contains(topic)
            && admin.describeTopics(List.of(topic)).allTopicNames().get().values().stream()
                .allMatch(found -> found.partitions().get(0).leader() == null));
  }

  private static long produce(SingleBrokerTestCluster cluster, String topic) throws Exception {
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.bootstrap()),
            new StringSerializer(),
            new StringSerializer())) {
      return producer.send(new ProducerRecord<>(topic, "value")).get().offset();
    }
  }

  private static void put(SingleBrokerTestCluster cluster, String path, String text)
      throws Exception {
    byte[] data = text.getBytes(StandardCharsets.UTF_8);
    ZooKeeper client = new ZooKeeper(cluster.zooKeeperConnect(), 30_000, event -> {});
    try {
      if (client.exists(path, false) == null) {
        client.create(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      } else {
        client.setData(path, data, -1);
      }
    } finally {
      client.close();
    }
  }

  private static Map<String, String> contents(Path directory) throws IOException {
    Map<String, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        contents.put(file.toString(), HexFormat.of().formatHex(Files.readAllBytes(file)));
      }
    }
    return contents;
  }
}
