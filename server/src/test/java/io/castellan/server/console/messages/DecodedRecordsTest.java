package io.castellan.server.console.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.castellan.server.console.ConsoleOptions;
import io.castellan.server.console.ConsoleServer;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.ops.ApiJson;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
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
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.DoubleSerializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests decoding, finding and copying records through the console's API, on a secured node with its
 * own registry. The records' bytes are written out, so that they do not depend on our encoders.
 */
@Timeout(180)
class DecodedRecordsTest {
  private static final String AVRO =
      """
      {"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"status","type":"string"}]}\
      """;
  private static final String PROTOBUF =
      "syntax = \"proto3\"; message Other {} message Payment { int64 cents = 1; string status = 2; }";
  private static final String JSON_SCHEMA =
      "{\"type\":\"object\",\"properties\":{\"id\":{\"type\":\"integer\"}},\"required\":[\"id\"]}";
  private static final String FAILED_ORDER = "0e0c4641494c4544";
  private static final String FAILED_ORDER_JSON = "{\"id\":7,\"status\":\"FAILED\"}";
  private static final long NOW_MS = System.currentTimeMillis();
  private static final int REGISTRY_PORT = FreePorts.free();

  private static WebConsoleTestNode node;
  private static Admin admin;
  private static KafkaProducer<byte[], byte[]> producer;
  private static WebConsoleTestClient console;
  private static int avroId;

  @TempDir Path scratch;

  @BeforeAll
  static void startNode(@TempDir Path directory) throws Exception {
    node =
        WebConsoleTestNode.secured(
            directory, Map.of("castellan.schema.registry.listener", "127.0.0.1:" + REGISTRY_PORT));
    admin = node.admin();
    producer = producer(Map.of());
    console = node.clientOf("admin").logIn("admin", "admin-secret");
    avroId = register("orders-value", "AVRO", AVRO);
    create("orders", 1);
    send("orders", framed(avroId, FAILED_ORDER));
    send("orders", framed(avroId, "10044f4b"));
  }

  @AfterAll
  static void stopNode() {
    producer.close();
    admin.close();
    node.close();
  }

  @Test
  void avroIsBrowsedSearchedAndExported() {
    assertEquals(List.of("{\"id\":8,\"status\":\"OK\"}", FAILED_ORDER_JSON), values("orders"));
    for (String filter :
        List.of(
            "value=\"status\": \"FAILED\"",
            "regex=\"id\": [0-7],",
            "where=value.id < 8 && value.status != 'OK'")) {
      assertEquals(List.of(FAILED_ORDER_JSON), values("orders", filter), filter);
    }
    assertEquals(1, values("orders", "view=hex", "value=0e 0c 46").size());

    JsonNode line = export("orders", "jsonl?from=oldest&limit=1&decode=true");
    assertTrue(
        line.asText()
            .contains(
                "\"value\":\"{\\\"id\\\":7,\\\"status\\\":\\\"FAILED\\\"}\",\"valueEncoding\":\"avro\""),
        line::asText);
    assertTrue(export("orders", "csv?from=oldest").asText().contains(FAILED_ORDER + "\",\"hex\""));
  }

  @Test
  void eachTypeIsProducedAsConfluentsSerializersWriteIt() throws Exception {
    create("typed", 1);
    int protobufId = register("typed-value", "PROTOBUF", PROTOBUF);
    int jsonId = register("events", "JSON", JSON_SCHEMA);
    String payment = "{\"cents\":150,\"status\":\"OK\"}";
    produce(Map.of("value", payment, "valueMessage", "Payment")).expect(200);
    produce(Map.of("value", "{\"id\":1}", "valueSubject", "events")).expect(200);
    produce(Map.of("value", FAILED_ORDER_JSON, "valueSchemaId", avroId)).expect(200);
    produce(Map.of("value", "{}", "valueSubject", "events"))
        .expect(400)
        .expectText("does not match schema " + jsonId);
    produce(Map.of("value", "{}", "valueSubject", "absent")).expect(404);

    assertEquals(List.of(payment, "{\"id\":1}", FAILED_ORDER_JSON), values("typed", "from=oldest"));
    assertEquals(
        Stream.of(
                framed(protobufId, "020208960112024f4b"),
                framed(jsonId, "7b226964223a317d"),
                framed(avroId, FAILED_ORDER))
            .map(HexFormat.of()::formatHex)
            .toList(),
        values("typed", "from=oldest", "view=hex"));
    console
        .get("/topics/typed/messages/new?partition=0&offset=0")
        .expect(200)
        .expectText("value=\"Payment\"");
  }

