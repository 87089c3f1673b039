package io.castellan.server.console.brokers;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.Node;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console's broker pages on two brokers, checking the results with Apache's clients. */
@Timeout(120)
@Tag("slow")
class BrokerRoutesTest {
  private static final String REASSIGNMENTS = "/brokers/reassignments";
  private static final String SECOND_ADDRESS = "127.0.0.1:" + FreePorts.free();

  private static Path directory;
  private static WebConsoleTestNode node;
  private static Node secondBroker;
  private static EveryBroker everyBroker;
  private static Admin admin;
  private static WebConsoleTestClient console;

  @BeforeAll
  static void startCluster(@TempDir Path temporary) throws Exception {
    directory = temporary;
    node =
        WebConsoleTestNode.open(
            directory,
            Map.of("broker.rack", "<i>east</i>", "password.encoder.secret", "encoder-secret"));
    admin = node.admin();
    console = node.client();
    everyBroker = EveryBroker.of(node.bootstrapServers() + "," + SECOND_ADDRESS);
    secondBroker = startSecondBroker();
  }

  private static Node startSecondBroker() throws Exception {
    Node broker =
        Node.start(
            null,
            BrokerConfig.of(
                Map.of(
                    "broker.id",
                    "2",
                    "broker.rack",
                    "west",
                    "listeners",
                    "CLIENT://" + SECOND_ADDRESS,
                    "listener.security.protocol.map",
                    "CLIENT:PLAINTEXT",
                    "inter.broker.listener.name",
                    "CLIENT",
                    "controlled.shutdown.enable",
                    "false",
                    "replica.fetch.max.bytes",
                    "65536",
                    "log.dirs",
                    directory.resolve("second").toString(),
                    "zookeeper.connect",
                    node.zooKeeperConnect())));
    Await.strictly(() -> admin.describeCluster().nodes().get().size() == 2);
    return broker;
  }

  @AfterEach
  void deleteTopics() throws Exception {
    Set<String> topics = admin.listTopics().names().get();
    admin.deleteTopics(topics).all().get();
    topics.forEach(everyBroker::awaitNoTopic);
    Await.strictly(() -> console.api("/topics").at("/topics/total").asInt() == 0);
  }

  @AfterAll
  static void stopCluster() {
    admin.close();
    secondBroker.close();
    node.close();
  }

  @Test
  void brokerListShowsReplicaCountsLeaderCountsAndLogDirs() throws Exception {
    create("listed", Map.of(0, List.of(1, 2), 1, List.of(1, 2)));

    JsonNode list = console.api("/brokers");
    assertEquals(List.of("true", "false"), list.findValuesAsText("controller"));
    assertEquals(List.of("2", "0"), list.findValuesAsText("leaders"));
    assertEquals(node.bootstrapServers(), list.at("/brokers/0/address").asText());
    assertEquals(2, list.at("/brokers/1/replicas").asInt());
    assertTrue(list.at("/brokers/1/logDirs/0/freeBytes").asLong() > 0);
    console.get("/brokers").expect(200).expectText("&lt;i&gt;east");
    console.get("/brokers/2").expect(200).expectText(directory.resolve("second").toString());
    console.get("/brokers/7").expect(404);
  }

  @Test
  void restartedBrokerRegainsLeadershipAfterPreferredLeaderElection() throws Exception {
    create("failover", Map.of(0, List.of(2, 1)));

    secondBroker.close();
    try {
      Await.strictly(() -> console.api("/brokers").at("/brokers/0/leaders").asInt() == 1);
      Await.strictly(() -> !console.api("/brokers").at("/brokers/1/live").asBoolean());
      console.get("/brokers/2").expect(200).expectText("This broker is down");
      console.get(REASSIGNMENTS + "/plan").expect(409).expectText("Broker 2 is down");
    } finally {
      secondBroker = startSecondBroker();
    }
    Await.strictly(() -> console.api("/brokers").get("electablePartitions").asInt() == 1);
    console.submit("/brokers", "/brokers/leader-elections", Map.of()).expect(303);

    Await.strictly(() -> partitions("failover").get(0).leader().id() == 2);
  }

