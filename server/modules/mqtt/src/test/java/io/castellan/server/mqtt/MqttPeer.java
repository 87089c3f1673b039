package io.castellan.server.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttConnAckVariableHeader;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;

/** A client that sends and expects single packets. */
final class MqttPeer implements AutoCloseable {
  private final Socket socket;
  private final EmbeddedChannel codec =
      new EmbeddedChannel(MqttEncoder.INSTANCE, new MqttDecoder(Integer.MAX_VALUE));

  MqttPeer(InetSocketAddress address) throws IOException {
    this(new Socket(), address);
  }

  MqttPeer(Socket socket, InetSocketAddress address) throws IOException {
    this.socket = socket;
    codec.config().setAllocator(new io.netty.buffer.UnpooledByteBufAllocator(false));
    socket.setReceiveBufferSize(64 * 1024);
    socket.setTcpNoDelay(true);
    socket.connect(address);
    socket.setSoTimeout(60_000);
  }

  static MqttProperties property(int id, int value) {
    MqttProperties properties = new MqttProperties();
    properties.add(new MqttProperties.IntegerProperty(id, value));
    return properties;
  }

  static MqttMessageBuilders.ConnectBuilder session(String clientId, int expirySeconds) {
    return MqttMessageBuilders.connect()
        .protocolVersion(MqttVersion.MQTT_5)
        .clientId(clientId)
        .properties(property(MqttProperties.SESSION_EXPIRY_INTERVAL, expirySeconds));
  }

  static MqttMessageBuilders.PublishBuilder message(String topic, String payload, int qos) {
    return MqttMessageBuilders.publish()
        .topicName(topic)
        .qos(MqttQoS.valueOf(qos))
        .messageId(1)
        .payload(Unpooled.wrappedBuffer(payload.getBytes(UTF_8)));
  }

  byte[] encode(MqttMessage packet) {
    codec.writeOutbound(packet);
    return ByteBufUtil.getBytes(codec.<ByteBuf>readOutbound());
  }

  void send(MqttMessage packet) throws IOException {
    send(encode(packet));
  }

  void send(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  MqttMessage next() throws IOException {
    while (codec.inboundMessages().isEmpty()) {
      byte[] bytes = new byte[16 * 1024];
      int count = socket.getInputStream().read(bytes);
      if (count < 0) {
        throw new EOFException();
      }
      codec.writeInbound(Unpooled.wrappedBuffer(bytes, 0, count));
    }
    return codec.readInbound();
  }

  MqttMessage expect(MqttMessageType type) throws IOException {
    MqttMessage packet = next();
    assertEquals(type, packet.fixedHeader().messageType(), packet::toString);
    return packet;
  }

  /** Returns the reason code of an acknowledgement or a DISCONNECT. */
  int reason(MqttMessageType type) throws IOException {
    Object header = expect(type).variableHeader();
    return Byte.toUnsignedInt(
        header instanceof MqttPubReplyMessageVariableHeader ack
            ? ack.reasonCode()
            : ((MqttReasonCodeAndPropertiesVariableHeader) header).reasonCode());
  }

  /** Returns whether the session is present. */
  boolean connect(MqttMessageBuilders.ConnectBuilder connect) throws IOException {
    send(connect.build());
    var header = (MqttConnAckVariableHeader) expect(MqttMessageType.CONNACK).variableHeader();
    assertEquals(MqttConnectReturnCode.CONNECTION_ACCEPTED, header.connectReturnCode());
    return header.isSessionPresent();
  }

  MqttPeer subscribe(String filter, int qos) throws IOException {
    send(
        MqttMessageBuilders.subscribe()
            .messageId(1)
            .addSubscription(MqttQoS.valueOf(qos), filter)
            .build());
    assertEquals(
        List.of(qos), ((MqttSubAckMessage) expect(MqttMessageType.SUBACK)).payload().reasonCodes());
    return this;
  }

  void publish(String topic, String payload, boolean retain) throws IOException {
    send(message(topic, payload, 1).retained(retain).build());
    assertTrue(reason(MqttMessageType.PUBACK) < 0x80);
  }

  void ack(MqttMessageType type, int packetId) throws IOException {
    send(MqttPackets.ack(type, packetId, ReasonCode.SUCCESS));
  }

  MqttPublishMessage delivery() throws IOException {
    return (MqttPublishMessage) expect(MqttMessageType.PUBLISH);
  }

  /** Takes a message with QoS 0 or 1, as {@code topic=payload}. */
  String receive() throws IOException {
    MqttPublishMessage message = delivery();
    if (message.fixedHeader().qosLevel() == MqttQoS.AT_LEAST_ONCE) {
      ack(MqttMessageType.PUBACK, message.variableHeader().packetId());
    }
    return message.variableHeader().topicName() + "=" + message.content().toString(UTF_8);
  }

  /** Returns once the server has released the session. */
  void disconnect() throws IOException {
    send(MqttMessage.DISCONNECT);
    awaitClose();
  }

  void awaitClose() throws IOException {
    try {
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (java.net.SocketException reset) {
      close();
    }
  }

  void endOutput() throws IOException {
    socket.shutdownOutput();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
