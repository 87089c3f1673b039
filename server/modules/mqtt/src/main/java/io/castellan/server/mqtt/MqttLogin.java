package io.castellan.server.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.config.MqttConfig;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.frontend.ClientLogin;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.json.JsonMappers;
import io.netty.handler.codec.mqtt.MqttConnectPayload;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds a client's user and vhost, in RabbitMQ's order. */
final class MqttLogin {
  private MqttLogin() {}

  static VhostAccess check(
      ClientSocket client, MqttConfig config, MqttConnectPayload given, String clientId) {
    Definitions definitions = client.broker.definitions();
    X509Certificate certificate = ClientLogin.certificate(client.socket);
    if (certificate != null
        && !config.clientIdFrom().isEmpty()
        && !clientId.equals(
            ClientLogin.certificateName(
                certificate, config.clientIdFrom(), config.sanType(), config.sanIndex()))) {
      throw ReasonCode.BAD_CLIENT_ID.because("the client id is not the one in its certificate");
    }
    String certified =
        config.certLogin() && certificate != null
            ? ClientLogin.certificateUser(client, certificate)
            : null;
    String name = given.userName();
    byte[] password = given.passwordInBytes();
    String named = null;
    String user;
    try {
      if (name != null && password != null) {
        int colon = name.lastIndexOf(':');
        named = colon < 0 ? null : name.substring(0, colon);
        user =
            ClientLogin.withPassword(
                client, "PLAIN", name.substring(colon + 1), new String(password, UTF_8));
      } else if (name != null || password != null) {
        throw ClientLogin.refuse(
            client,
            "PLAIN",
            requireNonNullElse(name, ""),
            "it has only one of a user name and a password");
      } else if (certified != null) {
        user = ClientLogin.withCertificate(client);
      } else if (config.allowAnonymous()) {
        user = ClientLogin.anonymously(client);
      } else {
        throw ClientLogin.refuse(
            client, "ANONYMOUS", "", "it has no user name, and mqtt.allow_anonymous is false");
      }
    } catch (AmqpException refused) {
      throw (refused.code() == ReplyCode.NOT_ALLOWED
              ? ReasonCode.NOT_AUTHORIZED
              : ReasonCode.BAD_LOGIN)
          .because(refused.detail());
    }
    String byPort =
        lookUp(definitions, "mqtt_port_to_vhost_mapping", Integer.toString(client.local.getPort()));
    Stream<@Nullable String> vhosts =
        certified == null
            ? Stream.of(named, byPort)
            : Stream.of(lookUp(definitions, "mqtt_default_vhosts", certified), byPort, named);
    String vhost = vhosts.filter(Objects::nonNull).findFirst().orElse(config.vhost());
    try {
      ClientLogin.checkVhost(definitions, vhost, user);
    } catch (AmqpException refused) {
      throw (definitions.vhost(vhost) == null ? ReasonCode.BAD_LOGIN : ReasonCode.NOT_AUTHORIZED)
          .because(refused.detail());
    }
    return new VhostAccess(definitions, vhost, user, client.peer.getAddress(), clientId);
  }

  private static @Nullable String lookUp(Definitions definitions, String parameter, String key) {
    return definitions.get(Parameter.key("", "", parameter)) instanceof Parameter mapping
        ? JsonMappers.readOrMissing(JsonMappers.STRICT, mapping.json()).path(key).textValue()
        : null;
  }
}
