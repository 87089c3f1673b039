package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.LongString;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Publishes and reads text messages with RabbitMQ's Java client. */
final class Messages {
  private Messages() {}

  static BasicProperties.Builder properties() {
    return new BasicProperties.Builder();
  }

  static BasicProperties headers(Map<String, Object> headers) {
    return properties().headers(headers).build();
  }

  /** Publishes persistent messages to a queue, each once the previous one is confirmed. */
  static void publish(Channel channel, String queue, String... bodies) throws Exception {
    for (String body : bodies) {
      publish(channel, "", queue, properties().deliveryMode(2).build(), body);
    }
  }

  /** Publishes a message and waits until it is confirmed. */
  static void publish(
      Channel channel, String exchange, String key, BasicProperties properties, String body)
      throws Exception {
    channel.confirmSelect();
    channel.basicPublish(exchange, key, properties, bytes(body));
    assertTrue(channel.waitForConfirms(AmqpNode.TIMEOUT_MS), "The server rejected " + body);
  }

  /** Removes the ready messages of a queue, and returns their bodies. */
  static List<String> drain(Channel channel, String queue) throws IOException {
    List<String> bodies = new ArrayList<>();
    for (GetResponse next; (next = channel.basicGet(queue, true)) != null; ) {
      bodies.add(text(next.getBody()));
    }
    return bodies;
  }

  /** Waits for a queue's next message, and leaves it unacknowledged. */
  static GetResponse take(Channel channel, String queue) {
    GetResponse[] response = new GetResponse[1];
    Await.until(
        "a message in " + queue,
        Duration.ofSeconds(30),
        () -> (response[0] = channel.basicGet(queue, false)) != null);
    return response[0];
  }

  static int ready(Channel channel, String queue) throws IOException {
    return channel.queueDeclarePassive(queue).getMessageCount();
  }

  static void awaitReady(Channel channel, String queue, int count) {
    Await.until(
        count + " ready messages in " + queue,
        Duration.ofSeconds(30),
        () -> ready(channel, queue) == count);
  }

  /** Returns a header as {@link #plain} does, or null. */
  static @Nullable Object header(BasicProperties properties, String name) {
    return properties.getHeaders() == null ? null : plain(properties.getHeaders().get(name));
  }

  /** Returns a field value with strings for the client's long strings, and with sorted tables. */
  static @Nullable Object plain(@Nullable Object value) {
    if (value instanceof Map<?, ?> table) {
      Map<String, @Nullable Object> sorted = new TreeMap<>();
      table.forEach((name, field) -> sorted.put(name.toString(), plain(field)));
      return sorted;
    }
    if (value instanceof List<?> array) {
      return array.stream().map(Messages::plain).toList();
    }
    return value instanceof LongString ? value.toString() : value;
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static String text(byte[] body) {
    return new String(body, UTF_8);
  }
}
