package io.castellan.server.console.messages;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.http.HttpTarget;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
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
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console's message pages and endpoints against Apache's clients. */
@Timeout(180)
class MessageRoutesTest {
  private static final long NOW_MS = System.currentTimeMillis();

  private static WebConsoleTestNode node;
  private static Admin admin;
  private static KafkaProducer<String, String> producer;
  private static WebConsoleTestClient console;

  @BeforeAll
  static void startNode(@TempDir Path directory) throws Exception {
    node = WebConsoleTestNode.secured(directory, Map.of());
    admin = node.admin();
    producer = producer(Map.of());
    console = node.clientOf("admin").logIn("admin", "admin-secret");
  }

  @AfterAll
  static void stopNode() {
    producer.close();
    admin.close();
    node.close();
  }

  @Test
  void consoleReadsRecordsFromChosenStartPositionAndFiltersThem() throws Exception {
    create("browse", 2);
    for (int i = 0; i < 6; i++) {
      var record = new ProducerRecord<>("browse", i % 2, NOW_MS + i, "Key" + i % 3, "v" + i);
      record.headers().add("trace", new byte[] {(byte) ('0' + i)});
      producer.send(record).get();
    }

    assertEquals(List.of("v5", "v4", "v3", "v2", "v1", "v0"), values("browse", ""));
    assertEquals(List.of("v5", "v3", "v1"), values("browse", "partition=1&limit=2"));
    assertEquals(List.of("v0", "v2", "v4"), values("browse", "partition=0&from=oldest&limit=1"));
    assertEquals(List.of("v4", "v5"), values("browse", "offset=2"));
    assertEquals(List.of(), values("browse", "offset=99"));
    assertEquals(
        List.of("v3", "v4", "v5"), values("browse", "time=" + Instant.ofEpochMilli(NOW_MS + 3)));
    assertEquals(List.of(), values("browse", "time=" + (NOW_MS + 6)));
    assertEquals(List.of("v4", "v1"), values("browse", "key=kEY1"));
    assertEquals(List.of("v1"), values("browse", "key=key1&value=1"));
    assertEquals(List.of("v2"), values("browse", "header=trace%3D2"));

    admin
        .deleteRecords(Map.of(new TopicPartition("browse", 0), RecordsToDelete.beforeOffset(2)))
        .all()
        .get();
    assertEquals(List.of("v4"), values("browse", "partition=0&offset=0"));
    console.get("/topics/browse/messages/0/1").expect(404).expectText("starts at offset 2");
  }

  @Test
  void liveTailReturnsNewRecordsAndSkipsLargeBacklog() throws Exception {
    create("tail", 1);
    send("tail", "old");
    JsonNode first = console.api("/topics/tail/messages?from=live");
    assertEquals(List.of("old"), values(first));
    send("tail", "new");

    JsonNode second =
        console.api("/topics/tail/messages?from=live&cursor=" + first.get("cursor").asText());
    assertEquals(List.of("new"), values(second));
    String next = "/topics/tail/messages?from=live&limit=2&cursor=" + second.get("cursor").asText();
    assertEquals(List.of(), values(console.api(next)));

    var _ =
        IntStream.range(0, 1_500)
            .mapToObj(i -> producer.send(new ProducerRecord<>("tail", "v" + i)))
            .toList();
    producer.flush();
    JsonNode caughtUp = console.api(next);
    assertEquals(List.of("v1498", "v1499"), values(caughtUp));
    assertEquals(1_498, caughtUp.at("/progress/skipped").asInt());
  }

  @Test
  void consoleReadsRecordsOfEveryCompressionCodec() throws Exception {
    create("codecs", 1);
    List<String> codecs = List.of("gzip", "snappy", "lz4", "zstd");
    for (String codec : codecs) {
      try (var compressing = producer(Map.of("compression.type", codec))) {
        compressing.send(new ProducerRecord<>("codecs", codec)).get();
      }
    }

    assertEquals(codecs, values("codecs", "from=oldest"));
    assertEquals("lz4", console.api("/topics/codecs/messages/0/2").get("compression").asText());
  }

