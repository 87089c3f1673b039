package io.castellan.server.amqp;

import static io.castellan.server.amqp.AmqpServerTest.consume;
import static io.castellan.server.amqp.AmqpServerTest.number;
import static io.castellan.server.amqp.AmqpServerTest.numbered;
import static io.castellan.server.amqp.AmqpServerTest.take;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.catalog.InternalTopic;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients of one node do not notice when their queues move between the others. */
@Tag("slow")
class AmqpFailoverTest {
  private static final int ROUND = 300;

  @TempDir Path directory;

  @Test
  void queuesMoveWithoutLossOrDuplicates() throws Exception {
    try (AmqpTestCluster cluster = new AmqpTestCluster(directory, 1, Map.of())) {
      assertUnnoticed(
          cluster,
          () -> {
            cluster.start(1);
            cluster.start(2);
            awaitSpread(cluster);
            assertTransientQueuesWorkAcrossNodes(cluster);
          },
          () -> cluster.stop(1),
          () -> {
            cluster.start(1);
            awaitSpread(cluster);
          },
          () -> cluster.stopApp(2),
          () -> {
            cluster.start(2);
            awaitSpread(cluster);
            cluster.crash(1);
          });
      Await.strictly(
          "node 1 to be missed", () -> !cluster.server(0).broker().members().isRunning(1));
      cluster.server(0).broker().membership().forget("node1@localhost", true).get();
      assertEquals(2, cluster.server(2).broker().members().all().size());
    }
  }

  /** No leader drops a follower for its lag, so only a handover lets a round complete. */
  @Test
  @RealTimers
  void queuesLeaveAFullOrStalledDisk() throws Exception {
    Map<String, String> keys =
        Map.of("replica.lag.time.max.ms", "600000", "castellan.log.dir.stall.timeout.ms", "3000");
    try (AmqpTestCluster cluster = new AmqpTestCluster(directory, 2, Map.of(), keys)) {
      FaultyDisk disk = cluster.startOnFaultyDisk(2);
      var writes = SimulatedFileOperation.of(SimulatedFileOperation.Kind.WRITE);
      AutoCloseable repair =
          () -> {
            disk.heal();
            awaitSpread(cluster);
          };
      awaitSpread(cluster);
      assertUnnoticed(
          cluster,
          () -> disk.failWhen(writes, FaultyDisk.NO_SPACE),
          repair,
          () -> disk.hangWhen(writes),
          repair);
    }
  }

  private static void assertUnnoticed(AmqpTestCluster cluster, AutoCloseable... changes)
      throws Exception {
    try (Connection connection = cluster.connect(0)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      channel.basicQos(20);
      Map<String, BlockingQueue<Delivery>> queues = new LinkedHashMap<>();
      for (int i = 0; i < 6; i++) {
        channel.queueDeclare(
            "q" + i, true, false, false, Map.of("x-queue-type", i < 3 ? "classic" : "quorum"));
        channel.queueBind("q" + i, "amq.fanout", "");
        queues.put("q" + i, consume(channel, "q" + i, false));
      }
      int next = 0;
      for (AutoCloseable change : changes) {
        // The consumers hold messages during the change, and half of the round is published after
        // it.
        int first = next;
        for (int i = 0; i < ROUND; i++) {
          if (i == ROUND / 2) {
            change.close();
          }
          channel.basicPublish(
              "amq.fanout", "", MessageProperties.PERSISTENT_BASIC, numbered(next++, 100));
        }
        for (var queue : queues.entrySet()) {
          for (int expected = first; expected < next; expected++) {
            Delivery delivery = take(queue.getValue());
            assertEquals(expected, number(delivery.getBody()), queue.getKey());
            channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
          }
        }
        channel.waitForConfirmsOrDie(60_000);
      }
      for (String queue : queues.keySet()) {
        assertEquals(0, channel.messageCount(queue));
      }
    }
  }

  private static void awaitSpread(AmqpTestCluster cluster) throws Exception {
    LogCluster logs = cluster.broker(0).logCluster();
    for (InternalTopic topic : InternalTopic.values()) {
      Await.strictly(
          "three replicas and balanced leaders of " + topic,
          () -> {
            List<LogCluster.Placement> partitions = logs.partitions(topic.topic());
            return IntStream.range(0, partitions.size())
                .allMatch(i ->
                    partitions.get(i).isr().size() == 3 && partitions.get(i).leader() == i % 3);
          });
    }
  }

  private static void assertTransientQueuesWorkAcrossNodes(AmqpTestCluster cluster)
      throws Exception {
    try (Connection first = cluster.connect(0);
        Connection other = cluster.connect(2)) {
      Channel requester = first.createChannel();
      Channel responder = other.createChannel();
      String requests = responder.queueDeclare().getQueue();
      BlockingQueue<Delivery> received = consume(responder, requests, true);
      BlockingQueue<Delivery> replies = consume(requester, "amq.rabbitmq.reply-to", true);
      requester.basicPublish(
          "",
          requests,
          new AMQP.BasicProperties.Builder().replyTo("amq.rabbitmq.reply-to").build(),
          numbered(1, 4));
      responder.basicPublish("", take(received).getProperties().getReplyTo(), null, numbered(2, 4));
      assertEquals(2, number(take(replies).getBody()));
    }
  }
}
