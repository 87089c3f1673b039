package io.castellan.compat.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.subethamail.smtp.server.SMTPServer;

/**
 * Does an operator's daily tasks in a browser, through {@code castellan console}, and verifies them
 * with Apache's clients. The console shows two brokers as the cluster {@code staging}, and again,
 * read-only, as {@code audit}.
 */
@ExtendWith(ProcessLeakCheck.class)
class DailyTasksBrowserTest {
  private static final Path SCREENSHOTS = Path.of("target", "console-screenshots");
  private static final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private static final List<String> mails = new CopyOnWriteArrayList<>();

  private static String root;
  private static TestServer console;
  private static FakeConnect connect;
  private static HeadlessBrowser browser;
  private static Admin admin;
  private static KafkaProducer<String, String> producer;

  @BeforeAll
  static void startEverything(@TempDir Path directory) throws Exception {
    HeadlessBrowser.requireInstalled();
    int zooKeeperPort = FreePorts.free();
    int kafkaPort = FreePorts.free();
    int consolePort = FreePorts.free();
    String brokers = "127.0.0.1:" + kafkaPort;
    started(
        CastellanLauncher.combined(
            directory,
            zooKeeperPort,
            kafkaPort,
            List.of("broker.id=1"),
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS));
    started(
        CastellanLauncher.kafka(
            Files.createDirectory(directory.resolve("second")),
            FreePorts.free(),
            "127.0.0.1:" + zooKeeperPort,
            "broker.id=2"));
    connect = started(new FakeConnect());
    SMTPServer smtp =
        SMTPServer.port(0)
            .bindAddress(InetAddress.getLoopbackAddress())
            .hostName("localhost")
            .messageHandler(
                (context, from, to, data) -> mails.add(new String(data, StandardCharsets.UTF_8)))
            .build();
    smtp.start();
    resources.push(smtp::stop);
    Path staging =
        Files.writeString(
            directory.resolve("staging.properties"),
            """
            bootstrap.servers=%s
            castellan.console.connect.url=%s
            castellan.console.history.interval.ms=1000
            castellan.console.alert.mail.to=ops@example.com
            castellan.console.alert.mail.from=kafka@example.com
            castellan.console.alert.mail.server=127.0.0.1:%s
            castellan.console.alert.mail.security=none
            castellan.console.alert.problems=high_lag
            castellan.console.alert.lag.thresholds=stalled:5
            castellan.console.alert.hold.ms=0
            """
                .formatted(brokers, connect.url(), smtp.getPortAllocated()));
    Path audit =
        Files.write(
            directory.resolve("audit.properties"),
            List.of("bootstrap.servers=" + brokers, "castellan.console.read.only=true"));
    console =
        started(
            CastellanLauncher.console(
                Files.createDirectory(directory.resolve("console")),
                consolePort,
                "--cluster",
                "staging=" + staging,
                "--cluster",
                "audit=" + audit));
    root = "http://127.0.0.1:" + consolePort;
    Map<String, Object> config = Map.of("bootstrap.servers", brokers);
    admin = started(Admin.create(config));
    producer = started(new KafkaProducer<>(config, new StringSerializer(), new StringSerializer()));
    browser =
        started(new HeadlessBrowser(directory.resolve("browser"), directory.resolve("downloads")));
    browser.await("two brokers", () -> admin.describeCluster().nodes().get().size() == 2);
  }

  private static <T extends AutoCloseable> T started(T resource) {
    resources.push(resource);
    return resource;
  }

  @AfterEach
  void pagesHadNoScriptErrorsOrPolicyViolations() {
    assertEquals(List.of(), browser.takeScriptErrors());
  }

  @AfterAll
  static void stopEverything() throws Exception {
    while (!resources.isEmpty()) {
      resources.pop().close();
    }
  }

