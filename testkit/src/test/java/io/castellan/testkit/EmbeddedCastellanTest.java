package io.castellan.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

// The "try" warning is suppressed because ZooKeeper.close() declares InterruptedException.
@SuppressWarnings("try")
class EmbeddedCastellanTest {
  @Test
  void twoServersRunSideBySideWithTheirOwnDataAndConfig() throws Exception {
    try (EmbeddedCastellan first = EmbeddedCastellan.builder().topic("orders", 3).start();
        EmbeddedCastellan second =
            EmbeddedCastellan.builder().brokerConfig("num.partitions", "4").start();
        Admin admin = KafkaTestClients.admin(second.bootstrapServers())) {
      KafkaTestClients.send(first.bootstrapServers(), "orders", "one");
      KafkaTestClients.send(second.bootstrapServers(), "events", "two");

      assertEquals(List.of("one"), KafkaTestClients.receive(first.bootstrapServers(), "orders", 1));
      assertEquals(Set.of("events"), admin.listTopics().names().get());
      var topics = admin.describeTopics(List.of("events")).allTopicNames().get();
      assertEquals(4, topics.values().iterator().next().partitions().size());
    }
  }

  @Test
  void consumerOffsetsTopicIsCreatedAtStartupAlongWithConfiguredTopics() throws Exception {
    try (EmbeddedCastellan castellan =
            EmbeddedCastellan.builder()
                .brokerConfig("offsets.topic.num.partitions", "2")
                .topic("orders", 1)
                .start();
        Admin admin = KafkaTestClients.admin(castellan.bootstrapServers())) {
      var topics = admin.describeTopics(List.of("__consumer_offsets")).allTopicNames().get();
      assertEquals(2, topics.values().iterator().next().partitions().size());
    }
  }

  @Test
  void nodeStartsEvenIfOffsetsTopicReplicationFactorExceedsBrokerCount() throws Exception {
    try (EmbeddedCastellan castellan =
        EmbeddedCastellan.builder()
            .brokerConfig("offsets.topic.replication.factor", "3")
            .topic("orders", 1)
            .start()) {
      KafkaTestClients.send(castellan.bootstrapServers(), "orders", "one");
    }
  }

  @Test
  void embeddedNodeKeepsRecordsAfterCleanStopAndAfterKill() throws Exception {
    try (EmbeddedCastellan castellan = EmbeddedCastellan.builder().topic("orders", 1).start()) {
      EmbeddedNode node = castellan.node(1);
      String servers = castellan.bootstrapServers();
      Path marker = node.directory().resolve("kafka/.kafka_cleanshutdown");

      KafkaTestClients.send(servers, "orders", "before stop");
      node.stop();
      assertFalse(node.isRunning());
      assertTrue(Files.exists(marker));
      node.start();
      KafkaTestClients.send(servers, "orders", "before kill");
      node.kill();
      assertFalse(Files.exists(marker));
      node.start();

      assertEquals(
          List.of("before stop", "before kill"), KafkaTestClients.receive(servers, "orders", 2));
    }
  }

  @Test
  @Tag("slow")
  void clusterServesClientsWhileANodeIsDownAndAfterAFullRestart() throws Exception {
    try (EmbeddedCastellan cluster =
        EmbeddedCastellan.builder().nodes(3).topic("orders", 3).start()) {
      String servers = cluster.bootstrapServers();
      KafkaTestClients.send(servers, "orders", "all up");

      cluster.node(1).kill();
      KafkaTestClients.send(servers, "orders", "one down");
      assertEquals(List.of("all up", "one down"), KafkaTestClients.receive(servers, "orders", 2));

      cluster.nodes().forEach(EmbeddedNode::stop);
      assertMessage(
          IllegalStateException.class,
          "Start a majority of the nodes",
          () -> cluster.createTopic("late", 1));
      cluster.nodes().forEach(EmbeddedNode::start);
      cluster.createTopic("late", 1);
      assertEquals(List.of("all up", "one down"), KafkaTestClients.receive(servers, "orders", 2));
    }
  }

  @Test
  void cleanStopRemovesBrokerRegistrationButKillDoesNot() throws Exception {
    try (EmbeddedCastellan cluster =
        EmbeddedCastellan.builder()
            .nodes(3)
            .brokerConfig("zookeeper.session.timeout.ms", "60000")
            .start()) {
      cluster.node(1).stop();
      assertFalse(isRegistered(cluster, 1));
      cluster.node(1).start();
      cluster.node(1).kill();
      assertTrue(isRegistered(cluster, 1));
    }
  }

  private static boolean isRegistered(EmbeddedCastellan cluster, int brokerId) throws Exception {
    // Node 3 is already running, so start() only waits until ZooKeeper has elected a leader.
    cluster.node(3).start();
    try (ZooKeeper zk = KafkaTestClients.zooKeeper(cluster.node(3).zooKeeperConnect())) {
      zk.sync("/");
      return zk.exists("/brokers/ids/" + brokerId, false) != null;
    }
  }

