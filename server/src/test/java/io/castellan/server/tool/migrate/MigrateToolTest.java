package io.castellan.server.tool.migrate;

import static io.castellan.server.tool.migrate.StoredCluster.ORDERS;
import static io.castellan.server.tool.migrate.StoredCluster.PASSWORD_KEY;
import static io.castellan.server.tool.migrate.StoredCluster.SECRET;
import static io.castellan.server.tool.migrate.StoredCluster.files;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.ConfigRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.kafka.protocol.metadata.ProducerIdsRecord;
import io.castellan.kafka.protocol.metadata.RemoveAccessControlEntryRecord;
import io.castellan.kafka.protocol.metadata.RemoveDelegationTokenRecord;
import io.castellan.kafka.protocol.metadata.RemoveTopicRecord;
import io.castellan.kafka.protocol.metadata.TopicRecord;
import io.castellan.server.Node;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigFileEditor;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.kafka.kraft.image.AclRecords;
import io.castellan.server.kafka.kraft.image.EntityConfigs;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.log.HostCrashDetector;
import io.castellan.server.kafka.log.dir.MetaProperties;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.StorageException;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the conversion of a ZooKeeper-mode cluster of two brokers, neither of which is started. */
@Tag("slow")
class MigrateToolTest {
  private static final List<String> TO_KRAFT = List.of("--to", "kraft");
  private static final String CONFIG = "--server-properties";
  private static final String OTHER_SECRET = "password.encoder.secret=second";
  private static final List<String> VOTERS = List.of("--voters", "1@127.0.0.1:9093");
  private static final AtomicInteger CHROOTS = new AtomicInteger();
  private static final int PORT = FreePorts.free();
  private static Node zooKeeper;

  @TempDir Path root;
  private final Closer resources = new Closer();
  private final String connect = "127.0.0.1:" + PORT + "/cluster" + CHROOTS.incrementAndGet();
  private LiveZnodes znodes;
  private Path first;
  private Path second;

  @BeforeAll
  static void startZooKeeper(@TempDir Path directory) throws Exception {
    zooKeeper =
        Node.start(
            ZooCfg.of(
                Map.of(
                    "dataDir", directory.toString(),
                    "clientPort", Integer.toString(PORT),
                    "clientPortAddress", "127.0.0.1",
                    "forceSync", "no",
                    "admin.enableServer", "false"),
                Map.of()),
            null);
  }

  @AfterAll
  static void stopZooKeeper() {
    zooKeeper.close();
  }

  @BeforeEach
  void writeCluster() throws IOException {
    int slash = connect.indexOf('/');
    session(connect.substring(0, slash)).write(Map.of(connect.substring(slash), new byte[0]));
    znodes = session(connect);
    znodes.write(StoredCluster.znodes());
    first = broker(1, SECRET);
    second = broker(2, OTHER_SECRET);
  }

  @AfterEach
  void closeSessions() {
    resources.close();
  }

