package io.castellan.server.stomp;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.config.StompConfig;
import io.castellan.server.amqp.frontend.ClientLogin;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.WebUpgrade;
import io.castellan.server.http.AuthorizationHeader;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a CONNECT frame has settled.
 *
 * @param clientBeatMs the period of the client's heart-beats, or 0
 */
record StompLogin(
    String version,
    String session,
    String user,
    String mechanism,
    String vhost,
    long clientBeatMs,
    long serverBeatMs) {
  static final List<String> VERSIONS = List.of("1.0", "1.1", "1.2");

  /** Authenticates and admits a client, or throws. */
  static StompLogin accept(ClientSocket client, StompConfig config, StompFrame frame) {
    String version = negotiate(frame.headers().getOrDefault("accept-version", "1.0"));
    String[] beats = frame.headers().getOrDefault("heart-beat", "0,0").split(",", -1);
    if (beats.length != 2) {
      throw StompException.badValue("heart-beat", "two integers");
    }
    long clientBeatMs = periodMs(beats[0]);
    long serverBeatMs = periodMs(beats[1]);
    boolean external =
        config.certLogin()
            && frame.header("login") == null
            && frame.header("passcode") == null
            && ClientLogin.certificate(client.socket) != null;
    String user = external ? checkCertificate(client) : checkPassword(client, config, frame);
    String vhost = frame.headers().getOrDefault("host", config.vhost());
    try {
      ClientLogin.checkVhost(client.broker.definitions(), vhost, user);
    } catch (AmqpException e) {
      throw refused("Virtual host '" + vhost + "' access denied");
    }
    try {
      client.open(vhost, user, 0);
      client.registry.admitChannel(user);
    } catch (AmqpException e) {
      throw refused(e.detail()).asFatal();
    }
    return new StompLogin(
        version,
        Topology.uniqueName("session-"),
        user,
        external ? "EXTERNAL" : "PLAIN",
        vhost,
        clientBeatMs,
        serverBeatMs);
  }

  StompFrame toFrame(StompConfig config) {
    return new StompFrame("CONNECTED")
        .with("server", config.hidesServer() ? null : "RabbitMQ/" + AmqpBroker.RABBITMQ_VERSION)
        .with("session", session)
        .with("heart-beat", serverBeatMs + "," + clientBeatMs)
        .with("version", version);
  }

  private static String negotiate(String accepted) {
    return Stream.of(accepted.split(","))
        .map(String::strip)
        .filter(VERSIONS::contains)
        .max(Comparator.naturalOrder())
        .orElseThrow(() ->
            StompException.refusal(
                "Version mismatch", "Supported versions are " + String.join(",", VERSIONS) + "\n"));
  }

  /** RabbitMQ counts whole seconds. */
  private static long periodMs(String text) {
    long ms = StompFrame.parseNumber("heart-beat", text, Long.MIN_VALUE, Long.MAX_VALUE);
    return ms <= 0 ? 0 : Math.max(1, Math.min(Integer.MAX_VALUE, ms / 1000)) * 1000;
  }

  private static String checkCertificate(ClientSocket client) {
    try {
      return ClientLogin.withCertificate(client);
    } catch (AmqpException e) {
      throw refused(e, "Access refused for the certificate's user");
    }
  }

  private static String checkPassword(ClientSocket client, StompConfig config, StompFrame frame) {
    WebUpgrade upgrade = config.httpAuth() ? client.upgrade() : null;
    String authorization = upgrade == null ? null : upgrade.authorization();
    String user = frame.headers().getOrDefault("login", config.defaultUser());
    String password = frame.headers().getOrDefault("passcode", config.defaultPassword());
    try {
      if (authorization != null) {
        AuthorizationHeader.Basic basic = AuthorizationHeader.parseBasic(authorization);
        user = basic == null ? "" : basic.user();
        if (basic == null) {
          throw ClientLogin.refuse(client, "PLAIN", user, "its Authorization header is not Basic");
        }
        return ClientLogin.implicitly(client, "PLAIN", user, basic.password());
      }
      return frame.header("passcode") == null
          ? ClientLogin.implicitly(client, "PLAIN", user, password)
          : ClientLogin.withPassword(client, "PLAIN", user, password);
    } catch (AmqpException e) {
      throw refused(e, "Access refused for user '" + user + "'");
    }
  }

  private static StompException refused(AmqpException login, String detail) {
    return refused(login.code() == ReplyCode.NOT_ALLOWED ? login.detail() : detail);
  }

  private static StompException refused(String detail) {
    return StompException.refusal("Bad CONNECT", detail);
  }
}