  @Test
  void uncommittedRecordsAreHiddenByDefault() throws Exception {
    create("txn", 1);
    try (var transactional = producer(Map.of("transactional.id", "txn"))) {
      transactional.initTransactions();
      transactional.beginTransaction();
      transactional.send(new ProducerRecord<>("txn", "aborted")).get();
      transactional.abortTransaction();
      transactional.beginTransaction();
      transactional.send(new ProducerRecord<>("txn", "committed")).get();
      transactional.commitTransaction();
      transactional.beginTransaction();
      transactional.send(new ProducerRecord<>("txn", "open")).get();

      assertEquals(List.of("committed"), values("txn", ""));
      assertEquals(List.of("committed"), values("txn", "from=oldest"));
      assertEquals(List.of("open", "committed", "aborted"), values("txn", "uncommitted=true"));
      assertEquals(
          List.of("ABORTED", "COMMITTED", "UNDECIDED"),
          messages("txn", "from=oldest&uncommitted=true").stream()
              .map(m -> m.get("transaction").asText())
              .toList());
      assertEquals(1, console.api("/topics/txn/messages").at("/progress/unstable").asInt());
      console.get("/topics/txn/messages/0/0").expect(200).expectText(">Aborted<");
      console.get("/topics/txn/messages/0/1").expect(404).expectText("transaction marker");
    }
  }

  @Test
  void consoleProducesRecordUnchangedToSamePartitionAsJavaProducer() throws Exception {
    create("produce", 7);
    int partition =
        producer.send(new ProducerRecord<>("produce", "clé", "first")).get().partition();

    console
        .submit(
            "/topics/produce/messages/new",
            "/topics/produce/messages",
            Map.of(
                "key",
                "clé",
                "value",
                "00 FF",
                "valueEncoding",
                "hex",
                "headers",
                "a=1=2\r\na=\r\nb"))
        .expect(303);
    console
        .api("POST", "/topics/produce/messages", Map.of("key", "clé", "tombstone", true))
        .expect(200)
        .expectText("partition " + partition + " at offset 2");

    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(
            node.clientConfig(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(new TopicPartition("produce", partition)));
      consumer.seek(new TopicPartition("produce", partition), 1);
      while (records.size() < 2) {
        consumer.poll(Duration.ofMillis(100)).forEach(records::add);
      }
    }
    assertArrayEquals(new byte[] {0, -1}, records.get(0).value());
    assertEquals(
        List.of("a [49, 61, 50]", "a []", "b null"),
        Stream.of(records.get(0).headers().toArray())
            .map(h -> h.key() + " " + Arrays.toString(h.value()))
            .toList());
    assertNull(records.get(1).value());
    console.get("/topics/produce/messages").expect(200).expectText("Tombstone").expectText("00 ff");
  }

  @Test
  void exportPreservesBinaryDataAndEscapesSpreadsheetFormulas() throws Exception {
    create("export", 1);
    console
        .api(
            "POST",
            "/topics/export/messages",
            Map.of("key", "=1+1", "value", "fb00", "valueEncoding", "hex"))
        .expect(200);
    send("export", "two\n\"lines\"");

    String lines =
        console
            .api("/topics/export/messages/export/jsonl?from=oldest&limit=1")
            .get("content")
            .asText();
    JsonNode line = new ObjectMapper().readTree(lines);
    assertEquals("=1+1", line.get("key").asText());
    assertEquals("base64", line.get("valueEncoding").asText());
    assertArrayEquals(new byte[] {(byte) 0xfb, 0}, line.get("value").binaryValue());

    JsonNode first = console.api("/topics/export/messages/export/csv?from=oldest&limit=1");
    JsonNode second =
        console.api(
            "/topics/export/messages/export/csv?from=oldest&cursor="
                + first.get("cursor").asText());
    assertEquals(
        "partition,offset,timestamp,key,key_encoding,value,value_encoding,headers,transaction,problem\r\n"
            + "0,0,T,\"'=1+1\",\"utf8\",\"0xfb00\",\"hex\",,NONE,\r\n"
            + "0,1,T,,,\"two\n"
            + "\"\"lines\"\"\",\"utf8\",,NONE,\r\n",
        (first.get("content").asText() + second.get("content").asText())
            .replaceAll("\\d{4}-[^,]+Z", "T"));
    assertEquals(0, second.at("/progress/remaining").asInt());
  }