  @Test
  void branchOfAUnionIsExportedEditedAndProduced() throws Exception {
    create("twins", 1);
    String twin =
        "{\"type\":\"record\",\"name\":\"#\",\"fields\":[{\"name\":\"n\",\"type\":\"int\"}]}";
    int id =
        register(
            "twins-value",
            "AVRO",
            "[" + twin.replace("#", "Paid") + "," + twin.replace("#", "Lost") + "]");
    send("twins", framed(id, "020e"));
    String json = "{\"Lost\":{\"n\":7}}";

    assertTrue(
        export("twins", "jsonl?from=oldest&decode=true")
            .asText()
            .contains(json.replace("\"", "\\\"")));
    console
        .get("/topics/twins/messages/new?partition=0&offset=0")
        .expect(200)
        .expectText(": 7\n  }\n}");
    String path = "/topics/twins/messages";
    console.api("POST", path, Map.of("valueEncoding", "schema", "value", json)).expect(200);
    console
        .api("POST", path, Map.of("valueEncoding", "schema", "value", "{\"n\":7}"))
        .expect(400)
        .expectText("fits both Paid and Lost");
    assertEquals(List.of(json, json), values("twins"));
    console
        .api("POST", path, Map.of("value", "plain"))
        .expect(200)
        .expectText("the registry has the subject twins-value");
  }

  @Test
  void recordThatDoesNotMatchItsSchemaIsHexWithTheReason() throws Exception {
    create("broken", 1);
    send("broken", framed(avroId, "0efeffffff0f")); // A string of 2 GiB.
    send("broken", framed(999_999, FAILED_ORDER));
    send("broken", framed(999_999, "7b226964223a317d"));
    var withHeader =
        new ProducerRecord<byte[], byte[]>("broken", HexFormat.of().parseHex(FAILED_ORDER));
    withHeader.headers().add("__value_schema_id", framed(avroId, ""));
    producer.send(withHeader).get();

    List<JsonNode> records = records("broken", "from=oldest");
    assertEquals("HEX", records.get(0).at("/value/format").asText());
    assertTrue(records.get(0).at("/value/decoding/problem").asText().contains("status"));
    assertEquals(
        "The schema registry has no schema 999999.",
        records.get(1).at("/value/decoding/problem").asText());
    assertEquals("[\"FAILED\"]", records.get(1).at("/value/decoding/strings").toString());
    assertEquals("{\"id\":1}", records.get(2).at("/value/text").asText());
    assertEquals(FAILED_ORDER_JSON, records.get(3).at("/value/text").asText());
  }

  @Test
  void numbersAndUuidsAreShownAndStayTextInASpreadsheet() throws Exception {
    create("numbers", 1);
    String uuid = "123e4567-e89b-12d3-a456-426614174000";
    byte[] key = HexFormat.of().parseHex(uuid.replace("-", ""));
    producer.send(new ProducerRecord<>("numbers", key, new LongSerializer().serialize("", -5L)));
    send("numbers", new DoubleSerializer().serialize("", 2.5));

    assertEquals(
        List.of("-5"), values("numbers", "view=integer", "keyView=uuid", "exactKey=" + uuid));
    assertEquals(List.of("2.5"), values("numbers", "view=double", "where=value > 2"));
    assertTrue(
        export("numbers", "csv?view=integer&decode=true").asText().contains("\"'-5\",\"integer\""));
  }

  @Test
  void internalTopicsAreDecoded() throws Exception {
    admin
        .alterConsumerGroupOffsets(
            "billing", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(1)))
        .all()
        .get();
    JsonNode commit =
        records("__consumer_offsets", "where=key.group == 'billing' && value.offset == 1").get(0);
    assertEquals(
        "{\"type\":\"OffsetCommit\",\"group\":\"billing\",\"topic\":\"orders\",\"partition\":0}",
        commit.at("/key/text").asText());

