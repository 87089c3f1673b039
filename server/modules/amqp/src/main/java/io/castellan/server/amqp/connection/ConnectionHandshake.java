package io.castellan.server.amqp.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ConnectionMethod;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.frontend.ClientLogin;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.metrics.CastellanVersion;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A connection's negotiation, from the protocol header to connection.open-ok, and its results. */
final class ConnectionHandshake {
  private static final int MIN_FRAME_MAX = 8192;

  /** The largest frame, also if the config sets no limit. */
  private static final int MAX_FRAME_MAX = 1 << 20;

  /**
   * A client property, which a server property of the same name offers. See {@link #restoreQueue}.
   */
  private static final String RESTORE_QUEUE = "x-restore-queue";

  private static final List<String> CAPABILITIES =
      List.of(
          "publisher_confirms",
          "exchange_exchange_bindings",
          "basic.nack",
          "consumer_cancel_notify",
          "connection.blocked",
          "consumer_priorities",
          "authentication_failure_close",
          "per_consumer_qos",
          "direct_reply_to");

  private final AmqpBroker broker;
  private final Channel socket;
  private final ClientSocket client;
  private final List<byte[]> responses = new ArrayList<>(2);
  private String expected = "connection.start-ok";

  FieldTable clientProperties = FieldTable.EMPTY;

  /**
   * If not null, all of the client's messages go to this queue, and keep the exchange and routing
   * key that they name. That is how {@code castellan import-rabbitmq} moves them.
   */
  @Nullable String restoreQueue;

  /** Replaces the mechanisms on a connection of the node to itself. */
  @Nullable DirectLogin direct;

  String mechanism = "";
  String user = "";
  String vhost = "";
  int channelMax;
  int frameMax;
  int heartbeatSeconds;

  ConnectionHandshake(ClientSocket client) {
    this.client = client;
    this.broker = client.broker;
    this.socket = client.socket;
    channelMax = broker.channelMax();
    frameMax =
        broker.config().frameMax() == 0
            ? MAX_FRAME_MAX
            : Math.min(MAX_FRAME_MAX, broker.config().frameMax());
  }

  ConnectionMethod.Start start() {
    Map<String, FieldValue> capabilities = new LinkedHashMap<>();
    CAPABILITIES.forEach(name -> capabilities.put(name, FieldValue.of(true)));
    Map<String, FieldValue> properties = new LinkedHashMap<>();
    properties.put("capabilities", FieldValue.of(FieldTable.of(capabilities)));
    properties.put("cluster_name", FieldValue.of(broker.clusterName()));
    properties.put("information", FieldValue.of("Castellan " + CastellanVersion.TEXT));
    properties.put("platform", FieldValue.of("Java " + Runtime.version().feature()));
    properties.put("product", FieldValue.of("RabbitMQ"));
    properties.put("version", FieldValue.of(AmqpBroker.RABBITMQ_VERSION));
    properties.put(RESTORE_QUEUE, FieldValue.of(true));
    properties.put(Arguments.COUNT_RETURNS, FieldValue.of(true));
    properties.put("x-max-message-size", FieldValue.of(broker.sizeLimit().bytes()));
    String mechanisms = String.join(" ", ConnectionLogin.mechanisms(broker.config(), socket));
    return new ConnectionMethod.Start(0, 9, FieldTable.of(properties), mechanisms, "en_US");
  }

  /** Takes the client's next method, and returns the response, if it has one. */
  @Nullable Method step(Method method) {
    if (!method.name().equals(expected)) {
      throw new AmqpException(
          ReplyCode.COMMAND_INVALID, "expected '" + expected + "', got '" + method.name() + "'");
    } else if (method instanceof ConnectionMethod.StartOk startOk) {
      clientProperties = startOk.clientProperties();
      FieldValue restore = clientProperties.get(RESTORE_QUEUE);
      restoreQueue = restore == null ? null : restore.asString();
      mechanism = startOk.mechanism();
      return logIn(startOk.response());
    } else if (method instanceof ConnectionMethod.SecureOk secureOk) {
      return logIn(secureOk.response());
    } else if (method instanceof ConnectionMethod.TuneOk tuneOk) {
      frameMax =
          negotiate(
              "frame_max",
              tuneOk.frameMax() == 0 && broker.config().frameMax() == 0
                  ? frameMax
                  : tuneOk.frameMax(),
              MIN_FRAME_MAX,
              frameMax);
      channelMax = negotiate("channel_max", tuneOk.channelMax(), 1, channelMax);
      heartbeatSeconds = tuneOk.heartbeat();
      expected = "connection.open";
      return null;
    }
    vhost = ((ConnectionMethod.Open) method).virtualHost();
    ClientLogin.checkVhost(broker.definitions(), vhost, isServer() ? null : user);
    return new ConnectionMethod.OpenOk();
  }

  private Method logIn(byte[] response) {
    responses.add(response);
    String challenge =
        direct != null
            ? null
            : ConnectionLogin.challenge(broker.config(), socket, mechanism, responses);
    if (challenge != null) {
      expected = "connection.secure-ok";
      return new ConnectionMethod.Secure(challenge.getBytes(UTF_8));
    }
    user =
        direct != null
            ? direct.check(broker, response)
            : ConnectionLogin.check(client, mechanism, responses);
    responses.clear();
    expected = "connection.tune-ok";
    return new ConnectionMethod.Tune(channelMax, frameMax, broker.config().heartbeatSeconds());
  }

  /** Checks a client's value against the server's. For both, 0 means no limit. */
  private static int negotiate(String name, int client, int min, int max) {
    boolean low = client > 0 && client < min;
    if (low || (max != 0 && (client <= 0 || client > max))) {
      throw new AmqpException(
          ReplyCode.NOT_ALLOWED,
          "negotiated %s = %s is %s allowed value (%d)"
              .formatted(
                  name,
                  client == 0 ? "0 (no limit)" : Integer.toUnsignedString(client),
                  low ? "lower than the minimum" : "higher than the maximum",
                  low ? min : max));
    }
    return client;
  }

  /** Returns whether the client is the server itself, which needs no permissions. */
  boolean isServer() {
    return direct != null && direct.user() == null;
  }

  boolean hasCapability(String name) {
    FieldValue capabilities = clientProperties.get("capabilities");
    FieldTable table = capabilities == null ? null : capabilities.asTable();
    return table != null && FieldValue.of(true).equals(table.get(name));
  }
}
