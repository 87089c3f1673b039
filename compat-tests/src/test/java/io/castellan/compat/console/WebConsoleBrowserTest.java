package io.castellan.compat.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/**
 * Tests the web console in a browser, and verifies the effect of each action with Apache's clients.
 * The tests share one cluster, but each uses its own topics, groups and znodes.
 */
@ExtendWith(ProcessLeakCheck.class)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WebConsoleBrowserTest {
  private static final String MARKUP = "<img src=x onerror=alert(1)><b id=injected>bold</b>";
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
  private static final Path SCREENSHOTS = Path.of("target", "console-screenshots");

  private static final String CLIPPED_TABS_AND_CONFIG_VALUES =
      "[...document.querySelectorAll('.tabs a, #configs td')]"
          + ".filter(element => element.getBoundingClientRect().right > innerWidth).length";

  private static final List<String> PAGES =
      List.of(
          "/",
          "/topics",
          "/new-topic",
          "/topics/orders",
          "/topics/orders/messages",
          "/topics/orders/messages/0/0",
          "/topics/orders/messages/new",
          "/topics/orders/groups",
          "/topics/orders/history",
          "/topics/orders/configs",
          "/groups",
          "/groups/billing",
          "/groups/billing/reset?to=earliest",
          "/brokers",
          "/brokers/1",
          "/brokers/1/clients",
          "/brokers/1/configs",
          "/brokers/configs",
          "/brokers/reassignments",
          "/brokers/reassignments/plan",
          "/access",
          "/access/users",
          "/access/quotas",
          "/zookeeper",
          "/zookeeper?path=/brokers/ids/1",
          "/zookeeper/new?path=/",
          "/zookeeper/edit?path=/brokers",
          "/zookeeper/sessions",
          "/zookeeper/watches",
          "/zookeeper/ephemerals",
          "/zookeeper/ensemble",
          "/zookeeper/credentials",
          "/topics/missing",
          "/login");

  private static final List<String> webhookBodies = new CopyOnWriteArrayList<>();

  private static HttpServer webhook;
  private static Path downloads;
  private static SecuredWebConsoleTestCluster cluster;
  private static HeadlessBrowser browser;
  private static Admin admin;
  private static KafkaProducer<String, String> producer;

  @BeforeAll
  static void startClusterAndLogIn(@TempDir Path directory) throws Exception {
    HeadlessBrowser.requireInstalled();
    cluster = new SecuredWebConsoleTestCluster(directory, startWebhook());
    downloads = directory.resolve("downloads");
    browser = new HeadlessBrowser(directory.resolve("browser"), downloads);
    admin = Admin.create(cluster.clientConfig());
    producer =
        new KafkaProducer<>(cluster.clientConfig(), new StringSerializer(), new StringSerializer());
    browser.await("three brokers", () -> admin.describeCluster().nodes().get().size() == 3);
    logIn("admin");

    createTopic(new NewTopic("orders", 3, (short) 3));
    for (int i = 0; i < 300; i++) {
      String order =
          "{\"order\":%d,\"total\":%d.50,\"currency\":\"EUR\"}".formatted(i, 10 + i % 90);
      producer.send(new ProducerRecord<>("orders", i % 3, "customer-" + i % 17, order));
    }
    producer.flush();
    commit("billing", "orders", 40);
    admin
        .createAcls(
            List.of(
                allowOperator(ResourceType.CLUSTER, "kafka-cluster"),
                allowOperator(ResourceType.TOPIC, "drained")))
        .all()
        .get();
  }

  /** Starts a server that collects alert notifications, and returns its URL. */
  private static String startWebhook() throws IOException {
    webhook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    webhook.createContext(
        "/",
        exchange -> {
          webhookBodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    webhook.start();
    return "http://127.0.0.1:" + webhook.getAddress().getPort() + "/";
  }

  private static AclBinding allowOperator(ResourceType type, String name) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:operator", "*", AclOperation.ALL, AclPermissionType.ALLOW));
  }

  @AfterEach
  void pagesHadNoScriptErrorsOrPolicyViolations() {
    assertEquals(List.of(), browser.takeScriptErrors());
  }

  @AfterAll
  static void stopEverything() throws Exception {
    for (AutoCloseable resource : new AutoCloseable[] {producer, admin, browser, cluster}) {
      if (resource != null) {
        resource.close();
      }
    }
    if (webhook != null) {
      webhook.stop(0);
    }
  }

  @Test
  void userCreatesTopicAddsPartitionsEditsConfigAndDeletesTopic() throws Exception {
    open("/topics").click("Create topic").type("Name", "not valid").click("Create topic");
    browser
        .expect("Cannot create topic not valid")
        .type("Name", "invoices")
        .type("Partitions", "2");
    browser.click("Create topic").expect("Created topic invoices.", "In sync");

    browser.type("New total", "4").click("Add partitions").confirm("Increase topic invoices");
    browser.expect("now has 4 partitions").click("Config").type("Filter keys", "segment.ms");
    browser
        .click("Edit segment.ms")
        .type("Value of segment.ms", "90000")
        .click("Save")
        .expect("Set segment.ms");
    browser.await("four partitions", () -> partitions("invoices").size() == 4);
    awaitConfig(new ConfigResource(ConfigResource.Type.TOPIC, "invoices"), "segment.ms", "90000");

    browser
        .click("Delete topic")
        .click("Cancel")
        .click("Delete topic")
        .confirm("Delete topic invoices");
    browser.expect("Deleted topic invoices.");
    browser.await("the deletion", () -> !admin.listTopics().names().get().contains("invoices"));
    assertTrue(
        cluster.log(1).contains("user=admin client=127.0.0.1 action=[Delete topic invoices]"));
  }

  @Test
  void topicIsFoundWithTheKeyboardAlone() {
    open("/topics");
    browser
        .press("/")
        .press("ord", Keys.ENTER)
        .await("the search", () -> browser.url().contains("search=ord"));
    browser.await(
        "the focus to reach the topic's link",
        () ->
            browser.press(Keys.TAB).evaluate("document.activeElement.innerText").equals("orders"));

    browser.press(Keys.ENTER).expect("In-sync replicas", "Size of one replica", " KiB");
  }

  @Test
  void userFiltersRecordsAndViewsThemAsJsonHexOrText() {
    open("/topics/orders/messages").expect("\"order\":299");

    browser
        .select("Read from", "An offset")
        .type("Offset", "99")
        .type("Partition", "0")
        .click("Search");
    browser.expect("1 record", "\"order\":297");

    open("/topics/orders/messages")
        .type("Value contains", "\"order\":42,")
        .click("Search")
        .expect("1 record");
    browser.click("Offset 14 of partition 0").expect("\"order\": 42", "52.50");
    browser.click("Hex").expect("7b 22 6f 72");
    browser.click("Text").expect("{\"order\":42,");

    open("/topics/orders/messages")
        .type("Key contains", "customer-16")
        .click("Search")
        .expect("17 records");

    open("/topics/orders/messages?time=2000-01-01T00:00").expect("Oldest first", "\"order\":0,");
    open("/topics/orders/messages?time=2999-01-01T00:00").expect("No messages from here on");
  }

  @Test
  void webConsoleShowsHtmlInRecordsAsPlainText() throws Exception {
    createTopic(new NewTopic("comments", 1, (short) 3));
    open("/topics/comments/messages").click("Produce a message");
    browser
        .type("Key", "=1+1")
        .type("Value", MARKUP)
        .type("Headers", "note=" + MARKUP)
        .click("Produce");
    browser.expect("Produced the record", MARKUP);
    assertEquals(0, browser.count("#injected, img[src=x]"));

    open("/topics/comments/messages").click("Live tail").expect("Pause");
    producer.send(new ProducerRecord<>("comments", "tailed " + MARKUP)).get();
    browser.expect("tailed " + MARKUP).click("Pause").expect("Paused.");
    assertEquals(0, browser.count("#injected, img[src=x]"));

    open("/topics/comments/messages").click("Export").click("CSV");
    browser.await("the CSV file", () -> downloaded(".csv").contains("tailed " + MARKUP));
    assertTrue(downloaded(".csv").contains("'=1+1"), downloaded(".csv"));

    browser.type("Header contains", "note=<img").click("Search").expect("1 record");
    browser.click("Export").click("JSON Lines");
    browser.await("the JSON Lines file", () -> downloaded(".jsonl").contains("\"=1+1\""));
    assertEquals(1, downloaded(".jsonl").lines().count());
  }

  @Test
  void userPreviewsAndAppliesConsumerGroupOffsetReset() throws Exception {
    commit("audit/eu", "orders", 70);
    open("/groups")
        .click("audit/eu")
        .expect("Committed offset", "70", "30")
        .expectElement("figure canvas");
    String timeLag = "document.querySelector('tbody tr').cells[5].innerText";
    browser.await("a time lag", () -> browser.evaluate(timeLag).matches("[1-9].*(s|min)"));

    browser.click("Reset offsets").select("Reset to", "The current offset").type("Shift by", "-20");
    browser.click("Preview").expect("Back by 20");
    assertEquals(70, committed("audit/eu", "orders"));

    browser
        .click("Apply these offsets")
        .confirm("Reset the offsets")
        .expect("Reset the offsets of group");
    assertEquals(50, committed("audit/eu", "orders"));
  }

  @Test
  void lagAboveThresholdFiresAlertUntilTheGroupCatchesUp() throws Exception {
    commit("stalled", "orders", 0);
    open("/").expect("stalled", "Firing");
    awaitNotification("high_lag", "firing");

    commit("stalled", "orders", 100);
    awaitNotification("high_lag", "resolved");
    open("/").expect("None is firing");
  }

  @Test
  void groupPageShowsMembersOfClassicAndConsumerGroups() {
    Map.of("classic", "Classic consumer group", "consumer", "Consumer group")
        .forEach((protocol, label) -> {
          Map<String, Object> config = consumerConfig("shipping-" + protocol);
          config.put("group.protocol", protocol);
          try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(config)) {
            consumer.subscribe(List.of("orders"));
            expectMember("shipping-" + protocol, label, () -> consumer.poll(POLL_TIMEOUT));
          }
        });
  }

  @Test
  @FullMatrix
  void groupPageShowsMembersOfShareGroup() {
    try (KafkaShareConsumer<String, String> consumer =
        new KafkaShareConsumer<>(consumerConfig("packing"))) {
      consumer.subscribe(List.of("orders"));
      expectMember("packing", "Share group", () -> consumer.poll(POLL_TIMEOUT));
    }
  }

  @Test
  void userResetsAndDeletesGroupWithOffsetsInZooKeeper() throws Exception {
    ZooKeeper zooKeeper = new ZooKeeper(cluster.zooKeeperConnect(), 30_000, event -> {});
    try {
      String path = "/consumers";
      for (String name : List.of("legacy", "offsets", "orders", "0")) {
        path += "/" + name;
        zooKeeper.create(
            path, "63".getBytes(UTF_8), ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      browser.await("the group", () -> open("/groups?type=zookeeper").text().contains("legacy"));
      browser.click("legacy").expect("ZooKeeper group", "63\t100\t37");

      browser.click("Reset offsets").click("Preview").expect("Back by 63");
      browser
          .click("Apply these offsets")
          .confirm("ZooKeeper group legacy")
          .expect("Reset the offsets of group legacy");
      zooKeeper.sync("/");
      assertEquals("0", new String(zooKeeper.getData(path, false, null), UTF_8));

      browser.click("Delete group").confirm("ZooKeeper group legacy").expect("Deleted group");
      zooKeeper.sync("/");
      assertNull(zooKeeper.exists("/consumers/legacy", false));
    } finally {
      zooKeeper.close();
    }
  }

  @Test
  void brokerPageShowsLogDirsAndClientsAndAllowsConfigEdits() throws Exception {
    open("/brokers").click("Broker 2").expect("node-2/kafka", "Online");
    browser.click("Clients").expect("castellan-console");
    // This request connects the admin client to broker 2.
    admin.describeLogDirs(List.of(2)).allDescriptions().get();
    browser.await(
        "the Java client and its version",
        () -> open("/brokers/2/clients").text().matches("(?s).*apache-kafka-java\\t\\d+\\.\\d+.*"));

    browser
        .click("Config")
        .type("Filter keys", "log.cleaner.threads")
        .click("Edit log.cleaner.threads");
    browser
        .type("Value of log.cleaner.threads", "2")
        .click("Save")
        .expect("Changed log.cleaner.threads");

    awaitConfig(new ConfigResource(ConfigResource.Type.BROKER, "2"), "log.cleaner.threads", "2");
  }

  @Test
  void userBalancesReplicasWithThrottledReassignmentInWebConsole() throws Exception {
    createTopic(new NewTopic("skewed", Map.of(0, List.of(1), 1, List.of(1), 2, List.of(1))));
    for (int i = 0; i < 12; i++) {
      producer.send(new ProducerRecord<>("skewed", i % 3, null, "x".repeat(600_000))).get();
    }

    open("/brokers/reassignments").click("Propose a plan to balance").expect("skewed");
    browser
        .type("Throttle for each broker", "0.001")
        .click("Execute this plan")
        .confirm("Balance the cluster");
    browser
        .expect("left to copy", "Replication throttle")
        .click("Remove throttle")
        .confirm("throttle");
    browser.expect("No reassignment is in progress, and replication is not throttled.");

    browser.await(
        "one replica on each broker",
        () ->
            partitions("skewed").stream()
                .map(partition -> partition.replicas().get(0).id())
                .collect(Collectors.toSet())
                .equals(Set.of(1, 2, 3)));
    admin.deleteTopics(List.of("skewed")).all().get();
  }

  /**
   * The other topics have a replica on every broker, so they cannot be drained. The plan leaves
   * them out because the operator may not describe them.
   */
  @Test
  void operatorDrainsBrokerOfTheTopicsThatTheyMayDescribe() throws Exception {
    createTopic(new NewTopic("drained", Map.of(0, List.of(3, 1))));
    logIn("operator");
    try {
      open("/brokers/reassignments")
          .select("Brokers to drain", "Broker 3")
          .click("Propose a plan to drain")
          .expect("Plan to drain broker 3", "drained");
      browser
          .type("Throttle for each broker", "")
          .click("Execute this plan")
          .confirm("Drain broker 3")
          .expect("Started the reassignment of 1 partition.");
      browser.await(
          "replicas on brokers 1 and 2 only",
          () ->
              only(partitions("drained")).replicas().stream()
                  .map(Node::id)
                  .collect(Collectors.toSet())
                  .equals(Set.of(1, 2)));
    } finally {
      admin.deleteTopics(List.of("drained")).all().get();
      logIn("admin");
    }
  }

  @Test
  void accessControlPagesCreateAclAndScramUserAndQuota() throws Exception {
    int aclsBefore = admin.describeAcls(AclBindingFilter.ANY).values().get().size();
    open("/access").type("Principal", "User:carol");
    browser
        .type("Resource name", "orders")
        .check("Read")
        .click("Create ACLs")
        .expect("Created 1 ACL.");
    browser.await(
        "the ACL",
        () -> admin.describeAcls(AclBindingFilter.ANY).values().get().size() == aclsBefore + 1);
    browser.clickInRow("User:carol", "Delete").confirm("Delete ACL").expect("Deleted the ACL.");

    browser
        .click("SCRAM users")
        .type("Name", "carol")
        .type("Password", "carol-secret")
        .click("Save user");
    browser.expect("Set the SCRAM-SHA-256 password.");
    browser.await(
        "the user", () -> admin.describeUserScramCredentials().users().get().contains("carol"));

    browser.click("Quotas").type("User", "carol").type("Limit", "1048576").click("Set quota");
    browser.expect("Set producer_byte_rate");
    browser.await(
        "the quota",
        () -> !admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().isEmpty());
    assertFalse(cluster.log(1).contains("carol-secret"));
  }

  @Test
  void userCreatesEditsAndDeletesZnodeInWebConsole() throws Exception {
    ZooKeeper zooKeeper = new ZooKeeper(cluster.zooKeeperConnect(), 30_000, event -> {});
    try {
      open("/zookeeper")
          .click("Create child")
          .type("Path", "/app")
          .type("Data", MARKUP)
          .click("Create znode");
      browser.expect("Created /app.", MARKUP);
      assertEquals(0, browser.count("#injected"));

      browser
          .click("Edit data")
          .type("Data", "v2")
          .click("Save data")
          .confirm("Overwrite")
          .expect("Saved /app");
      browser.await(
          "the new data",
          () -> new String(zooKeeper.getData("/app", true, null), UTF_8).equals("v2"));
      browser
          .expect("Data version\n1")
          .click("Edit ACL")
          .type("ACL entries", "world:anyone:cdra")
          .click("Save ACL")
          .confirm("Replace the ACL of /app")
          .expect("Set the ACL of /app.", "ACL version\n1");
      zooKeeper.sync("/");
      assertEquals(
          ZooDefs.Perms.ALL & ~ZooDefs.Perms.WRITE,
          only(zooKeeper.getACL("/app", new Stat())).getPerms());
      String session = "0x" + Long.toHexString(zooKeeper.getSessionId());
      open("/zookeeper/sessions").expect(session).click("Watches").expect("/app");
      browser.click("Ensemble").expect("3 of 3", "Leader");

      zooKeeper.addAuthInfo("digest", "owner:owner-secret".getBytes(UTF_8));
      zooKeeper.create(
          "/app/private",
          "classified".getBytes(UTF_8),
          ZooDefs.Ids.CREATOR_ALL_ACL,
          CreateMode.PERSISTENT);
      browser.await(
          "the refusal",
          () -> open("/zookeeper?path=/app/private").text().contains("This znode is protected"));
      browser
          .click("Enter ZooKeeper credentials")
          .type("User", "owner")
          .type("Password", "owner-secret");
      browser.click("Use credentials").expect("classified");

      open("/zookeeper?path=/app")
          .click("Delete recursively")
          .confirm("Delete znode /app")
          .expect("Deleted");
      zooKeeper.sync("/");
      assertNull(zooKeeper.exists("/app", false));
    } finally {
      zooKeeper.close();
    }
  }

  @Test
  void userWithoutAclsCannotViewOrCreateTopics() throws Exception {
    logIn("guest");
    try {
      browser.expect("You cannot see any topics");
      for (String page :
          List.of(
              "/topics/orders/messages",
              "/topics/orders/history",
              "/groups/billing",
              "/zookeeper",
              "/access")) {
        open(page).expect("Not allowed");
      }
      open("/new-topic")
          .type("Name", "intruder")
          .click("Create topic")
          .expect("ACLs do not allow it");
      assertFalse(admin.listTopics().names().get().contains("intruder"));
    } finally {
      logIn("admin");
    }
  }

  /**
   * With {@code -Pfull-matrix}, this test also saves light, dark and narrow screenshots of each
   * page under {@code target/}.
   */
  @Test
  void everyPageFitsNarrowWindow() throws IOException {
    for (String page : PAGES) {
      open(page);
      String name = page.replaceAll("\\W+", "-");
      if (CompatibilityMatrix.isFull()) {
        saveInBothThemes(name);
      }
      try {
        assertEquals("0", browser.resize(400).horizontalOverflow(), page);
        assertEquals("0", browser.evaluate(CLIPPED_TABS_AND_CONFIG_VALUES), page);
        if (CompatibilityMatrix.isFull()) {
          browser.saveScreenshot(SCREENSHOTS.resolve("narrow" + name + ".png"));
        }
      } finally {
        browser.resize(HeadlessBrowser.DEFAULT_WIDTH);
      }
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void webConsoleReportsKilledBrokerAsDownUntilItRestarts() throws Exception {
    createTopic(new NewTopic("unreplicated", Map.of(0, List.of(3))));
    int controller = admin.describeCluster().controller().get().id();
    open("/")
        .expect("3 of 3", "all in sync", "controller: node " + controller, "Leader", "Follower")
        .expectElement("[data-chart-source$=records_in] canvas");

    long killedAtMs = System.currentTimeMillis();
    cluster.kill(3);
    browser.expect("2 of 3", "Broker 3 is down", "under-replicated", "What to do.", "Firing");
    browser.expect("1 partition has no leader", "unreplicated");
    awaitNotification("broker_down", "firing");
    if (CompatibilityMatrix.isFull()) {
      saveInBothThemes("-broker-down");
    }

    cluster.restart(3);
    browser
        .expect("3 of 3")
        .await("no problem with replicas", () -> !browser.text().contains("under-replicated"));
    awaitNotification("broker_down", "resolved");

    open("/brokers").click("Elect preferred leaders").expect("Elected the preferred leader");
    browser.await(
        "preferred leaders",
        () -> partitions("orders").stream().allMatch(p -> p.replicas().get(0).equals(p.leader())));

    // The restarted node shows the whole cluster too, and still has its samples from before.
    logIn(3, "admin").expect("3 of 3");
    browser.open(cluster.consoleUrl(3) + "/api/v1/history/live_brokers?range=10m");
    String firstSampleMs =
        browser.evaluate("JSON.parse(document.querySelector('pre').innerText).timesMs[0]");
    assertTrue(Long.parseLong(firstSampleMs) < killedAtMs, browser.text());
  }

  private static void awaitNotification(String kind, String status) {
    List<String> fields = List.of("\"kind\":\"" + kind + "\"", "\"status\":\"" + status + "\"");
    browser.await(
        "a notification with " + fields,
        () -> webhookBodies.stream().anyMatch(body -> fields.stream().allMatch(body::contains)));
  }

  private static Map<String, Object> consumerConfig(String group) {
    Map<String, Object> config = cluster.clientConfig();
    config.put("group.id", group);
    config.put("client.id", group + "-client");
    config.put("key.deserializer", StringDeserializer.class);
    config.put("value.deserializer", StringDeserializer.class);
    return config;
  }

  /** Polls a group's only consumer until the group's page shows it with all partitions. */
  private static void expectMember(String group, String type, Runnable poll) {
    browser.await(
        "the assignment of " + group,
        () -> {
          poll.run();
          return open("/groups/" + group).text().contains("orders: 0–2");
        });
    browser.expect(type, group + "-client");
  }

  private static HeadlessBrowser open(String page) {
    return browser.open(cluster.consoleUrl(1) + page);
  }

  private static void logIn(String user) {
    logIn(1, user);
  }

  private static HeadlessBrowser logIn(int node, String user) {
    return browser
        .open(cluster.consoleUrl(node) + "/login")
        .type("User name", user)
        .type("Password", user + "-secret")
        .click("Log in")
        .expect("Log out");
  }

  private static void saveInBothThemes(String name) throws IOException {
    browser.await("the charts", () -> !browser.text().contains("Loading…"));
    for (int i = 0; i < 2; i++) {
      String theme = browser.evaluate("document.documentElement.dataset.theme");
      browser.saveScreenshot(SCREENSHOTS.resolve(theme + name + ".png"));
      browser.click("Switch theme");
    }
  }

  private static void createTopic(NewTopic topic) throws Exception {
    admin.createTopics(List.of(topic)).all().get();
    browser.await(
        "the topic in the console",
        () -> open("/topics/" + topic.name()).text().contains("In sync"));
  }

  private static List<TopicPartitionInfo> partitions(String topic) throws Exception {
    return only(admin.describeTopics(List.of(topic)).allTopicNames().get().values()).partitions();
  }

  private static void commit(String group, String topic, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets(
            group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
        .all()
        .get();
  }

  private static long committed(String group, String topic) throws Exception {
    Map<TopicPartition, OffsetAndMetadata> offsets =
        admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
    return Objects.requireNonNull(offsets.get(new TopicPartition(topic, 0))).offset();
  }

  private static void awaitConfig(ConfigResource resource, String key, String value) {
    browser.await(
        key + "=" + value,
        () ->
            value.equals(
                only(admin.describeConfigs(List.of(resource)).all().get().values())
                    .get(key)
                    .value()));
  }

  private static String downloaded(String extension) throws IOException {
    try (Stream<Path> files = Files.list(downloads)) {
      return Files.readString(
          files.filter(file -> file.toString().endsWith(extension)).findFirst().orElseThrow());
    }
  }

  private static <T> T only(Collection<T> values) {
    assertEquals(1, values.size());
    return values.iterator().next();
  }
}