  @Test
  void userEmptiesAPartitionAndThenTheTopic() throws Exception {
    createTopic("clicks");
    check("topic", open("/topics/clicks"));

    browser
        .type("Partition", "1")
        .click("Empty")
        .confirm("Empty partition 1 of topic clicks")
        .expect("Emptied partition 1");
    assertEquals(List.of(0L, 10L), List.of(startOffset("clicks", 0), startOffset("clicks", 1)));
    browser.click("Empty").expect("Cluster staging", "cannot be undone");
    screenshot("confirm");
    browser.confirm("Empty topic clicks").expect("Emptied topic clicks.");
    assertEquals(10, startOffset("clicks", 0));
    browser.await(
        "the audit log",
        () -> console.output().contains("action=[Empty topic clicks] cluster=staging"));
  }

  @Test
  void userRaisesTheReplicationFactor() throws Exception {
    createTopic("payments");

    check(
        "replication-plan",
        open("/topics/payments")
            .type("Replicas", "2")
            .click("Show the plan")
            .expect("Replicas to copy"));
    browser
        .click("Execute this plan")
        .confirm("Set the replication factor of topic payments to 2")
        .expect("Started the reassignment of 2 partitions.");

    browser.await(
        "two replicas in sync",
        () ->
            admin.describeTopics(List.of("payments")).allTopicNames().get().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .allMatch(partition -> partition.isr().size() == 2));
  }

  @Test
  void userReadsAndSetsAConfigWithAUnit() throws Exception {
    createTopic("logs");

    open("/topics/logs/configs")
        .expect("1 GiB", "How long segments are kept")
        .click("Edit retention.ms");
    browser.type("Value of retention.ms", "3 months").click("Save").expect("The units are");
    screenshot("config-error");
    browser
        .type("Value of retention.ms", "3d")
        .click("Save")
        .confirm("Set retention.ms of topic logs to 3d");
    check("configs", browser.expect("Set retention.ms to 259200000 (3d).", "3 d"));

    var topic = new ConfigResource(ConfigResource.Type.TOPIC, "logs");
    assertEquals(
        "259200000",
        Objects.requireNonNull(admin.describeConfigs(List.of(topic)).all().get().get(topic))
            .get("retention.ms")
            .value());
  }

  @Test
  void groupListRefreshesAndUserDeletesTheOffsetsOfOneTopic() throws Exception {
    createTopic("invoices");
    createTopic("legacy");
    open("/groups?search=billing")
        .expect("No group matches", "0 groups")
        .type("Search groups", "unsent");

    commit("billing", "invoices", 3);
    commit("billing", "legacy", 4);

    browser.expect("billing", "1 group");
    assertEquals("unsent", browser.evaluate("document.querySelector('input[type=search]').value"));
    open("/groups/billing")
        .select("Topic", "legacy")
        .click("Delete offsets")
        .confirm("Delete the offsets of group billing in legacy")
        .expect("Deleted the offsets");
    assertEquals(
        Set.of(new TopicPartition("invoices", 0)),
        admin.listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata().get().keySet());
  }

  @Test
  void consumeRateAndBytesOutAreShown() throws Exception {
    createTopic("orders");
    AtomicLong offset = new AtomicLong();

    browser.await(
        "a consume rate",
        () -> {
          producer.send(new ProducerRecord<>("orders", 0, "key", "value")).get();
          commit("shipping", "orders", offset.incrementAndGet());
          return Pattern.compile("[1-9][\\d.]*/s")
              .matcher(open("/groups?search=shipping").text())
              .find();
        });

    check("groups", browser);
    check(
        "group",
        open("/groups/shipping?range=1m").expectElement("[data-chart-source*=records_out] canvas"));
    browser.evaluate("scrollTo(0, document.body.scrollHeight)");
    screenshot("group-end");
    check(
        "topic-history",
        open("/topics/orders/history?range=1m")
            .expectElement("[data-chart-source*=bytes_out] canvas"));
  }

