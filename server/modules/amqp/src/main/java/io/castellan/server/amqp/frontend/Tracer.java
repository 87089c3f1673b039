package io.castellan.server.amqp.frontend;

import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient;
import io.castellan.server.amqp.routing.ExchangeRouter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The firehose: copies what is published and delivered in a traced vhost to its trace exchange. */
final class Tracer {
  private Tracer() {}

  static void published(ClientChannel channel, Message message, List<Queue> queues) {
    if (channel.client.broker.isTracing(channel.access.vhost())) {
      List<FieldValue> names = queues.stream().map(queue -> FieldValue.of(queue.name())).toList();
      trace(
          channel, "publish." + message.exchange(), message, "routed_queues", FieldValue.of(names));
    }
  }

  static void delivered(ClientChannel channel, Queue queue, QueueClient.Delivery delivery) {
    if (channel.client.broker.isTracing(channel.access.vhost())) {
      trace(
          channel,
          "deliver." + queue.name(),
          delivery.message(),
          "redelivered",
          new FieldValue('I', delivery.redelivered() ? 1L : 0L));
    }
  }

  private static void trace(
      ClientChannel channel, String key, Message message, String extra, FieldValue value) {
    ClientSocket connection = channel.client;
    ExchangeRouter.Table table =
        connection.broker.router().table(channel.access.vhost(), Exchange.TRACE);
    if (table == null
        || message.exchange().equals(Exchange.TRACE)
        || ShortString.length(key) > 255) {
      return;
    }
    List<FieldValue> keys =
        Stream.concat(Stream.of(message.routingKey()), message.otherKeys().stream())
            .map(FieldValue::of)
            .toList();
    FieldTable headers =
        FieldTable.of(
            Map.of(
                "exchange_name",
                FieldValue.of(message.exchange()),
                "routing_keys",
                FieldValue.of(keys),
                "properties",
                FieldValue.of(table(message.parseProperties())),
                "node",
                FieldValue.of(connection.broker.self().name()),
                "vhost",
                FieldValue.of(channel.access.vhost()),
                "connection",
                FieldValue.of(connection.name()),
                "channel",
                new FieldValue('I', (long) channel.number),
                "user",
                FieldValue.of(connection.user()),
                extra,
                value));
    Message trace =
        Message.of(
            Exchange.TRACE,
            key,
            BasicProperties.EMPTY.withHeaders(headers.sorted()),
            message.body());
    // No confirm waits for a trace, so it is counted to slow down the connection that causes it.
    connection.input.countInFlight(trace.size());
    Confirm confirm = new Confirm(ok -> connection.input.countInFlight(-trace.size()));
    List<Queue> queues = connection.broker.router().route(table, trace);
    queues.removeIf(queue -> !connection.broker.bridge().acceptsForwarded(queue));
    connection.worker.enqueue(queues, trace, confirm);
    confirm.done(true);
  }

  private static FieldTable table(BasicProperties properties) {
    Map<String, @Nullable Object> all = new TreeMap<>();
    all.put("content_type", properties.contentType());
    all.put("content_encoding", properties.contentEncoding());
    all.put("headers", properties.headers());
    all.put("delivery_mode", properties.deliveryMode());
    all.put("priority", properties.priority());
    all.put("correlation_id", properties.correlationId());
    all.put("reply_to", properties.replyTo());
    all.put("expiration", properties.expiration());
    all.put("message_id", properties.messageId());
    all.put("timestamp", properties.timestamp());
    all.put("type", properties.type());
    all.put("user_id", properties.userId());
    all.put("app_id", properties.appId());
    Map<String, FieldValue> fields = new LinkedHashMap<>();
    all.forEach((name, value) -> {
      if (value != null) {
        fields.put(
            name,
            value instanceof FieldTable table
                ? FieldValue.of(table)
                : value instanceof Number number
                    ? FieldValue.of(number.longValue())
                    : FieldValue.of(value.toString()));
      }
    });
    return FieldTable.of(fields);
  }
}
