package io.castellan.compat.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.DoubleSerializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests reading, finding and sending records with schemas, and the Schemas section, in a browser.
 */
@Tag("slow")
@ExtendWith(ProcessLeakCheck.class)
class RecordsBrowserTest {
  private static final String MARKUP = "<b id=injected>bold</b>";
  private static final String ORDER =
      """
      {"type":"record","name":"Order","doc":"%s","fields":[{"name":"id","type":"int"},{"name":"status","type":"string"}%s]}\
      """;
  private static final String PAYMENT =
      "syntax = \"proto3\"; message Payment { int64 cents = 1; string currency = 2; }";
  private static final String CLICK =
      "{\"type\":\"object\",\"properties\":{\"page\":{\"type\":\"string\"}},\"required\":[\"page\"]}";
  private static final String NESTED =
      """
      {"id":12345678901234567890123,"price":1.10,"note":"%s \\" {[","items":[{"sku":"A-1","gift":null},[]],"paid":true}\
      """
          .formatted(MARKUP);
  private static final long NEW_YEAR_MS = Instant.parse("2020-01-01T00:00:00.123Z").toEpochMilli();
  private static final long START_MS = System.currentTimeMillis() - 60_000;
  private static final Path SCREENSHOTS = Path.of("target", "console-screenshots");
  private static final int KAFKA_PORT = FreePorts.free();
  private static final int CONSOLE_PORT = FreePorts.free();
  private static final int REGISTRY_PORT = FreePorts.free();

  private static TestServer node;
  private static HeadlessBrowser browser;
  private static Path downloads;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    HeadlessBrowser.requireInstalled();
    List<String> properties =
        List.of(
            "castellan.console.listener=127.0.0.1:" + CONSOLE_PORT,
            "castellan.schema.registry.listener=127.0.0.1:" + REGISTRY_PORT);
    node = CastellanLauncher.combinedUnder(List.of(), directory, KAFKA_PORT, properties);
    downloads = directory.resolve("downloads");
    browser = new HeadlessBrowser(directory.resolve("browser"), downloads);
    ReadinessProbe ready = ReadinessProbe.http(CONSOLE_PORT, "/health/ready");
    Await.until("the node to become ready", Duration.ofMinutes(1), ready::isReady);

