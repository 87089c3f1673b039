package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_3_9;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ZnodeTreePrinter;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.TestTopics;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that Castellan brokers write the same znodes, keys and values as Apache Kafka 3.9.2. Tools
 * such as CMAK, Burrow and EFAK depend on this, because they read ZooKeeper directly.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class KafkaZnodeLayoutParityTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ApacheRelease APACHE_RELEASE = ApacheRelease.KAFKA_3_9_2;

  private static final List<String> BROKER_CONFIG =
      List.of(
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
    List<String> apache =
        Recordings.lines(
            "kafka/znodes-3.9.2", () -> dumpZnodes(directory.resolve("apache"), APACHE_3_9));
    List<String> differences =
        differences(apache, dumpZnodes(directory.resolve("castellan"), CASTELLAN));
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

  private static List<String> dumpZnodes(Path directory, KafkaServer server) throws Exception {
    try (KafkaCluster cluster =
            KafkaCluster.withZooKeeper(Files.createDirectory(directory), BROKER_CONFIG)
                .add(Roles.BROKER, 0, 1);
        ClusterTools tools = new ClusterTools(cluster, APACHE_RELEASE);
        ApacheCliToolRunner reader = ApacheCliToolRunner.withTestClients(APACHE_RELEASE)) {
      cluster.start(server, 0);
      cluster.start(server, 1);
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
        runWorkload(cluster, tools, admin, server);
      }
      CliToolResult dump =
          reader.run(
              ZnodeTreePrinter.class.getName(),
              List.of(cluster.bootstrapControllers()),
              List.of(),
              false);
      assertEquals(0, dump.exitCode(), dump::toString);
      cluster.stop(1);
      cluster.stopAll();
      // The tool clears both brokers' throttles at once, so their notifications come in any order.
      return NormalizedZnodeDump.lines(dump.lines()).stream()
          .map(line -> line.replaceFirst("((09|10) /entity_path = brokers/)[01]", "$1either"))
          .toList();
    }
  }

  /**
   * Performs every Kafka operation that makes the brokers write to ZooKeeper, except those that
   * need an authorizer.
   */
  private static void runWorkload(
      KafkaCluster cluster, ClusterTools tools, Admin admin, KafkaServer server) throws Exception {
    EveryBroker brokers = EveryBroker.of(cluster.bootstrap());
    brokers.awaitBrokers(2);
    for (String name : List.of("kept", "moved", "gone")) {
      tools.run(
          0,
          ApacheCliTool.TOPICS,
          "--create --config retention.ms=3600000 --replica-assignment 0:1,1:0 --topic " + name);
    }
    brokers.awaitTopic("kept");
    tools.run(
        0,
        ApacheCliTool.TOPICS,
        "--alter --partitions 3 --replica-assignment 0:1,1:0,1:0 --topic kept");
    List.of("kept", "moved", "gone").forEach(brokers::awaitTopic);
    produceAndConsume(cluster.bootstrap());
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
      tools.run(0, ApacheCliTool.CONFIGS, "--alter " + entity);
    }
    tools.run(
        0,
        ApacheCliTool.CONFIGS,
        "--alter --entity-type clients --entity-name c* --delete-config request_percentage");
    reassign(cluster, tools, admin);

    cluster.stop(1);
    cluster.start(server, 1);
    List.of("kept", "moved", "gone").forEach(brokers::awaitInSync);
    tools.run(0, ApacheCliTool.LEADER_ELECTION, "--election-type preferred --all-topic-partitions");
    admin.deleteTopics(List.of("gone")).all().get();
    Await.until(
        "the topic to be deleted",
        TIMEOUT,
        () ->
            !ReplicaLogAssertions.hasReplica(cluster.directory(0), "gone-0")
                && !ReplicaLogAssertions.hasReplica(cluster.directory(1), "gone-0"));
    brokers.awaitNoTopic("gone");
    TestTopics topics = cluster.topics();
    topics.awaitDescribed(
        1,
        "kept",
        "Leader: 0 Replicas: 0,1 Isr: 0,1",
        "Leader: 1 Replicas: 1,0 Isr: 0,1",
        "Leader: 1 Replicas: 1,0 Isr: 0,1");
    topics.awaitDescribed(
        1, "moved", "Leader: 1 Replicas: 1 Isr: 1", "Leader: 0 Replicas: 0,1 Isr: 0,1");
  }

  private static void produceAndConsume(String bootstrap) throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", bootstrap, "group.id", "g", "auto.offset.reset", "earliest");
    try (var producer =
            new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        var consumer =
            new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      producer.send(new ProducerRecord<>("kept", "value")).get();
      consumer.subscribe(List.of("kept"));
      assertEquals(1, consumer.poll(TIMEOUT).count());
    }
  }

  /** Reassigns one partition away from a broker and reorders the replicas of another. */
  private static void reassign(KafkaCluster cluster, ClusterTools tools, Admin admin)
      throws IOException {
    Path file = cluster.directory(0).resolve("plan.json");
    Files.writeString(
        file,
        "{\"version\":1,\"partitions\":["
            + "{\"topic\":\"moved\",\"partition\":0,\"replicas\":[1]},"
            + "{\"topic\":\"moved\",\"partition\":1,\"replicas\":[0,1]}]}");
    tools.run(0, ApacheCliTool.REASSIGN_PARTITIONS, "--execute --reassignment-json-file " + file);

    Await.until(
        "the reassignment to complete",
        TIMEOUT,
        () -> admin.listPartitionReassignments().reassignments().get().isEmpty());
    tools.run(0, ApacheCliTool.REASSIGN_PARTITIONS, "--verify --reassignment-json-file " + file);
  }
}