  @Test
  void embeddedZooKeeperAppliesConfigWithoutSettingJvmSystemProperties() throws Exception {
    try (EmbeddedCastellan castellan =
            EmbeddedCastellan.builder()
                .zooKeeperOnly()
                .zooKeeperConfig("zookeeper.extendedTypesEnabled", "true")
                .start();
        ZooKeeper zk = KafkaTestClients.zooKeeper(castellan.zooKeeperConnect())) {
      zk.create(
          "/ttl", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_WITH_TTL, null, 600_000);

      assertNotNull(zk.exists("/ttl", false));
      assertNull(zk.exists("/brokers", false));
      assertNull(System.getProperty("zookeeper.extendedTypesEnabled"));
      assertMessage(IllegalStateException.class, "only ZooKeeper", castellan::bootstrapServers);
    }
  }

  @Test
  void builderCreatesTopicsEvenIfTheOnlyListenerRequiresSasl() throws Exception {
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"app\""
            + " password=\"secret\" user_app=\"secret\";";
    try (EmbeddedCastellan castellan =
        EmbeddedCastellan.builder()
            .brokerConfig("listeners", "SASL_PLAINTEXT://127.0.0.1:0")
            .brokerConfig("inter.broker.listener.name", "SASL_PLAINTEXT")
            .brokerConfig("sasl.enabled.mechanisms", "PLAIN")
            .brokerConfig("sasl.mechanism.inter.broker.protocol", "PLAIN")
            .brokerConfig("listener.name.sasl_plaintext.plain.sasl.jaas.config", login)
            .brokerConfig("auto.create.topics.enable", "false")
            .topic("orders", 1)
            .start()) {
      KafkaTestClients.send(
          Map.of(
              "bootstrap.servers",
              castellan.bootstrapServers("SASL_PLAINTEXT"),
              "security.protocol",
              "SASL_PLAINTEXT",
              "sasl.mechanism",
              "PLAIN",
              "sasl.jaas.config",
              login),
          "orders",
          "authenticated");
    }
  }

  @Test
  void embeddedNodeStopsWhenItsOnlyLogDirFails() throws Exception {
    try (EmbeddedCastellan castellan = EmbeddedCastellan.start()) {
      Path logs = castellan.node(1).directory().resolve("kafka");
      Files.move(logs, logs.resolveSibling("gone"));
      Files.writeString(logs, "not a directory");

      assertMessage(
          IllegalStateException.class,
          "all directories in log.dirs are offline",
          () -> {
            // The broker detects the failed log directory only when it tries to create a log, so
            // keep creating topics until the failure is reported.
            for (int i = 0; i < 1000; i++) {
              castellan.createTopic("orders-" + i, 1);
            }
          });
      assertFalse(castellan.node(1).isRunning());
    }
  }

  @Test
  void invalidConfigOrTopicIsRejectedWithMessageThatNamesIt() throws Exception {
    Class<IllegalArgumentException> invalid = IllegalArgumentException.class;
    assertMessage(invalid, "nodes", () -> EmbeddedCastellan.builder().nodes(0));
    assertMessage(
        invalid, "log.dirs", () -> EmbeddedCastellan.builder().brokerConfig("log.dirs", "x"));
    assertMessage(
        invalid,
        "num.partitions",
        EmbeddedCastellan.builder().brokerConfig("num.partitions", "many")::start);
    assertMessage(
        invalid, "listeners", EmbeddedCastellan.builder().brokerConfig("listeners", "9092")::start);
    assertMessage(
        invalid, "tickTime", EmbeddedCastellan.builder().zooKeeperConfig("tickTime", "x")::start);
    assertMessage(
        invalid,
        "no node 2",
        EmbeddedCastellan.builder().brokerConfig(2, "broker.rack", "a")::start);
    assertMessage(
        invalid, "zooKeeperOnly", EmbeddedCastellan.builder().zooKeeperOnly().topic("t", 1)::start);
    try (EmbeddedCastellan castellan = EmbeddedCastellan.builder().topic("orders", 1).start()) {
      assertMessage(invalid, "already exists", () -> castellan.createTopic("orders", 1));
      assertMessage(invalid, "a b", () -> castellan.createTopic("a b", 1));
      assertMessage(invalid, "factor", () -> castellan.createTopic("t", 1, 2, Map.of()));
      assertMessage(
          invalid, "colour", () -> castellan.createTopic("t", 1, 1, Map.of("colour", "red")));
      assertMessage(invalid, "PLAINTEXT", () -> castellan.bootstrapServers("SSL"));
    }
  }

  @Test
  void startFailsIfListenerPortIsInUse() throws Exception {
    try (ServerSocket taken = new ServerSocket()) {
      taken.bind(EmbeddedNodeConfig.address(0));
      String address = "127.0.0.1:" + taken.getLocalPort();

      assertMessage(
          IllegalStateException.class,
          Integer.toString(taken.getLocalPort()),
          EmbeddedCastellan.builder().brokerConfig("listeners", "PLAINTEXT://" + address)::start);
    }
  }

  private static void assertMessage(
      Class<? extends Exception> type, String expected, Executable action) {
    String message = String.valueOf(assertThrows(type, action).getMessage());
    assertTrue(message.contains(expected), message);
  }
}
