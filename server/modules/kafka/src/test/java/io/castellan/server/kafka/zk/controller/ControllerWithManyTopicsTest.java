package io.castellan.server.kafka.zk.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.zk.protocol.KeeperError;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the controller with enough topics that it delays its listings of the topic znodes. */
final class ControllerWithManyTopicsTest extends BrokerMembershipTestBase {
  private static final int TOPICS = 1100;
  private static final String ASSIGNMENT = "{\"version\":1,\"partitions\":{\"0\":[3]}}";

  @Test
  void controllerDetectsEveryTopicCreationAndDeletion() throws Exception {
    ZkBrokerLifecycle broker = joinedBroker("");
    SortedMap<Integer, List<Integer>> replicas = new TreeMap<>(Map.of(0, List.of(BROKER)));
    for (int i = 0; i < TOPICS; i++) {
      broker.store().topics().createTopic("t" + i, replicas, Map.of(), error -> {});
      if (i % 100 == 99) {
        int created = i + 1;
        awaitImage(broker, image -> image.topics().size() == created);
      }
    }

    for (int round = 0; round < 5; round++) {
      String external = "external-" + round;
      put("/brokers/topics/" + external, ASSIGNMENT);
      awaitImage(broker, image -> leads(image, external, 0));

      String shortLived = "short-lived-" + round;
      put("/brokers/topics/" + shortLived, ASSIGNMENT);
      put("/admin/delete_topics/" + shortLived, null);
      awaitExistsResult("/brokers/topics/" + shortLived, KeeperError.NO_NODE);

      String recreated = "t" + round;
      put("/admin/delete_topics/" + recreated, null);
      awaitExistsResult("/admin/delete_topics/" + recreated, KeeperError.NO_NODE);
      put("/brokers/topics/" + recreated, ASSIGNMENT);
      awaitImage(broker, image -> leads(image, recreated, 0));

      String created = "created-" + round;
      assertEquals(ErrorCode.NONE, createTopic(broker, created, replicas));
      awaitImage(broker, image -> leads(image, created, 0));
    }
  }
}
