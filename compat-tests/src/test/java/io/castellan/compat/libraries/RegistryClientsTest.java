package io.castellan.compat.libraries;

import static io.castellan.compat.libraries.ExternalProgramRunner.nodeLibrary;
import static io.castellan.compat.libraries.ExternalProgramRunner.script;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.RealTimers;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Confluent's Python and JavaScript serializers and KafkaJS's registry client register, evolve and
 * read each schema type. Confluent's two also read each other's records.
 */
@Tag("slow")
class RegistryClientsTest {
  /** A Python with conda-forge's python-confluent-kafka, as {@code .ci/install} installs it. */
  static final String PYTHON =
      System.getenv("HOME") + "/.cache/castellan-serializers-2.14.0/bin/python";

  private final int zooKeeperPort = FreePorts.free();
  private final int[] kafkaPorts = {FreePorts.free(), FreePorts.free()};
  private final int[] registryPorts = {FreePorts.free(), FreePorts.free()};

  @TempDir Path directory;

  @Test
  @RealTimers
  @SuppressWarnings("try")
  void schemasEvolveThroughARestartAndAFailover() throws Exception {
    Optional<String> python =
        ExternalProgramRunner.firstThatRuns(
            PYTHON,
            "python3",
            "-c",
            "from confluent_kafka.schema_registry import header_schema_id_serializer");
    String confluent = nodeLibrary("@confluentinc/schemaregistry");
    String kafkaJs = nodeLibrary("@kafkajs/confluent-schema-registry");
    ThirdParty.require(
        python.isPresent() && !confluent.isEmpty() && !kafkaJs.isEmpty(),
        "The schema registry's clients are not installed; see .ci/install");
    Clients clients =
        new Clients(
            List.of(python.orElseThrow(), script("registry/confluent_python.py")),
            List.of("node", script("registry/confluent_node.js"), confluent),
            List.of("node", script("registry/kafkajs.js"), kafkaJs),
            Files.createFile(directory.resolve("confluent.records")),
            directory.resolve("kafkajs.records"));

    try (TestServer zooKeeper =
        CastellanLauncher.zooKeeper(
            Files.createDirectory(directory.resolve("zk")), zooKeeperPort, "tickTime=500")) {
      try (TestServer first = broker(0);
          TestServer second = broker(1)) {
        clients.run(1, url(1), url(0));
      }
      try (TestServer first = broker(0);
          TestServer second = broker(1);
          Admin admin =
              Admin.create(
                  Map.of(
                      "bootstrap.servers",
                      "127.0.0.1:" + kafkaPorts[0] + ",127.0.0.1:" + kafkaPorts[1]))) {
        clients.run(2, url(0), url(1));

        Await.until(
            "both replicas in sync",
            Duration.ofSeconds(60),
            () -> partition(admin).isr().size() == 2);
        int leader = partition(admin).leader().id();
        (leader == 0 ? first : second).kill();
        clients.run(3, url(1 - leader), url(leader));
      }
    }
  }

  private static TopicPartitionInfo partition(Admin admin) throws Exception {
    return admin
        .describeTopics(List.of("_schemas"))
        .allTopicNames()
        .get()
        .values()
        .iterator()
        .next()
        .partitions()
        .get(0);
  }

  private TestServer broker(int id) throws IOException {
    return CastellanLauncher.kafka(
        Files.createDirectories(directory.resolve("broker" + id)),
        kafkaPorts[id],
        "127.0.0.1:" + zooKeeperPort,
        "broker.id=" + id,
        "zookeeper.session.timeout.ms=4000",
        "controlled.shutdown.enable=false",
        "castellan.schema.registry.listener=" + url(id));
  }

  private String url(int id) {
    return "http://127.0.0.1:" + registryPorts[id];
  }

  private record Clients(
      List<String> python,
      List<String> confluent,
      List<String> kafkaJs,
      Path shared,
      Path kafkaJsRecords) {
    /** Confluent's clients take a list of URLs, and start with the node that may be dead. */
    void run(int generation, String live, String other) throws Exception {
      run(python, other + "," + live, shared, generation, 6 * generation - 3);
      run(confluent, other + "," + live, shared, generation, 6 * generation);
      run(kafkaJs, live, kafkaJsRecords, generation, 3 * generation);
    }

    private static void run(
        List<String> program, String urls, Path records, int generation, int expected)
        throws Exception {
      List<String> command = new ArrayList<>(program);
      command.addAll(List.of(urls, records.toString(), Integer.toString(generation)));
      var result = ExternalProgramRunner.run(command);
      assertEquals(0, result.status(), result::output);
      assertEquals("read " + expected + " records", result.lastLine());
    }
  }
}