  @Test
  void carriesAllMetadata() throws IOException {
    znodes.write(
        StoredCluster.parse(
            """
            /brokers/topics/orders/partitions/0/state {"controller_epoch":4,"leader":1,"version":1,"leader_epoch":8,"isr":[2,1]}
            /feature {"features":{"transaction.version":{"max_version_level":2}},"version":2,"status":1}
            """));

    convert()
        .succeeds(
            "Kafka 0.8 consumers do: [legacy]",
            "remark of clients/app",
            "segment.bytes of topics/orders is raised",
            "completed: [doomed]");

    MetadataImage image = StoredCluster.image(logs(1));
    ClusterImage cluster = image.cluster();
    assertEquals(Set.of("orders", "old"), cluster.topics().keySet());
    assertEquals(ORDERS, requireNonNull(cluster.topic("orders")).id());
    assertEquals("[2, 1] +[] -[] leader -1 isr [1] epochs 8/1", describe(cluster, "orders", 0));
    assertEquals("[1, 2] +[1] -[2] leader -1 isr [2] epochs 3/0", describe(cluster, "orders", 1));
    assertEquals("[1] +[] -[] leader -1 isr [1] epochs 0/0", describe(cluster, "orders", 2));
    assertEquals("[2, 1] +[2] -[1] leader -1 isr [1] epochs 0/0", describe(cluster, "old", 0));
    assertEquals(
        Map.of(
            "topics/orders", Map.of("retention.ms", "1000", "segment.bytes", "1048576"),
            "brokers/<default>", Map.of("log.retention.ms", "9000"),
            "brokers/1", Map.of(PASSWORD_KEY, "hidden"),
            "users/a%20b",
                Map.of("SCRAM-SHA-256", StoredCluster.CREDENTIAL, "producer_byte_rate", "1024"),
            "users/<default>/clients/app", Map.of("request_percentage", "12.5"),
            "clients/app", Map.of("consumer_byte_rate", "2048"),
            "ips/10.1.1.1", Map.of("connection_creation_rate", "5"),
            "groups/readers", Map.of("consumer.session.timeout.ms", "50000"),
            "client-metrics/all", Map.of("interval.ms", "1000")),
        cluster.configEntities().collect(Collectors.toMap(ConfigPaths::of, cluster::config)));
    assertEquals(
        List.of(new KafkaAclEntry("User:eve", "*", KafkaAclOperation.READ, false)),
        List.copyOf(
            requireNonNull(
                    image
                        .acls()
                        .byPattern()
                        .get(new ResourcePattern(ResourceType.TOPIC, "orders", false)))
                .values()));
    assertTrue(
        image
            .acls()
            .byPattern()
            .containsKey(new ResourcePattern(ResourceType.GROUP, "app-", true)));
    assertEquals(Set.of("acZleshkSeK4NkMvJwVIRA"), image.tokens().keySet());
    assertEquals(3000, image.nextProducerId());
    assertEquals(
        Map.of(
            "metadata.version",
            33,
            "transaction.version",
            2,
            "group.version",
            1,
            "share.version",
            2,
            "streams.version",
            1),
        cluster.features().levels());
    assertEquals(
        requireNonNull(cluster.topic("old")).id(),
        PartitionMetadataFile.read(logs(1).resolve("old-0")));
    assertFalse(Files.exists(logs(1).resolve("doomed-0")));
  }

  @Test
  void rewritesConfigsAndSecuresControllerListenerLikeInterBrokerListener() throws IOException {
    convert().succeeds("+ process.roles=broker,controller", "- zookeeper.connect", "super.users");

    Map<String, String> keys = new ConfigFileEditor(first).values();
    assertEquals("INTERNAL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093", keys.get("listeners"));
    assertEquals("INTERNAL://moved:9092", keys.get("advertised.listeners"));
    assertEquals(
        "INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
        keys.get("listener.security.protocol.map"));
    assertEquals("PLAIN", keys.get("sasl.mechanism.controller.protocol"));
    assertEquals(
        keys.get("listener.name.internal.plain.sasl.jaas.config"),
        keys.get("listener.name.controller.plain.sasl.jaas.config"));
    assertEquals(
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        keys.get("authorizer.class.name"));
    assertEquals("1048576", keys.get("log.segment.bytes"));
    assertFalse(keys.containsKey("password.encoder.secret"));
    assertTrue(Files.readString(first).startsWith("# Broker 1\n"));
    assertTrue(load(first).node().isController());
    assertFalse(load(second).node().isController());
    assertEquals(StoredCluster.ID, load(second).clusterId());
    assertEquals(2, load(second).node().nodeId());
  }