    int orderId = register("orders-value", "AVRO", ORDER.formatted(MARKUP, ""));
    register("orders-value", "AVRO", ORDER.formatted(MARKUP, "").replace("\"int\"", "\"long\""));
    register("payments-value", "PROTOBUF", PAYMENT);
    register("refunds-value", "PROTOBUF", PAYMENT);
    register("clicks-value", "JSON", CLICK);
    Map<String, Object> config = Map.of("bootstrap.servers", "127.0.0.1:" + KAFKA_PORT);
    try (Admin admin = Admin.create(config);
        var producer =
            new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      // Retention would delete its old record.
      var nested = new NewTopic("nested", 1, (short) 1).configs(Map.of("retention.ms", "-1"));
      admin.createTopics(List.of(nested)).all().get();
      admin
          .createTopics(
              Stream.of("orders", "payments", "clicks", "counts", "mixed", "retries", "long")
                  .map(name -> new NewTopic(name, name.equals("orders") ? 3 : 1, (short) 1))
                  .toList())
          .all()
          .get();
      for (int i = 0; i < 30; i++) {
        var record =
            new ProducerRecord<>(
                "orders",
                null,
                START_MS + i,
                ("customer-" + i % 15).getBytes(UTF_8),
                order(orderId, i, i % 10 == 3 ? "FAILED" : "PAID"));
        record.headers().add("source", (i % 2 == 0 ? "web" : "app").getBytes(UTF_8));
        producer.send(record);
      }
      byte[] uuid = HexFormat.of().parseHex("123e4567e89b12d3a456426614174000");
      producer.send(
          new ProducerRecord<>("counts", uuid, new LongSerializer().serialize("", 4_200L)));
      producer.send(
          new ProducerRecord<>("counts", uuid, new DoubleSerializer().serialize("", 2.5)));
      producer.send(new ProducerRecord<>("mixed", order(orderId, 1, MARKUP)));
      producer.send(new ProducerRecord<>("mixed", Arrays.copyOf(order(orderId, 2, "FAILED"), 9)));
      producer.send(new ProducerRecord<>("mixed", order(777, 3, "FAILED")));
      producer.send(new ProducerRecord<>("nested", 0, NEW_YEAR_MS, null, NESTED.getBytes(UTF_8)));
      for (int i = 0; i < 100_000; i++) {
        producer.send(new ProducerRecord<>("long", new byte[] {'x'}));
      }
      producer.flush();
      admin
          .alterConsumerGroupOffsets(
              "billing", Map.of(new TopicPartition("mixed", 0), new OffsetAndMetadata(1)))
          .all()
          .get();
    }
  }

  @AfterEach
  void checkScripts() {
    assertEquals(0, browser.count("#injected"));
    assertEquals(List.of(), browser.takeScriptErrors());
  }

  @AfterAll
  static void stop() {
    if (browser != null) {
      browser.close();
    }
    if (node != null) {
      node.close();
    }
  }

  @Test
  void userFindsAndExportsAvroRecords() throws IOException {
    open("/topics/orders/messages").expect("{\"id\":29,\"status\":\"PAID\"}", "30 records");
    checkLayout("list");
    browser.type("Value contains", "\"status\": \"FAILED\"").click("Search");
    expectOrders(23, 13, 3);
    browser
        .click("More filters")
        .type("Expression", "value.id > 5 &&")
        .click("Search")
        .expect("The expression is not valid");
    checkLayout("invalid-filter");
    browser.type("Expression", "value.id > 20 || headers.source == \"web\"").click("Search");
    expectOrders(23);
    browser.click("Export").click("CSV").expect("Exported 1 record to orders.csv.");
    Path file = downloads.resolve("orders.csv");
    browser.await("the decoded export", () -> Files.readString(file).contains("\"\"id\"\":23,"));

    open("/topics/orders/messages")
        .click("More filters")
        .type("Key is exactly", "customer-1")
        .click("Search")
        .expect("Only partition");
    expectOrders(16, 1);
    checkLayout("exact-key");
    browser
        .click("Search all partitions")
        .await("all partitions", () -> !browser.text().contains("Only partition"));
    expectOrders(16, 1);
    browser
        .type("Key is exactly", "")
        .type("Key or value matches", "^customer-1[34]$")
        .click("Search");
    expectOrders(29, 28, 14, 13);
    // Typing into a date field depends on the browser's locale.
    String until = Instant.ofEpochMilli(START_MS + 14).toString().replace("Z", "");
    browser.evaluate("document.querySelector('[name=until]').value = '" + until + "'");
    browser.click("Search");
    expectOrders(14, 13);
  }

  @Test
  void userProducesEachTypeAndSendsARecordAgain() throws IOException {
    open("/topics/clicks/messages/new")
        .type("Value", "{}")
        .click("Produce")
        .expect("does not match schema");
    browser
        .type("Value", "{\"page\": \"/cart\"}")
        .click("Produce")
        .expect("Produced the record", "{\"page\":\"/cart\"}", "JSON Schema");
    searchAndExport("clicks", "value.page == '/cart'", "/cart");
    open("/topics/payments/messages/new")
        .type("Value", "{\"cents\": 150, \"currency\": \"EUR\"}")
        .click("Write JSON that matches this schema")
        .expect("message Payment");
    checkLayout("produce");
    browser.click("Produce").expect("{\"cents\":150,\"currency\":\"EUR\"}", "Protobuf");
    searchAndExport("payments", "value.cents > 100", "\"\"cents\"\":150");

    open("/topics/mixed/messages/0/0")
        .expect("\"status\": \"" + MARKUP + "\"")
        .click("Send again or copy");
    checkLayout("record");
    browser
        .type("To topic", "retries")
        .click("Send a copy")
        .confirm("to topic retries")
        .expect("Copied the record", MARKUP);
    browser
        .click("Offset 0 of partition 0")
        .click("Send again or copy")
        .click("Send a copy")
        .confirm("to topic retries")
        .expect("at offset 1");
    browser.click("Offset 1 of partition 0").click("Send again or copy").click("Edit and send");
    browser
        .type("Value", "{\"id\": 1, \"status\": \"FIXED\"}")
        .click("Produce")
        .expect("{\"id\":1,\"status\":\"FIXED\"}", "at offset 2");
  }

  @Test
  void userReadsNumbersAndInternalTopics() throws IOException {
    open("/topics/counts/messages")
        .select("Show key as", "UUID")
        .expect("123e4567-e89b-12d3-a456-426614174000");
    browser
        .select("Show value as", "Integer")
        .expect("4200")
        .click("Offset 1 of partition 0")
        .click("Double")
        .expect("2.5");
    checkLayout("number");
    open("/topics/__consumer_offsets/messages")
        .expect("\"type\":\"OffsetCommit\",\"group\":\"billing\"", "{\"offset\":1,");
    checkLayout("internal");
  }

  @Test
  void committedOffsetLeadsToTheRecordThatTheConsumerCannotRead() throws IOException {
    open("/groups/billing").expect("mixed");
    checkLayout("group");
    browser
        .clickInRow("mixed", "1")
        .expect("2 records", "It cannot be read as Avro", "Schema 777 not available", "FAILED");
    checkLayout("undecodable");
    browser
        .click("Offset 1 of partition 0")
        .expect("Partition 0, offset 1", "It cannot be read as Avro", "00000000  00 00 00 00");
    checkLayout("mismatch");
    browser.click("Schema 1").expect("orders-value, version 1", MARKUP);
    checkLayout("schema-id");
  }

  @Test
  void userComparesVersionsAndLearnsWhyAChangeIsIncompatible() throws IOException {
    open("/topics").click("Schemas").expect("4 subjects", "Protobuf", "JSON Schema");
    checkLayout("subjects");
    browser
        .click("orders-value")
        .expect("BACKWARD", "\"long\"")
        .select("Version", "1")
        .expect("\"int\"", MARKUP);
    checkLayout("subject");
    browser
        .click("Compare versions")
        .expect("It is backward compatible.", "It is not forward compatible.");
    assertEquals(
        "\"type\": \"long\"", browser.evaluate("document.querySelector('ins').textContent.trim()"));
    checkLayout("compare");
    browser.click("New version").click("Check").expect("The registry would accept");
    browser
        .type("New schema", ORDER.formatted("", ",{\"name\":\"total\",\"type\":\"double\"}"))
        .click("Check")
        .expect("The registry would refuse");
    assertTrue(
        browser.evaluate("document.querySelector('.reasons').textContent").contains("total"));
    browser.evaluate("document.querySelector('.reasons').scrollIntoView({block: 'center'})");
    checkLayout("check");
    assertEquals(0, browser.count("#verdict button"));
  }

  @Test
  void userRegistersTheVersionThatWasChecked() throws IOException {
    String next = PAYMENT.replace("}", "string note = 3; }");
    open("/schemas/subjects/refunds-value/check")
        .type("New schema", next)
        .click("Check")
        .expect("Register");
    browser.type("New schema", next + " // " + MARKUP);
    assertEquals(0, browser.count("#verdict *"));
    browser.click("Check").expect("Changes from version 1", "string note = 3;");
    browser.evaluate("document.querySelector('#verdict').scrollIntoView()");
    checkLayout("register");
    browser.click("Register").expect("Registered version 2", "string note = 3;");
  }

  @Test
  void messageOpensInTheListAndFolds() throws IOException {
    String url = open("/topics/nested/messages").url();
    browser.click("Offset 0 of partition 0").expectElement(".message-open .json");
    assertEquals(url, browser.url());
    String json = "document.querySelector('.json')";
    assertEquals(
        NESTED.replace(" ", ""), browser.evaluate(json + ".textContent").replaceAll("\\s", ""));
    assertEquals(
        "[12345678901234567890123, 1.10, null, true]",
        browser.evaluate(
            "[...document.querySelectorAll('.json-literal')].map(each => each.textContent)"));
    assertEquals(3, browser.count(".json-fold"));
    browser.evaluate(json + ".scrollIntoView({block: 'center'})");
    checkLayout("open");
    int height = Integer.parseInt(browser.evaluate(json + ".offsetHeight"));
    browser.click("Fold items");
    assertTrue(Integer.parseInt(browser.evaluate(json + ".offsetHeight")) < height);
    checkLayout("folded");
    browser.click("Hex").expect("7b 22 69 64");
    assertEquals(url, browser.url());
    browser.click("Offset 0 of partition 0");
    assertEquals(0, browser.count(".message-open"));
  }

  @Test
  void timesAreShownInTheBrowsersZoneOnRequest() throws IOException {
    browser.setTimeZone("America/St_Johns");
    open("/topics/nested/messages").expect("Timestamp (UTC)", "2020-01-01 00:00:00.123");
    browser.click("Use local time");
    try {
      open("/topics/nested/history").expect("Times in America/St_Johns");
      checkLayout("local-history");
      open("/zookeeper?path=/brokers").expect("topics").expectElement("time[title*='T']");
      checkLayout("local-znodes");
      open("/topics/nested/messages")
          .expect("Timestamp (America/St_Johns)", "2019-12-31 20:30:00.123");
      browser.click("Offset 0 of partition 0").expect("2019-12-31 20:30:00.123 -03:30");
      checkLayout("local-time");
    } finally {
      browser.click("Use UTC");
    }
    browser.expect("2020-01-01 00:00:00.123 UTC");
  }

  @Test
  void userStopsALongSearch() {
    String digits = "[0,1,2,3,4,5,6,7,8,9]";
    open("/topics/long/messages")
        .click("More filters")
        .type("Expression", digits + ".exists(a, " + digits + ".exists(b, a + b + offset < 0))")
        .click("Search")
        .click("Stop")
        .expect("Stopped after", "Continue");
  }

  @Test
  void standaloneConsoleDecodesWithARegistryByUrl(@TempDir Path directory) {
    expectInStandaloneConsole(
        directory,
        "\"status\": \"" + MARKUP + "\"",
        "--schema-registry=http://127.0.0.1:" + REGISTRY_PORT);
  }

  @Test
  void consoleWithoutARegistryShowsTheSchemaId(@TempDir Path directory) {
    expectInStandaloneConsole(directory, "No schema registry is configured");
  }

  @SuppressWarnings("try")
  private static void expectInStandaloneConsole(Path directory, String text, String... options) {
    int port = FreePorts.free();
    String[] all =
        Stream.concat(Stream.of(options), Stream.of("--bootstrap-server=127.0.0.1:" + KAFKA_PORT))
            .toArray(String[]::new);
    try (TestServer console = CastellanLauncher.console(directory, port, all)) {
      browser
          .open("http://127.0.0.1:" + port + "/topics/mixed/messages/0/0")
          .expect(text, "Schema 1", "bold");
      open("/topics");
    }
  }

  private static void searchAndExport(String topic, String expression, String exported) {
    open("/topics/" + topic + "/messages")
        .click("More filters")
        .type("Expression", expression)
        .click("Search")
        .await("the search", () -> browser.url().contains("where=value"));
    browser.click("Export").click("CSV").expect("Exported 1 record to " + topic + ".csv.");
    Path file = downloads.resolve(topic + ".csv");
    browser.await("the decoded export", () -> Files.readString(file).contains(exported));
  }

  private static HeadlessBrowser open(String path) {
    return browser.open("http://127.0.0.1:" + CONSOLE_PORT + path);
  }

  private static void expectOrders(int... ids) {
    String shown =
        "[...document.querySelectorAll('td.message-value .mono')].map(cell => JSON.parse(cell.textContent).id)";
    browser.await(
        "orders " + Arrays.toString(ids),
        () -> browser.evaluate(shown).equals(Arrays.toString(ids)));
  }

  /** Checks that the page fits its window, and in the full matrix saves it in both themes. */
  private static void checkLayout(String name) throws IOException {
    assertEquals("0", browser.horizontalOverflow());
    if (CompatibilityMatrix.isFull()) {
      for (String theme : List.of("dark", "light")) {
        browser.evaluate("document.documentElement.dataset.theme = '" + theme + "'");
        browser.saveScreenshot(SCREENSHOTS.resolve(theme + "-records-" + name + ".png"));
      }
    }
  }

  /** Returns an Avro order. Its id and the length of its status must be below 64. */
  private static byte[] order(int schemaId, int id, String status) {
    return ByteBuffer.allocate(7 + status.length())
        .put((byte) 0)
        .putInt(schemaId)
        .put((byte) (2 * id))
        .put((byte) (2 * status.length()))
        .put(status.getBytes(UTF_8))
        .array();
  }

  private static int register(String subject, String type, String schema) throws Exception {
    ObjectMapper json = new ObjectMapper();
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create(
                    "http://127.0.0.1:" + REGISTRY_PORT + "/subjects/" + subject + "/versions"))
            .timeout(Duration.ofMinutes(1))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Content-Type", "application/json")
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    json.writeValueAsString(Map.of("schemaType", type, "schema", schema))))
            .build();
    var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), response.body());
    return json.readTree(response.body()).get("id").asInt();
  }
}
