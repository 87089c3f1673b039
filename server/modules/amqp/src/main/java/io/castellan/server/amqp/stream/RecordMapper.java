package io.castellan.server.amqp.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.Origin;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maps messages to records and back, so that a Kafka consumer sees text where there is a choice and
 * an AMQP consumer gets what was published. The mapping is a stored format, and is described in
 * docs/reference/streams.md. Every record maps to a valid message, whoever wrote it.
 */
final class RecordMapper {
  static final String OFFSET = "x-stream-offset";
  static final String PARTITION = "x-kafka-partition";
  static final String LONG_KEY = "x-kafka-key";
  static final String PUBLISH_ID = "x-publish-id";

  private static final String PREFIX = "amqp.";
  private static final String EXCHANGE = "exchange";
  private static final String ROUTING_KEY = "routing-key";
  private static final String ESCAPED = PREFIX + "header.";
  private static final String TYPE = "type.";

  /** The type of a header that has no text form, and is stored as a table with one entry. */
  private static final char ENCODED = 'F';

  /** The properties must fit one frame, of 128 KiB by default, with the offset and partition. */
  private static final int MAX_PROPERTY_BYTES = 131_072 - 80;

  /** The length of MQTT's longest topic. */
  private static final int MAX_ROUTING_KEY_BYTES = 65_535;

  private RecordMapper() {}

  /** Returns the key of a message's record: its MQTT topic, or else its routing key. */
  static byte[] key(Message message) {
    Origin origin = message.origin();
    return bytes(origin == null ? message.routingKey() : origin.topic());
  }

  /** Returns the headers of a message's record. Its value is the body. */
  static List<RecordHeader> headers(Message message) {
    List<RecordHeader> out = new ArrayList<>();
    BasicProperties properties = message.parseProperties();
    FieldTable headers = requireNonNullElse(properties.headers(), FieldTable.EMPTY);
    Origin origin = message.origin();
    if (origin != null && origin.publishId() != 0) {
      headers =
          headers.with(PUBLISH_ID, FieldValue.of(HexFormat.of().toHexDigits(origin.publishId())));
    }
    headers.without(OFFSET).entries().forEach((k, v) -> addHeader(out, k, v));
    if (origin != null || ShortString.length(message.routingKey()) > ShortString.MAX_LENGTH) {
      add(out, ROUTING_KEY, message.routingKey());
    }
    add(out, EXCHANGE, message.exchange());
    add(out, "content-type", properties.contentType());
    add(out, "content-encoding", properties.contentEncoding());
    add(out, "delivery-mode", properties.deliveryMode());
    add(out, "priority", properties.priority());
    add(out, "correlation-id", properties.correlationId());
    add(out, "reply-to", properties.replyTo());
    add(out, "expiration", properties.expiration());
    add(out, "message-id", properties.messageId());
    add(out, "timestamp", properties.timestamp());
    add(out, "type", properties.type());
    add(out, "user-id", properties.userId());
    add(out, "app-id", properties.appId());
    add(out, "cluster-id", properties.clusterId());
    return out;
  }

  private static void add(List<RecordHeader> out, String property, @Nullable Object value) {
    if (value != null) {
      out.add(new RecordHeader(PREFIX + property, bytes(value.toString())));
    }
  }

  private static void addHeader(List<RecordHeader> out, String name, FieldValue value) {
    char type = value.type();
    byte[] bytes;
    if (value.value() == null || value.value() instanceof byte[]) {
      bytes = (byte[]) value.value();
    } else {
      String text = value.value().toString();
      bytes = text.getBytes(UTF_8);
      if (type == 'A' || type == 'F' || !text.equals(new String(bytes, UTF_8))) {
        ByteBuf table = Unpooled.buffer();
        FieldTable.EMPTY.with("", value).write(table);
        bytes = ByteBufUtil.getBytes(table);
        type = ENCODED;
      }
    }
    out.add(new RecordHeader(name.startsWith(PREFIX) ? ESCAPED + name : name, bytes));
    if (type != 'S' && type != 'V') {
      add(out, TYPE + name, type);
    }
  }

  /**
   * Returns the message of a record.
   *
   * @param queue the routing key of a record without a usable key
   * @param partition negative to leave it out
   */
  static Message message(Record record, String queue, int partition) {
    Map<String, byte[]> own = new HashMap<>();
    Map<String, byte @Nullable []> others = new LinkedHashMap<>();
    for (RecordHeader header : record.headers()) {
      String name = header.key();
      if (name.startsWith(ESCAPED)) {
        others.put(name.substring(ESCAPED.length()), header.value());
      } else if (!name.startsWith(PREFIX)) {
        others.put(name, header.value());
      } else if (header.value() != null) {
        own.put(name.substring(PREFIX.length()), header.value());
      }
    }
    byte[] key = record.key() == null ? null : ByteBufUtil.getBytes(record.key());
    String routingKey = text(key);
    if (key != null && routingKey == null) {
      others.put(LONG_KEY, key);
    }
    byte[] routed = own.get(ROUTING_KEY);
    if (routed != null && routed.length <= MAX_ROUTING_KEY_BYTES) {
      routingKey =
          routed.length > ShortString.MAX_LENGTH ? new String(routed, UTF_8) : text(routed);
    }
    Long ttlMs = number(own.get("expiration"), 0, Arguments.MAX_TTL_MS);
    BasicProperties properties = properties(own, record.timestamp(), ttlMs != null);
    Map<String, FieldValue> headers =
        table(others, own, MAX_PROPERTY_BYTES - properties.toBytes().length);
    headers.put(OFFSET, FieldValue.of(record.offset()));
    if (partition >= 0) {
      headers.put(PARTITION, FieldValue.of(partition));
    } else {
      headers.remove(PARTITION); // A shovel may have brought it from another stream.
    }
    return new Message(
        requireNonNullElse(text(own.get(EXCHANGE)), ""),
        requireNonNullElse(routingKey, queue),
        List.of(),
        properties.withHeaders(FieldTable.of(headers)).toBytes(),
        record.value() == null ? new byte[0] : ByteBufUtil.getBytes(record.value()),
        true,
        requireNonNullElse(properties.priority(), -1),
        requireNonNullElse(ttlMs, Message.NO_TTL));
  }