    try (var transactional = producer(Map.of("transactional.id", "payments"))) {
      transactional.initTransactions();
    }
    assertEquals(
        1,
        values(
                "__transaction_state",
                "where=key.transactionalId == 'payments' && value.transactionStatus == 'Empty'")
            .size());
  }

  @Test
  void exactKeyReadsOnePartitionUntilPartitionsAreAdded() throws Exception {
    create("keyed", 3);
    for (int i = 0; i < 60; i++) {
      producer.send(
          new ProducerRecord<>("keyed", null, NOW_MS + i, utf8("k" + i % 20), utf8("v" + i)));
    }
    producer.flush();
    String path = "/topics/keyed/messages?exactKey=k1";
    JsonNode narrow = console.api(path);
    assertEquals(narrow.at("/messages/0/partition"), narrow.get("keyPartition"));
    assertTrue(narrow.at("/progress/scanned").asInt() < 60);
    assertEquals(List.of("v41", "v21", "v1"), values("keyed", "exactKey=k1", "limit=1"));
    assertTrue(console.api(path + "&allPartitions=true").get("keyPartition").isNull());
    assertEquals(List.of("v21", "v1"), values("keyed", "exactKey=k1", "until=" + (NOW_MS + 40)));
    assertEquals(
        List.of("v10", "v11"), values("keyed", "time=" + (NOW_MS + 10), "until=" + (NOW_MS + 11)));

    admin.createPartitions(Map.of("keyed", NewPartitions.increaseTo(5))).all().get();
    awaitLeaders("keyed", 5);
    assertTrue(console.api(path).get("keyPartition").isNull());
    assertEquals(List.of("v41", "v21", "v1"), values("keyed", "exactKey=k1"));
  }

  @Test
  void copyKeepsEveryByteAndNeedsTheUsersOwnPermissions() throws Exception {
    create("source", 2);
    create("target", 1);
    var record =
        new ProducerRecord<byte[], byte[]>("source", 1, NOW_MS - 1_000, new byte[] {-1}, null);
    record.headers().add("a=b", new byte[] {0}).add("a=b", null);
    producer.send(record).get();
    String copy = "/topics/source/messages/1/0/copy";

    console.api("POST", copy, Map.of()).expect(200).expectText("partition 1 at offset 1");
    console.api("POST", copy, Map.of("toTopic", "target", "keepTimestamp", true)).expect(200);
    JsonNode original = console.api("/topics/source/messages/1/0");
    JsonNode copied = console.api("/topics/target/messages/0/0");
    for (String field : List.of("key", "value", "headers", "timestamp")) {
      assertEquals(original.get(field), copied.get(field), field);
    }
    allowRead("alice", "source").api("POST", copy, Map.of("toTopic", "target")).expect(403);
  }

  @Test
  void editFormKeepsAnEmptyKeyAndAValueWhoseSchemaIsInAHeader() throws Exception {
    create("edited", 1);
    int id = register("padded", "AVRO", "{\"type\":\"fixed\",\"name\":\"F\",\"size\":5}");
    // The value looks like the id of another schema.
    var record = new ProducerRecord<>("edited", new byte[0], framed(999_999, ""));
    record.headers().add("__value_schema_id", framed(id, ""));
    producer.send(record).get();

    console
        .get("/topics/edited/messages/new?partition=0&offset=0")
        .expect(200)
        .expectText("value=\"0x\"")
        .expectText(">00 00 0f 42 3f</textarea>");
    Map<String, Object> form = Map.of("key", "0x", "keyEncoding", "hex");
    console.api("POST", "/topics/edited/messages", form).expect(200);
    assertEquals(0, console.api("/topics/edited/messages/0/1").at("/key/sizeBytes").asInt(-1));
  }

  @Test
  void userSeesOnlyTheSchemasThatTheRegistryShowsThem() throws Exception {
    create("shared", 1);
    send("shared", framed(avroId, FAILED_ORDER));
    assertEquals(List.of(FAILED_ORDER_JSON), values("shared"));

    WebConsoleTestClient bob = allowRead("bob", "shared");
    assertTrue(
        bob.api("/topics/shared/messages")
            .at("/messages/0/value/decoding/schemaMissing")
            .asBoolean());
    assertEquals(0, bob.api("/schemas").at("/subjects/total").asInt());
  }

  @Test
  void nextVersionIsRegisteredOnlyByAUserWhoMayWrite() throws Exception {
    create("evolving", 1);
    register("evolving-value", "AVRO", "\"int\"");
    String subject = "/schemas/subjects/evolving-value";
    String versions = subject + "/versions";
    Map<String, String> next = Map.of("schema", "\"long\"", "latestVersion", "1");
    allowRead("bob", "evolving").api("POST", versions, next).expect(403);
    // A console's own login to the registry is not lent to users without permissions.
    try (ConsoleServer server =
        standalone("http://admin:admin-secret@127.0.0.1:" + REGISTRY_PORT, false)) {
      new WebConsoleTestClient(server.address().getPort())
          .withBasicAuth("bob", "bob-secret")
          .api("POST", versions, next)
          .expect(403)
          .expectText("Alter permission");
    }
    console.api("POST", versions, Map.of("schema", "\"string\"")).expect(409);

    // These are the requests of a browser without JavaScript.
    console
        .submit(subject + "/check", subject + "/check", Map.of("schema", "\"long\""))
        .expectText("</html>")
        .expectText(">Register</button>");
    console.submit(subject + "/check", versions, next).expect(303);
    assertEquals(2, console.api(subject).get("version").asInt());
    console.api("POST", versions, next).expect(409).expectText("latest version is now 2");
    console
        .api("POST", versions, Map.of("schema", "\"long\""))
        .expect(200)
        .expectText("Nothing was registered");
  }

  @Test
  void invalidFilterIsRefusedWithItsReason() {
    String path = "/topics/orders/messages?";
    console.get("/api/v1" + path + "where=status").expect(400).expectText("undeclared reference");
    console.get("/api/v1" + path + "regex=(").expect(400).expectText("regular expression");
    console.get("/api/v1" + path + "until=never").expect(400).expectText("until");
    console
        .get(path + "where=status")
        .expectText("undeclared reference")
        .expectText("value=\"status\"");
  }

  @Test
  @Tag("slow")
  void outsideRegistryThatHangsSpoilsOnlyTheDecoding() throws Exception {
    List<String> authorizations = new CopyOnWriteArrayList<>();
    HttpServer hung =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    hung.createContext(
        "/", call -> authorizations.add(call.getRequestHeaders().getFirst("Authorization")));
    hung.start();
    try (ConsoleServer server =
        standalone("http://user:pass@127.0.0.1:" + hung.getAddress().getPort(), false)) {
      WebConsoleTestClient client = adminOf(server);
      for (int i = 0; i < 2; i++) {
        JsonNode page = client.api("/topics/orders/messages");
        assertEquals(avroId, page.at("/messages/0/value/decoding/schemaId").asInt());
        assertTrue(page.at("/warnings/0").asText().contains("no complete response"));
      }
      new WebConsoleTestClient(server.address().getPort())
          .logIn("admin", "admin-secret")
          .get("/topics/orders/messages")
          .expect(200)
          .expectText("data-lasting=\"true\"");
      client.get("/api/v1/schemas").expect(503);
      client.api("/topics/orders");
      assertEquals(List.of(AuthorizationHeader.basic("user:pass")), authorizations);
    } finally {
      hung.stop(0);
    }
  }

  @Test
  @Tag("slow")
  void outsideRegistryGetsTheUsersLoginOnlyIfConfiguredTo() throws Exception {
    for (boolean forward : List.of(false, true)) {
      try (ConsoleServer server = standalone("http://127.0.0.1:" + REGISTRY_PORT, forward)) {
        JsonNode value = adminOf(server).api("/topics/orders/messages/0/0?view=auto").get("value");
        assertEquals(
            forward, value.get("text").asText().equals(FAILED_ORDER_JSON), value::toString);
        adminOf(server).get("/api/v1/schemas").expect(forward ? 200 : 403);
      }
    }
  }

  @Test
  @Tag("slow")
  void consoleWithoutARegistryShowsTheIdAndWhatIsReadable() throws Exception {
    create("unknown", 1);
    send("unknown", framed(5, "0008960112024f4b"));
    try (ConsoleServer server = standalone("", false)) {
      WebConsoleTestClient client = adminOf(server);
      JsonNode value = client.api("/topics/unknown/messages").at("/messages/0/value");
      assertEquals(5, value.at("/decoding/schemaId").asInt());
      assertEquals("{\"1\":150,\"2\":\"OK\"}", value.get("text").asText());
      // A guess must not replace the bytes in an export.
      client
          .get("/api/v1/topics/unknown/messages/export/csv?decode=true")
          .expectText("0008960112024f4b")
          .expectText("No schema registry");
      client.get("/api/v1/schemas").expect(404).expectText("castellan.console.schema.registry.url");
    }
  }

  private ConsoleServer standalone(String registryUrl, boolean forwardLogin) throws IOException {
    Path config =
        Files.write(
            scratch.resolve("client.properties"),
            List.of("security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN"));
    List<String> arguments =
        List.of(
            "--bootstrap-server=" + node.bootstrapServers(),
            "--listener=127.0.0.1:0",
            "--command-config=" + config,
            "--schema-registry=" + registryUrl,
            "--override=castellan.console.schema.registry.forward.login=" + forwardLogin);
    return ConsoleServer.start(ConsoleOptions.parse(arguments), LocalServerStatusProvider.NONE);
  }

  private static WebConsoleTestClient adminOf(ConsoleServer server) {
    return new WebConsoleTestClient(server.address().getPort())
        .withBasicAuth("admin", "admin-secret");
  }

  private static WebConsoleTestClient allowRead(String user, String topic) throws Exception {
    var resource = new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL);
    var entry =
        new AccessControlEntry("User:" + user, "*", AclOperation.READ, AclPermissionType.ALLOW);
    admin.createAcls(List.of(new AclBinding(resource, entry))).all().get();
    WebConsoleTestClient client = node.clientOf(user);
    Await.strictly(() -> client.get("/api/v1/topics/" + topic).status() == 200);
    return client;
  }

  private static int register(String subject, String type, String schema) {
    return new WebConsoleTestClient(REGISTRY_PORT)
        .withBasicAuth("admin", "admin-secret")
        .send(
            "POST",
            "/subjects/" + subject + "/versions",
            "application/json",
            ApiJson.write(Map.of("schemaType", type, "schema", schema)))
        .expect(200)
        .json()
        .get("id")
        .asInt();
  }

  private static WebConsoleTestClient.Response produce(Map<String, Object> fields) {
    Map<String, Object> body = new HashMap<>(fields);
    body.put("valueEncoding", "schema");
    return console.api("POST", "/topics/typed/messages", body);
  }

  private static JsonNode export(String topic, String request) {
    return console.api("/topics/" + topic + "/messages/export/" + request).get("content");
  }

  /** Returns the records of all pages. Each parameter is {@code name=value}, not yet encoded. */
  private static List<JsonNode> records(String topic, String... parameters) {
    String url = "/topics/" + topic + "/messages";
    for (String parameter : parameters) {
      String[] pair = parameter.split("=", 2);
      url = UrlBuilder.withParameter(url, pair[0], pair[1]);
    }
    List<JsonNode> records = new ArrayList<>();
    String cursor = null;
    JsonNode page;
    do {
      page = console.api(UrlBuilder.withParameter(url, "cursor", cursor));
      page.get("messages").forEach(records::add);
      cursor = page.get("cursor").asText();
    } while (page.at("/progress/remaining").asLong() > 0);
    return records;
  }

  private static List<String> values(String topic, String... parameters) {
    return records(topic, parameters).stream()
        .map(record -> record.at("/value/text").asText())
        .toList();
  }

  private static void create(String topic, int partitions) throws Exception {
    console.api("POST", "/topics", Map.of("name", topic, "partitions", partitions)).expect(200);
    awaitLeaders(topic, partitions);
  }

  private static void awaitLeaders(String topic, int partitions) throws Exception {
    Await.strictly(() -> {
      JsonNode page = console.api("/topics/" + topic + "/messages");
      return page.get("warnings").isEmpty() && page.get("partitions").asInt() == partitions;
    });
  }

  private static void send(String topic, byte[] value) throws Exception {
    producer.send(new ProducerRecord<>(topic, value)).get();
  }

  private static byte[] framed(int schemaId, String hex) {
    return HexFormat.of().parseHex("00%08x%s".formatted(schemaId, hex));
  }

  private static byte[] utf8(String text) {
    return text.getBytes(UTF_8);
  }

  private static KafkaProducer<byte[], byte[]> producer(Map<String, Object> overrides) {
    Map<String, Object> config = node.clientConfig();
    config.putAll(overrides);
    return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }
}
