package io.castellan.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EmbeddedKraftTest {
  @Test
  @WithKraft
  @CastellanTest(topics = "orders")
  void annotatedNodeServesClientsAndHasAControllerInsteadOfZooKeeper(EmbeddedCastellan castellan)
      throws Exception {
    KafkaTestClients.send(castellan.bootstrapServers(), "orders", "one");

    assertEquals(
        List.of("one"), KafkaTestClients.receive(castellan.bootstrapServers(), "orders", 1));
    try (Admin admin =
        Admin.create(Map.of("bootstrap.controllers", castellan.bootstrapControllers()))) {
      assertEquals(1, admin.describeMetadataQuorum().quorumInfo().get().leaderId());
    }
    assertThrows(IllegalStateException.class, castellan::zooKeeperConnect);
  }

  @Test
  void createTopicNeedsNoAclWhileAnonymousClientsDo() {
    try (EmbeddedCastellan castellan =
            EmbeddedCastellan.builder()
                .kraft()
                .brokerConfig(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                .topic("orders", 1)
                .start();
        Admin admin = KafkaTestClients.admin(castellan.bootstrapServers())) {
      ExecutionException denied =
          assertThrows(
              ExecutionException.class,
              () -> admin.describeTopics(List.of("orders")).allTopicNames().get());
      assertInstanceOf(TopicAuthorizationException.class, denied.getCause());
    }
  }

  @Test
  @Tag("slow")
  void clusterKeepsItsRecordsWhileNodesAreKilledAndRestarted() throws Exception {
    try (EmbeddedCastellan cluster =
        EmbeddedCastellan.builder().kraft().nodes(3).topic("orders", 1).start()) {
      KafkaTestClients.send(cluster.bootstrapServers(), "orders", "one");
      cluster.node(1).kill();
      cluster.createTopic("later", 1);
      cluster.node(1).start();
      cluster.node(2).restart();
      KafkaTestClients.send(cluster.bootstrapServers(), "orders", "two");

      assertEquals(
          List.of("one", "two"), KafkaTestClients.receive(cluster.bootstrapServers(), "orders", 2));
    }
  }
}
