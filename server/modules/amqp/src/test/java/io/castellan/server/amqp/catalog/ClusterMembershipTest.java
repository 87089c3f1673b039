package io.castellan.server.amqp.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.server.amqp.AmqpServer;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterMembershipTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeThatWasGivenUpClosesItsConnectionsAndJoinsAgain(
      boolean forgotten, @TempDir Path directory) throws Exception {
    try (MemoryCluster cluster = new MemoryCluster(directory)) {
      AmqpBroker decider = cluster.start(0, Map.of()).broker();
      AmqpBroker silent = cluster.start(1, Map.of()).broker();
      Connection owner = cluster.connect(1);
      owner.createChannel().queueDeclare("own", false, true, false, null);
      owner.createChannel().queueDeclare("durable", true, false, false, null);

      decider
          .catalog()
          .submit(
              forgotten ? new Change.Delete(silent.self().key()) : new Change.Down(silent.self()))
          .get();

      Await.strictly("the connection to close", () -> !owner.isOpen());
      assertEquals(
          320, ((AMQP.Connection.Close) owner.getCloseReason().getReason()).getReplyCode());
      Await.strictly("the node to join again", silent.membership()::isMember);
      assertNull(silent.definitions().queue("/", "own"));
      try (Connection again = cluster.connect(1);
          Connection other = cluster.connect(0)) {
        Channel channel = again.createChannel();
        channel.queueDeclarePassive("durable");
        channel.queueDeclare("own", false, true, false, null);
        other.createChannel().basicPublish("", "own", null, new byte[1]);
        Await.strictly("the message", () -> channel.messageCount("own") == 1);
      }
    }
  }

  @Test
  @Tag("slow")
  void aMemberThatIsDownStillCountsAfterAnotherIsForgotten(@TempDir Path directory)
      throws Exception {
    try (MemoryCluster cluster = new MemoryCluster(directory)) {
      for (int node = 0; node < 5; node++) {
        cluster.start(node, Map.of());
      }
      AmqpBroker broker = cluster.server(0).broker();
      Await.strictly(
          "five replicas",
          () ->
              InternalTopic.DEFINITIONS.view(broker.cluster()).partitions().get(0).isr().size()
                  == 5);
      cluster.stop(3);
      cluster.stop(4);
      broker.membership().forget("node4@localhost", true).get();
      assertEquals(4, broker.members().electorate().size());
    }
  }

  @Test
  @Tag("slow")
  void aLostNodeCanBeForgottenWhileItsBrokerIsStillRegistered(@TempDir Path directory)
      throws Exception {
    try (MemoryCluster cluster = new MemoryCluster(directory)) {
      for (int node = 0; node < 3; node++) {
        cluster.start(node, Map.of());
      }
      cluster.stop(2);
      cluster.stop(1);
      AmqpBroker restarted = cluster.start(1, Map.of()).broker();
      cluster.broker(2);

      var forgotten = restarted.membership().forget("node2@localhost", true);
      cluster.stop(2);
      forgotten.get();

      assertNull(restarted.definitions().member(2));
    }
  }

  @Test
  void onlyAReassignmentDrainsABroker(@TempDir Path directory) {
    try (MemoryCluster cluster = new MemoryCluster(directory)) {
      DrainWatcher watcher = new DrainWatcher(cluster.broker(0), new Definitions());
      Map<Integer, Set<String>> used = Map.of(0, Set.of("a"), 1, Set.of("b"));
      Map<Integer, Set<String>> deleted = Map.of(1, Set.of("b"));
      Map<Integer, Set<String>> moved = Map.of(1, Set.of("a", "b"));
      List<Boolean> drained = new ArrayList<>();
      for (var topics : List.of(deleted, used, deleted, used, moved, moved, used)) {
        cluster.setKafkaTopics(topics);
        watcher.scan();
        drained.add(watcher.isDrained());
        assertEquals(watcher.isDrained(), cluster.broker(0).isEmptied());
      }
      assertEquals(List.of(false, false, false, false, true, true, false), drained);

      cluster.setKafkaTopics(moved);
      watcher.scan();
      DrainWatcher restarted = new DrainWatcher(cluster.broker(0), new Definitions());
      restarted.scan();
      assertTrue(restarted.isDrained());
      cluster.broker(0).setEmptied(false).join();
      restarted.scan();
      assertFalse(restarted.isDrained());
    }
  }

  @Test
  void aNodeThatHasStoodStillGetsTimeToFindTheOthers(@TempDir Path directory) throws Exception {
    try (MemoryCluster cluster = new MemoryCluster(directory)) {
      AmqpServer server = cluster.start(0, Map.of());
      cluster.start(1, Map.of());
      cluster.start(2, Map.of());
      server.connections().tick();
      long pausedMs = server.broker().clock().monotonicMs();
      cluster.skip(4000);
      cluster.stop(1);
      cluster.stop(2);
      Await.strictly(
          "clients to be sent away",
          () -> {
            cluster.skip(500);
            server.connections().tick();
            return server.connections().isIsolated();
          });
      assertTrue(server.broker().clock().monotonicMs() - pausedMs >= 15_000);
    }
  }
}
