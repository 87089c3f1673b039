package io.castellan.server.tool.migrate;

import static io.castellan.server.tool.migrate.StoredCluster.files;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.NoOpRecord;
import io.castellan.kafka.protocol.metadata.ProducerIdsRecord;
import io.castellan.server.Node;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.kafka.raft.SnapshotReader;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests conversions that read the data directory of a stopped ZooKeeper server, embedded or not.
 */
@Tag("slow")
class EnsembleMigrationTest {
  private static final List<String> TO_KRAFT = List.of("--to", "kraft");
  private static final String CONFIG = "--server-properties";

  @TempDir Path root;
  private final int[] ports = {0, FreePorts.free(), FreePorts.free()};
  private final String voters =
      "controller.quorum.voters=1@127.0.0.1:%d,2@127.0.0.1:%d".formatted(ports[1], ports[2]);

  @Test
  void onlyExportOfNewestControllerIsAccepted() throws IOException {
    Path first = controller(1, voters);
    Path second = controller(2, voters);
    store(
        ensemble(2),
        StoredCluster.parse(
            "/config/topics/old {\"version\":1,\"config\":{\"retention.ms\":\"77\"}}"));
    Path export = root.resolve("cluster.zip");
    try (ServerSocket running = new ServerSocket(ports[2], 1, InetAddress.getLoopbackAddress())) {
      MigrateRun.of(TO_KRAFT, CONFIG, first, "--export", export)
          .fails(1, running.getLocalPort() + " is running");
    }
    MigrateRun.of(TO_KRAFT, CONFIG, first, "--export", export).succeeds();
    MigrateRun.of(TO_KRAFT, CONFIG, first, "--import", export).succeeds();

    MigrateRun.of(TO_KRAFT, CONFIG, second, "--import", export)
        .fails(1, "Controller 2 has newer metadata");
    MigrateRun.of(TO_KRAFT, CONFIG, second, "--export", export).succeeds();
    MigrateRun.of(TO_KRAFT, CONFIG, first, CONFIG, second, "--import", export).succeeds();

    assertEquals(
        Map.of("retention.ms", "77"), StoredCluster.image(logs(1)).cluster().topicConfig("old"));
    StoredCluster.appendLog(logs(1), List.of(new NoOpRecord()));
    MigrateRun.of("--revert", CONFIG, first).fails(1, "can go back only before");
  }

  @Test
  void ensembleDataIsKeptThroughEveryInterruption() throws IOException {
    Path config = controller(1, "controller.quorum.bootstrap.servers=127.0.0.1:" + ports[1]);
    Path broker =
        StoredCluster.writeBroker(
            root.resolve("2"),
            2,
            "castellan-1",
            "process.roles=broker",
            "node.id=2",
            "controller.quorum.bootstrap.servers=127.0.0.1:" + ports[1],
            "controller.listener.names=CONTROLLER",
            "listeners=PLAINTEXT://127.0.0.1:9092");
    List<Object> nodes = List.of(CONFIG, config, CONFIG, broker);
    Map<String, String> original = files(root);
    MigrateRun.of(TO_KRAFT, nodes).succeeds();
    Map<String, String> converted = files(root);
    assertFalse(Files.exists(ensemble(1)));
    assertEquals(original.get("1/server.properties"), converted.get("1/server.properties"));
    try (SnapshotReader snapshot = SnapshotReader.open(StoredCluster.snapshot(logs(1)))) {
      Uuid directory = requireNonNull(KraftMetaProperties.read(logs(1)).directoryId());
      assertEquals(1, snapshot.header().kraftVersion());
      assertTrue(snapshot.header().voters().contains(new ReplicaKey(1, directory)));
    }

    for (int lines = 2; lines <= 6; lines++) {
      assertTrue(MigrateRun.interruptAfter(lines - 1, "--revert", nodes));
      MigrateRun.of("--revert", nodes).succeeds();
      assertEquals(original, files(root));
      assertTrue(MigrateRun.interruptAfter(lines, TO_KRAFT, nodes));
      MigrateRun.of(TO_KRAFT, nodes).succeeds();
      assertEquals(converted, files(root));
    }

    StoredCluster.appendLog(logs(1), List.of(new ProducerIdsRecord(1, 0, 8000)));
    MigrateRun.of("--revert", nodes).succeeds("Copy the metadata");
    MigrateRun.of(TO_KRAFT, nodes).succeeds();
    assertEquals(8000, StoredCluster.image(logs(2)).nextProducerId());
  }

