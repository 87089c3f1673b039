package io.castellan.server.tool.smoketest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import org.jspecify.annotations.Nullable;

/** Publishes with QoS 1 to its own subscription, in a session that ends with the connection. */
record MqttRoundTrip(QueueListener listener, @Nullable String vhost) implements RoundTrip {
  @Override
  public String run(String name) throws IOException {
    EmbeddedChannel codec = new EmbeddedChannel(new MqttDecoder(), MqttEncoder.INSTANCE);
    try {
      listener.connect(socket -> exchange(new MqttLink(socket, codec), name));
    } finally {
      codec.finishAndReleaseAll();
    }
    return "published and received a message";
  }

  private void exchange(MqttLink link, String name) throws IOException {
    link.send(
        MqttMessageBuilders.connect()
            .protocolVersion(MqttVersion.MQTT_3_1_1)
            .clientId(name)
            .cleanSession(true)
            .username((vhost == null ? "" : vhost + ":") + listener.user())
            .password(listener.password().getBytes(UTF_8))
            .build());
    if (!(link.read() instanceof MqttConnAckMessage connected)) {
      throw new IOException("The answer is not MQTT.");
    }
    MqttConnectReturnCode code = connected.variableHeader().connectReturnCode();
    if (code != MqttConnectReturnCode.CONNECTION_ACCEPTED) {
      throw new IOException(code + ". Check amqp.user, amqp.password and --vhost.");
    }
    link.send(
        MqttMessageBuilders.subscribe()
            .messageId(1)
            .addSubscription(MqttQoS.AT_LEAST_ONCE, name)
            .build());
    if (!(link.read() instanceof MqttSubAckMessage granted)
        || !granted.payload().grantedQoSLevels().contains(1)) {
      throw new IOException("The subscription was refused.");
    }
    link.send(
        MqttMessageBuilders.publish()
            .messageId(2)
            .qos(MqttQoS.AT_LEAST_ONCE)
            .topicName(name)
            .payload(Unpooled.wrappedBuffer(name.getBytes(UTF_8)))
            .build());
    byte[] received = null;
    boolean acknowledged = false;
    // The message and the acknowledgement come in either order.
    for (int i = 0; i < 2; i++) {
      MqttMessage packet = link.read();
      acknowledged |= packet.fixedHeader().messageType() == MqttMessageType.PUBACK;
      if (packet instanceof MqttPublishMessage message) {
        received = ByteBufUtil.getBytes(message.payload());
        message.release();
      }
    }
    link.send(MqttMessage.DISCONNECT);
    if (!acknowledged) {
      throw new IOException("The message was not acknowledged.");
    }
    RoundTrip.requireMessage(name, received);
  }

  /** Netty's codec on a blocking socket. */
  private record MqttLink(Socket socket, EmbeddedChannel codec) {
    void send(MqttMessage packet) throws IOException {
      codec.writeOutbound(packet);
      ByteBuf encoded = codec.readOutbound();
      byte[] bytes = ByteBufUtil.getBytes(encoded);
      encoded.release();
      socket.getOutputStream().write(bytes);
    }

    MqttMessage read() throws IOException {
      while (codec.inboundMessages().isEmpty()) {
        byte[] bytes = new byte[1024];
        int count = socket.getInputStream().read(bytes);
        if (count < 0) {
          throw new EOFException();
        }
        codec.writeInbound(Unpooled.wrappedBuffer(bytes, 0, count));
      }
      MqttMessage packet = codec.readInbound();
      if (packet.decoderResult().isFailure()) {
        throw new IOException("The answer is not MQTT.");
      }
      return packet;
    }
  }
}
