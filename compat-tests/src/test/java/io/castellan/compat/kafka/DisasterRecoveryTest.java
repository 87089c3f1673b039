package io.castellan.compat.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.server.cli.Terminal;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows "Restore a lost cluster" in docs/guide/backup.md. Connect copies a file to a topic, a
 * Streams application counts its lines exactly once, and Connect copies the counts to another file.
 * Both log in over TLS as a user with ACLs. Any lost offset or state shows in that file.
 */
@ExtendWith(ProcessLeakCheck.class)
class DisasterRecoveryTest {
  private static final Duration TIMEOUT = Await.scaledTimeout(120);

  private final int port = FreePorts.free();
  private final int registryPort = FreePorts.free();

  @TempDir Path root;

  @Test
  void applicationsContinueOnARestoredCluster() throws Exception {
    Path backups = Files.createDirectory(root.resolve("backups"));
    Path input = Files.writeString(root.resolve("input"), "a\na\nb\n");
    Path schema = Files.writeString(root.resolve("note.avsc"), "\"string\"");
    init();
    String registered;
    try (Closer running = new Closer()) {
      startNode(running);
      admin(
          "user create app --password-file "
              + Files.writeString(root.resolve("password"), "app-secret"));
      admin("acl create --principal app --operation all --topic * --group * --transactional-id *");
      admin("topic create lines --partitions 1");
      admin("topic create counts --partitions 1");
      admin("schema create notes-value " + schema);
      registered = admin("schema get notes-value --json");
      KafkaConnectTestCluster connect = startApplications(running, "before");
      Await.eventually(() -> connect.create(KafkaConnectTestCluster.source(input, "lines")));
      Await.eventually(
          () -> connect.create(KafkaConnectTestCluster.sink(root.resolve("output"), "counts")));
      expectOutput("a1", "a2", "b1");
      awaitSinkCommit();
      admin("backup --to " + backups);
    }
    TempServerDirectories.delete(root.resolve("prod/node-1/data"));
    Files.writeString(input, "b\na\n", StandardOpenOption.APPEND);

    try (Closer running = new Closer()) {
      startNode(running);
      admin("restore --dry-run --from " + backups);
      admin("restore --from " + backups);
      startApplications(running, "after");
      expectOutput("a1", "a2", "b1", "b2", "a3");
      assertEquals(registered, admin("schema get notes-value --json"));
      admin("schema create other-value " + Files.writeString(schema, "\"long\""));
      assertEquals(
          2,
          JsonMappers.DEFAULT
              .readTree(admin("schema get other-value --json"))
              .findPath("id")
              .asInt());
      admin("backup --to " + Files.createDirectory(root.resolve("new-backups")));
    }
  }

  private void init() throws IOException {
    run("init --hosts 127.0.0.1 --no-profile --dir " + root.resolve("prod"));
    Map<String, Integer> ports =
        Map.of(
            "9092", port, "8081", registryPort, "9093", FreePorts.free(), "8048", FreePorts.free());
    for (String name : List.of("admin", "node-1/server", "node-1/console")) {
      Path file = root.resolve("prod/" + name + ".properties");
      Files.writeString(
          file,
          Pattern.compile("(?<=127\\.0\\.0\\.1:)\\d+")
              .matcher(Files.readString(file))
              .replaceAll(old -> String.valueOf(ports.get(old.group()))));
    }
    Files.write(
        root.resolve("prod/node-1/server.properties"),
        KafkaCluster.LIGHTWEIGHT_CONFIG,
        StandardOpenOption.APPEND);
  }

  private void startNode(Closer running) {
    TestServer node =
        KafkaServer.CASTELLAN.start(
            root.resolve("prod/node-1/server.properties"),
            () -> {
              new Socket(InetAddress.getLoopbackAddress(), registryPort).close();
              return true;
            },
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    running.<AutoCloseable>add(node::kill);
    admin("health --wait");
  }

  private KafkaConnectTestCluster startApplications(Closer running, String directory) {
    Properties config = new Properties();
    config.putAll(login());
    config.putAll(
        Map.of(
            "application.id",
            "counter",
            "processing.guarantee",
            "exactly_once_v2",
            "group.protocol",
            "streams",
            "state.dir",
            root.resolve(directory).toString(),
            "statestore.cache.max.bytes",
            0,
            "default.key.serde",
            Serdes.StringSerde.class,
            "default.value.serde",
            Serdes.StringSerde.class));
    StreamsBuilder topology = new StreamsBuilder();
    topology.<String, String>stream("lines")
        .groupBy((key, line) -> line)
        .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
        .toStream()
        .mapValues((line, count) -> line + count)
        .to("counts");
    running.add(new KafkaStreams(topology.build(), config)).start();

    List<String> worker =
        new ArrayList<>(
            List.of("plugin.discovery=service_load", "consumer.isolation.level=read_committed"));
    for (String client : List.of("", "producer.", "consumer.", "admin.")) {
      login().forEach((key, value) -> worker.add(client + key + "=" + value));
    }
    var connect =
        running.add(
            new KafkaConnectTestCluster(
                ApacheRelease.CONNECT_4_4_0, "127.0.0.1:" + port, root.resolve(directory)));
    connect.start(FreePorts.free(), worker);
    return connect;
  }

  private Map<String, Object> login() {
    return Map.of(
        "bootstrap.servers",
        "127.0.0.1:" + port,
        "security.protocol",
        "SASL_SSL",
        "sasl.mechanism",
        "SCRAM-SHA-512",
        "sasl.jaas.config",
        ScramLoginModule.class.getName() + " required username=app password=\"app-secret\";",
        "ssl.truststore.type",
        "PEM",
        "ssl.truststore.location",
        root.resolve("prod/ca.pem").toString());
  }

  private void expectOutput(String... lines) throws IOException {
    Path output = root.resolve("output");
    Await.until("the counts", TIMEOUT, () -> Files.readAllLines(output).size() >= lines.length);
    assertEquals(List.of(lines), Files.readAllLines(output));
  }

  /** The last offset is a transaction's marker. */
  private void awaitSinkCommit() {
    var counts = new TopicPartition("counts", 0);
    try (Admin admin = Admin.create(login())) {
      Await.until(
          "the sink's commit",
          TIMEOUT,
          () -> {
            var committed =
                admin
                    .listConsumerGroupOffsets("connect-sink")
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .get(counts);
            long end =
                admin
                    .listOffsets(Map.of(counts, OffsetSpec.latest()))
                    .partitionResult(counts)
                    .get()
                    .offset();
            return committed != null && committed.offset() >= end - 1;
          });
    }
  }

  private String admin(String command) {
    return run(command + " --command-config " + root.resolve("prod/admin.properties"));
  }

  private static String run(String command) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    Terminal terminal =
        Terminal.of(new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
    assertEquals(
        0,
        assertDoesNotThrow(() -> CommandTree.run(List.of(command.split(" ")), terminal, Map.of())),
        () -> out.toString(UTF_8) + err.toString(UTF_8));
    return out.toString(UTF_8);
  }
}
