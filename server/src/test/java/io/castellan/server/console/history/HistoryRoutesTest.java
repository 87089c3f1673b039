package io.castellan.server.console.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.http.HttpTarget;
import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests sampling and the history endpoints on a broker with ACLs, driven by Apache's clients. */
@Timeout(120)
class HistoryRoutesTest {
  private static final String GROUP = "<b>billing+eu";

  private static Path directory;
  private static WebConsoleTestNode node;
  private static WebConsoleTestClient superUser;

  @BeforeAll
  static void startNodeAndWaitForSamples(@TempDir Path temporary) throws Exception {
    directory = temporary;
    Path credentials =
        Files.writeString(
            directory.resolve("console.properties"),
            """
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=PLAIN
            sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
            username=admin password="admin-secret";
            """);
    node =
        WebConsoleTestNode.secured(
            directory,
            Map.of(
                "castellan.console.command.config",
                credentials.toString(),
                "castellan.console.history.interval.ms",
                "1000"));
    superUser = node.clientOf("admin");
    Await.strictly(() -> latest(superUser, "live_brokers").containsKey("Live brokers"));
    try (Admin admin = node.admin();
        var producer =
            new KafkaProducer<>(
                node.clientConfig(), new StringSerializer(), new StringSerializer())) {
      admin
          .createTopics(
              List.of(new NewTopic("orders", 1, (short) 1), new NewTopic("payroll", 1, (short) 1)))
          .all()
          .get();
      admin
          .createAcls(
              List.of(
                  allowAlice(ResourceType.TOPIC, "orders"), allowAlice(ResourceType.GROUP, GROUP)))
          .all()
          .get();
      for (int i = 0; i < 100; i++) {
        producer.send(new ProducerRecord<>("orders", "order " + i));
        producer.send(new ProducerRecord<>("payroll", "salary " + i));
      }
      producer.flush();
      admin
          .alterConsumerGroupOffsets(
              GROUP,
              Map.of(
                  new TopicPartition("orders", 0),
                  new OffsetAndMetadata(93),
                  new TopicPartition("payroll", 0),
                  new OffsetAndMetadata(60)))
          .all()
          .get();
      admin
          .alterConsumerGroupOffsets(
              "audit", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
          .all()
          .get();
    }
    Await.strictly(
        () -> latest(superUser, "lag?topic=orders").equals(Map.of(GROUP, 7.0, "audit", 100.0)));
  }

  @AfterAll
  static void stopNode() {
    node.close();
  }

  @Test
  void chartedRatesAddUpToProducedRecordsAndBytes() throws Exception {
    long size = Files.size(directory.resolve("kafka/orders-0/00000000000000000000.log"));
    Await.strictly(
        () -> latest(superUser, "size?topic=orders").equals(Map.of("Size", (double) size)));

    assertEquals(100, integral("records_in?topic=orders"), 0.1);
    assertEquals((double) size, integral("bytes_in?topic=orders"), 1);
  }

  @Test
  @Tag("slow")
  void consumeRateAndBytesOutAddUpToWhatAGroupCommitted() throws Exception {
    long size = Files.size(directory.resolve("kafka/payroll-0/00000000000000000000.log"));
    try (Admin admin = node.admin()) {
      for (long offset : List.of(0L, 100L)) {
        admin
            .alterConsumerGroupOffsets(
                "reader", Map.of(new TopicPartition("payroll", 0), new OffsetAndMetadata(offset)))
            .all()
            .get();
        Await.strictly(
            () -> latest(superUser, "lag?group=reader").equals(Map.of("Total", 100.0 - offset)));
      }

      assertEquals(100, integral("records_out?group=reader"), 0.1);
      assertEquals((double) size, integral("bytes_out?topic=payroll"), size / 10.0);
      assertTrue(superUser.api("/groups/reader").get("consumeRate").isNumber());
      assertFalse(latest(node.clientOf("alice"), "records_out").containsKey("reader"));

      admin.deleteConsumerGroups(List.of("reader")).all().get();
      Await.strictly(() -> !latest(superUser, "lag").containsKey("reader"));
    }
  }

  @Test
  void clusterChartsReturnDataForEveryTimeRange() {
    for (String range : List.of("1h", "6h", "24h", "7d", "15d")) {
      assertEquals(Map.of("Live brokers", 1.0), latest(superUser, "live_brokers?range=" + range));
    }
    assertEquals(
        Set.of("Under-replicated", "Offline"), latest(superUser, "unhealthy_partitions").keySet());
    assertTrue(
        latest(superUser, "size").getOrDefault("Size", Double.NaN)
            > latest(superUser, "size?topic=orders").getOrDefault("Size", Double.NaN));
    assertTrue(latest(superUser, "size?broker=1").getOrDefault("Size", Double.NaN) > 0);
    assertEquals(Map.of(), latest(superUser, "size?broker=2"));
  }

  @Test
  void lagOmitsTopicsAndGroupsThatTheViewerMayNotDescribe() {
    String ofGroup = "lag?group=" + HttpTarget.encode(GROUP);
    WebConsoleTestClient alice = node.clientOf("alice");

    assertEquals(Map.of("Total", 47.0, "orders", 7.0, "payroll", 40.0), latest(superUser, ofGroup));
    assertEquals(Map.of("Total", 7.0), latest(alice, ofGroup));
    assertEquals(Map.of(GROUP, 7.0), latest(alice, "lag?topic=orders"));
    assertEquals(Map.of(GROUP, 47.0, "audit", 100.0), latest(superUser, "lag"));
    assertEquals(Map.of(GROUP, 7.0), latest(alice, "lag"));
    alice.get("/api/v1/history/" + ofGroup + "&topic=payroll").expect(403);
    alice.get("/api/v1/history/lag?group=audit").expect(403);
  }

  @Test
  void topicAndClusterChartsNeedDescribePermission() {
    WebConsoleTestClient alice = node.clientOf("alice");

    alice.get("/api/v1/history/records_in?topic=orders").expect(200);
    for (String chart :
        List.of(
            "records_in?topic=payroll",
            "records_in",
            "bytes_in?topic=orders",
            "bytes_out?topic=orders",
            "records_out?topic=payroll",
            "records_out?group=audit",
            "size?topic=orders",
            "size?broker=1",
            "live_brokers",
            "unhealthy_partitions")) {
      alice.get("/api/v1/history/" + chart).expect(403);
    }
    node.client().get("/api/v1/history/records_in").expect(401);
  }

  @Test
  void invalidParametersAreRejected() {
    for (String chart :
        List.of(
            "cpu",
            "size?range=0h",
            "size?range=week",
            "live_brokers?topic=orders",
            "size?group=audit",
            "records_in?broker=1")) {
      superUser.get("/api/v1/history/" + chart).expect(400);
    }
    superUser.get("/api/v1/history/size?topic=missing").expect(404);
  }

  @Test
  void topicHistoryPageLinksToChartData() {
    WebConsoleTestClient browser = node.client().logIn("alice", "alice-secret");

    browser
        .get("/topics/orders/history?range=6h")
        .expect(200)
        .expectText("/api/v1/history/records_in?topic=orders");
    browser.get("/topics/payroll/history").expect(403);
    for (String asset :
        List.of("uPlot.iife.min.js", "uPlot.min.css", "history.js", "history.css")) {
      browser.get("/static/" + asset).expect(200);
    }
  }

  @Test
  void metricSamplingStartsWhenFirstTopicIsCreated(@TempDir Path other) throws Exception {
    Path journal = other.resolve("kafka").resolve(MetricHistoryStore.JOURNAL_FILE);
    try (WebConsoleTestNode unopened =
            WebConsoleTestNode.open(
                other, Map.of("castellan.console.history.interval.ms", "1000"));
        Admin admin = unopened.admin()) {
      admin.describeCluster().clusterId().get();
      assertFalse(Files.exists(journal));

      admin.createTopics(List.of(new NewTopic("first", 1, (short) 1))).all().get();
      Await.strictly(() -> journal.toFile().length() > 0);
    }
  }

  @Test
  void chartShowsConfigHintIfConsoleLacksKafkaCredentials(@TempDir Path other) throws Exception {
    try (WebConsoleTestNode without = WebConsoleTestNode.secured(other, Map.of())) {
      without
          .clientOf("admin")
          .get("/api/v1/history/records_in")
          .expect(200)
          .expectText("castellan.console.command.config");
    }
  }

  private static AclBinding allowAlice(ResourceType type, String name) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:alice", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
  }

