package io.castellan.server.amqp.management;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.server.amqp.message.Message;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Messages as JSON. */
final class MessageJson {
  /** A multiple of three, so that only the last piece of Base64 is padded. */
  private static final int PIECE_BYTES = 24 * 1024;

  private MessageJson() {}

  static Message parse(String exchange, JsonFields body) {
    body.require("routing_key", "properties", "payload", "payload_encoding");
    if (!body.get("payload").isTextual()) {
      throw ApiException.badRequest("payload_not_string");
    }
    byte[] payload =
        switch (body.text("payload_encoding")) {
          case "string" -> body.text("payload").getBytes(UTF_8);
          case "base64" -> DefinitionParser.base64(body.text("payload"));
          default ->
              throw ApiException.badRequest(
                  List.of("unsupported_encoding", body.text("payload_encoding")));
        };
    JsonFields given = body.object("properties");
    Function<String, @Nullable String> text =
        name -> given.has(name) ? JsonFields.shortString(name, given.get(name).asText()) : null;
    BasicProperties properties =
        new BasicProperties(
            text.apply("content_type"),
            text.apply("content_encoding"),
            given.has("headers") ? given.table("headers") : null,
            octet(given, "delivery_mode"),
            octet(given, "priority"),
            text.apply("correlation_id"),
            text.apply("reply_to"),
            text.apply("expiration"),
            text.apply("message_id"),
            given.has("timestamp") ? given.number("timestamp", 0) : null,
            text.apply("type"),
            text.apply("user_id"),
            text.apply("app_id"),
            text.apply("cluster_id"));
    return Message.of(exchange, body.name("routing_key"), properties, payload);
  }

  private static @Nullable Integer octet(JsonFields properties, String name) {
    long value = properties.number(name, 0);
    if (value < 0 || value > 255) {
      throw ApiException.badRequest(name + " should be from 0 to 255");
    }
    return properties.has(name) ? (int) value : null;
  }

  /**
   * Renders a message, with at most so many bytes of its body, as text if they are UTF-8 and that
   * is wanted.
   */
  static StreamedJson render(
      Message message, long remaining, long truncate, boolean asText, ObjectNode moreFields) {
    byte[] payload =
        truncate < message.body().length
            ? Arrays.copyOf(message.body(), (int) truncate)
            : message.body();
    boolean text = asText && ByteBufUtil.isText(Unpooled.wrappedBuffer(payload), UTF_8);
    ObjectNode json =
        ManagementJson.object(
            "payload_bytes",
            message.body().length,
            "exchange",
            message.exchange(),
            "routing_key",
            message.routingKey(),
            "message_count",
            remaining);
    ManagementJson.add(
            json,
            "properties",
            properties(message.parseProperties()),
            "payload_encoding",
            text ? "string" : "base64")
        .setAll(moreFields);
    var pieces =
        IntStream.rangeClosed(0, payload.length / PIECE_BYTES)
            .mapToObj(i -> piece(payload, i * PIECE_BYTES, text));
    return new StreamedJson().open(json).string("payload", pieces.iterator()).close();
  }

  private static byte[] piece(byte[] payload, int from, boolean text) {
    int to = Math.min(payload.length, from + PIECE_BYTES);
    if (!text) {
      return Base64.getEncoder().encode(Arrays.copyOfRange(payload, from, to));
    }
    int start = characterStart(payload, from);
    return JsonStringEncoder.getInstance()
        .quoteAsUTF8(new String(payload, start, characterStart(payload, to) - start, UTF_8));
  }

  private static int characterStart(byte[] utf8, int position) {
    return position < utf8.length && (utf8[position] & 0xC0) == 0x80
        ? characterStart(utf8, position - 1)
        : position;
  }

  /** RabbitMQ writes no properties as an empty array. */
  private static JsonNode properties(BasicProperties p) {
    ObjectNode json =
        ManagementJson.object(
            "content_type",
            p.contentType(),
            "content_encoding",
            p.contentEncoding(),
            "headers",
            p.headers(),
            "delivery_mode",
            p.deliveryMode(),
            "priority",
            p.priority());
    ManagementJson.add(
        json,
        "correlation_id",
        p.correlationId(),
        "reply_to",
        p.replyTo(),
        "expiration",
        p.expiration(),
        "message_id",
        p.messageId(),
        "timestamp",
        p.timestamp());
    ManagementJson.add(
            json,
            "type",
            p.type(),
            "user_id",
            p.userId(),
            "app_id",
            p.appId(),
            "cluster_id",
            p.clusterId())
        .removeNulls();
    return json.isEmpty() ? ManagementJson.of(List.of()) : json;
  }
}
