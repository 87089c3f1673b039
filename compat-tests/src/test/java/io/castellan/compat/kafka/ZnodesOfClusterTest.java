package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.DumpZnodes;
import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Waiting;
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
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that tools that read ZooKeeper directly, such as CMAK, Burrow and EFAK, find the same
 * znodes, keys and values with Castellan brokers as with Apache Kafka 3.9.2.
 *
 * <p>The znodes of Apache Kafka are recorded in a resource file next to this class. The full matrix
 * checks that recording against real brokers and writes their output to {@code target} under the
 * same name.
 */
@ExtendWith(LeakCheck.class)
class ZnodesOfClusterTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final StockRelease STOCK = StockRelease.KAFKA_3_9_2;
  private static final String RECORD = "znodes-3.9.2.txt";
  private static final List<String> LINES =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "auto.leader.rebalance.enable=false",
          "controlled.shutdown.retry.backoff.ms=500",
          "offsets.topic.num.partitions=1");

  /** Patterns for the lines that intentionally differ, each with the reason. */
  private static final Map<String, String> MEANT =
      Map.of(
          "castellan: /brokers/ids/\\d /features/.*",
          "Castellan brokers identify each other by features that Apache brokers ignore",
          "(castellan|apache): /brokers/topics/moved/partitions/0/state /leader_epoch = .*",
          "Castellan removes the old leader from the ISR in the same step, Apache Kafka in the next"
              + " one",
          "apache: /config/(brokers/0|changes/config_change_00000000(09|10|11)) .*",
          "when throttles are cleared after a reassignment, Castellan writes nothing for configs"
              + " that were never set");

  @Test
  void znodesMatchApacheKafkaRecording(@TempDir Path directory) throws Exception {
    List<String> differences = differences(recorded(), tree(directory, false));
    List<Pattern> meant = MEANT.keySet().stream().map(Pattern::compile).toList();
    assertEquals(
        "",
        differences.stream()
            .filter(line -> meant.stream().noneMatch(one -> one.matcher(line).matches()))
            .collect(Collectors.joining("\n")));
    for (Pattern one : meant) {
      assertTrue(
          differences.stream().anyMatch(line -> one.matcher(line).matches()),
          () -> "this intended difference no longer occurs: " + one);
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "castellan.matrix", matches = "full")
  void recordingMatchesApacheKafka(@TempDir Path directory) throws Exception {
    List<String> stock = tree(directory, true);
    Files.write(Path.of("target", RECORD), stock);
    assertEquals(String.join("\n", recorded()), String.join("\n", stock));
  }

  private static List<String> recorded() throws IOException {
    try (InputStream in = ZnodesOfClusterTest.class.getResourceAsStream(RECORD)) {
      return new String(requireNonNull(in, RECORD).readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .toList();
    }
  }

  private static List<String> differences(List<String> stock, List<String> ours) {
    return Stream.concat(
            stock.stream().filter(line -> !ours.contains(line)).map(line -> "apache: " + line),
            ours.stream().filter(line -> !stock.contains(line)).map(line -> "castellan: " + line))
        .toList();
  }

  private static List<String> tree(Path directory, boolean stock) throws IOException {
    int port = Ports.free();
    String connect = "127.0.0.1:" + port;
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedCluster cluster = new MixedCluster(directory, connect, LINES, STOCK);
        ToolRunner reader = ToolRunner.withOwnClients(STOCK)) {
      start(cluster, 0, stock);
      start(cluster, 1, stock);
      use(cluster, stock);
      ToolRun dump = reader.run(DumpZnodes.class.getName(), List.of(connect), List.of(), false);
      assertEquals(0, dump.exitCode(), dump::toString);
      cluster.broker(1).stop();
      cluster.broker(0).stop();
      zooKeeper.stop();
      return ClusterTree.lines(dump.lines());
    }
  }

  private static void start(MixedCluster cluster, int id, boolean stock) {
    if (stock) {
      cluster.startStock(id, STOCK);
    } else {
      cluster.startOurs(id);
    }
  }

  /** Performs every operation that writes to ZooKeeper and needs no authorizer. */
  private static void use(MixedCluster cluster, boolean stock) throws IOException {
    for (String topic : List.of("kept", "moved", "gone")) {
      cluster.run(
          0,
          StockTool.TOPICS,
          "--create --config retention.ms=3600000 --replica-assignment 0:1,1:0 --topic " + topic);
    }
    cluster.run(
        0,
        StockTool.TOPICS,
        "--alter --partitions 3 --replica-assignment 0:1,1:0,1:0 --topic kept");
    cluster.run(1, StockTool.CONSOLE_PRODUCER, List.of("one", "two"), "--topic kept");
    cluster.run(
        1,
        StockTool.CONSOLE_CONSUMER,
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
      cluster.run(0, StockTool.CONFIGS, "--alter " + entity);
    }
    cluster.run(
        0,
        StockTool.CONFIGS,
        "--alter --entity-type clients --entity-name c* --delete-config request_percentage");
    move(cluster);
    cluster.broker(1).stop();
    start(cluster, 1, stock);
    cluster.awaitInSync("kept", 2, 3);
    cluster.run(0, StockTool.LEADER_ELECTION, "--election-type preferred --all-topic-partitions");
    cluster.run(0, StockTool.TOPICS, "--delete --topic gone");
    Waiting.until(
        "the topic to be deleted",
        LIMIT,
        () ->
            !ReplicaFiles.isThere(cluster.directory(0), "gone-0")
                && !ReplicaFiles.isThere(cluster.directory(1), "gone-0"));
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
  private static void move(MixedCluster cluster) throws IOException {
    Path file = cluster.directory(0).resolve("plan.json");
    Files.writeString(
        file,
        "{\"version\":1,\"partitions\":["
            + "{\"topic\":\"moved\",\"partition\":0,\"replicas\":[1]},"
            + "{\"topic\":\"moved\",\"partition\":1,\"replicas\":[0,1]}]}");
    cluster.run(0, StockTool.REASSIGN_PARTITIONS, "--execute --reassignment-json-file " + file);
    Waiting.until(
        "the reassignment to complete",
        LIMIT,
        () ->
            !cluster
                .run(0, StockTool.REASSIGN_PARTITIONS, "--verify --reassignment-json-file " + file)
                .contains("still in progress"));
  }
}