  /** Returns the last known value of each series of a chart. */
  private static Map<String, Double> latest(WebConsoleTestClient viewer, String chart) {
    Map<String, Double> latest = new HashMap<>();
    for (JsonNode series : viewer.api("/history/" + chart).get("series")) {
      for (JsonNode value : series.get("values")) {
        if (!value.isNull()) {
          latest.put(series.get("name").asText(), value.asDouble());
        }
      }
    }
    return latest;
  }

  /**
   * Returns the total amount, such as the number of records, that a chart's per-second rates add up
   * to over time. Points that only mark a gap in sampling are skipped. Such points have no value in
   * the "live brokers" chart.
   */
  private static double integral(String chart) {
    JsonNode rates = superUser.api("/history/" + chart);
    JsonNode isSampled = superUser.api("/history/live_brokers").at("/series/0/values");
    double sum = 0;
    long previousMs = rates.at("/timesMs/0").asLong();
    for (int i = 1; i < rates.get("timesMs").size(); i++) {
      if (!isSampled.get(i).isNull()) {
        long timeMs = rates.get("timesMs").get(i).asLong();
        sum += rates.at("/series/0/values/" + i).asDouble() * (timeMs - previousMs) / 1000;
        previousMs = timeMs;
      }
    }
    return sum;
  }
}
