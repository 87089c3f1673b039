package io.castellan.server.lag;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.cli.Terminal;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the metrics, the console, its history and the tool report the same, right lag. */
@Timeout(180)
class LagAgreementTest {
  private static WebConsoleTestNode node;
  private static Admin admin;
  private static WebConsoleTestClient console;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node =
        WebConsoleTestNode.open(
            directory,
            Map.of(
                "castellan.console.history.interval.ms", "1000",
                "castellan.console.alert.lag.thresholds", "crowd-*:1",
                "share.coordinator.state.topic.replication.factor", "1",
                "share.coordinator.state.topic.min.isr", "1",
                "share.coordinator.state.topic.num.partitions", "1"));
    admin = node.admin();
    console = node.client();
  }

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  @Test
  @Tag("slow")
  void deletedRecordsAreNoLag() throws Exception {
    TopicPartition partition = fill("trimmed", 1);
    commit("behind", partition, 3);
    admin.alterShareGroupOffsets("shared", Map.of(partition, 3L)).all().get();
    assertLag("behind", 7);

    deleteBefore(partition, 6);
    assertLag("behind", 4);
    assertLag("shared", 4);

    deleteBefore(partition, 10);
    assertLag("behind", 0);
    assertLag("shared", 0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  @Tag("slow")
  void assignedPartitionWithoutCommitCountsWhatItsLogHolds(String protocol) throws Exception {
    String group = "stuck-" + protocol;
    TopicPartition committed = fill(group, 2);
    deleteBefore(new TopicPartition(group, 1), 2);
    commit(group, committed, 9);

    try (var consumer = join(group, protocol, group)) {
      assertEquals(2, consumer.assignment().size());
      assertLag(group, 1 + 8);
      assertEquals(9, metric("kafka_consumergroup_current_offset", group));
      console.get("/groups/" + group).expectText("No commit");
    }
    assertLag(group, 1);
  }

  @Test
  void abandonedGroupsDoNotHideTheLiveOne() throws Exception {
    TopicPartition partition = fill("crowded", 1);
    for (int i = 0; i < 7; i++) {
      commit("crowd-abandoned-" + i, partition, 0);
    }
    commit("crowd-live", partition, 8);

    try (var consumer = join("crowd-live", "classic", "crowded")) {
      assertFalse(consumer.assignment().isEmpty());
      Await.strictly(
          () -> console.api("/overview").at("/problems/0/subject").asText().equals("crowd-live"));
      assertEquals(8, console.api("/overview").get("problemCount").asInt());
      assertTrue(
          console
              .api("/history/lag?topic=crowded")
              .findValuesAsText("name")
              .contains("crowd-live"));
    }
  }

  private static void assertLag(String group, long expected) throws Exception {
    assertEquals(expected, console.api("/groups/" + group).get("lag").asLong(-1), "group page");
    assertEquals(
        expected, console.api("/groups?search=" + group).findValue("lag").asLong(-1), "list");
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    assertEquals(
        0,
        CommandTree.run(
            List.of("lag", "--bootstrap-server", node.bootstrapServers(), "--group", group),
            new Terminal(InputStream.nullInputStream(), out, out, false, false),
            Map.of()));
    String table = bytes.toString(StandardCharsets.UTF_8).strip();
    assertTrue(table.endsWith(" " + expected), table);
    Await.strictly(() -> metric("kafka_consumergroup_lag", group) == expected);
    Await.strictly(() -> {
      JsonNode values = console.api("/history/lag?group=" + group).at("/series/0/values");
      return values.path(values.size() - 1).asLong(-1) == expected;
    });
  }

  /** Returns the sum of a group's series, or -1 if it has none. */
  private static long metric(String name, String group) {
    return console
        .get("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(name + "{consumergroup=\"" + group + "\""))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Long::sum)
        .orElse(-1);
  }

  /** Creates a topic with 10 records in each partition, and returns the first partition. */
  private static TopicPartition fill(String topic, int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1))).all().get();
    Map<String, Object> config = node.clientConfig();
    config.put("max.in.flight.requests.per.connection", "1");
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < 10 * partitions; i++) {
        producer.send(new ProducerRecord<>(topic, i % partitions, "key", "value")).get();
      }
    }
    return new TopicPartition(topic, 0);
  }

  private static KafkaConsumer<String, String> join(String group, String protocol, String topic) {
    Map<String, Object> config = node.clientConfig();
    config.putAll(
        Map.of(
            "group.id",
            group,
            "group.protocol",
            protocol,
            "enable.auto.commit",
            "false",
            "fetch.max.wait.ms",
            "10"));
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (consumer.assignment().isEmpty()) {
      consumer.poll(Duration.ofMillis(20));
    }
    return consumer;
  }

  private static void commit(String group, TopicPartition partition, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
        .all()
        .get();
  }

  private static void deleteBefore(TopicPartition partition, long offset) throws Exception {
    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset))).all().get();
  }
}