  @Test
  void stoppedZooKeeperOfContainerIsReadAndKeysArePrinted() throws IOException {
    StoredCluster.writeBroker(root.resolve("1"), 1, "0");
    Map<String, byte[]> znodes = new HashMap<>();
    StoredCluster.znodes().forEach((path, data) -> znodes.put("/kafka" + path, data));
    znodes.putAll(StoredCluster.parse("/kafka/brokers/ids/1 {}"));
    znodes.remove("/kafka/config/brokers/1");
    store(root.resolve("zk"), znodes);
    Path zooCfg =
        Files.write(
            root.resolve("zoo.cfg"),
            List.of("dataDir=" + root.resolve("zk"), "clientPort=" + ports[1]));
    Map<String, String> variables =
        Map.of(
            "KAFKA_ZOOKEEPER_CONNECT",
            "127.0.0.1:" + ports[1] + "/kafka",
            "KAFKA_LOG_DIRS",
            logs(1).toString(),
            "KAFKA_LISTENERS",
            "PLAINTEXT://127.0.0.1:9092",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
            "PLAINTEXT:PLAINTEXT");

    Path export = root.resolve("cluster.zip");

    MigrateRun.withEnvironment(
            variables,
            TO_KRAFT,
            "--from-env",
            "--zoo-cfg",
            zooCfg,
            "--voters",
            "1@127.0.0.1:9093",
            "--export",
            export)
        .succeeds();
    MigrateRun.withEnvironment(variables, TO_KRAFT, "--from-env", "--import", export)
        .succeeds("change these keys yourself", "+ node.id=1", "- zookeeper.connect");

    assertEquals(Set.of("orders", "old"), StoredCluster.image(logs(1)).cluster().topics().keySet());
  }

  @Test
  void runningNodeKeepsItsDataOnTheWayToKraftAndBack() throws Exception {
    String broker = "127.0.0.1:" + ports[2];
    Path config =
        Files.write(
            root.resolve("server.properties"),
            List.of(
                "process.roles=broker,controller",
                "node.id=1",
                "log.dirs=" + logs(1),
                "listeners=PLAINTEXT://" + broker + ",CONTROLLER://127.0.0.1:" + ports[1],
                "controller.listener.names=CONTROLLER",
                "controller.quorum.bootstrap.servers=127.0.0.1:" + ports[1],
                "castellan.initial.quorum.type=zookeeper"));
    List<String> modes = List.of("castellan-1", "1", "castellan-1");

    for (int run = 0; run < modes.size(); run++) {
      if (run > 0) {
        MigrateRun.of(run == 1 ? TO_KRAFT : "--revert", CONFIG, config).succeeds();
      }
      Map<String, Object> client = Map.of("bootstrap.servers", broker);
      Node node = Node.start(MigrateToolTest.load(config));
      try (node;
          Admin admin = Admin.create(client);
          var producer =
              new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
        assertEquals(modes.get(run), KraftMetaProperties.read(logs(1)).version());
        assertEquals(run, admin.listTopics().names().get().size());
        admin.createTopics(List.of(new NewTopic("from" + run, 1, (short) 1))).all().get();
        // A reused producer id would make the broker drop this record as a duplicate.
        for (int topic = 0; topic <= run; topic++) {
          assertEquals(
              run - topic, producer.send(new ProducerRecord<>("from" + topic, "x")).get().offset());
        }
        MigrateRun.of(TO_KRAFT, CONFIG, config).fails(1, "directory is in use");
      }
    }
  }

  private Path controller(int id, String quorum) throws IOException {
    Path config =
        StoredCluster.writeBroker(
            root.resolve(Integer.toString(id)),
            id,
            "castellan-1",
            quorum,
            "process.roles=broker,controller",
            "node.id=" + id,
            "controller.listener.names=CONTROLLER",
            "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:" + ports[id]);
    Map<String, byte[]> znodes = new HashMap<>(StoredCluster.znodes());
    znodes.remove("/config/brokers/1");
    store(ensemble(id), znodes);
    return config;
  }

  private static void store(Path dataDir, Map<String, byte[]> znodes) throws IOException {
    try (Closer server = new Closer()) {
      LiveZnodes.serve(dataDir, server).write(znodes);
    }
  }

  private Path logs(int id) {
    return root.resolve(id + "/logs");
  }

  private Path ensemble(int id) {
    return logs(id).resolve("castellan-metadata");
  }
}
