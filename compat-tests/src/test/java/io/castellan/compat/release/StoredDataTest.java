package io.castellan.compat.release;

import static io.castellan.compat.harness.ReleasedCastellanBuild.currentClasses;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.compat.amqp.AmqpContents;
import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.client.TopicTestDataWriter;
import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.mqtt.MqttContents;
import io.castellan.compat.release.SingleNode.Layout;
import io.castellan.compat.tier.TierConfig;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Opens each release's {@link DataFixtures} with this version. */
@ExtendWith(ProcessLeakCheck.class)
class StoredDataTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String STORED = "stored";
  private static final String ENCRYPTED = "data/backups";
  private static final String KEY = "data/key.pem";
  private static final String FED_QUEUE =
      """
      {"queues": [{"vhost": "/", "name": "fed", "durable": true,
                   "arguments": {"x-kafka-topic": "records"}, "feed_offsets": [7]}]}
      """;
  private static final Pattern REJECTED_FILE =
      Pattern.compile("(?i)file=|/\\.?castellan[._]|corrupt|damaged|rebuil|unreadable|cannot use");

  private final int registryPort = FreePorts.free();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @ParameterizedTest(name = "{0} {1} killed={2}")
  @MethodSource("io.castellan.compat.release.SingleNode#brokers")
  void brokerServesEverythingAndGoesOn(
      ReleasedCastellanBuild release, Layout layout, boolean killed) throws Exception {
    String name = layout.name().toLowerCase(Locale.ROOT) + (killed ? "-killed" : "");
    List<String> stored =
        DataFixtures.unpack(
            release,
            name,
            directory,
            source -> {
              try (SingleNode node = new SingleNode(source, layout)) {
                if (killed) {
                  // A broker on another host waits for this session to expire.
                  node.configure("zookeeper.session.timeout.ms=3000");
                }
                node.create(release);
                node.write(STORED);
                List<String> contents = node.read();
                node.stop(killed);
                return contents;
              }
            });

    try (SingleNode node = new SingleNode(directory, layout)) {
      node.start(currentClasses());
      assertIterableEquals(stored, node.read());
      assertNoFileWasRejected(node);
      node.write("added");
      assertRecordsRemain(stored, node);
    }
  }

  @ParameterizedTest
  @EnumSource(from = "THIRD")
  void killedKraftNodeServesItsQueuesSchemasAndTieredSegments(ReleasedCastellanBuild release)
      throws Exception {
    List<String> stored =
        DataFixtures.unpack(
            release,
            "services-killed",
            directory,
            source -> {
              try (SingleNode node = tieredNode(source)) {
                node.create(release);
                node.write(STORED);
                writeAmqp(release, node.amqp);
                writeSchemas();
                tierRecords(node);
                List<String> contents = readServices(node);
                node.stop(true);
                return contents;
              }
            });

    try (SingleNode node = tieredNode(directory)) {
      node.start(currentClasses());
      assertIterableEquals(stored, readServices(node));
      checkAmqp(release, node.amqp);
      assertNoFileWasRejected(node);
      assertEquals(5, register("added", "long"));
      node.write("added");
      tierRecords(node);
      assertRecordsRemain(stored, node);
    }
  }

  @ParameterizedTest
  @EnumSource(from = "THIRD")
  void killedRabbitMqServerServesItsQueues(ReleasedCastellanBuild release) throws Exception {
    List<String> stored =
        DataFixtures.unpack(
            release,
            "rabbitmq-killed",
            directory,
            source -> {
              try (SingleNode node = new SingleNode(source, Layout.RABBITMQ)) {
                node.create(release);
                writeAmqp(release, node.amqp);
                String definitions = AmqpContents.definitions(node.amqp);
                node.stop(true);
                return List.of(definitions);
              }
            });

    try (SingleNode node = new SingleNode(directory, Layout.RABBITMQ)) {
      node.start(currentClasses());
      assertEquals(stored, List.of(AmqpContents.definitions(node.amqp)));
      checkAmqp(release, node.amqp);
      assertNoFileWasRejected(node);
    }
  }

  @ParameterizedTest
  @EnumSource(from = "FIFTH")
  void killedServerResumesFromSnapshotsWithMqttState(ReleasedCastellanBuild release)
      throws Exception {
    List<String> stored =
        DataFixtures.unpack(
            release,
            "snapshots-killed",
            directory,
            source -> {
              try (SingleNode node = new SingleNode(source, Layout.RABBITMQ);
                  MqttContents mqtt = new MqttContents(node.mqttPort)) {
                node.enableMqtt();
                node.create(release);
                writeAmqp(release, node.amqp);
                List<String> contents = new ArrayList<>(mqtt.write());
                AmqpContents.writeBacklog(
                    node.amqp, () -> Await.eventually(() -> assertHasSnapshots(source)));
                contents.add(0, AmqpContents.definitions(node.amqp));
                node.stop(true);
                return contents;
              }
            });
    assertHasSnapshots(directory);

    try (SingleNode node = new SingleNode(directory, Layout.RABBITMQ);
        MqttContents mqtt = new MqttContents(node.mqttPort)) {
      node.enableMqtt();
      node.start(currentClasses());
      assertEquals(stored.get(0), AmqpContents.definitions(node.amqp));
      mqtt.read(stored.subList(1, stored.size()));
      AmqpContents.readBacklog(node.amqp);
      checkAmqp(release, node.amqp);
      assertNoFileWasRejected(node);
    }
  }

  /** Only the state file tells that the directory is older than the broker's last run. */
  @ParameterizedTest
  @EnumSource(from = "FIFTH")
  void olderLogDirectoryIsRefusedUntilTheLossIsAccepted(ReleasedCastellanBuild release)
      throws Exception {
    List<String> stored =
        DataFixtures.unpack(release, "refused", directory, source -> restoreLogs(release, source));

    String loss = acceptLoss();
    assertTrue(loss.contains(STORED + "-0"), loss);
    try (SingleNode node = new SingleNode(directory, Layout.ZOOKEEPER)) {
      assertRefusesOlderLogs(node, currentClasses());
      acceptLoss("--execute");
      node.start(currentClasses());
      assertIterableEquals(stored, node.kafka.records(STORED));
    }
  }

  @ParameterizedTest
  @EnumSource(from = "SECOND")
  void consoleReadsItsArchiveAndJournal(ReleasedCastellanBuild release) throws Exception {
    long nowMs = Instant.parse("2025-01-10T12:00:00Z").toEpochMilli();
    List<String> stored =
        DataFixtures.unpack(
            release,
            "history",
            directory,
            source -> {
              ConsoleHistory.write(release, source.resolve("data"), nowMs);
              return List.of("PT72H 7.0", "PT2H 5.0");
            });

    try (ConsoleHistory history = new ConsoleHistory(currentClasses(), directory.resolve("data"))) {
      assertEquals(stored, history.read(nowMs));
    }
  }

  @ParameterizedTest
  @EnumSource(from = "FOURTH")
  void incrementalBackupIsRestored(ReleasedCastellanBuild release) throws Exception {
    assertBackupIsRestored(release, false);
  }

  @ParameterizedTest
  @EnumSource(from = "FIFTH")
  void encryptedBackupIsRestored(ReleasedCastellanBuild release) throws Exception {
    assertBackupIsRestored(release, true);
  }

  private void assertBackupIsRestored(ReleasedCastellanBuild release, boolean encrypted)
      throws Exception {
    List<String> stored =
        DataFixtures.unpack(
            release,
            encrypted ? "backup-encrypted" : "backup",
            directory,
            source -> takeBackups(release, source, encrypted));

    try (SingleNode node = nodeWithServices(directory.resolve("node"), Layout.ZOOKEEPER)) {
      node.start(currentClasses());
      CliToolResult restore =
          CastellanLauncher.tool(copyCommand("restore", directory, encrypted, node));
      assertEquals(0, restore.exitCode(), restore::toString);
      assertIterableEquals(stored, readBackedUp(release, node));
    }
  }

  @ParameterizedTest
  @EnumSource(from = "FOURTH")
  @SuppressWarnings("try")
  void interruptedDrainIsFinished(ReleasedCastellanBuild release) throws Exception {
    List<String> stored =
        DataFixtures.unpack(release, "drain", directory, source -> interruptDrain(release, source));

    try (SingleNode node = new SingleNode(directory, Layout.ZOOKEEPER)) {
      node.start(currentClasses());
      try (TestServer second = otherBroker(2, currentClasses(), directory, node);
          Admin admin = node.kafka.admin()) {
        Await.eventually(() -> assertEquals(stored, dynamicConfigs(admin)));
        EveryBroker.of(node.bootstrap).awaitTopic(STORED);
        String server = "--bootstrap-server=" + node.bootstrap;
        CliToolResult other = CastellanLauncher.tool("rebalance", server, "--execute");
        assertTrue(other.err().contains("drain 2 --execute"), other::toString);

        CliToolResult drain = CastellanLauncher.tool("drain", "2", server, "--execute");
        assertEquals(0, drain.exitCode(), drain::toString);
        List<String> marks =
            List.of(
                "castellan.balance.v1.drained.broker.2=true",
                "castellan.balance.v1.drained.broker.3=true");
        Await.eventually(() -> assertEquals(marks, dynamicConfigs(admin)));
        assertEquals(Map.of(), admin.listPartitionReassignments().reassignments().get());
        Await.strictly(
            "the old replica's removal",
            () -> !Files.exists(directory.resolve("data/logs2/" + STORED + "-0")));
        assertEquals(ClusterContents.RECORDS_PER_TOPIC, offset(admin, STORED, OffsetSpec.latest()));
      }
    }
  }

  /** Ciphertext makes a large fixture, so an encrypted location gets only one backup. */
  private List<String> takeBackups(ReleasedCastellanBuild release, Path source, boolean encrypted)
      throws Exception {
    Files.createDirectories(source.resolve(encrypted ? ENCRYPTED : "data"));
    if (encrypted) {
      byte[] key = KeyPairGenerator.getInstance("RSA").generateKeyPair().getPrivate().getEncoded();
      Files.writeString(
          source.resolve(KEY),
          "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
              .formatted(Base64.getMimeEncoder().encodeToString(key)));
    }
    try (SingleNode node = nodeWithServices(source.resolve("node"), Layout.ZOOKEEPER)) {
      node.create(release);
      writeAmqp(release, node.amqp);
      writeSchemas();
      for (String name : encrypted ? List.of("first") : List.of("first", "second")) {
        node.write(name);
        if (release.isAtLeast(ReleasedCastellanBuild.FIFTH)) {
          assertEquals(2, node.amqp.http("POST", "definitions", FED_QUEUE).status() / 100);
        }
        TestServer backup =
            release.startTool(source, copyCommand("backup", source, encrypted, node));
        assertEquals(0, backup.awaitExit(), backup::output);
      }
      return readBackedUp(release, node);
    }
  }

  private List<String> readBackedUp(ReleasedCastellanBuild release, SingleNode node)
      throws Exception {
    List<String> lines = readServices(node);
    lines.addAll(node.znodes());
    if (release.isAtLeast(ReleasedCastellanBuild.FIFTH)) {
      try (Admin admin = node.kafka.admin()) {
        lines.addAll(ClusterContents.access(admin));
      }
      lines.add(node.amqp.http("GET", "queues/%2F/fed/feed", "").body());
    }
    return lines;
  }

  /** Puts a copy of the log directory back after a later run, and lets the release refuse it. */
  private static List<String> restoreLogs(ReleasedCastellanBuild release, Path source)
      throws Exception {
    Path logs = source.resolve("data/logs");
    Path copy = source.resolve("copy");
    try (SingleNode node = new SingleNode(source, Layout.ZOOKEEPER)) {
      String[] write = {node.bootstrap, "50", STORED};
      node.create(release);
      TopicTestDataWriter.main(write);
      List<String> contents = node.kafka.records(STORED);
      node.stop(false);
      ExternalCommand.of("cp", "-a", logs.toString(), copy.toString()).output();

      node.start(release.classPath());
      TopicTestDataWriter.main(write);
      node.stop(false);
      TempServerDirectories.delete(logs);
      Files.move(copy, logs);
      assertRefusesOlderLogs(node, release.classPath());
      return contents;
    }
  }

  private static void assertRefusesOlderLogs(SingleNode node, List<Path> classes) {
    String refusal =
        assertThrows(IllegalStateException.class, () -> node.start(classes)).toString();
    assertTrue(refusal.contains("exit status") && refusal.contains("fault=LOGS_OLDER"), refusal);
  }

  private String acceptLoss(String... options) {
    List<String> arguments = new ArrayList<>(List.of("accept-loss", "data/logs"));
    arguments.addAll(List.of(options));
    TestServer tool =
        ReleasedCastellanBuild.launch(currentClasses(), directory, Map.of(), () -> true, arguments);
    assertEquals(0, tool.awaitExit(), tool::output);
    return tool.output();
  }

  /** Every partition of the queues has its file, and the definitions have their mark. */
  private static void assertHasSnapshots(Path home) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.walk(home.resolve("data"))) {
      files = all.toList();
    }
    assertEquals(12, files.stream().filter(file -> file.endsWith("castellan.queues")).count());
    boolean marked = false;
    for (Path file : files) {
      if (file.toString().matches(".*/__amqp_definitions-0/.*\\.log")) {
        marked |= Files.readString(file, ISO_8859_1).contains("snapshot");
      }
    }
    assertTrue(marked, "a snapshot of the definitions");
  }

  /** Drains broker 3, and kills the drain of broker 2 during a move. */
  @SuppressWarnings("try")
  private static List<String> interruptDrain(ReleasedCastellanBuild release, Path source)
      throws Exception {
    try (SingleNode node = new SingleNode(source, Layout.ZOOKEEPER)) {
      // The throttle lets the first fetch through.
      node.configure("replica.fetch.max.bytes=1");
      node.create(release);
      try (Admin admin = node.kafka.admin()) {
        // This puts the offsets topic on the first broker.
        admin.listConsumerGroupOffsets("readers").all().get();
        try (TestServer third = otherBroker(3, release.classPath(), source, node)) {
          EveryBroker.of(node.bootstrap).awaitBrokers(2);
          TestServer drain =
              release.startTool(
                  source, "drain", "3", "--bootstrap-server=" + node.bootstrap, "--execute");
          assertEquals(0, drain.awaitExit(), drain::output);
        }
        try (TestServer second = otherBroker(2, release.classPath(), source, node)) {
          admin.createTopics(List.of(new NewTopic(STORED, Map.of(0, List.of(2))))).all().get();
          TopicTestDataWriter.main(
              new String[] {node.bootstrap, "" + ClusterContents.RECORDS_PER_TOPIC, STORED});
          try (TestServer drain =
              release.startTool(
                  source,
                  "drain",
                  "2",
                  "--bootstrap-server=" + node.bootstrap,
                  "--execute",
                  "--throttle=0.001")) {
            Await.until(
                "the move",
                () -> !admin.listPartitionReassignments().reassignments().get().isEmpty());
            drain.kill();
          }
          return dynamicConfigs(admin);
        }
      }
    }
  }

  private static TestServer otherBroker(
      int id, List<Path> classes, Path directory, SingleNode first) throws IOException {
    Path home = Files.createDirectory(directory.resolve("broker" + id));
    int port = FreePorts.free();
    Files.write(
        home.resolve("server.properties"),
        List.of(
            "broker.id=" + id,
            "listeners=PLAINTEXT://127.0.0.1:" + port,
            "zookeeper.connect=" + first.metadataAddress,
            "log.dirs=" + directory.resolve("data/logs" + id),
            "log.retention.ms=-1",
            "controlled.shutdown.enable=false"));
    ReadinessProbe ready = ReadinessProbe.kafka(port);
    String config = home.resolve("server.properties").toString();
    return classes.equals(currentClasses())
        ? CastellanLauncher.run(home, ready, List.of("--server-properties", config))
        : ReleasedCastellanBuild.launch(
            classes, home, Map.of(), ready, List.of("run", "--server-properties", config));
  }

  private static List<String> dynamicConfigs(Admin admin) throws Exception {
    List<ConfigResource> resources = new ArrayList<>();
    resources.add(new ConfigResource(ConfigResource.Type.TOPIC, STORED));
    Stream.of("", "1", "2")
        .forEach(id -> resources.add(new ConfigResource(ConfigResource.Type.BROKER, id)));
    Set<String> lines = new TreeSet<>();
    admin
        .describeConfigs(resources)
        .all()
        .get()
        .forEach((resource, config) ->
            config.entries().stream()
                .filter(entry -> entry.source().name().startsWith("DYNAMIC"))
                .forEach(entry -> lines.add(entry.name() + "=" + entry.value())));
    return List.copyOf(lines);
  }

  private static String[] copyCommand(String tool, Path home, boolean encrypted, SingleNode node) {
    List<String> command =
        new ArrayList<>(List.of(tool, tool.equals("backup") ? "--to" : "--from"));
    command.add(home.resolve(encrypted ? ENCRYPTED : "data").toString());
    if (encrypted) {
      command.add("--encryption-key=" + home.resolve(KEY));
    }
    command.add("--bootstrap-server=" + node.bootstrap);
    command.add("--zookeeper=" + node.metadataAddress);
    command.add("--amqp=http://127.0.0.1:" + node.amqp.httpPort());
    return command.toArray(String[]::new);
  }

  private static void assertRecordsRemain(List<String> stored, SingleNode node) {
    Set<String> present = Set.copyOf(node.kafka.records());
    assertEquals(
        List.of(),
        stored.stream()
            .filter(line -> line.contains(" epoch ") && !present.contains(line))
            .toList());
  }

  /** A side file that cannot be read is rebuilt or ignored, which only a warning shows. */
  private static void assertNoFileWasRejected(SingleNode node) {
    assertEquals(
        List.of(),
        node.warnings().stream()
            .filter(REJECTED_FILE.asPredicate())
            // Tiered storage says so if the first election takes more than a few seconds.
            .filter(line -> !line.endsWith("__remote_log_metadata-0: the partition has no leader"))
            .toList());
  }

  private SingleNode nodeWithServices(Path home, Layout layout) throws IOException {
    SingleNode node = new SingleNode(home, layout);
    node.enableAmqp();
    node.configure("castellan.schema.registry.listener=127.0.0.1:" + registryPort);
    return node;
  }

  private SingleNode tieredNode(Path home) throws IOException {
    SingleNode node = nodeWithServices(home, Layout.KRAFT);
    TierConfig.AIVEN.forEach(node::configure);
    TierConfig.directory(Files.createDirectories(home.resolve("data/store")))
        .forEach(node::configure);
    node.configure(
        "remote.log.manager.task.interval.ms=100",
        "log.retention.check.interval.ms=100",
        "log.initial.task.delay.ms=100",
        "remote.log.metadata.manager.listener.name=PLAINTEXT",
        "rlmm.config.remote.log.metadata.topic.num.partitions=1",
        "rlmm.config.remote.log.metadata.topic.replication.factor=1",
        "rlmm.config.remote.log.metadata.topic.min.isr=1");
    return node;
  }

  /** Waits until some of the records that were written last are only in the store. */
  private static void tierRecords(SingleNode node) throws Exception {
    String topic = ClusterContents.RECORDS;
    List<AlterConfigOp> changes =
        Stream.of(
                new ConfigEntry("remote.storage.enable", "true"),
                new ConfigEntry("local.retention.bytes", "1"))
            .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
            .toList();
    try (Admin admin = node.kafka.admin()) {
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), changes))
          .all()
          .get();
      long first = offset(admin, topic, OffsetSpec.latest()) - ClusterContents.RECORDS_PER_TOPIC;
      Await.until(
          "a segment to leave the disk",
          () -> offset(admin, topic, OffsetSpec.earliestLocal()) > first);
    }
  }

  private static long offset(Admin admin, String topic, OffsetSpec spec) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
  }

  private static void writeAmqp(ReleasedCastellanBuild release, AmqpNode node) throws Exception {
    AmqpContents.importDefinitions(node);
    AmqpContents.write(node, "amqp");
    if (release.isAtLeast(ReleasedCastellanBuild.FOURTH)) {
      // The protection is a tagged field.
      assertEquals(204, node.http("POST", "vhosts/v/deletion/protection", "{}").status());
    }
  }

  private static void checkAmqp(ReleasedCastellanBuild release, AmqpNode node) throws Exception {
    AmqpContents.read(node, "amqp");
    assertEquals(
        release.isAtLeast(ReleasedCastellanBuild.FOURTH) ? 412 : 204,
        node.http("DELETE", "vhosts/v", "").status());
  }

  private void writeSchemas() throws Exception {
    Await.until("the registry", () -> registry("GET", "subjects", "").isArray());
    registry("PUT", "config/plain", "{'compatibility':'NONE'}");
    register("plain", "int");
    register("plain", "string");
    register("deleted", "bytes");
    registry("DELETE", "subjects/deleted", "");
    register(":.context:subject", "int");
  }

  /** Returns the new id. With metadata, release 0.3 computes other GUIDs than later ones. */
  private int register(String subject, String type) throws Exception {
    String body = "{'schema':'\\'" + type + "\\'','metadata':{'properties':{'owner':'ops'}}}";
    return registry("POST", "subjects/" + subject + "/versions", body).path("id").asInt();
  }

  private List<String> readServices(SingleNode node) throws Exception {
    List<String> lines = node.kafka.records();
    lines.add(AmqpContents.definitions(node.amqp));
    Await.until("the registry", () -> !registry("GET", "subjects", "").isEmpty());
    for (String path : List.of("subjects", "subjects?deleted=true", "config/plain")) {
      lines.add(path + " " + registry("GET", path, ""));
    }
    for (String path :
        List.of("plain/versions/1", "plain/versions/2", ":.context:subject/versions/1")) {
      JsonNode version = registry("GET", "subjects/" + path, "");
      lines.add(
          path
              + " "
              + Stream.of("id", "guid", "schema", "metadata").map(version::required).toList());
      for (String key : List.of("id", "guid")) {
        String lookUp =
            "schemas/"
                + key
                + "s/"
                + version.path(key).asText()
                + "?subject="
                + version.path("subject").asText();
        assertEquals(version.path("schema"), registry("GET", lookUp, "").path("schema"));
      }
    }
    return lines;
  }

  private JsonNode registry(String method, String path, String json) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + registryPort + "/" + path))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
            .build();
    HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(path + ": " + response.body());
    }
    return new ObjectMapper().readTree(response.body());
  }
}
