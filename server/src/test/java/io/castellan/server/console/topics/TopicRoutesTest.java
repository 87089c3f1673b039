package io.castellan.server.console.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console's topic pages and endpoints, checking the results with Apache's clients. */
@Timeout(120)
class TopicRoutesTest {
  private static WebConsoleTestNode node;
  private static Admin admin;
  private static WebConsoleTestClient console;

  @BeforeAll
  static void startNode(@TempDir Path directory) throws Exception {
    node = WebConsoleTestNode.open(directory, Map.of());
    admin = node.admin();
    console = node.client();
  }

  @AfterAll
  static void stopNode() {
    admin.close();
    node.close();
  }

  @Test
  void topicListIsSearchedSortedAndPaged() throws Exception {
    for (String name : List.of("list-a", "list-b", "list-c")) {
      create(name, 2);
    }
    try (var producer =
        new KafkaProducer<>(node.clientConfig(), new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < 5; i++) {
        producer.send(new ProducerRecord<>("list-c", i % 2, "key", "value")).get();
      }
    }

    JsonNode largest = console.api("/topics?search=LIST-&sort=size&pageSize=2").get("topics");
    assertEquals(List.of("list-c", "list-a"), largest.findValuesAsText("name"));
    assertEquals(3, largest.get("total").asInt());
    assertEquals(5, largest.at("/items/0/records").asInt());
    assertTrue(largest.at("/items/0/sizeBytes").asLong() > 0);
    assertEquals(
        List.of("list-c"),
        console.api("/topics?search=list-&pageSize=2&page=2").findValuesAsText("name"));
    assertEquals(List.of("3", "2"), console.api("/topics/list-c").findValuesAsText("endOffset"));
    console.get("/topics/list-c").expect(200).expectText("In sync");
  }

  @Test
  void formCreatesTopicWithItsConfig() throws Exception {
    Map<String, String> form =
        Map.of(
            "name",
            "from-form",
            "partitions",
            "3",
            "replicationFactor",
            "",
            "configs",
            "retention.ms = 5000\r\n\r\n");

    assertEquals(
        "/topics/from-form",
        console.submit("/new-topic", "/topics", form).expect(303).header("Location"));

    console.get("/topics/from-form").expect(200).expectText("Created topic from-form.");
    assertEquals(3, partitionCount("from-form"));
    assertEquals("5000", config("from-form", "retention.ms").value());
  }

  @Test
  void topicConfigCanBeSetAndResetToDefault() throws Exception {
    create("configured", 1);

    console
        .api("PUT", "/topics/configured/configs/segment.ms", Map.of("value", "60000"))
        .expect(200);
    assertEquals("60000", config("configured", "segment.ms").value());
    console.get("/topics/configured/configs").expect(200).expectText("Reset to the default");

    console.api("DELETE", "/topics/configured/configs/segment.ms", "").expect(200);
    assertTrue(config("configured", "segment.ms").isDefault());
    console
        .api("PUT", "/topics/configured/configs/segment.ms", Map.of("value", "soon"))
        .expect(400)
        .expectText("segment.ms");
  }

  @Test
  void configIsSetAndShownWithAUnit() throws Exception {
    console
        .api(
            "POST", "/topics", Map.of("name", "units", "configs", Map.of("segment.bytes", "2 MiB")))
        .expect(200);
    console.api("PUT", "/topics/units/configs/retention.ms", Map.of("value", "3d")).expect(200);
    console.api("PUT", "/topics/units/configs/retention.ms", Map.of("value", "1M")).expect(400);

    assertEquals("2097152", config("units", "segment.bytes").value());
    assertEquals("259200000", config("units", "retention.ms").value());
    console.get("/topics/units/configs").expectText("3 d").expectText("How long segments are kept");
  }

  @Test
  void partitionOrTopicIsEmptiedOnlyAfterConfirmation() throws Exception {
    create("emptied", 2);
    try (var producer =
        new KafkaProducer<>(node.clientConfig(), new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < 5; i++) {
        producer.send(new ProducerRecord<>("emptied", i % 2, "key", "value")).get();
      }
    }
    String records = "/topics/emptied/records";

    console
        .submit("/topics/emptied", records, Map.of("_method", "DELETE"))
        .expect(200)
        .expectText("Empty topic emptied?");
    console.api("DELETE", records + "?partition=2", "").expect(404);
    console.api("DELETE", records + "?partiton=1", "").expect(400);
    console.api("DELETE", records + "?partition=1", "").expect(200);
    assertEquals(List.of("0", "2"), console.api("/topics/emptied").findValuesAsText("startOffset"));
    console.api("DELETE", records, "").expect(200);
    assertEquals(List.of("3", "2"), console.api("/topics/emptied").findValuesAsText("startOffset"));

    console
        .api("DELETE", "/topics/__consumer_offsets/records", "")
        .expect(400)
        .expectText("internal topic");
    console
        .api("PUT", "/topics/emptied/configs/cleanup.policy", Map.of("value", "compact"))
        .expect(200);
    console.api("DELETE", records, "").expect(400).expectText("cleanup.policy includes delete");
  }

