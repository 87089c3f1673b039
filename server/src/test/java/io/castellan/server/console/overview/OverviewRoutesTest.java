package io.castellan.server.console.overview;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.Node;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.console.ConsoleOptions;
import io.castellan.server.console.ConsoleServer;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.console.alerts.WebhookReceiver;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.JmxExport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.management.ObjectName;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the start page and the alerts against servers in this process. */
// Some servers are started in try-with-resources but never referenced, which would cause a compiler
// warning.
@SuppressWarnings("try")
@Timeout(180)
@Tag("slow")
@ExtendWith(JmxExport.class)
class OverviewRoutesTest {
  private static final String CONSOLE = "castellan.console.";
  private static final Pattern CHART_SOURCE = Pattern.compile("data-chart-source=\"([^\"]+)\"");
  private static final long HOUR_AGO_MS =
      System.currentTimeMillis() - Duration.ofHours(1).toMillis();

  @TempDir Path directory;

  @Test
  void overviewReportsStoppedBrokerUntilItRestarts() throws Exception {
    try (WebConsoleTestNode node = WebConsoleTestNode.open(directory, Map.of());
        Admin admin = node.admin()) {
      WebConsoleTestClient console = node.client();
      console.get("/").expect(200).expectText("bootstrap.servers=" + node.bootstrapServers());
      List<String> charts =
          CHART_SOURCE
              .matcher(console.get("/").body())
              .results()
              .map(match -> match.group(1))
              .toList();
      assertEquals(6, charts.size());
      charts.forEach(source -> console.get(source).expect(200));
      JsonNode empty = console.api("/overview");
      assertEquals(
          admin.describeCluster().clusterId().get(), empty.at("/kafka/clusterId").asText());
      assertEquals(1, empty.at("/kafka/controllerId").asInt());
      assertEquals("STANDALONE", empty.at("/ensemble/members/0/role").asText());

      BrokerConfig second = secondBroker(node, Map.of());
      try (Node broker = Node.start(null, second)) {
        NewTopic strict = new NewTopic("strict", Map.of(0, List.of(1, 2)));
        strict.configs(Map.of("min.insync.replicas", "2"));
        admin
            .createTopics(List.of(strict, new NewTopic("single", Map.of(0, List.of(2)))))
            .all()
            .get();
        Await.strictly(() -> console.api("/overview").at("/kafka/partitions").asInt() == 2);
      }

      awaitProblems(
          console, "BROKER_DOWN", "OFFLINE_PARTITIONS", "UNDER_MIN_ISR", "UNDER_REPLICATED");
      assertEquals("DOWN", console.api("/overview").at("/kafka/brokers/1/status").asText());
      console.get("/").expectText("Broker 2 is down, and there").expectText("/topics/single");

      try (Node broker = Node.start(null, second)) {
        awaitProblems(console);
      }
    }
  }

