package io.castellan.compat.release;

import static io.castellan.compat.release.NodeProcesses.THREE;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests {@code castellan migrate} on clusters that real servers wrote, and then run. */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class KraftConversionTest {
  private static final String PASSWORD = "listener.name.plaintext.ssl.key.password";

  @TempDir Path directory;

  /** With the protocol version 2.7, topics have no ids. */
  @ParameterizedTest
  @CsvSource({"APACHE_4_4, 2.7", "CASTELLAN, 3.9"})
  void apacheZooKeeperModeClusterGoesToKraftAndBack(KafkaServer server, String protocol)
      throws Exception {
    int zooKeeperPort = FreePorts.free();
    NodeProcesses.Launcher apache = NodeProcesses.launcher(KafkaServer.APACHE_3_9);
    TestServer zooKeeper =
        ApacheServerLauncher.zooKeeper(
            ApacheRelease.ZOOKEEPER_3_9_6,
            Files.createDirectory(directory.resolve("zookeeper")),
            zooKeeperPort);
    try (zooKeeper;
        NodeProcesses nodes = new NodeProcesses(directory)) {
      ClusterContents contents = new ClusterContents(nodes.bootstrap());
      for (int id : THREE) {
        nodes.configure(
            id,
            "broker.id=" + id,
            "listeners=" + nodes.listener(id),
            "zookeeper.connect=127.0.0.1:" + zooKeeperPort + "/kafka",
            "inter.broker.protocol.version=" + protocol,
            "password.encoder.secret=secret");
      }
      nodes.start(apache, THREE);
      contents.write("before");
      setPassword(contents);
      List<String> before = contents.read();
      Uuid topicId = contents.topicId();
      THREE.forEach(nodes::stop);

      convert(nodes, 1, "--voters", nodes.voters());
      nodes.start(NodeProcesses.launcher(server), THREE);
      assertIterableEquals(before, contents.read());
      assertEquals(protocol.equals("3.9"), topicId.equals(contents.topicId()));
      assertEquals(List.of(), nodes.discardedLogs());
      assertPasswordIsSet(contents);
      contents.write("after");
      List<String> after = contents.read();
      assertTrue(after.stream().anyMatch(line -> line.endsWith("after-committed")));
      nodes.stopVoters();

      THREE.forEach(id -> nodes.migrate(id, "--revert"));
      nodes.start(apache, THREE);
      assertIterableEquals(after, contents.read());
      assertPasswordIsSet(contents);
      contents.write("back");
      assertEquals(1800, contents.read().stream().filter(line -> line.contains(" epoch ")).count());
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"APACHE_4_4", "CASTELLAN"})
  void embeddedEnsembleOfSecondReleaseGoesToKraft(KafkaServer server) throws Exception {
    try (NodeProcesses nodes = new NodeProcesses(directory)) {
      ClusterContents contents = new ClusterContents(nodes.bootstrap());
      for (int id : THREE) {
        nodes.configureWithRoles(id);
      }
      nodes.start(NodeProcesses.launcher(ReleasedCastellanBuild.SECOND), THREE);
      try (Admin admin = contents.admin()) {
        admin
            .updateFeatures(
                Map.of(
                    "transaction.version",
                    new FeatureUpdate((short) 2, FeatureUpdate.UpgradeType.UPGRADE)),
                new UpdateFeaturesOptions())
            .all()
            .get();
      }
      contents.write("before");
      long consumed = consumeWithNewProtocol(nodes);
      assertEquals(600, consumed);
      List<String> before = new ArrayList<>();
      Await.until(
          "release 0.2 to describe the new topic's config",
          Duration.ofSeconds(60),
          () -> {
            before.clear();
            before.addAll(contents.read());
            return before.contains("before retention.ms=86400000");
          });
      Uuid topicId = contents.topicId();
      nodes.stopVoters();

      convert(nodes, 3);
      nodes.start(NodeProcesses.launcher(server), THREE);

      assertIterableEquals(before, contents.read());
      assertEquals(topicId, contents.topicId());
      assertEquals(List.of(), nodes.discardedLogs());
      contents.write("after");
      assertEquals(600, consumeWithNewProtocol(nodes));
      try (Admin admin = contents.admin()) {
        FeatureMetadata features = admin.describeFeatures().featureMetadata().get();
        assertEquals(
            2,
            requireNonNull(features.finalizedFeatures().get("transaction.version"))
                .maxVersionLevel());
      }
    }
  }

  private void convert(NodeProcesses nodes, int source, String... options) {
    String file = directory.resolve("cluster.zip").toString();
    nodes.migrate(
        source,
        Stream.concat(Stream.of("--to", "kraft", "--export", file), Stream.of(options))
            .toArray(String[]::new));
    THREE.forEach(id -> nodes.migrate(id, "--to", "kraft", "--import", file));
  }

  /** Reads the records that a KIP-848 group has not committed yet, and returns their number. */
  private static long consumeWithNewProtocol(NodeProcesses nodes) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            nodes.bootstrap(),
            "group.id",
            "modern",
            "group.protocol",
            "consumer",
            "auto.offset.reset",
            "earliest");
    AtomicLong count = new AtomicLong();
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of("records"));
      Await.until(
          "the end of the topic",
          Duration.ofSeconds(60),
          () -> {
            count.addAndGet(consumer.poll(Duration.ofMillis(100)).count());
            return consumer.assignment().size() == 3
                && consumer.endOffsets(consumer.assignment()).entrySet().stream()
                    .allMatch(end -> consumer.position(end.getKey()) == end.getValue());
          });
      consumer.commitSync();
    }
    return count.get();
  }

  private static void setPassword(ClusterContents contents) throws Exception {
    AlterConfigOp set =
        new AlterConfigOp(new ConfigEntry(PASSWORD, "hidden"), AlterConfigOp.OpType.SET);
    try (Admin admin = contents.admin()) {
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.BROKER, "2"), List.of(set)))
          .all()
          .get();
    }
  }

  private static void assertPasswordIsSet(ClusterContents contents) throws Exception {
    ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "2");
    try (Admin admin = contents.admin()) {
      ConfigEntry password =
          requireNonNull(admin.describeConfigs(List.of(broker)).all().get().get(broker))
              .get(PASSWORD);
      assertEquals(ConfigEntry.ConfigSource.DYNAMIC_BROKER_CONFIG, password.source());
    }
  }
}
