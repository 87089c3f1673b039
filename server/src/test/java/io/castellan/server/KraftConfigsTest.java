package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.KeyEffect;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.kraft.image.EntityConfigs;
import io.castellan.server.kafka.kraft.image.MetadataReplay;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What config requests leave in the metadata log, and what their clients see of it. */
@Tag("slow")
final class KraftConfigsTest {
  private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "t");
  private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "1");
  private static final Map<String, String> SMALL =
      Map.of("segment.bytes", "1048576", "internal.segment.bytes", "4096");
  private static final String PROTOCOLS = "listener.security.protocol.map";
  private static final String WITH_OUTSIDE = "PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT";

  private final int outsidePort = FreePorts.free();
  private KraftTestCluster cluster;
  private Admin admin;
  private Path segment;
  private String listeners;
  private String controller;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    cluster = new KraftTestCluster(directory, 1);
    cluster.define(
        1,
        KraftTestCluster.COMBINED,
        Map.of(
            KraftConfig.QUORUM_TYPE,
            "raft",
            "log.cleaner.max.compaction.lag.ms",
            "1000",
            "auto.create.topics.enable",
            "false",
            "num.partitions",
            "3",
            "default.replication.factor",
            "2"));
    cluster.start(1);
    admin = cluster.admin();
    segment = cluster.logDir(1).resolve("__cluster_metadata-0/00000000000000000000.log");
    listeners = "PLAINTEXT://" + cluster.bootstrapServers() + ",OUTSIDE://127.0.0.1:" + outsidePort;
    controller = ",CONTROLLER://127.0.0.1:" + cluster.controllerPort(1);
  }

  @AfterEach
  void stop() {
    admin.close();
    cluster.close();
  }

  @Test
  void smallSegmentsApplyUnderAnotherKey() throws Exception {
    create(Map.of("segment.bytes", "4096"));
    assertEquals(SMALL, stored("topics/t"));
    assertSmallSegments();
    set(TOPIC, Map.of("segment.bytes", "1048576"));
    assertEquals(Map.of("segment.bytes", "1048576"), stored("topics/t"));
    set(TOPIC, Map.of("segment.bytes", "4096"));
    assertEquals(SMALL, stored("topics/t"));
    alter(TOPIC, AlterConfigOp.OpType.DELETE, Map.of("segment.bytes", ""));
    assertEquals(Map.of(), stored("topics/t"));

    for (int i = 0; i < 2; i++) {
      set(BROKER, Map.of("log.segment.bytes", "4096"));
      assertEquals(Map.of("castellan.dynamic.log.segment.bytes", "4096"), stored("brokers/1"));
    }
    assertEquals("4096", described(BROKER, "log.segment.bytes"));
    assertSmallSegments();
    alter(BROKER, AlterConfigOp.OpType.DELETE, Map.of("log.segment.bytes", ""));
    assertEquals(Map.of(), stored("brokers/1"));
  }

  /** Apache Kafka's validators accept these, but its next start does not. */
  @Test
  void storesNoValueThatFailsOnlyAtTheStart() throws Exception {
    create(Map.of("segment.index.bytes", "11"));
    assertEquals(Map.of("segment.index.bytes", "12"), stored("topics/t"));
    set(BROKER, Map.of("num.replica.fetchers", "2"));
    assertEquals(Map.of("num.replica.fetchers", "2"), stored("brokers/1"));
    set(BROKER, Map.of("num.replica.fetchers", "4"));
    assertEquals(Map.of("castellan.dynamic.num.replica.fetchers", "4"), stored("brokers/1"));
    assertEquals("4", described(BROKER, "num.replica.fetchers"));
  }

  @Test
  void listenersAreStoredWithTheControllers() throws Exception {
    set(BROKER, Map.of("listeners", listeners, PROTOCOLS, WITH_OUTSIDE));
    assertEquals(completeListeners(), stored("brokers/1"));
    awaitOutside();
    set(BROKER, completeListeners());
    assertEquals(completeListeners(), stored("brokers/1"));

    set(BROKER, Map.of("advertised.listeners", listeners.replace("127.0.0.1", "localhost")));
    assertFalse(stored("brokers/1").containsKey("advertised.listeners"));
    Await.strictly(
        "the new address",
        () ->
            admin.describeCluster().nodes().get().stream()
                .anyMatch(node -> node.host().equals("localhost")));
  }

  @Test
  void repairsWhatAnEarlierReleaseStored() throws Exception {
    create(Map.of());
    cluster.stop(1);
    append("topics/t", Map.of("segment.bytes", "4096"));
    append("brokers/1", Map.of("listeners", listeners, PROTOCOLS, WITH_OUTSIDE));
    cluster.start(1);
    Await.strictly(
        "the repair",
        () -> stored("topics/t").equals(SMALL) && stored("brokers/1").equals(completeListeners()));
    assertSmallSegments();
    awaitOutside();
  }

  @Test
  void firstUseTakesTheDefaultsOfTheController() throws Exception {
    Map<String, String> second =
        cluster.define(2, "broker", Map.of(KraftConfig.QUORUM_TYPE, "raft"));
    cluster.start(2);
    try (var producer = producer(second.getOrDefault("listeners", ""))) {
      // Only the second broker creates topics on first use.
      assertEquals(
          List.of(2, 2, 2),
          producer.partitionsFor("t").stream()
              .map(partition -> partition.replicas().length)
              .toList());
    }
  }

  @Test
  void deletesRecordsOfATopicWithoutCleanupPolicy() throws Exception {
    create(Map.of("cleanup.policy", ""));
    try (var producer = producer(cluster.bootstrapServers())) {
      producer.send(new ProducerRecord<>("t", "v")).get();
    }
    var deleted =
        admin.deleteRecords(Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(1)));
    assertEquals(1, deleted.lowWatermarks().values().iterator().next().get().lowWatermark());
  }

  @Test
  void newTopicMayRelyOnDynamicDefaults() throws Exception {
    Map<String, String> config = Map.of("min.compaction.lag.ms", "2000");
    assertThrows(ExecutionException.class, () -> create(config));
    set(BROKER, Map.of("log.cleaner.max.compaction.lag.ms", "3000"));
    create(config);
    assertEquals(config, stored("topics/t"));
  }

  @Test
  void startsWithKeysThatKafka4Ignores() throws Exception {
    cluster.stop(1);
    KraftConfig config =
        KraftConfig.of(
            cluster.define(
                1,
                KraftTestCluster.COMBINED,
                Map.of(
                    "zookeeper.metadata.migration.enable",
                    "true",
                    "control.plane.listener.name",
                    "GONE",
                    "group.coordinator.rebalance.protocols",
                    "classic")));
    cluster.start(1);
    assertEquals(
        List.of("control.plane.listener.name", "zookeeper.metadata.migration.enable"),
        config.report().withoutEffect().get(KeyEffect.ZOOKEEPER_MODE));
    assertTrue(Objects.requireNonNull(config.broker()).shareGroups().served());
  }

  /** The expected results are those of Apache Kafka 4.4. */
  @Test
  void namesAreTakenLiterally() throws Exception {
    List<String> names =
        List.of(
            "<default>",
            "%3Cdefault%3E",
            "a/b",
            "a%2Fb",
            "a/clients/a",
            "a",
            "%",
            "a b",
            "a+b",
            "*",
            "..",
            "é");
    Map<ClientQuotaEntity, Map<String, Double>> quotas = new HashMap<>();
    List<Map<String, String>> entities = new ArrayList<>();
    for (String type : List.of("user", "client-id")) {
      assertInstanceOf(
          InvalidRequestException.class,
          assertThrows(ExecutionException.class, () -> setQuota(Map.of(type, ""), 1e9)).getCause());
      entities.add(Collections.singletonMap(type, null));
      names.forEach(name -> entities.add(Map.of(type, name)));
    }
    names.forEach(name -> entities.add(Map.of("user", name, "client-id", name)));
    for (Map<String, String> entity : entities) {
      double rate = 1e9 + quotas.size();
      setQuota(entity, rate);
      quotas.put(new ClientQuotaEntity(entity), Map.of("producer_byte_rate", rate));
    }
    var keys =
        Map.of(
            ConfigResource.Type.GROUP,
            "consumer.session.timeout.ms",
            ConfigResource.Type.CLIENT_METRICS,
            "interval.ms");
    Map<ConfigResource, String> values = new HashMap<>();
    for (String name : names) {
      for (var type : keys.keySet()) {
        String value = Integer.toString(50_000 + values.size());
        set(new ConfigResource(type, name), Map.of(keys.get(type), value));
        values.put(new ConfigResource(type, name), value);
      }
      var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion(name, info, "secret")))
          .all()
          .get();
    }
    cluster.stop(1);
    cluster.start(1);

    Await.strictly(
        "the users",
        () -> Set.copyOf(names).equals(admin.describeUserScramCredentials().all().get().keySet()));
    assertEquals(quotas, admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
    for (ConfigResource resource : values.keySet()) {
      assertEquals(
          values.get(resource),
          described(resource, Objects.requireNonNull(keys.get(resource.type()))));
    }
  }

  private void setQuota(Map<String, String> entity, double rate) throws Exception {
    var op = new ClientQuotaAlteration.Op("producer_byte_rate", rate);
    admin
        .alterClientQuotas(
            List.of(new ClientQuotaAlteration(new ClientQuotaEntity(entity), List.of(op))))
        .all()
        .get();
  }

  private Map<String, String> completeListeners() {
    return Map.of(
        "listeners", listeners + controller, PROTOCOLS, WITH_OUTSIDE + ",CONTROLLER:PLAINTEXT");
  }

  private void awaitOutside() throws Exception {
    try (Admin outside = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + outsidePort))) {
      Await.strictly(
          "the listener",
          () ->
              outside.describeCluster().nodes().get().stream()
                  .anyMatch(node -> node.port() == outsidePort));
    }
  }

  private void assertSmallSegments() throws Exception {
    assertEquals("4096", described(TOPIC, "segment.bytes"));
    try (var producer = producer(cluster.bootstrapServers())) {
      var sent = producer.send(new ProducerRecord<>("t", "x".repeat(5000)));
      assertInstanceOf(
          RecordBatchTooLargeException.class,
          assertThrows(ExecutionException.class, sent::get).getCause());
    }
  }

  private static KafkaProducer<String, String> producer(String servers) {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer());
  }

  private void create(Map<String, String> config) throws Exception {
    admin.createTopics(List.of(new NewTopic("t", 1, (short) 1).configs(config))).all().get();
  }

  private void set(ConfigResource resource, Map<String, String> values) throws Exception {
    alter(resource, AlterConfigOp.OpType.SET, values);
  }

  private void alter(ConfigResource resource, AlterConfigOp.OpType type, Map<String, String> values)
      throws Exception {
    List<AlterConfigOp> operations = new ArrayList<>();
    values.forEach(
        (key, value) -> operations.add(new AlterConfigOp(new ConfigEntry(key, value), type)));
    admin.incrementalAlterConfigs(Map.of(resource, operations)).all().get();
  }

  private String described(ConfigResource resource, String key) throws Exception {
    return admin
        .describeConfigs(List.of(resource))
        .all()
        .get()
        .values()
        .iterator()
        .next()
        .get(key)
        .value();
  }

  private MemoryRecords log() throws Exception {
    return MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(segment)));
  }

  private Map<String, String> stored(String path) throws Exception {
    MetadataReplay replay = new MetadataReplay("");
    for (var batch : log().batches()) {
      if (!batch.isControlBatch()) {
        batch.forEach(record ->
            replay.apply(record.offset(), record.offset(), List.of(Utils.toArray(record.value()))));
      }
    }
    return replay.image().cluster().config(ConfigPaths.parse(path));
  }

  private void append(String path, Map<String, String> config) throws Exception {
    var last = log().lastBatch().orElseThrow();
    SimpleRecord[] records =
        EntityConfigs.records(ConfigPaths.parse(path), Map.of(), config).stream()
            .map(record -> new SimpleRecord(MetadataVersion.LATEST.versioned(record).encode()))
            .toArray(SimpleRecord[]::new);
    MemoryRecords batch =
        MemoryRecords.withRecords(
            last.nextOffset(), Compression.NONE, last.partitionLeaderEpoch(), records);
    Files.write(segment, Utils.toArray(batch.buffer()), StandardOpenOption.APPEND);
  }
}