  @Test
  void exportGivesEveryNodeTheSameMetadata() throws IOException {
    Path export = root.resolve("cluster.zip");
    Path controller =
        Files.write(
            root.resolve("controller.properties"),
            List.of(
                "process.roles=controller",
                "node.id=9",
                "controller.quorum.voters=9@127.0.0.1:9093",
                "listeners=CONTROLLER://127.0.0.1:9093",
                "controller.listener.names=CONTROLLER",
                "log.dirs=" + logs(9)));
    List<String> voters = List.of("--voters", "9@127.0.0.1:9093");
    MigrateRun.of(TO_KRAFT, voters, CONFIG, first).fails(1, "also has the nodes [2, 9]");
    MigrateRun.of(TO_KRAFT, voters, CONFIG, second, "--export", export)
        .fails(1, "Cannot decrypt [" + PASSWORD_KEY + "] of broker 1");
    Map<String, String> before = files(root.resolve("2"));

    MigrateRun.of(
            TO_KRAFT,
            voters,
            CONFIG,
            second,
            CONFIG,
            first,
            "--export",
            export,
            "--release-version",
            "3.9")
        .succeeds("Release 3.9 has no share.version");
    assertEquals(before, files(root.resolve("2")));
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(export)));
    for (Path config : List.of(first, second, controller)) {
      MigrateRun.of(TO_KRAFT, CONFIG, config, "--import", export).succeeds();
    }

    Map<String, String> metadata = files(logs(9).resolve(SnapshotFile.DIRECTORY));
    assertEquals(metadata, files(logs(1).resolve(SnapshotFile.DIRECTORY)));
    assertEquals(metadata, files(logs(2).resolve(SnapshotFile.DIRECTORY)));
    assertEquals(
        Map.of("metadata.version", 21), StoredCluster.image(logs(9)).cluster().features().levels());
    assertEquals(StoredCluster.ID, load(controller).clusterId());
    assertEquals(
        "INTERNAL://moved:9092", new ConfigFileEditor(first).values().get("advertised.listeners"));

    byte[] damaged = Files.readAllBytes(export);
    damaged[damaged.length / 2] ^= 1;
    MigrateRun.of(TO_KRAFT, CONFIG, first, "--import", Files.write(export, damaged))
        .fails(1, "is damaged");
  }

  @Test
  void revertStoresConfigsInTheFormOfZooKeeperMode() throws IOException {
    convert().succeeds();
    List<MetadataRecord> records =
        new ArrayList<>(
            EntityConfigs.records(
                ConfigPaths.parse("topics/old"),
                Map.of(),
                Map.of("segment.bytes", "1048576", "internal.segment.bytes", "99")));
    records.addAll(
        EntityConfigs.records(
            ConfigPaths.parse("brokers/2"),
            Map.of(),
            Map.of(
                "listeners",
                "INTERNAL://:1,CONTROLLER://:2",
                "castellan.dynamic.advertised.listeners",
                "INTERNAL://a:1")));
    StoredCluster.appendLog(logs(1), records);
    MigrateRun.of("--revert", CONFIG, first, CONFIG, second).succeeds();
    Map<String, Map<String, String>> expected =
        Map.of(
            "/config/topics/old",
            Map.of("segment.bytes", "99"),
            "/config/brokers/2",
            Map.of("listeners", "INTERNAL://:1", "advertised.listeners", "INTERNAL://a:1"));
    Map<String, Map<String, String>> stored = new TreeMap<>();
    znodes
        .readAll(List.copyOf(expected.keySet()))
        .forEach((path, znode) -> stored.put(path, EntityConfigZnode.decode(path, znode.data())));
    assertEquals(expected, stored);
  }

  @Test
  void dryRunChangesNothing() throws IOException {
    Map<String, String> before = files(root);
    MigrateRun run = convert("--dry-run");
    run.succeeds("2 topics, 4 partitions", "Write the topic id into 1 log", "Nothing was changed");
    assertFalse(run.output().contains("node-secret"));
    assertEquals(before, files(root));
  }

  @Test
  void neitherConvertsNorRevertsWithoutADisk() throws IOException {
    Path other = Files.createDirectory(root.resolve("other"));
    Path unmounted = root.resolve("unmounted");
    Files.copy(logs(1).resolve("meta.properties"), other.resolve("meta.properties"));
    Files.writeString(first, "log.dirs=" + logs(1) + "," + other + "\n", StandardOpenOption.APPEND);

    Files.move(logs(1), unmounted);
    convert().fails(1, "Mount that disk");
    Files.move(unmounted, logs(1));
    convert().succeeds();

    Files.move(logs(1), unmounted);
    MigrateRun.of("--revert", CONFIG, first).fails(1, "every disk is mounted");
    Files.move(unmounted, logs(1));
    MigrateRun.of("--revert", CONFIG, first).succeeds();
  }

  @Test
  void conversionAndRevertCanBeRepeatedOrUndoneAfterEveryStep() throws IOException {
    Path export = root.resolve("cluster.zip");
    MigrateRun.of(TO_KRAFT, VOTERS, CONFIG, first, "--export", export).succeeds();
    List<Object> forward = List.of("--to", "kraft", CONFIG, first, "--import", export);
    List<Object> back = List.of("--revert", CONFIG, first);
    Map<String, String> original = files(root);
    MigrateRun.of(forward).succeeds();
    Map<String, String> converted = files(root);

    int steps = 1;
    for (; MigrateRun.interruptAfter(steps, back); steps++) {
      assertNoServerStarts(first);
      MigrateRun.of(steps % 2 == 0 ? forward : back).succeeds();
      assertEquals(steps % 2 == 0 ? converted : original, files(root));
      MigrateRun.of(forward).succeeds();
    }
    assertEquals(5, steps);
    assertEquals(original, files(root));
    // The first line is the summary.
    for (steps = 2; MigrateRun.interruptAfter(steps, forward); steps++) {
      assertNoServerStarts(first);
      MigrateRun.of(back).succeeds();
      assertEquals(original, files(root));
      assertTrue(MigrateRun.interruptAfter(steps, forward));
      MigrateRun.of(forward).succeeds();
      assertEquals(converted, files(root));
      MigrateRun.of(back).succeeds();
    }
    assertEquals(6, steps);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /brokers/ids/2 {} | The brokers [2] are running
          /migration {} | online migration
          /controller {"version":2,"brokerid":3000,"kraftControllerEpoch":5} | online migration
          /cluster/id {"version":"1","id":"another"} | the metadata is that of another
          /kafka-acl/Topic/orders {"acls":[{"operation":"Peek","permissionType":"Deny"}]} | /kafka-acl/Topic/orders
          /brokers/topics/orders/partitions/0/state {"controller_epoch":4,"leader":1,"leader_epoch":6,"isr":[1]} | has leader epoch 7
          /brokers/topics/orders/partitions/1/state {"controller_epoch":4,"leader":1,"leader_epoch":3,"isr":[1,2]} | would lead orders-1
          /brokers/topics/orders {"partitions":{"0":[2,1]},"topic_id":"acZleshkSeK4NkMvJwVIRA"} | has the topic id
          """)
  void refusesUnsafeMetadata(String znode, String message) throws IOException {
    znodes.write(StoredCluster.parse(znode));
    Map<String, String> before = files(root);
    convert().fails(1, message);
    assertEquals(before, files(root));
  }

  @Test
  void refusesUnsafeNodesAndOptions() throws IOException {
    DirectoryLock running = DirectoryLock.acquire(logs(2), ".lock");
    try (running) {
      convert().fails(1, "directory is in use");
    }
    convert("--release-version", "3.5").fails(1, "DelegationTokenRecord needs metadata.version");
    convert("--release-version", "2.8").fails(2, "Unknown metadata.version");
    convert("--voters", "1@127.0.0.1:9092").fails(2, "uses a port more than once");
    convert(
            "--zoo-cfg",
            Files.write(root.resolve("zoo.cfg"), List.of("dataDir=" + root, "clientPort=" + PORT)))
        .fails(1, "ZooKeeper is running");
    MigrateRun.of(TO_KRAFT, CONFIG, first, CONFIG, second).fails(2, "--voters");
    MigrateRun.of(CONFIG, first).fails(2, "--to kraft or --revert");
    Files.writeString(logs(1).resolve(HostCrashDetector.FILE), "the id of an earlier boot");
    convert().fails(1, "would lead old-0");
    Files.writeString(
        first, "zookeeper.metadata.migration.enable=true\n", StandardOpenOption.APPEND);
    convert().fails(1, "online migration");
    assertFalse(Files.exists(logs(1).resolve(SnapshotFile.DIRECTORY)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void revertAfterRunWritesNewestMetadataBack(boolean newestFirst) throws IOException {
    convert().succeeds();
    Uuid added = new Uuid(5, 5);
    MetadataImage converted = StoredCluster.image(logs(1));
    List<MetadataRecord> records =
        new ArrayList<>(
            List.of(
                new ConfigRecord((byte) 4, "1", PASSWORD_KEY, "changed"),
                new RemoveTopicRecord(requireNonNull(converted.cluster().topic("old")).id()),
                new TopicRecord("added", added),
                partition(added, 1, 2)));
    StoredCluster.appendLog(logs(1), records);
    records.add(partition(ORDERS, 2, 12));
    records.add(new ProducerIdsRecord(2, 0, 8000));
    records.add(new RemoveDelegationTokenRecord("acZleshkSeK4NkMvJwVIRA"));
    records.addAll(
        EntityConfigs.records(
            ConfigPaths.parse("ips/10.1.1.1"), Map.of("connection_creation_rate", "5"), Map.of()));
    ResourcePattern orders = new ResourcePattern(ResourceType.TOPIC, "orders", false);
    requireNonNull(converted.acls().byPattern().get(orders))
        .keySet()
        .forEach(id -> records.add(new RemoveAccessControlEntryRecord(id)));
    records.add(
        AclRecords.record(
            added,
            new ResourcePattern(ResourceType.TOPIC, "added", false),
            new KafkaAclEntry("User:x", "*", KafkaAclOperation.WRITE, true)));
    StoredCluster.appendLog(logs(2), records);
    convert().fails(1, "already run in KRaft mode");
    MigrateRun.of("--revert", CONFIG, second, "--dry-run").succeeds("Copy the metadata");
    assertEquals(List.of("doomed", "old", "orders"), znodes.children("/brokers/topics"));

    for (Path config : newestFirst ? List.of(second, first) : List.of(first, second)) {
      MigrateRun.of("--revert", CONFIG, config).succeeds();
    }

    assertEquals(List.of("added", "orders"), znodes.children("/brokers/topics"));
    assertEquals(List.of("added", "orders"), znodes.children("/config/topics"));
    assertEquals(List.of("added"), znodes.children("/kafka-acl/Topic"));
    assertEquals(List.of(), znodes.children("/delegation_token/tokens"));
    assertEquals(List.of("delete_topics"), znodes.children("/admin"));
    assertEquals(List.of(), znodes.children("/admin/delete_topics"));
    assertEquals(
        "{\"controller_epoch\":4,\"leader\":-1,\"version\":1,\"leader_epoch\":12,\"isr\":[2]}",
        text("/brokers/topics/orders/partitions/0/state"));
    assertTrue(text("/brokers/topics/added").contains("\"topic_id\":\"" + added));
    assertTrue(text("/latest_producer_id_block").contains("\"block_end\":\"7999\""));
    assertEquals("{\"version\":1,\"config\":{}}", text("/config/ips/10.1.1.1"));
    assertEquals(
        Map.of(PASSWORD_KEY, "changed", "advertised.listeners", "INTERNAL://moved:9092"),
        StoredCluster.cipher(SECRET)
            .decode(
                EntityConfigZnode.decode("", text("/config/brokers/1").getBytes(UTF_8)),
                key -> {}));
    assertEquals("0", KraftMetaProperties.read(logs(2)).version());
    assertTrue(Files.readAllLines(Path.of(second + ".kraft")).contains("process.roles=broker"));
    assertEquals(
        connect, BrokerConfig.load(second, List.of()).settings().getText("zookeeper.connect"));
  }

  @Test
  void lateRevertLeavesMetadataOfClusterThatRunsAgain() throws IOException {
    convert().succeeds();
    StoredCluster.appendLog(logs(1), List.of(partition(ORDERS, 1, 9)));
    StoredCluster.appendLog(logs(2), List.of(partition(ORDERS, 1, 9), partition(ORDERS, 2, 10)));
    MigrateRun.of("--revert", CONFIG, first).succeeds();
    znodes.write(StoredCluster.parse("/brokers/ids/1 {}"));
    MigrateRun.of("--revert", CONFIG, second).fails(1, "The brokers [1] are running");

    znodes.write(StoredCluster.parse("/controller_epoch 5"));
    MigrateRun.of("--revert", CONFIG, second).succeeds();

    assertTrue(text("/brokers/topics/orders/partitions/0/state").contains("\"leader_epoch\":9"));
  }

  private MigrateRun convert(Object... options) {
    return MigrateRun.of(TO_KRAFT, VOTERS, CONFIG, first, CONFIG, second, List.of(options));
  }

  private Path broker(int id, String secret) throws IOException {
    return StoredCluster.writeBroker(
        root.resolve(Integer.toString(id)),
        id,
        "0",
        secret,
        "zookeeper.connect=" + connect,
        "listeners=INTERNAL://127.0.0.1:9092",
        "listener.security.protocol.map=INTERNAL:SASL_PLAINTEXT",
        "inter.broker.listener.name=INTERNAL",
        "sasl.enabled.mechanisms=PLAIN",
        "sasl.mechanism.inter.broker.protocol=PLAIN",
        "listener.name.internal.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\",
        "  username=\"node\" password=\"node-secret\" user_node=\"node-secret\";",
        "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
        "log.segment.bytes=1024",
        "super.users=User:node");
  }

  private Path logs(int id) {
    return root.resolve(id + "/logs");
  }

  private LiveZnodes session(String address) {
    return LiveZnodes.connect(
        ZooKeeperConnect.of(ServerPropertiesParser.of(Map.of("zookeeper.connect", address))),
        resources);
  }

  private String text(String path) {
    return new String(requireNonNull(requireNonNull(znodes.read(path), path).data()), UTF_8);
  }

  static KraftConfig load(Path config) {
    return ServerPropertiesParser.load(
        config, List.of(), settings -> KraftConfig.of(settings, Map.of()));
  }

  private void assertNoServerStarts(Path config) {
    if (new ConfigFileEditor(config).values().containsKey("process.roles")) {
      assertThrows(ConfigException.class, () -> load(config));
    }
    assertThrows(StorageException.class, () -> MetaProperties.read(logs(1)));
  }

  private static PartitionRecord partition(Uuid topic, int leader, int leaderEpoch) {
    List<Integer> both = List.of(1, 2);
    return new PartitionRecord(
        0,
        topic,
        both,
        both,
        List.of(),
        List.of(),
        leader,
        (byte) 0,
        leaderEpoch,
        leaderEpoch,
        List.of(Uuid.ZERO, Uuid.ZERO),
        null,
        null);
  }

  private static String describe(ClusterImage cluster, String topic, int index) {
    PartitionImage partition = requireNonNull(cluster.partition(topic, index));
    return "%s +%s -%s leader %d isr %s epochs %d/%d"
        .formatted(
            partition.replicas(),
            partition.details().adding(),
            partition.details().removing(),
            partition.leader(),
            partition.isr(),
            partition.leaderEpoch(),
            partition.partitionEpoch());
  }
}
