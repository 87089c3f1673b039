package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ZnodeTreePrinter;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that Castellan brokers write the same znodes, keys and values as Apache Kafka 3.9.2. Tools
 * such as CMAK, Burrow and EFAK depend on this, because they read ZooKeeper directly.
 *
 * <p>The expected znodes are stored in a resource file next to this class. With {@code
 * castellan.matrix=full}, the test also checks that file against real Apache brokers, and writes
 * their znodes to a file of the same name in {@code target}.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class KafkaZnodeLayoutParityTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ApacheRelease APACHE_RELEASE = ApacheRelease.KAFKA_3_9_2;
  private static final String RECORDING_FILE = "znodes-3.9.2.txt";
  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "controlled.shutdown.retry.backoff.ms=500",
          "offsets.topic.num.partitions=1");

  /**
   * Regular expressions for the lines of the znode dumps that intentionally differ between Apache
   * Kafka and Castellan, each mapped to the reason.
   */
  private static final Map<String, String> INTENDED_DIFFERENCES =
      Map.of(
          "castellan: /cluster/castellan_starts_\\d .*",
          "Castellan brokers count their starts, to notice a backup or a missing directory",
          "castellan: /brokers/ids/\\d /features/.*",
          "Castellan brokers identify each other by features that Apache brokers ignore",
          "(castellan|apache): /brokers/topics/moved/partitions/0/state /leader_epoch = .*",
          "Castellan removes the old leader from the ISR in the same step, Apache Kafka in the next"
              + " one",
          "apache: /config/(brokers/0|changes/config_change_00000000(09|10|11)) .*",
          "when throttles are cleared after a reassignment, Castellan writes nothing for configs"
              + " that were never set");

  @Test
  void castellanWritesSameZnodesAsApacheKafka(@TempDir Path directory) throws Exception {
    List<String> differences = differences(recorded(), dumpZnodes(directory, false));
    List<Pattern> intended = INTENDED_DIFFERENCES.keySet().stream().map(Pattern::compile).toList();
    assertEquals(
        "",
        differences.stream()
            .filter(line -> intended.stream().noneMatch(pattern -> pattern.matcher(line).matches()))
            .collect(Collectors.joining("\n")));
    for (Pattern pattern : intended) {
      assertTrue(
          differences.stream().anyMatch(line -> pattern.matcher(line).matches()),
          () -> "this intended difference no longer occurs: " + pattern);
    }
  }

  @Test
  @FullMatrix
  void apacheKafkaWritesExpectedZnodes(@TempDir Path directory) throws Exception {
    List<String> apache = dumpZnodes(directory, true);
    Files.write(Path.of("target", RECORDING_FILE), apache);
    assertEquals(inEitherOrder(recorded()), inEitherOrder(apache));
  }

  /** The two brokers clear their throttles concurrently, so these two notifications may swap. */
  private static String inEitherOrder(List<String> lines) {
    return lines.stream()
        .map(line -> line.replace("config_change_0000000010", "config_change_0000000009"))
        .sorted()
        .collect(Collectors.joining("\n"));
  }

  private static List<String> recorded() throws IOException {
    try (InputStream in = KafkaZnodeLayoutParityTest.class.getResourceAsStream(RECORDING_FILE)) {
      return new String(requireNonNull(in, RECORDING_FILE).readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .toList();
    }
  }

  private static List<String> differences(List<String> apache, List<String> castellan) {
    return Stream.concat(
            apache.stream()
                .filter(line -> !castellan.contains(line))
                .map(line -> "apache: " + line),
            castellan.stream()
                .filter(line -> !apache.contains(line))
                .map(line -> "castellan: " + line))
        .toList();
  }

  private static List<String> dumpZnodes(Path directory, boolean apache) throws IOException {
    int port = FreePorts.free();
    String connect = "127.0.0.1:" + port;
    try (ServerProcess zooKeeper =
            CastellanProcessLauncher.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedApacheCastellanKafkaCluster cluster =
            new MixedApacheCastellanKafkaCluster(
                directory, connect, BROKER_CONFIG, APACHE_RELEASE);
        ApacheCliToolRunner reader = ApacheCliToolRunner.withTestClients(APACHE_RELEASE)) {
      start(cluster, 0, apache);
      start(cluster, 1, apache);
      runWorkload(cluster, apache);
      CliToolResult dump =
          reader.run(ZnodeTreePrinter.class.getName(), List.of(connect), List.of(), false);
      assertEquals(0, dump.exitCode(), dump::toString);
      cluster.broker(1).stop();
      cluster.broker(0).stop();
      zooKeeper.stop();
      return NormalizedZnodeDump.lines(dump.lines());
    }
  }

  private static void start(MixedApacheCastellanKafkaCluster cluster, int id, boolean apache) {
    if (apache) {
      cluster.startApache(id, APACHE_RELEASE);
    } else {
      cluster.startCastellan(id);
    }
  }

  /**
   * Performs every Kafka operation that makes the brokers write to ZooKeeper, except those that
   * need an authorizer.
   */
  private static void runWorkload(MixedApacheCastellanKafkaCluster cluster, boolean apache)
      throws IOException {
    for (String topic : List.of("kept", "moved", "gone")) {
      cluster.run(
          0,
          ApacheCliTool.TOPICS,
          "--create --config retention.ms=3600000 --replica-assignment 0:1,1:0 --topic " + topic);
    }
    cluster.run(
        0,
        ApacheCliTool.TOPICS,
        "--alter --partitions 3 --replica-assignment 0:1,1:0,1:0 --topic kept");
    cluster.run(1, ApacheCliTool.CONSOLE_PRODUCER, List.of("one", "two"), "--topic kept");
    cluster.run(
        1,
        ApacheCliTool.CONSOLE_CONSUMER,
        "--topic kept --group g --from-beginning --timeout-ms 20000 --max-messages 2");
    for (String entity :
        List.of(
            "--entity-type topics --entity-name kept --add-config max.message.bytes=200000",
            "--entity-type brokers --entity-name 1 --add-config log.cleaner.threads=2",
            "--entity-type brokers --entity-default --add-config log.retention.ms=7200000",
            "--entity-type users --entity-name a@b --add-config producer_byte_rate=1000000",
            "--entity-type users --entity-default --add-config consumer_byte_rate=1000000",
            "--entity-type clients --entity-name c* --add-config request_percentage=200",
            "--entity-type users --entity-name u --entity-type clients --entity-name c"
                + " --add-config producer_byte_rate=1000000",
            "--entity-type ips --entity-name 10.1.1.1 --add-config connection_creation_rate=100")) {
      cluster.run(0, ApacheCliTool.CONFIGS, "--alter " + entity);
    }
    cluster.run(
        0,
        ApacheCliTool.CONFIGS,
        "--alter --entity-type clients --entity-name c* --delete-config request_percentage");
    reassign(cluster);
    cluster.broker(1).stop();
    start(cluster, 1, apache);
    cluster.awaitInSync("kept", 2, 3);
    cluster.run(
        0, ApacheCliTool.LEADER_ELECTION, "--election-type preferred --all-topic-partitions");
    cluster.run(0, ApacheCliTool.TOPICS, "--delete --topic gone");
    Await.until(
        "the topic to be deleted",
        TIMEOUT,
        () ->
            !ReplicaLogAssertions.hasReplica(cluster.directory(0), "gone-0")
                && !ReplicaLogAssertions.hasReplica(cluster.directory(1), "gone-0"));
    cluster.awaitDescribed(
        1,
        "kept",
        "Leader: 0 Replicas: 0,1 Isr: 0,1",
        "Leader: 1 Replicas: 1,0 Isr: 0,1",
        "Leader: 1 Replicas: 1,0 Isr: 0,1");
    cluster.awaitDescribed(
        1, "moved", "Leader: 1 Replicas: 1 Isr: 1", "Leader: 0 Replicas: 0,1 Isr: 0,1");
  }

  /** Reassigns one partition away from a broker and reorders the replicas of another. */
  private static void reassign(MixedApacheCastellanKafkaCluster cluster) throws IOException {
    Path file = cluster.directory(0).resolve("plan.json");
    Files.writeString(
        file,
        "{\"version\":1,\"partitions\":["
            + "{\"topic\":\"moved\",\"partition\":0,\"replicas\":[1]},"
            + "{\"topic\":\"moved\",\"partition\":1,\"replicas\":[0,1]}]}");
    cluster.run(0, ApacheCliTool.REASSIGN_PARTITIONS, "--execute --reassignment-json-file " + file);
    Await.until(
        "the reassignment to complete",
        TIMEOUT,
        () ->
            !cluster
                .run(
                    0,
                    ApacheCliTool.REASSIGN_PARTITIONS,
                    "--verify --reassignment-json-file " + file)
                .contains("still in progress"));
  }
}
