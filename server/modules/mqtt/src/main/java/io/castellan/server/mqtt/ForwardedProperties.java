package io.castellan.server.mqtt;

import static io.netty.handler.codec.mqtt.MqttProperties.CONTENT_TYPE;
import static io.netty.handler.codec.mqtt.MqttProperties.CORRELATION_DATA;
import static io.netty.handler.codec.mqtt.MqttProperties.PAYLOAD_FORMAT_INDICATOR;
import static io.netty.handler.codec.mqtt.MqttProperties.RESPONSE_TOPIC;
import static io.netty.handler.codec.mqtt.MqttProperties.USER_PROPERTY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.amqp.protocol.Utf8;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.lane.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The properties of MQTT 5 that reach subscribers unchanged. They are kept as on the wire, so that
 * a delivery only copies them, and are mapped to AMQP's as in RabbitMQ.
 */
final class ForwardedProperties {
  private static final byte[] NONE = {};
  private static final String REPLY_HEADER = "x-reply-to-topic";
  private static final String CORRELATION_HEADER = "x-correlation-id";
  private static final int MAX_STRING_BYTES = 65_535;

  /** AMQP's properties must fit one frame, of 128 KiB by default. */
  private static final int MAX_HEADER_BYTES = 100_000;

  private ForwardedProperties() {}

  static byte[] of(MqttProperties properties) {
    if (properties.isEmpty() && properties.getProperties(USER_PROPERTY).isEmpty()) {
      return NONE;
    }
    ByteBuf out = Unpooled.buffer();
    long format = MqttPackets.number(properties, PAYLOAD_FORMAT_INDICATOR, -1);
    if (format > 1) {
      throw ReasonCode.PROTOCOL_ERROR.because("the payload format indicator is " + format);
    } else if (format >= 0) {
      out.writeByte(PAYLOAD_FORMAT_INDICATOR).writeByte((int) format);
    }
    if (properties.getProperty(CONTENT_TYPE) instanceof MqttProperties.StringProperty type) {
      write(out, CONTENT_TYPE, type.value());
    }
    if (properties.getProperty(RESPONSE_TOPIC) instanceof MqttProperties.StringProperty topic) {
      if (MqttTopics.hasWildcard(topic.value())) {
        throw ReasonCode.PROTOCOL_ERROR.because("the response topic has a wildcard");
      }
      write(out, RESPONSE_TOPIC, topic.value());
    }
    if (properties.getProperty(CORRELATION_DATA) instanceof MqttProperties.BinaryProperty data) {
      out.writeByte(CORRELATION_DATA).writeShort(data.value().length).writeBytes(data.value());
    }
    for (Object property : properties.getProperties(USER_PROPERTY)) {
      MqttProperties.StringPair pair = ((MqttProperties.UserProperty) property).value();
      write(out, USER_PROPERTY, pair.key, pair.value);
    }
    return ByteBufUtil.getBytes(out);
  }

  static byte[] fromAmqp(Message message, MqttTopics topics) {
    ByteBuf out = Unpooled.buffer();
    BasicProperties properties = message.parseProperties();
    if (properties.contentType() != null) {
      write(out, CONTENT_TYPE, properties.contentType());
    }
    if (properties.correlationId() != null) {
      // A zero before a short string's length makes it MQTT's binary data.
      ShortString.write(out.writeByte(CORRELATION_DATA).writeByte(0), properties.correlationId());
    }
    for (var header :
        requireNonNullElse(properties.headers(), FieldTable.EMPTY).entries().entrySet()) {
      String name = header.getKey();
      Object value = header.getValue().value();
      if (name.equals(REPLY_HEADER) && value instanceof String key && MqttTopics.isTopic(key)) {
        write(out, RESPONSE_TOPIC, topics.topic(key));
      } else if (name.equals(CORRELATION_HEADER) && value instanceof String data) {
        int length = ShortString.length(data);
        if (properties.correlationId() == null && length <= MAX_STRING_BYTES) {
          Utf8.write(out.writeByte(CORRELATION_DATA).writeShort(length), data);
        }
      } else if (value instanceof String || value instanceof Number || value instanceof Boolean) {
        write(out, USER_PROPERTY, name, value.toString());
      }
    }
    return ByteBufUtil.getBytes(out);
  }

  /** Returns what AMQP can carry of a message's properties. */
  static BasicProperties toAmqp(Publication message, long ttlMs, MqttTopics topics, Clock clock) {
    String contentType = null;
    String correlationId = null;
    Map<String, FieldValue> headers = new TreeMap<>();
    int room = MAX_HEADER_BYTES;
    for (ByteBuf in = Unpooled.wrappedBuffer(message.properties()); in.isReadable(); ) {
      int id = in.readByte();
      if (id == PAYLOAD_FORMAT_INDICATOR) {
        in.skipBytes(1);
        continue;
      }
      String name =
          id == USER_PROPERTY ? read(in) : id == RESPONSE_TOPIC ? REPLY_HEADER : CORRELATION_HEADER;
      String value = id == RESPONSE_TOPIC ? topics.key(read(in)) : read(in);
      int size = 8 + ShortString.length(name) + ShortString.length(value);
      if (id == CONTENT_TYPE) {
        contentType = isShort(value) ? value : null;
      } else if (id == CORRELATION_DATA && isShort(value) && isText(value)) {
        correlationId = value;
      } else if (isShort(name) && size <= room && !name.equals("CC") && !name.equals("BCC")) {
        // AMQP routes by those two, and expects arrays.
        headers.putIfAbsent(name, FieldValue.of(value));
        room -= size;
      }
    }
    return new BasicProperties(
        contentType,
        null,
        headers.isEmpty() ? null : FieldTable.of(headers),
        message.qos() == 0 ? 1 : 2,
        null,
        correlationId,
        null,
        ttlMs == Message.NO_TTL ? null : Long.toString(ttlMs),
        null,
        ttlMs == Message.NO_TTL ? null : clock.wallClockMs() / 1000,
        null,
        null,
        null,
        null);
  }

  /** Returns whether a client would accept a string (MQTT-1.5.4-1 and -2). AMQP's are any bytes. */
  static boolean isText(String text) {
    return text.codePoints().noneMatch(c -> c == 0 || Character.getType(c) == Character.SURROGATE)
        && ShortString.length(text) <= MAX_STRING_BYTES;
  }

  private static boolean isShort(String text) {
    return ShortString.length(text) <= ShortString.MAX_LENGTH;
  }

  private static void write(ByteBuf out, int id, String... texts) {
    if (Stream.of(texts).allMatch(ForwardedProperties::isText)) {
      out.writeByte(id);
      for (String text : texts) {
        out.writeShort(ByteBufUtil.utf8Bytes(text)).writeCharSequence(text, UTF_8);
      }
    }
  }

  private static String read(ByteBuf in) {
    return requireNonNull(
        FieldValue.string(ByteBufUtil.getBytes(in.readSlice(in.readUnsignedShort()))).asString());
  }
}
