package io.castellan.server.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.amqp.config.MqttConfig;
import io.castellan.server.amqp.frontend.SocketOutput;
import io.castellan.server.lane.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnAckVariableHeader;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageIdAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttSubAckPayload;
import io.netty.handler.codec.mqtt.MqttUnsubAckMessage;
import io.netty.handler.codec.mqtt.MqttUnsubAckPayload;
import java.util.List;

/** Builds the packets that the server sends. Netty's encoder leaves out what MQTT 3 lacks. */
final class MqttPackets {
  private MqttPackets() {}

  /** Returns an integer property, which is unsigned. */
  static long number(MqttProperties properties, int id, long absent) {
    return properties.getProperty(id) instanceof MqttProperties.IntegerProperty number
        ? Integer.toUnsignedLong(number.value())
        : absent;
  }

  static MqttMessage connAck(int code, boolean sessionPresent, MqttProperties properties) {
    return new MqttConnAckMessage(
        header(MqttMessageType.CONNACK),
        new MqttConnAckVariableHeader(
            MqttConnectReturnCode.valueOf((byte) code), sessionPresent, properties));
  }

  /** Returns a PUBACK, PUBREC, PUBREL or PUBCOMP. */
  static MqttMessage ack(MqttMessageType type, int packetId, ReasonCode reason) {
    return new MqttMessage(
        header(type),
        new MqttPubReplyMessageVariableHeader(
            packetId, (byte) reason.code, MqttProperties.NO_PROPERTIES));
  }

  static MqttMessage subAck(int packetId, List<Integer> codes) {
    return new MqttSubAckMessage(
        header(MqttMessageType.SUBACK),
        new MqttMessageIdAndPropertiesVariableHeader(packetId, MqttProperties.NO_PROPERTIES),
        new MqttSubAckPayload(codes));
  }

  static MqttMessage unsubAck(int packetId, List<Integer> codes) {
    return new MqttUnsubAckMessage(
        header(MqttMessageType.UNSUBACK),
        new MqttMessageIdAndPropertiesVariableHeader(packetId, MqttProperties.NO_PROPERTIES),
        new MqttUnsubAckPayload(codes.stream().map(Integer::shortValue).toList()));
  }

  static MqttMessage disconnect(ReasonCode reason, MqttProperties properties) {
    return new MqttMessage(
        header(MqttMessageType.DISCONNECT),
        new MqttReasonCodeAndPropertiesVariableHeader((byte) reason.code, properties));
  }

  private static MqttFixedHeader header(MqttMessageType type) {
    return new MqttFixedHeader(
        type,
        false,
        type == MqttMessageType.PUBREL ? MqttQoS.AT_LEAST_ONCE : MqttQoS.AT_MOST_ONCE,
        false,
        0);
  }

  /**
   * Encodes a PUBLISH. Netty's encoder would copy the payload into direct memory for each
   * subscriber, and does not tell the size, which the client may have limited.
   */
  static ByteBuf publish(
      Publication message,
      int packetId,
      boolean duplicate,
      List<Integer> subscriptionIds,
      boolean v5,
      Clock clock) {
    byte[] topic = message.topic().getBytes(UTF_8);
    byte[] payload = message.payload();
    ByteBuf properties = v5 ? properties(message, subscriptionIds, clock) : Unpooled.EMPTY_BUFFER;
    int headerBytes = 2 + topic.length + (message.qos() > 0 ? 2 : 0) + properties.readableBytes();
    boolean small = payload.length < SocketOutput.CHUNK_BYTES;
    ByteBuf out =
        Unpooled.wrappedBuffer(new byte[6 + headerBytes + (small ? payload.length : 0)]).clear();
    out.writeByte(
        MqttMessageType.PUBLISH.value() << 4
            | (duplicate ? 8 : 0)
            | message.qos() << 1
            | (message.retain() ? 1 : 0));
    writeVariable(out, headerBytes + payload.length).writeShort(topic.length).writeBytes(topic);
    if (message.qos() > 0) {
      out.writeShort(packetId);
    }
    out.writeBytes(properties);
    return small
        ? out.writeBytes(payload)
        : Unpooled.wrappedBuffer(out, Unpooled.wrappedBuffer(payload));
  }

  private static ByteBuf properties(
      Publication message, List<Integer> subscriptionIds, Clock clock) {
    int maxBytes = 5 * (2 + subscriptionIds.size()) + message.properties().length;
    ByteBuf out = Unpooled.wrappedBuffer(new byte[maxBytes]).clear();
    if (message.expiresAtMs() != Publication.NEVER) {
      out.writeByte(MqttProperties.PUBLICATION_EXPIRY_INTERVAL)
          .writeInt((int) secondsLeft(message, clock));
    }
    subscriptionIds.forEach(
        id -> writeVariable(out.writeByte(MqttProperties.SUBSCRIPTION_IDENTIFIER), id));
    out.writeBytes(message.properties());
    return writeVariable(Unpooled.wrappedBuffer(new byte[maxBytes]).clear(), out.readableBytes())
        .writeBytes(out);
  }

  static long secondsLeft(Publication message, Clock clock) {
    return Math.max(
        0,
        Math.min(MqttConfig.FOREVER, (message.expiresAtMs() - clock.wallClockMs() + 999) / 1000));
  }

  private static ByteBuf writeVariable(ByteBuf out, int value) {
    int rest = value;
    for (; rest > 0x7f; rest >>>= 7) {
      out.writeByte(rest | 0x80);
    }
    return out.writeByte(rest);
  }
}