  @Test
  void partitionCountCanBeIncreasedButNotDecreased() throws Exception {
    create("growing", 2);

    console.api("POST", "/topics/growing/partitions", Map.of("count", 4)).expect(200);
    console.api("POST", "/topics/growing/partitions", Map.of("count", 1)).expect(400);

    assertEquals(4, partitionCount("growing"));
  }

  @Test
  void formDeletesTopicOnlyAfterConfirmation() throws Exception {
    create("doomed", 1);

    console
        .submit("/topics/doomed", "/topics/doomed", Map.of("_method", "DELETE"))
        .expect(200)
        .expectText("Delete topic doomed?");
    assertTrue(admin.listTopics().names().get().contains("doomed"));

    console
        .submit(
            "/topics/doomed", "/topics/doomed", Map.of("_method", "DELETE", "_confirmed", "true"))
        .expect(303);
    assertFalse(admin.listTopics().names().get().contains("doomed"));
  }

  @Test
  void internalTopicCannotBeDeletedOrGivenMorePartitions() throws Exception {
    String page = "/topics/__consumer_offsets";
    // Looking up a group's coordinator creates the topic.
    admin.listConsumerGroupOffsets("any").all().get();
    int partitions = partitionCount("__consumer_offsets");

    console.api("DELETE", page, "").expect(400).expectText("internal topic");
    console
        .api("POST", page + "/partitions", Map.of("count", partitions + 1))
        .expect(400)
        .expectText("internal topic");

    assertEquals(partitions, partitionCount("__consumer_offsets"));
    String html = console.get(page).expect(200).body();
    assertFalse(html.contains("Delete topic") || html.contains("Add partitions"), html);
  }

  @Test
  void configValueThatExceedsTheProtocolsStringLimitIsABadRequest() {
    create("overlong", 1);

    console
        .api("PUT", "/topics/overlong/configs/segment.ms", Map.of("value", "1".repeat(40_000)))
        .expect(400)
        .expectText("String is too long: 40000 bytes");
  }

  @Test
  void viewingMissingTopicDoesNotAutoCreateIt() throws Exception {
    console.get("/topics/missing").expect(404).expectText("does not exist");

    assertFalse(admin.listTopics().names().get().contains("missing"));
  }

  @Test
  void errorMessageNamesInvalidRequestField() {
    create("taken", 1);

    console.api("POST", "/topics", Map.of("name", "taken")).expect(409);
    console.api("POST", "/topics", Map.of()).expect(400).expectText("name is required");
    console
        .api("POST", "/topics", Map.of("name", "a", "partitions", 1.5))
        .expect(400)
        .expectText("partitions must be a whole number");
    console
        .api("POST", "/topics", Map.of("name", "a", "partition", 1))
        .expect(400)
        .expectText("partition is not a known field");
    console.api("POST", "/topics", "{\"name\":").expect(400).expectText("not valid JSON");
    console
        .api("POST", "/topics", Map.of("name", "a", "replicationFactor", 3))
        .expect(400)
        .expectText("INVALID_REPLICATION_FACTOR");
    console.get("/api/v1/topics?sort=color").expect(400).expectText("sort must be one of");
  }

  @Test
  void markupInSearchTextIsEscaped() {
    String page =
        console.get("/topics?search=%22%3E%3Cscript%3Ealert(1)%3C/script%3E").expect(200).body();

    assertTrue(page.contains("&lt;script&gt;alert(1)"), page);
    assertFalse(page.contains("<script>alert"), page);
  }

  private void create(String topic, int partitions) {
    console.api("POST", "/topics", Map.of("name", topic, "partitions", partitions)).expect(200);
  }

  private static int partitionCount(String topic) throws Exception {
    return admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .values()
        .iterator()
        .next()
        .partitions()
        .size();
  }

  private static ConfigEntry config(String topic, String key) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    return admin.describeConfigs(List.of(resource)).all().get().values().iterator().next().get(key);
  }
}
