package io.castellan.server.amqp;

import static io.castellan.server.amqp.StreamClients.FIRST;
import static io.castellan.server.amqp.StreamClients.STREAM;
import static io.castellan.server.amqp.StreamClients.consume;
import static io.castellan.server.amqp.StreamClients.numbers;
import static io.castellan.server.amqp.StreamClients.publish;
import static io.castellan.server.amqp.StreamClients.take;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.logs.LogCluster;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Streams and feeds while nodes join, restart and crash. */
@Tag("slow")
@Timeout(180)
class StreamFailoverTest {
  @Test
  void aStreamGrowsAndOutlivesItsLeaderAndAFeedResumes(@TempDir Path root) throws Exception {
    Map<String, String> brokerKeys =
        Map.of("replica.fetch.backoff.ms", "50", "zookeeper.session.timeout.ms", "6000");
    try (AmqpTestCluster cluster = new AmqpTestCluster(root, 1, Map.of(), brokerKeys)) {
      try (Connection connection = cluster.connect(0)) {
        Channel channel = connection.createChannel();
        channel.queueDeclare("events", true, false, false, STREAM);
        channel.queueDeclare(
            "work",
            true,
            false,
            false,
            Map.of("x-queue-type", "quorum", "x-kafka-topic", "events"));
        publish(channel, "events", numbers(0, 100));
        Await.strictly("the feed", () -> channel.messageCount("work") == 100);
      }
      cluster.stopApp(0);
      cluster.start(0);
      try (Connection connection = cluster.connect(0)) {
        Channel channel = connection.createChannel();
        publish(channel, "events", numbers(100, 200));
        // A clean stop repeats nothing.
        assertEquals(numbers(0, 200), take(consume(channel, "work", Map.of()), 200));
      }
      // The new nodes take the queue over, and would repeat the records after the saved offsets.
      expectPosition(cluster.server(0).broker(), 200, 200);

      cluster.start(1);
      cluster.start(2);
      LogCluster logs = cluster.broker(1).logCluster();
      for (String topic : List.of("events", "__amqp_quorum", "__amqp_definitions")) {
        Await.strictly(
            "three replicas of " + topic,
            () -> logs.partitions(topic).stream().allMatch(state -> state.isr().size() == 3));
      }
      var metadata = cluster.broker(1).lifecycle().metadataCache();
      Await.strictly(
          "a majority",
          () -> "2".equals(metadata.image().topicConfig("events").get("min.insync.replicas")));
      int leader = logs.partitions("events").get(0).leader();

      try (Connection connection = cluster.connect((leader + 1) % 3)) {
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        BlockingQueue<Delivery> stream = consume(connection.createChannel(), "events", FIRST);
        publish(channel, "events", numbers(200, 210));
        for (int node = 0; node < 3; node++) {
          expectPosition(cluster.server(node).broker(), 210, 200);
        }
        BlockingQueue<Delivery> work = consume(connection.createChannel(), "work", Map.of());
        publish(channel, "events", numbers(210, 3000));
        cluster.crash(leader);
        publish(channel, "events", numbers(3000, 4000));
        channel.waitForConfirmsOrDie();

        assertEquals(numbers(0, 4000), take(stream, 4000));
        assertEquals(4000, channel.messageCount("events"));
        Set<String> missing = new HashSet<>(numbers(200, 4000));
        while (!missing.isEmpty()) {
          missing.remove(take(work, 1).get(0));
        }

        // The node that is down blocks the deletion of the topic, but not a new stream.
        channel.queueDelete("work");
        channel.queueDelete("events");
        assertEquals(
            0, channel.queueDeclare("events", true, false, false, STREAM).getMessageCount());
        publish(channel, "events", List.of("new"));
        assertEquals(List.of("new"), take(consume(channel, "events", FIRST), 1));
      }
    }
  }

  /** Waits until the feed has saved an offset, and checks the position that a backup would get. */
  private static void expectPosition(AmqpBroker broker, long fed, long unfinished)
      throws Exception {
    var queue = requireNonNull(broker.definitions().queue("/", "work"));
    Await.strictly(
        "the feed's offsets",
        () ->
            requireNonNull(broker.definitions().topicLink(queue.id()))
                .offsets()
                .equals(List.of(fed)));
    assertEquals(
        List.of(unfinished), broker.call(worker -> broker.bridge().position(worker, queue)).get());
  }
}