  @Test
  void oversizedRecordDoesNotPreventReadingOtherRecords() throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic("huge", 2, (short) 1)
                    .configs(Map.of("max.message.bytes", "60000000"))))
        .all()
        .get();
    try (var large =
        producer(Map.of("max.request.size", 60_000_000, "buffer.memory", 60_000_000))) {
      for (String value : List.of("before", "x".repeat(33 << 20), "after")) {
        large.send(new ProducerRecord<>("huge", 0, null, value)).get();
      }
      large.send(new ProducerRecord<>("huge", 1, null, "y".repeat(1_100_000))).get();
    }

    List<JsonNode> messages = messages("huge", "from=oldest");
    assertEquals(4, messages.size());
    assertEquals(
        1,
        messages.stream().filter(m -> m.get("problem").asText().contains("larger than")).count());
    assertEquals(List.of("after", "", "before"), values("huge", "partition=0"));
    assertTrue(console.api("/topics/huge/messages/1/0").at("/value/truncated").asBoolean());
    assertEquals(
        1_100_000, console.get("/topics/huge/messages/1/0/value").expect(200).body().length());
  }

  @Test
  void htmlInRecordKeyValueAndHeadersIsEscaped() throws Exception {
    create("markup", 1);
    String markup = "\"><img src=x>";
    console
        .api(
            "POST",
            "/topics/markup/messages",
            Map.of("key", markup, "value", markup, "headers", List.of("<img>=" + markup)))
        .expect(200);

    for (String path :
        List.of("", "/0/0", "/0/0?view=hex", "?value=" + HttpTarget.encode(markup))) {
      String page =
          console.get("/topics/markup/messages" + path).expect(200).expectText("&lt;img").body();
      // Check for the whole injected string. Angle brackets alone are harmless inside a quoted HTML
      // attribute, where only the quotation mark must be escaped.
      assertFalse(page.contains(markup) || page.contains("<img>"), path);
    }
  }

  @Test
  void readingAndProducingRecordsRequireTopicAcls() throws Exception {
    create("private", 1);
    send("private", "secret");
    admin
        .createAcls(List.of(allow("alice", AclOperation.READ), allow("bob", AclOperation.DESCRIBE)))
        .all()
        .get();
    WebConsoleTestClient alice = node.clientOf("alice");
    WebConsoleTestClient bob = node.clientOf("bob");
    Await.strictly(() -> bob.get("/api/v1/topics/private").status() == 200);
    Await.strictly(() -> alice.get("/api/v1/topics/private/messages").body().contains("secret"));

    alice.api("POST", "/topics/private/messages", Map.of("value", "x")).expect(403);
    for (String path : List.of("", "/0/0", "/0/0/value", "/export/csv")) {
      bob.get("/api/v1/topics/private/messages" + path).expect(403).expectText("ACLs");
    }
  }

  @Test
  void errorForInvalidInputNamesTheParameter() throws Exception {
    create("invalid", 1);
    String path = "/topics/invalid/messages";
    for (String query :
        List.of(
            "limit=0", "limit=501", "offset=-1", "time=yesterday", "cursor=0-x", "from=middle")) {
      console
          .get("/api/v1" + path + "?" + query)
          .expect(400)
          .expectText(query.substring(0, query.indexOf('=')));
    }
    console.get(path + "?partition=1").expect(404).expectText("no partition 1");
    console.get("/topics/absent/messages").expect(404);
    console
        .api("POST", path, Map.of("value", "abc", "valueEncoding", "hex"))
        .expect(400)
        .expectText("hexadecimal");
    console.api("POST", path, Map.of("value", "x", "tombstone", true)).expect(400);
    console
        .api("POST", path, Map.of("value", "x".repeat(1_100_000)))
        .expect(400)
        .expectText("max.message.bytes");
    console.api("POST", path, Map.of("partition", 1)).expect(404);
    assertEquals(List.of(), values("invalid", ""));
  }

  /** Returns all messages that match a query, by requesting page after page from the API. */
  private static List<JsonNode> messages(String topic, String query) {
    List<JsonNode> messages = new ArrayList<>();
    String cursor = "";
    JsonNode page;
    do {
      page = console.api("/topics/" + topic + "/messages?" + query + "&cursor=" + cursor);
      assertEquals("[]", page.get("warnings").toString());
      page.get("messages").forEach(messages::add);
      cursor = page.get("cursor").asText();
    } while (page.at("/progress/remaining").asLong() > 0);
    return messages;
  }

  private static List<String> values(String topic, String query) {
    return messages(topic, query).stream()
        .map(message -> message.at("/value/text").asText())
        .toList();
  }

  private static List<String> values(JsonNode page) {
    List<String> values = new ArrayList<>();
    page.get("messages").forEach(message -> values.add(message.at("/value/text").asText()));
    return values;
  }

  private static void create(String topic, int partitions) throws Exception {
    console.api("POST", "/topics", Map.of("name", topic, "partitions", partitions)).expect(200);
    Await.strictly(() -> console.api("/topics/" + topic + "/messages").get("warnings").isEmpty());
  }

  private static void send(String topic, String value) throws Exception {
    producer.send(new ProducerRecord<>(topic, value)).get();
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> overrides) {
    Map<String, Object> config = node.clientConfig();
    config.putAll(overrides);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  private static AclBinding allow(String user, AclOperation operation) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, "private", PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
  }
}