  @Test
  void userFindsAFailedTaskAndRestartsPausesAndResumesItsConnector() throws Exception {
    check("connectors", open("/topics").click("Connectors").expect("1 task failed", "1 of 2"));
    browser
        .click("orders-sink")
        .expect("Task 1 failed. SQLException: <b>login</b> [hidden] was refused", "db.example");
    check("connector", browser.click("Stack trace").expect("at Db.open"));
    assertFalse(
        browser.evaluate("document.documentElement.outerHTML").contains(FakeConnect.PASSWORD));

    browser.click("Restart what failed").expect("2 of 2");
    browser.click("Pause").confirm("Pause connector orders-sink").expect("Paused", "0 of 2");
    browser.click("Resume").expect("2 of 2");
    browser
        .click("Restart task 1")
        .confirm("Restart task 1")
        .expect("Asked Connect to restart task 1");
    browser
        .click("Restart all")
        .confirm("Restart connector")
        .expect("Asked Connect to restart orders-sink");
    assertEquals(
        List.of(
            "POST /restart?includeTasks=true&onlyFailed=true",
            "PUT /pause",
            "PUT /resume",
            "POST /tasks/1/restart",
            "POST /restart?includeTasks=true&onlyFailed=false"),
        connect.changes());

    connect.close();
    check("connect-down", open("/connectors").expect("No response from Kafka Connect"));
    browser.click("Go to the overview").expect("2 of 2");
  }

  @Test
  void userSwitchesToAReadOnlyCluster() throws Exception {
    createTopic("ledger");

    check("cluster-menu", browser.open(root).expect("Brokers up").click("Switch cluster"));
    browser
        .click("audit")
        .expect("Read-only")
        .click("Topics")
        .click("ledger")
        .expect("Start offset");

    assertEquals(root + "/clusters/audit/topics/ledger", browser.url());
    assertEquals(0, browser.count("main form"));
    assertFalse(browser.text().contains("Connectors"));
  }

  @Test
  void alertIsMailedWhenItFiresAndWhenItResolves() throws Exception {
    createTopic("mailed");

    commit("stalled", "mailed", 0);
    awaitMail("Subject: [WARNING] Group stalled is 10 records behind (cluster staging)");
    check("overview", open("/").expect("Firing", "Records out"));
    commit("stalled", "mailed", 10);
    awaitMail("Subject: [RESOLVED after");
  }

  private static void awaitMail(String text) {
    browser.await(text, () -> mails.stream().anyMatch(mail -> mail.contains(text)));
  }

  private static HeadlessBrowser open(String path) {
    return browser.open(root + "/clusters/staging" + path);
  }

  /** In the full matrix, saves the page in both themes, and checks that it fits a narrow window. */
  private static void check(String name, HeadlessBrowser page) throws IOException {
    if (CompatibilityMatrix.isFull()) {
      screenshot(name);
      assertEquals("0", page.resize(400).horizontalOverflow(), name);
      page.resize(HeadlessBrowser.DEFAULT_WIDTH);
    }
  }

  private static void screenshot(String name) throws IOException {
    if (CompatibilityMatrix.isFull()) {
      browser.await("the charts", () -> !browser.text().contains("Loading…"));
      for (int i = 0; i < 2; i++) {
        browser.evaluate("document.getElementById('theme-toggle').click()");
        String theme = browser.evaluate("document.documentElement.dataset.theme");
        browser.saveScreenshot(SCREENSHOTS.resolve("tasks-" + name + "-" + theme + ".png"));
      }
    }
  }

  /** Creates a topic with one replica, and ten records in each of its two partitions. */
  private static void createTopic(String name) throws Exception {
    admin
        .createTopics(List.of(new NewTopic(name, Map.of(0, List.of(1), 1, List.of(2)))))
        .all()
        .get();
    for (int i = 0; i < 20; i++) {
      producer.send(new ProducerRecord<>(name, i % 2, "key", "value"));
    }
    producer.flush();
  }

  private static void commit(String group, String topic, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets(
            group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
        .all()
        .get();
  }

  private static long startOffset(String topic, int index) throws Exception {
    TopicPartition partition = new TopicPartition(topic, index);
    return admin
        .listOffsets(Map.of(partition, OffsetSpec.earliest()))
        .partitionResult(partition)
        .get()
        .offset();
  }
}
