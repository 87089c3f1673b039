package io.castellan.compat.amqp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Fills an AMQP server with what must survive an upgrade, and checks it. */
public final class AmqpContents {
  private static final String LARGE = "x".repeat(600_000);

  /** Enough of each type to reach all its partitions. */
  private static final int BACKLOG_QUEUES = 12;

  private static final String DEFINITIONS =
      """
      {"vhosts": [{"name": "v"}],
       "users": [{"name": "u", "password": "p", "tags": ["management"]}],
       "permissions": [{"user": "u", "vhost": "v", "configure": "", "write": "a", "read": "b"}],
       "topic_permissions": [
         {"user": "u", "vhost": "v", "exchange": "amq.topic", "write": "a", "read": "b"}],
       "global_parameters": [{"name": "g", "value": [1]}],
       "parameters": [
         {"vhost": "v", "component": "vhost-limits", "name": "limits", "value": {"max-queues": 9}}],
       "policies": [{"vhost": "v", "name": "p", "pattern": "q", "definition": {"max-length": 5}}]}
      """;

  private AmqpContents() {}

  public static void importDefinitions(AmqpNode node) throws IOException {
    assertEquals(2, node.http("POST", "definitions", DEFINITIONS).status() / 100);
  }

  /** Leaves a stream, and queues with a message in each state. */
  public static void write(AmqpNode node, String prefix) throws Exception {
    try (Connection connection = node.factory().newConnection()) {
      Channel channel = connection.createChannel();
      channel.exchangeDeclare(prefix, "direct", true);
      channel.queueDeclare(prefix, true, false, false, Map.of("x-queue-type", "stream"));
      Messages.publish(channel, prefix, "streamed");
      for (QueueType type : QueueType.values()) {
        String queue = type.declare(channel, prefix + type);
        Messages.publish(channel, queue, "deleted");
        channel.queueDelete(queue);
        type.declare(channel, queue, Map.of("x-dead-letter-exchange", prefix));
        channel.queueBind(type.declare(channel, queue + "-dead"), prefix, queue);
        Messages.publish(channel, queue, "acked", "rejected", "unacked");
        channel.basicAck(Messages.take(channel, queue).getEnvelope().getDeliveryTag(), false);
        channel.basicReject(Messages.take(channel, queue).getEnvelope().getDeliveryTag(), false);
        Messages.awaitReady(channel, queue + "-dead", 1);
        Messages.take(channel, queue);
        Messages.publish(channel, queue, LARGE);
      }
    }
  }

  /**
   * Makes the log of the definitions and that of each partition long enough for a snapshot, and
   * adds a tail after the wait.
   */
  public static void writeBacklog(AmqpNode node, Runnable awaitSnapshots) throws Exception {
    for (String letter : List.of("a", "b", "c")) {
      node.put("global-parameters/history", "{'value':'" + letter + LARGE + "'}");
    }
    node.delete("global-parameters/history");
    try (Connection connection = node.factory().newConnection()) {
      Channel channel = connection.createChannel();
      for (QueueType type : QueueType.values()) {
        for (int i = 0; i < BACKLOG_QUEUES; i++) {
          channel.queueBind(type.declare(channel, "backlog" + type + i), "amq.fanout", "");
        }
      }
      fanOut(channel, LARGE + LARGE);
      awaitSnapshots.run();
      fanOut(channel, "tail");
    }
  }

  private static void fanOut(Channel channel, String body) throws Exception {
    channel.confirmSelect();
    channel.basicPublish(
        "amq.fanout", "", MessageProperties.PERSISTENT_BASIC, Messages.bytes(body));
    channel.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);
  }

  /** Takes the messages that {@link #writeBacklog} has left. */
  public static void readBacklog(AmqpNode node) throws Exception {
    List<String> expected = List.of(LARGE + LARGE, "tail");
    try (Connection connection = node.factory().newConnection()) {
      Channel channel = connection.createChannel();
      for (QueueType type : QueueType.values()) {
        for (int i = 0; i < BACKLOG_QUEUES; i++) {
          String queue = "backlog" + type + i;
          Messages.awaitReady(channel, queue, 2);
          assertTrue(expected.equals(Messages.drain(channel, queue)), queue);
        }
      }
    }
  }

  /** Takes the messages that {@link #write} has left. */
  public static void read(AmqpNode node, String prefix) throws Exception {
    try (Connection connection = node.factory().newConnection()) {
      Channel channel = connection.createChannel();
      for (QueueType type : QueueType.values()) {
        Messages.awaitReady(channel, prefix + type, 2);
        GetResponse first = channel.basicGet(prefix + type, true);
        assertEquals("unacked", Messages.text(first.getBody()));
        assertTrue(first.getEnvelope().isRedeliver());
        assertTrue(List.of(LARGE).equals(Messages.drain(channel, prefix + type)));
        assertEquals(List.of("rejected"), Messages.drain(channel, prefix + type + "-dead"));
      }
      channel.basicQos(1);
      assertEquals(
          List.of("streamed"),
          Inbox.consume(channel, prefix, false, Map.of("x-stream-offset", "first")).next(1));
    }
  }

  /** Exports the definitions, without the version of the server that exports them. */
  public static String definitions(AmqpNode node) throws Exception {
    AmqpNode.Response response = node.http("GET", "definitions", "");
    assertEquals(200, response.status());
    return String.valueOf(response.body()).replaceFirst("\"product_version\":\"[^\"]*\"", "");
  }
}