  @Test
  void transactionUnknownToCoordinatorIsReportedAsHanging() throws Exception {
    Map<String, String> unverified = Map.of("transaction.partition.verification.enable", "false");
    try (WebConsoleTestNode node = WebConsoleTestNode.open(directory, unverified);
        Admin admin = node.admin();
        KafkaProducer<String, String> producer = producer(node, Map.of("transactional.id", "t"))) {
      createTopic(admin, "hanging");
      createTopic(admin, "open");
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("open", 0, HOUR_AGO_MS, "key", "value")).get();
      produceOutsideOfAnyTransaction(node, "hanging", 777);

      JsonNode problem = node.client().api("/overview").at("/problems/0");

      assertEquals("1 transaction is hanging", problem.get("summary").asText());
      assertTrue(
          problem
              .get("command")
              .asText()
              .contains("hanging --partition 0 --start-offset 0 --bootstrap-server "));
      admin
          .abortTransaction(
              new AbortTransactionSpec(new TopicPartition("hanging", 0), 777, (short) 0, 0))
          .all()
          .get();
      try (ConsoleServer uncached = standalone("--bootstrap-server", node.bootstrapServers())) {
        assertEquals(List.of(), problemKinds(clientOf(uncached)));
      }
    }
  }

  @Test
  void transactionThatAnAclHidesIsNotReportedAsHanging() throws Exception {
    try (WebConsoleTestNode node = WebConsoleTestNode.secured(directory, Map.of());
        Admin admin = node.admin();
        KafkaProducer<String, String> producer = producer(node, Map.of("transactional.id", "t"))) {
      var all =
          new AccessControlEntry("User:alice", "*", AclOperation.ALL, AclPermissionType.ALLOW);
      admin
          .createAcls(
              List.of(
                  new AclBinding(
                      new ResourcePattern(ResourceType.TOPIC, "*", PatternType.LITERAL), all),
                  new AclBinding(
                      new ResourcePattern(
                          ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL),
                      all)))
          .all()
          .get();
      createTopic(admin, "open");
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("open", 0, HOUR_AGO_MS, "key", "value")).get();

      String overview = node.clientOf("alice").api("/overview").toString();

      assertFalse(overview.contains("is hanging"), overview);
      assertTrue(overview.contains("all transactional ids"), overview);
    }
  }

  @Test
  void brokerCountsOnlyTransactionsThatNoCoordinatorWillEnd() throws Exception {
    Map<String, String> unverified = Map.of("transaction.partition.verification.enable", "false");
    try (WebConsoleTestNode node = WebConsoleTestNode.open(directory, unverified);
        Admin admin = node.admin();
        KafkaProducer<String, String> producer =
            producer(node, Map.of("transactional.id", "t", "transaction.timeout.ms", "600000"))) {
      createTopic(admin, "hanging");
      createTopic(admin, "open");
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("open", 0, HOUR_AGO_MS, "key", "value")).get();
      produceOutsideOfAnyTransaction(node, "hanging", 777);

      var beans = ManagementFactory.getPlatformMBeanServer();
      var late =
          new ObjectName(
              "kafka.server:type=ReplicaManager,name=PartitionsWithLateTransactionsCount");
      Await.strictly(
          "a late transaction",
          () -> beans.isRegistered(late) && !beans.getAttribute(late, "Value").equals(0));
      assertEquals(1, beans.getAttribute(late, "Value"));
    }
  }

  @Test
  void lagAlertIsVisibleOnlyToUsersWhoMayDescribeGroup() throws Exception {
    String group = "<b>billing";
    Path credentials =
        Files.writeString(
            directory.resolve("console.properties"),
            """
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=PLAIN
            sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
            username=admin password="admin-secret";
            """);
    try (WebhookReceiver webhook = new WebhookReceiver();
        WebConsoleTestNode node =
            WebConsoleTestNode.secured(
                directory,
                Map.of(
                    CONSOLE + "command.config", credentials.toString(),
                    CONSOLE + "history.interval.ms", "1000",
                    CONSOLE + "alert.webhook.url", webhook.url(),
                    CONSOLE + "alert.problems", "high_lag",
                    CONSOLE + "alert.lag.thresholds", "*billing*:2",
                    CONSOLE + "alert.hold.ms", "0"));
        Admin admin = node.admin();
        KafkaProducer<String, String> producer = producer(node, Map.of())) {
      createTopic(admin, "invoices");
      for (int i = 0; i < 3; i++) {
        producer.send(new ProducerRecord<>("invoices", "value")).get();
      }
      commit(admin, group, 0);

      JsonNode firing = webhook.take().body();
      assertEquals("firing", firing.get("status").asText());
      assertEquals("Group " + group + " is 3 records behind", firing.get("summary").asText());

      WebConsoleTestClient administrator = node.client().logIn("admin", "admin-secret");
      Await.strictly(() -> administrator.get("/").body().contains("Firing"));
      String page = administrator.get("/").expectText("&lt;b&gt;billing").body();
      assertFalse(page.contains(group) || page.contains(WebhookReceiver.SECRET_PATH), page);
      assertFalse(node.clientOf("admin").api("/brokers/1/configs").toString().contains("s3cr3t"));

      JsonNode withoutAcls = node.clientOf("alice").api("/overview");
      assertEquals("UNKNOWN", withoutAcls.get("status").asText());
      assertTrue(withoutAcls.get("ensemble").isNull());
      assertFalse(withoutAcls.toString().matches(".*(billing|invoices|totalBytes).*"));
      node.client().logIn("alice", "alice-secret").get("/").expect(200).expectText("Not checked");

      allowBobToDescribe(admin, ResourceType.CLUSTER, "kafka-cluster");
      allowBobToDescribe(admin, ResourceType.TOPIC, "invoices");
      Await.strictly(() -> node.clientOf("bob").api("/overview").at("/kafka/topics").asInt() == 1);
      assertEquals(0, node.clientOf("bob").api("/overview").at("/alerts/current").size());
      allowBobToDescribe(admin, ResourceType.GROUP, group);
      Await.strictly(() -> node.clientOf("bob").api("/overview").at("/alerts/current").size() == 1);

      commit(admin, group, 3);
      JsonNode resolved = webhook.take().body();
      assertEquals("resolved", resolved.get("status").asText());
      assertEquals(firing.get("id"), resolved.get("id"));
    }
  }

  @Test
  void downloadedPlanRepairsAnInternalTopicWithOneReplica() throws Exception {
    try (WebConsoleTestNode node = WebConsoleTestNode.open(directory, Map.of());
        Admin admin = node.admin()) {
      createTopic(admin, "invoices");
      commit(admin, "billing", 0);
      WebConsoleTestClient console = node.client();
      assertEquals(List.of(), problemKinds(console));

      try (Node broker = Node.start(null, secondBroker(node, Map.of()))) {
        awaitProblems(console, "UNREPLICATED_INTERNAL_TOPIC");
        String link = "/topics/__consumer_offsets/replication-plan";
        console.get("/").expectText(link);
        JsonNode move = console.get(link).expect(200).json().at("/partitions/0");
        assertEquals("[1,2]", move.get("replicas").toString());
        TopicPartition partition =
            new TopicPartition(move.get("topic").asText(), move.get("partition").asInt());
        admin
            .alterPartitionReassignments(
                Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(1, 2)))))
            .all()
            .get();
        awaitProblems(console);
      }
    }
  }

  @Test
  void brokerThatIsNotTheSenderAlertsAboutItsOwnHeap() throws Exception {
    try (WebhookReceiver webhook = new WebhookReceiver();
        WebConsoleTestNode node = WebConsoleTestNode.open(directory, Map.of());
        Node broker =
            Node.start(
                null,
                secondBroker(
                    node,
                    Map.of(
                        CONSOLE + "listener", "127.0.0.1:" + FreePorts.free(),
                        CONSOLE + "history.interval.ms", "1000",
                        CONSOLE + "alert.webhook.url", webhook.url(),
                        CONSOLE + "alert.problems", "state_filling",
                        CONSOLE + "alert.hold.ms", "0")))) {
      try (StateBudget.Account flood = StateBudget.PROCESS.open(StateKind.GROUPS)) {
        flood.set(StateBudget.PROCESS.limit() * 3 / 4);

        JsonNode firing = webhook.take().body();
        assertEquals("state_filling:broker 2", firing.get("id").asText());
        assertTrue(firing.get("impact").asText().contains("the largest kind is groups"));
        node.client().get("/").expectText("of the state budget of broker 1");
      }
      assertEquals("resolved", webhook.take().body().get("status").asText());
    }
  }

  @Test
  void wrongAdvertisedAddressIsReported() throws Exception {
    String closedPort = "127.0.0.1:" + FreePorts.free();
    try (WebConsoleTestNode node =
        WebConsoleTestNode.open(
            directory, Map.of("advertised.listeners", "CLIENT://" + closedPort))) {
      assertEquals(List.of("BROKER_UNREACHABLE"), problemKinds(node.client()));
      node.client().get("/").expect(200).expectText("advertised address " + closedPort);

      try (ConsoleServer onlyZooKeeper = standalone("--zookeeper", node.zooKeeperConnect())) {
        clientOf(onlyZooKeeper).get("/").expect(200).expectText("ZooKeeper is healthy");
      }
    }
  }

  @Test
  void unreachableKafkaIsShownOnOverviewAndSentToAlertWebhook() throws Exception {
    String closedPort = "127.0.0.1:" + FreePorts.free();
    try (WebhookReceiver webhook = new WebhookReceiver();
        ConsoleServer server =
            standalone(
                "--bootstrap-server=" + closedPort,
                "--override=" + CONSOLE + "history.interval.ms=1000",
                "--override=" + CONSOLE + "alert.hold.ms=0",
                "--override=" + CONSOLE + "alert.webhook.url=" + webhook.url())) {
      clientOf(server)
          .get("/")
          .expect(200)
          .expectText("Kafka is unreachable.")
          .expectText(closedPort);

      assertEquals("kafka_unreachable", webhook.take().body().get("id").asText());
    }
  }

  private BrokerConfig secondBroker(WebConsoleTestNode first, Map<String, String> extra) {
    Map<String, String> config = new HashMap<>(extra);
    config.put("broker.id", "2");
    config.put("listeners", "CLIENT://127.0.0.1:" + FreePorts.free());
    config.put("listener.security.protocol.map", "CLIENT:PLAINTEXT");
    config.put("inter.broker.listener.name", "CLIENT");
    config.put("log.dirs", directory.resolve("second").toString());
    config.put("zookeeper.connect", first.zooKeeperConnect());
    return BrokerConfig.of(config);
  }

  private static void awaitProblems(WebConsoleTestClient console, String... kinds)
      throws Exception {
    Await.strictly(() -> problemKinds(console).equals(List.of(kinds)));
  }

  /**
   * Returns the kinds of problems that the overview reports. Ignores LOG_DIR_FILLING, which depends
   * on the test machine's free disk space.
   */
  private static List<String> problemKinds(WebConsoleTestClient console) {
    return console.api("/overview").get("problems").findValuesAsText("kind").stream()
        .filter(kind -> !kind.equals("LOG_DIR_FILLING"))
        .toList();
  }

  private static ConsoleServer standalone(String... options) throws IOException {
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.add("--listener=127.0.0.1:0");
    return ConsoleServer.start(ConsoleOptions.parse(arguments), LocalServerStatusProvider.NONE);
  }

  private static WebConsoleTestClient clientOf(ConsoleServer server) {
    return new WebConsoleTestClient(server.address().getPort());
  }

  private static KafkaProducer<String, String> producer(
      WebConsoleTestNode node, Map<String, String> overrides) {
    Map<String, Object> config = new HashMap<>(node.clientConfig());
    config.putAll(overrides);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  private static void createTopic(Admin admin, String name) throws Exception {
    admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();
  }

  private static void commit(Admin admin, String group, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets(
            group, Map.of(new TopicPartition("invoices", 0), new OffsetAndMetadata(offset)))
        .all()
        .get();
  }

  private static void allowBobToDescribe(Admin admin, ResourceType type, String name)
      throws Exception {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(type, name, PatternType.LITERAL),
            new AccessControlEntry(
                "User:bob", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
    admin.createAcls(List.of(acl)).all().get();
  }

  /**
   * Sends a transactional batch without starting a transaction. The Produce v3 request is built by
   * hand, because Apache Kafka's producer would never send it.
   */
  private static void produceOutsideOfAnyTransaction(
      WebConsoleTestNode node, String topic, long producerId) throws IOException {
    ByteBuffer batch =
        MemoryRecords.withTransactionalRecords(
                Compression.NONE,
                producerId,
                (short) 0,
                0,
                new SimpleRecord(HOUR_AGO_MS, "value".getBytes(UTF_8)))
            .buffer();
    ByteBuffer request = ByteBuffer.allocate(500);
    // Write the request header.
    request.putShort((short) 0).putShort((short) 3).putInt(1).putShort((short) -1);
    request.putShort((short) 1).put((byte) 'x'); // Write the transactional id.
    request.putShort((short) -1).putInt(30_000); // Write the acks and timeout fields.
    request.putInt(1).putShort((short) topic.length()).put(topic.getBytes(UTF_8));
    request.putInt(1).putInt(0).putInt(batch.remaining()).put(batch);
    String[] address = node.bootstrapServers().split(":", 2);
    try (Socket socket = new Socket(address[0], Integer.parseInt(address[1]))) {
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeInt(request.position());
      out.write(request.array(), 0, request.position());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      // Skip the size, the correlation id, and the topic and partition before the error code.
      in.skipNBytes(4 + 4 + 4 + 2 + topic.length() + 4 + 4);
      assertEquals(0, in.readShort());
    }
  }
}
