package io.castellan.server.mqtt;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.config.MqttConfig;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectPayload;
import io.netty.handler.codec.mqtt.MqttConnectVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.util.NetUtil;
import org.jspecify.annotations.Nullable;

/**
 * A CONNECT that has been checked, of a client that has logged in.
 *
 * @param level 3 for MQTT 3.1, 4 for 3.1.1, or 5
 * @param bridge whether the client is another broker, which speaks MQTT 3
 * @param assignedId whether the server has chosen the client id
 * @param maxPacketBytes the largest packet that the client takes
 */
record ConnectRequest(
    int level,
    boolean bridge,
    SessionId id,
    boolean assignedId,
    VhostAccess access,
    boolean cleanStart,
    long expirySeconds,
    int keepAliveSeconds,
    int receiveMaximum,
    long maxPacketBytes,
    SessionRecord.@Nullable Will will) {
  private static final long MAX_PACKET_BYTES = 268_435_460;

  static ConnectRequest of(
      MqttConnectMessage connect, boolean bridge, ClientSocket client, MqttConfig config) {
    MqttConnectVariableHeader header = connect.variableHeader();
    MqttProperties properties = header.properties();
    boolean v5 = header.version() == 5;
    boolean assigned = connect.payload().clientIdentifier().isEmpty();
    long receiveMaximum = MqttPackets.number(properties, MqttProperties.RECEIVE_MAXIMUM, 65_535);
    long maxPacketBytes =
        MqttPackets.number(properties, MqttProperties.MAXIMUM_PACKET_SIZE, MAX_PACKET_BYTES);
    if (header.willQos() > 2
        || (!header.isWillFlag() && (header.willQos() > 0 || header.isWillRetain()))) {
      throw ReasonCode.MALFORMED.because("the will's flags are invalid");
    } else if (receiveMaximum == 0 || maxPacketBytes == 0) {
      throw ReasonCode.PROTOCOL_ERROR.because(
          "the receive maximum or the maximum packet size is 0");
    } else if (properties.getProperty(MqttProperties.AUTHENTICATION_METHOD) != null) {
      throw ReasonCode.BAD_AUTH_METHOD.because("enhanced authentication is not supported");
    } else if (assigned && !v5 && !header.isCleanSession()) {
      throw ReasonCode.BAD_CLIENT_ID.because("a persistent session needs a client id");
    }
    String clientId = assigned ? Topology.uniqueName("") : connect.payload().clientIdentifier();
    VhostAccess access = MqttLogin.check(client, config, connect.payload(), clientId);
    long expirySeconds =
        MqttPackets.number(
            properties,
            MqttProperties.SESSION_EXPIRY_INTERVAL,
            v5 || header.isCleanSession() ? 0 : MqttConfig.FOREVER);
    return new ConnectRequest(
        header.version(),
        bridge,
        new SessionId(access.vhost(), clientId),
        assigned,
        access,
        header.isCleanSession(),
        Math.min(expirySeconds, config.maxSessionSeconds()),
        header.keepAliveTimeSeconds(),
        (int) receiveMaximum,
        Math.min(maxPacketBytes, MAX_PACKET_BYTES),
        header.isWillFlag() ? will(header, connect.payload(), access) : null);
  }

  private static SessionRecord.Will will(
      MqttConnectVariableHeader header, MqttConnectPayload payload, VhostAccess access) {
    MqttProperties properties = payload.willProperties();
    return new SessionRecord.Will(
        Publication.of(
            requireNonNullElse(payload.willTopic(), ""),
            payload.willMessageInBytes(),
            header.willQos(),
            header.isWillRetain(),
            properties,
            0),
        MqttPackets.number(properties, MqttProperties.WILL_DELAY_INTERVAL, 0),
        NetUtil.toAddressString(access.address()));
  }

  boolean isV5() {
    return level == 5;
  }

  /** Returns whether its subscriptions have options besides their QoS. */
  boolean hasOptions() {
    return isV5() || bridge;
  }

  /** Returns the version as RabbitMQ shows it. */
  String version() {
    return isV5() ? "5-0" : level == 4 ? "3-1-1" : "3-1";
  }

  String metricsLabel() {
    return isV5() ? "mqtt50" : level == 4 ? "mqtt311" : "mqtt310";
  }

  int heapBytes() {
    return 8 * id.clientId().length() + (will == null ? 0 : will.message().size());
  }

  MqttMessage accept(boolean sessionPresent, MqttConfig config, int serverMaxBytes) {
    MqttProperties properties = new MqttProperties();
    properties.add(
        new MqttProperties.IntegerProperty(
            MqttProperties.SESSION_EXPIRY_INTERVAL, (int) expirySeconds));
    properties.add(
        new MqttProperties.IntegerProperty(
            MqttProperties.TOPIC_ALIAS_MAXIMUM, config.topicAliasMaximum()));
    properties.add(
        new MqttProperties.IntegerProperty(MqttProperties.MAXIMUM_PACKET_SIZE, serverMaxBytes));
    if (assignedId) {
      properties.add(
          new MqttProperties.StringProperty(
              MqttProperties.ASSIGNED_CLIENT_IDENTIFIER, id.clientId()));
    }
    return MqttPackets.connAck(0, sessionPresent && level > 3, properties);
  }
}