  @Test
  void planWarnsOfALiveBrokerThatDoesNotRespond() throws Exception {
    create("unmeasured", Map.of(0, List.of(1), 1, List.of(1)));
    ZooKeeper session = new ZooKeeper(node.zooKeeperConnect(), 30_000, event -> {});
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      new Thread(
              new FutureTask<>(() -> {
                while (true) {
                  silent.accept().close();
                }
              }))
          .start();
      String registration =
"""
{"version":4,"endpoints":["CLIENT://127.0.0.1:%d"],"listener_security_protocol_map":{"CLIENT":"PLAINTEXT"}}
"""
              .formatted(silent.getLocalPort());
      session.create(
          "/brokers/ids/3",
          registration.getBytes(StandardCharsets.UTF_8),
          ZooDefs.Ids.OPEN_ACL_UNSAFE,
          CreateMode.EPHEMERAL);
      Await.strictly(() -> console.api("/brokers").at("/brokers/2/live").asBoolean());

      for (String goal : List.of("", "?drain=1", "?topic=unmeasured&replicationFactor=2")) {
        JsonNode plan = console.api(REASSIGNMENTS + "/plan" + goal);
        assertTrue(plan.get("replicasToCopy").asInt() > 0);
        assertTrue(plan.at("/warnings/0").asText().contains("No response"), plan::toString);
        assertFalse(plan.get("batchable").asBoolean());
      }
    } finally {
      session.close();
      Await.strictly(() -> console.api("/brokers").get("brokers").size() == 2);
    }
  }

  @Test
  void updatesBrokerConfigWithoutDisplayingPasswords() throws Exception {
    String secretKey = "listener.name.client.ssl.key.password";
    console
        .api("PUT", "/brokers/2/configs/log.cleaner.backoff.ms", Map.of("value", "1234"))
        .expect(200);
    console
        .api("PUT", "/brokers/configs", Map.of("key", "log.roll.ms", "value", "99000"))
        .expect(200);
    String result =
        console
            .api("PUT", "/brokers/1/configs/" + secretKey, Map.of("value", "hunter2"))
            .expect(200)
            .body();

    Await.strictly(
        () -> "1234".equals(config(ConfigResource.Type.BROKER, "2", "log.cleaner.backoff.ms")));
    Await.strictly(() -> "99000".equals(config(ConfigResource.Type.BROKER, "2", "log.roll.ms")));
    String page = console.get("/brokers/1/configs").expect(200).body();
    assertFalse((result + page).contains("hunter2") || page.contains("encoder-secret"));
    console.get("/brokers/configs").expect(200).expectText("log.roll.ms");
    console.api("PUT", "/brokers/configs", Map.of("key", "ssl.key.password=x")).expect(400);
    console
        .api("PUT", "/brokers/configs", Map.of("key", "log.rol.ms", "value", "1"))
        .expect(404)
        .expectText("Did you mean log.roll.ms?");
  }

  @Test
  void connectedClientsOfRemoteBrokerAreListedBySoftwareNameAndVersion() throws Exception {
    // This request also connects the admin client to broker 2.
    assertNull(config(ConfigResource.Type.BROKER, "2", "castellan.connected.clients"));

    JsonNode clients = console.api("/brokers/2/clients");

    int row = clients.findValuesAsText("name").indexOf("apache-kafka-java");
    assertTrue(clients.findValuesAsText("version").get(row).matches("\\d+\\.\\d+\\.\\d+"));
    console.get("/brokers/2/clients").expect(200).expectText("castellan-console");
    // Loading this page makes the console send another ApiVersions request to broker 1.
    console.get("/brokers").expect(200);
    console.get("/brokers/1/clients").expectText("castellan-console");
  }

  @Test
  void replicationThrottleRemainsAfterReassignmentAndCanBeRemoved() throws Exception {
    create("skewed", Map.of(0, List.of(1), 1, List.of(1)));
    JsonNode plan = console.api(REASSIGNMENTS + "/plan");
    console.get(REASSIGNMENTS + "/plan").expect(200).expectText(plan.get("planId").asText());

    console
        .api("POST", REASSIGNMENTS, Map.of("planId", plan.get("planId"), "throttleMibPerSecond", 2))
        .expect(200);

    int moved = plan.at("/moves/items/0/partition").asInt();
    Await.strictly(() -> replicas("skewed", moved).equals(List.of(2)));
    Await.strictly(() -> admin.listPartitionReassignments().reassignments().get().isEmpty());
    assertEquals(List.of(1), replicas("skewed", 1 - moved));
    assertEquals(
        moved + ":1",
        config(ConfigResource.Type.TOPIC, "skewed", "leader.replication.throttled.replicas"));
    assertEquals(
        moved + ":2",
        config(ConfigResource.Type.TOPIC, "skewed", "follower.replication.throttled.replicas"));
    assertEquals(
        "2097152", config(ConfigResource.Type.BROKER, "2", "follower.replication.throttled.rate"));
    console.get("/brokers").expectText("Replication is throttled");
    console.get(REASSIGNMENTS).expectText("A throttle is still set");

    console.api("DELETE", REASSIGNMENTS + "/throttle", Map.of()).expect(200);
    awaitNoThrottle("skewed");
  }

  @Test
  void throttledReassignmentShowsProgressAndCanBeCancelled() throws Exception {
    create("large", Map.of(0, List.of(1)));
    try (var producer =
        new KafkaProducer<>(
            node.clientConfig(), new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int i = 0; i < 20; i++) {
        producer.send(new ProducerRecord<>("large", new byte[200_000])).get();
      }
    }
    JsonNode plan = console.api(REASSIGNMENTS + "/plan?drain=1");
    assertTrue(plan.get("bytesToCopy").asLong() > 4_000_000);

    console
        .api(
            "POST",
            REASSIGNMENTS,
            Map.of(
                "planId", plan.get("planId"), "drain", List.of(1), "throttleMibPerSecond", 0.001))
        .expect(200);

    assertEquals(
        plan.get("bytesToCopy"), console.api(REASSIGNMENTS).at("/partitions/items/0/totalBytes"));
    console.get(REASSIGNMENTS).expect(200).expectText("Moving 1 partition");
    console.get(REASSIGNMENTS + "/plan").expect(409);
    console
        .api("PUT", REASSIGNMENTS + "/throttle", Map.of("throttleMibPerSecond", 0.002))
        .expect(200);
    Await.strictly(() ->
        "2097"
            .equals(config(ConfigResource.Type.BROKER, "1", "leader.replication.throttled.rate")));

    console.api("DELETE", REASSIGNMENTS, Map.of()).expect(200);
    Await.strictly(() -> replicas("large", 0).equals(List.of(1)));
    awaitNoThrottle("large");
  }

  @Test
  void batchedRunMovesWhatWasShownAndRemovesItsThrottle() throws Exception {
    create("sized", Map.of(0, List.of(1), 1, List.of(1), 2, List.of(1)));
    write("sized", 0, 0, 1, 2);
    JsonNode plan = console.api(REASSIGNMENTS + "/plan");
    assertEquals(plan.at("/brokers/0/bytesAfter"), plan.at("/brokers/1/bytesAfter"));
    console.get(REASSIGNMENTS + "/plan").expectText("<rect y=\"6\" width=\"50\"");
    write("sized", 1, 1, 1);
    assertNotEquals(plan.get("planId"), console.api(REASSIGNMENTS + "/plan").get("planId"));

    console
        .api(
            "POST",
            REASSIGNMENTS,
            Map.of("planId", plan.get("planId"), "throttleMibPerSecond", 9, "batched", true))
        .expect(200);

    Await.strictly(() -> console.get(REASSIGNMENTS).body().contains("The rebalance is complete."));
    everyBroker.awaitPartitions(
        "sized",
        "no move in progress",
        all -> all.stream().allMatch(each -> each.replicaNodes().size() == 1));
    for (int i = 0; i < 3; i++) {
      boolean moved = plan.at("/moves/items").findValuesAsText("partition").contains("" + i);
      assertEquals(List.of(moved ? 2 : 1), replicas("sized", i));
    }
    awaitNoThrottle("sized");
  }

  @Test
  void batchedDrainShowsItsProgressAndCanBeCancelled() throws Exception {
    create("slow", Map.of(0, List.of(1)));
    write("slow", new int[20]);
    JsonNode planId = console.api(REASSIGNMENTS + "/plan?drain=1").get("planId");
    console
        .api(
            "POST",
            REASSIGNMENTS,
            Map.of(
                "planId",
                planId,
                "drain",
                List.of(1),
                "throttleMibPerSecond",
                0.001,
                "batched",
                true))
        .expect(200);
    Await.strictly(() -> console.get(REASSIGNMENTS).body().contains("Moved 0 of 1 partition"));
    console.get(REASSIGNMENTS + "/plan").expect(409).expectText("The drain of broker 1 is running");

    console.api("DELETE", REASSIGNMENTS, Map.of()).expect(200);

    Await.strictly(
        () -> console.api(REASSIGNMENTS).get("runStatus").asText().contains("has stopped"));
    Await.strictly(() -> replicas("slow", 0).equals(List.of(1)));
    awaitNoThrottle("slow");
  }

  private static void write(String topic, int... partitions) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            node.clientConfig(), new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int partition : partitions) {
        producer.send(new ProducerRecord<>(topic, partition, null, new byte[500_000])).get();
      }
    }
  }

  @Test
  void rejectsReassignmentPlanIfReplicasMovedSinceItWasComputed() throws Exception {
    create("stale", Map.of(0, List.of(1), 1, List.of(1)));
    JsonNode planId = console.api(REASSIGNMENTS + "/plan?drain=1").get("planId");
    admin
        .alterPartitionReassignments(
            Map.of(
                new TopicPartition("stale", 0),
                Optional.of(new NewPartitionReassignment(List.of(2)))))
        .all()
        .get();
    Await.strictly(() -> replicas("stale", 0).equals(List.of(2)));
    Await.strictly(() -> admin.listPartitionReassignments().reassignments().get().isEmpty());

    console
        .api(
            "POST",
            REASSIGNMENTS,
            Map.of("planId", planId, "drain", List.of(1), "throttleMibPerSecond", 1))
        .expect(409)
        .expectText("have changed since this plan");

    assertEquals(List.of(1), replicas("stale", 1));
    assertFalse(console.api("/brokers").get("throttled").asBoolean());
  }

  @Test
  void replicationFactorIsRaisedAndLoweredButNotBelowMinIsr() throws Exception {
    create("resized", Map.of(0, List.of(1), 1, List.of(2)));
    String plan = "/api/v1" + REASSIGNMENTS + "/plan?topic=resized&replicationFactor=";
    console.get(plan + 3).expect(400).expectText("2 live brokers");
    console.get(plan + "2&drain=1").expect(400);

    for (int factor : List.of(2, 1)) {
      String planId = console.get(plan + factor).expect(200).json().get("planId").asText();
      console
          .api(
              "POST",
              REASSIGNMENTS,
              Map.of("planId", planId, "topic", "resized", "replicationFactor", factor))
          .expect(200);
      Await.strictly(() -> console.get(plan + factor).json().at("/moves/total").asInt(-1) == 0);
      Await.strictly(() ->
          replicas("resized", 0).equals(List.of(1, 2).subList(0, factor))
              && replicas("resized", 1).equals(List.of(2, 1).subList(0, factor)));
      if (factor == 2) {
        String minIsr = "/topics/resized/configs/min.insync.replicas";
        console.api("PUT", minIsr, Map.of("value", "2")).expect(200);
        console.get(plan + 1).expect(409).expectText("Lower it first");
        console.api("DELETE", minIsr, "").expect(200);
      }
    }
  }

  @Test
  void aclPageSaysThatThereIsNoAuthorizer() {
    console.get("/access").expect(200).expectText("This cluster has no authorizer");
  }

  private static void awaitNoThrottle(String topic) throws Exception {
    Await.strictly(() ->
        ""
            .equals(
                config(ConfigResource.Type.TOPIC, topic, "leader.replication.throttled.replicas")));
    Await.strictly(
        () -> console.get(REASSIGNMENTS).body().contains("and replication is not throttled"));
  }

  private static void create(String topic, Map<Integer, List<Integer>> assignment)
      throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, assignment))).all().get();
    everyBroker.awaitTopic(topic);
    Await.strictly(() ->
        console.get("/api/v1/topics/" + topic).json().path("health").asText().equals("HEALTHY"));
  }

  private static List<TopicPartitionInfo> partitions(String topic) throws Exception {
    return requireNonNull(admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic))
        .partitions();
  }

  private static List<Integer> replicas(String topic, int partition) throws Exception {
    return partitions(topic).get(partition).replicas().stream().map(broker -> broker.id()).toList();
  }

  private static @Nullable String config(ConfigResource.Type type, String name, String key)
      throws Exception {
    ConfigResource resource = new ConfigResource(type, name);
    ConfigEntry entry =
        requireNonNull(admin.describeConfigs(List.of(resource)).all().get().get(resource)).get(key);
    return entry == null ? null : entry.value();
  }
}
