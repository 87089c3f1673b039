package io.castellan.server.stomp;

import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.SizeLimit;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.message.Message;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Maps between STOMP's headers and AMQP's properties, as RabbitMQ does. */
final class StompMessages {
  /** The headers of a SEND that do not become AMQP headers. */
  private static final Set<String> MAPPED =
      Set.of(
          "destination",
          "content-length",
          "content-type",
          "content-encoding",
          "persistent",
          "priority",
          "correlation-id",
          "reply-to",
          "expiration",
          "amqp-message-id",
          "timestamp",
          "type",
          "user-id",
          "app-id");

  /** The headers that a publisher cannot set even where the server leaves them out. */
  private static final Set<String> RESERVED = Set.of("content-length", "subscription", "user-id");

  /** The {@code frame_max} of most AMQP clients. AMQP cannot split the properties over frames. */
  private static final int USUAL_FRAME_MAX = 128 * 1024;

  /** Room for the headers that the server adds, such as {@code x-death}. */
  private static final int SERVER_HEADER_BYTES = 4096;

  private StompMessages() {}

  /** Converts a SEND. Throws if an AMQP consumer could not receive the message. */
  static Message fromFrame(
      StompFrame frame,
      StompDestination destination,
      @Nullable String replyTo,
      ClientChannel channel) {
    Map<String, FieldValue> headers = new LinkedHashMap<>();
    frame
        .headers()
        .forEach((name, value) -> {
          if (!MAPPED.contains(name)) {
            headers.put(StompException.checkShort("A header's name", name), FieldValue.of(value));
          }
        });
    Long priority = frame.number("priority", 0, 255);
    BasicProperties properties =
        new BasicProperties(
            property(frame, "content-type"),
            property(frame, "content-encoding"),
            FieldTable.of(headers),
            frame.flag("persistent", false) ? 2 : null,
            priority == null ? null : priority.intValue(),
            property(frame, "correlation-id"),
            replyTo == null ? null : StompException.checkShort("'reply-to'", replyTo),
            property(frame, "expiration"),
            property(frame, "amqp-message-id"),
            frame.number("timestamp"),
            property(frame, "type"),
            property(frame, "user-id"),
            property(frame, "app-id"),
            null);
    channel.checkUserId(properties.userId());
    Message message =
        Message.of(destination.exchange(), destination.key(), properties, frame.body());
    checkSize(message, channel.client.broker);
    return message;
  }

  private static @Nullable String property(StompFrame frame, String name) {
    String value = frame.header(name);
    return value == null ? null : StompException.checkShort("'" + name + "'", value);
  }

  private static void checkSize(Message message, AmqpBroker broker) {
    int frameMax = broker.config().frameMax();
    int room =
        (frameMax == 0 ? USUAL_FRAME_MAX : Math.min(frameMax, USUAL_FRAME_MAX))
            - SERVER_HEADER_BYTES;
    SizeLimit limit = broker.sizeLimit();
    if (message.properties().length > room) {
      throw StompException.fatal(
          "Frame too large",
          "The headers are larger than the " + room + " bytes that fit an AMQP frame\n");
    } else if (message.body().length > limit.bytes()) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          "message size %s is larger than configured max size %s%s"
              .formatted(message.body().length, limit.bytes(), limit.note()));
    }
  }

  /** Adds a message's properties and headers to a MESSAGE, whose own headers take precedence. */
  static StompFrame addProperties(StompFrame frame, Message message) {
    BasicProperties properties = message.parseProperties();
    String replyTo = properties.replyTo();
    frame
        .with("content-type", properties.contentType())
        .with("content-encoding", properties.contentEncoding())
        .with(
            "persistent",
            Objects.equals(properties.deliveryMode(), 2) ? "true" : properties.deliveryMode())
        .with("priority", properties.priority())
        .with("correlation-id", properties.correlationId())
        .with("reply-to", replyTo == null ? null : StompDestination.formatReply(replyTo))
        .with("expiration", properties.expiration())
        .with("amqp-message-id", properties.messageId())
        .with("timestamp", properties.timestamp())
        .with("type", properties.type())
        .with("user-id", properties.userId())
        .with("app-id", properties.appId());
    requireNonNullElse(properties.headers(), FieldTable.EMPTY)
        .entries()
        .forEach((name, value) -> {
          boolean isText = value.asString() != null || value.asLong() != null;
          if (isText && !name.isEmpty() && !RESERVED.contains(name)) {
            frame.with(name, value.value());
          }
        });
    return frame;
  }
}