  private static BasicProperties properties(
      Map<String, byte[]> own, long timestampMs, boolean expires) {
    boolean fromAmqp = own.containsKey(EXCHANGE);
    Long timestamp = number(own.get("timestamp"), Long.MIN_VALUE, Long.MAX_VALUE);
    if (timestamp == null && !fromAmqp && timestampMs >= 0) {
      timestamp = timestampMs / 1000;
    }
    Long mode = number(own.get("delivery-mode"), 0, 255);
    Long priority = number(own.get("priority"), 0, 255);
    return new BasicProperties(
        text(own.get("content-type")),
        text(own.get("content-encoding")),
        null,
        // RabbitMQ's streams fill in a missing mode too.
        mode != null ? mode.intValue() : fromAmqp ? 1 : 2,
        priority == null ? null : priority.intValue(),
        text(own.get("correlation-id")),
        text(own.get("reply-to")),
        expires ? text(own.get("expiration")) : null,
        text(own.get("message-id")),
        timestamp,
        text(own.get("type")),
        text(own.get("user-id")),
        text(own.get("app-id")),
        text(own.get("cluster-id")));
  }

  /** Returns the headers that AMQP can carry, and that fit in {@code room} bytes. */
  private static Map<String, FieldValue> table(
      Map<String, byte @Nullable []> headers, Map<String, byte[]> own, int room) {
    Map<String, FieldValue> table = new LinkedHashMap<>();
    for (var header : headers.entrySet()) {
      String name = header.getKey();
      FieldValue value = value(header.getValue(), text(own.get(TYPE + name)));
      int size = FieldTable.EMPTY.with(name, value).encodedSize() - Integer.BYTES;
      // Dead-lettering routes by these two, and expects arrays.
      boolean malformed = (name.equals("CC") || name.equals("BCC")) && value.asList() == null;
      if (size <= room && ShortString.length(name) <= ShortString.MAX_LENGTH && !malformed) {
        table.put(name, value);
        room -= size;
      }
    }
    return table;
  }

  private static FieldValue value(byte @Nullable [] bytes, @Nullable String type) {
    if (bytes == null) {
      return FieldValue.VOID;
    }
    FieldValue typed = type == null || type.length() != 1 ? null : parse(type.charAt(0), bytes);
    if (typed != null) {
      return typed;
    }
    return ByteBufUtil.isText(Unpooled.wrappedBuffer(bytes), UTF_8)
        ? FieldValue.of(new String(bytes, UTF_8))
        : FieldValue.bytes(bytes);
  }

  /** Returns null if the bytes are not of the type, as when a Kafka client has changed them. */
  private static @Nullable FieldValue parse(char type, byte[] bytes) {
    try {
      if (type == 'x') {
        return FieldValue.bytes(bytes);
      } else if (type == ENCODED) {
        return FieldTable.read(Unpooled.wrappedBuffer(bytes)).get("");
      }
      String text = requireNonNullElse(text(bytes), "");
      return switch (type) {
        case 't' -> text.matches("true|false") ? FieldValue.of(text.equals("true")) : null;
        case 'f' -> new FieldValue(type, Float.valueOf(text));
        case 'd' -> new FieldValue(type, Double.valueOf(text));
        case 'D' -> new FieldValue(type, new BigDecimal(text));
        default -> new FieldValue(type, Long.valueOf(text));
      };
    } catch (IllegalArgumentException | AmqpException e) {
      return null;
    }
  }

  private static @Nullable Long number(byte @Nullable [] bytes, long min, long max) {
    FieldValue value = bytes == null ? null : parse('l', bytes);
    Long number = value == null ? null : value.asLong();
    return number != null && number >= min && number <= max ? number : null;
  }

  /** Returns the bytes of a text. Those of a short string need not be UTF-8. */
  static byte[] bytes(String text) {
    int length = ShortString.length(text);
    if (length > ShortString.MAX_LENGTH) {
      return text.getBytes(UTF_8);
    }
    ByteBuf buffer = Unpooled.buffer(1 + length);
    ShortString.write(buffer, text);
    return ByteBufUtil.getBytes(buffer.skipBytes(1));
  }

  /** Returns the short string with these bytes, or null if there are too many. */
  private static @Nullable String text(byte @Nullable [] bytes) {
    return bytes == null || bytes.length > ShortString.MAX_LENGTH
        ? null
        : ShortString.read(
            Unpooled.buffer(1 + bytes.length).writeByte(bytes.length).writeBytes(bytes));
  }
}
