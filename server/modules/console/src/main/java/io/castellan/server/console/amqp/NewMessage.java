package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.client.ManagementClient;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A message to publish. */
public record NewMessage(
    String vhost,
    @OpenApiDescription("amq.default for the default exchange") String exchange,
    @Nullable String routingKey,
    @Nullable String body,
    @OpenApiDescription("Whether the body is given in Base64") boolean base64,
    @OpenApiDescription("True by default") @Nullable Boolean persistent,
    @OpenApiDescription("Such as content_type or priority") Map<String, String> properties,
    Map<String, String> headers) {

  private static final List<String> TEXT_PROPERTIES =
      List.of(
          "content_type",
          "content_encoding",
          "correlation_id",
          "reply_to",
          "expiration",
          "message_id",
          "type",
          "user_id",
          "app_id");

  /** The values that the form starts with. */
  public record Form(String vhost, String name, @Nullable String routingKey) {}

  AmqpName target() {
    return new AmqpName(vhost, exchange);
  }

  /** Returns the page of the queue that got the message, if that is known, or else the form. */
  String nextUrl() {
    return exchange.equals(AmqpName.DEFAULT_EXCHANGE) && routingKey != null
        ? new AmqpName(vhost, routingKey).url("/amqp/queues/messages")
        : UrlBuilder.withParameter(
            target().url("/amqp/exchanges/publish"), "routingKey", routingKey);
  }

  String publish(ManagementClient api) {
    Map<String, Object> message =
        Map.of(
            "routing_key", Objects.requireNonNullElse(routingKey, ""),
            "payload", payload(),
            "payload_encoding", base64 ? "base64" : "string",
            "properties", typedProperties());
    if (!api.post(path("exchanges", vhost, exchange, "publish"), message).isTrue("routed")) {
      throw OperationException.conflict(
          "The message was dropped, because no queue is bound for it.");
    }
    return "Published the message.";
  }

  private String payload() {
    String text = Objects.requireNonNullElse(body, "");
    try {
      return base64
          ? Base64.getEncoder()
              .encodeToString(Base64.getDecoder().decode(text.replaceAll("\\s", "")))
          : text;
    } catch (IllegalArgumentException e) {
      throw OperationException.badRequest("The body is not valid Base64.");
    }
  }

  /** Checks the names, because RabbitMQ would ignore a misspelled one. */
  private Map<String, Object> typedProperties() {
    Map<String, Object> typed = new LinkedHashMap<>();
    typed.put("delivery_mode", Objects.requireNonNullElse(persistent, true) ? 2 : 1);
    if (!headers.isEmpty()) {
      typed.put("headers", FieldTables.parse(headers));
    }
    properties.forEach((name, text) ->
        typed.put(
            name,
            switch (name) {
              case "priority" -> wholeNumber(name, text, 255);
              case "timestamp" -> wholeNumber(name, text, Long.MAX_VALUE);
              default -> textProperty(name, text);
            }));
    return typed;
  }

  private static long wholeNumber(String name, String text, long max) {
    if (!text.matches("\\d{1,18}") || Long.parseLong(text) > max) {
      throw OperationException.badRequest(name + " must be a whole number from 0 to " + max + ".");
    }
    return Long.parseLong(text);
  }

  private static String textProperty(String name, String text) {
    if (!TEXT_PROPERTIES.contains(name)) {
      throw OperationException.badRequest(
          name
              + " is not a message property. Use priority, timestamp, "
              + String.join(", ", TEXT_PROPERTIES)
              + ".");
    }
    return text;
  }
}
