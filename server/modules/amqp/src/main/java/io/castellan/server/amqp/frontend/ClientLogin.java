package io.castellan.server.amqp.frontend;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.MqttConfig;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.server.amqp.definition.Passwords;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks who a client is, in any protocol. Each login returns the user's name, or throws 403, or
 * 530 for a web page that is refused for its origin.
 */
public final class ClientLogin {
  private static final Logger log = LoggerFactory.getLogger(ClientLogin.class);

  /** The tags of GeneralName in RFC 5280. */
  private static final Map<String, Integer> SAN_TYPES =
      Map.of("email", 1, "dns", 2, "uri", 6, "ip", 7);

  private ClientLogin() {}

  /** Returns whether {@code loopback_users} lets a user log in from an address. */
  public static boolean mayConnectFrom(AmqpBroker broker, String user, InetAddress from) {
    return from.isLoopbackAddress() || !broker.loopbackUsers().contains(user);
  }

  public static String withPassword(
      ClientSocket client, String mechanism, String user, String password) {
    // Every site knows the default credentials, so typing them proves nothing.
    return check(
        client, mechanism, user, password, user.equals("guest") && password.equals("guest"));
  }

  /** Logs in with credentials that the client has not typed: the config's, or its browser's. */
  public static String implicitly(
      ClientSocket client, String mechanism, String user, String password) {
    return check(client, mechanism, user, password, true);
  }

  /** Logs in as {@code anonymous_login_user}, or as {@code mqtt.default_user}. */
  public static String anonymously(ClientSocket client) {
    AmqpConfig node = client.broker.config();
    MqttConfig mqtt = client.kind().protocol().equals("mqtt") ? node.pluginKeys().mqtt() : null;
    String user = mqtt == null ? node.anonymousUser() : mqtt.anonymousUser();
    if (user == null) {
      throw refuse(
          client, "ANONYMOUS", "", "it has no user name, and anonymous_login_user is none");
    }
    return implicitly(
        client,
        "ANONYMOUS",
        user,
        mqtt == null ? node.anonymousPassword() : mqtt.anonymousPassword());
  }

  /** Needs no password, because the TLS handshake has verified the certificate. */
  public static String withCertificate(ClientSocket client) {
    X509Certificate certificate = certificate(client.socket);
    if (certificate == null) {
      throw refuse(client, "EXTERNAL", "", "the client sent no certificate");
    }
    return check(client, "EXTERNAL", certificateUser(client, certificate), null, true);
  }

  /** Returns the user that a certificate names. */
  public static String certificateUser(ClientSocket client, X509Certificate certificate) {
    AmqpConfig config = client.broker.config();
    return certificateName(
        certificate, config.certLoginFrom(), config.certLoginSanType(), config.certLoginSanIndex());
  }

  private static String check(
      ClientSocket client,
      String mechanism,
      String name,
      @Nullable String password,
      boolean implicit) {
    AmqpBroker broker = client.broker;
    User user = broker.definitions().user(name);
    WebUpgrade upgrade = client.upgrade();
    String origin = upgrade == null ? null : upgrade.foreignOrigin();
    // Any site's page can reach this machine through its browser. The refusal names its cause, so
    // it comes first, and does not tell the page whether a password is right.
    if (origin != null && (implicit || broker.loopbackUsers().contains(name))) {
      String cause =
          "it comes from a page of %s, which is not in web_%s.allow_origins"
              .formatted(origin, client.kind().protocol());
      report(client, mechanism, name, cause);
      throw new AmqpException(ReplyCode.NOT_ALLOWED, "Login was refused because " + cause);
    }
    String reason;
    if (broker.definitions().areLoginsLocked()) {
      reason = LostRecords.LOCK_REASON;
    } else if (user == null || (password != null && !Passwords.matches(user, password))) {
      reason = "the credentials are wrong";
    } else if (!mayConnectFrom(broker, name, client.peer.getAddress())) {
      reason = "the user can only connect from this machine; see loopback_users";
    } else {
      broker.logins(client.kind().protocol()).add(true);
      return name;
    }
    throw refuse(client, mechanism, name, reason);
  }

  /** Counts and logs a failed login, and returns the refusal. */
  public static AmqpException refuse(
      ClientSocket client, String mechanism, String user, String reason) {
    report(client, mechanism, user, reason);
    return new AmqpException(
        ReplyCode.ACCESS_REFUSED,
        "Login was refused using authentication mechanism "
            + mechanism
            + ". For details see the broker logfile.");
  }

  private static void report(ClientSocket client, String mechanism, String user, String reason) {
    client.broker.logins(client.kind().protocol()).add(false);
    log.warn(
        "Refused {} login because {} user={} mechanism={} client={}",
        client.kind().withArticle(),
        reason,
        user,
        mechanism,
        client.peer.getAddress().getHostAddress());
  }

  /** Throws 530 unless a vhost exists, and the user, if any, has permissions in it. */
  public static void checkVhost(Definitions definitions, String vhost, @Nullable String user) {
    if (definitions.vhost(vhost) == null) {
      throw new AmqpException(ReplyCode.NOT_ALLOWED, "vhost " + vhost + " not found");
    } else if (user != null && definitions.permission(vhost, user) == null) {
      throw new AmqpException(
          ReplyCode.NOT_ALLOWED, "access to vhost '" + vhost + "' refused for user '" + user + "'");
    }
  }

  public static @Nullable X509Certificate certificate(Channel socket) {
    SslHandler tls = socket.pipeline().get(SslHandler.class);
    try {
      return tls == null
          ? null
          : (X509Certificate) tls.engine().getSession().getPeerCertificates()[0];
    } catch (SSLPeerUnverifiedException e) {
      return null;
    }
  }

  /** Returns a part of a certificate, as {@code ssl_cert_login_from} names it, or an empty text. */
  public static String certificateName(
      X509Certificate certificate, String from, String sanType, int sanIndex) {
    String subject = certificate.getSubjectX500Principal().getName();
    try {
      return switch (from) {
        case "common_name" ->
            new LdapName(subject)
                .getRdns().stream()
                    .filter(part -> part.getType().equalsIgnoreCase("CN"))
                    .map(part -> part.getValue().toString())
                    .collect(Collectors.joining(","));
        case "subject_alternative_name" ->
            Stream.ofNullable(certificate.getSubjectAlternativeNames())
                .flatMap(Collection::stream)
                .filter(name -> name.get(0).equals(SAN_TYPES.get(sanType)))
                .skip(sanIndex)
                .map(name -> name.get(1).toString())
                .findFirst()
                .orElse("");
        default -> subject;
      };
    } catch (InvalidNameException | CertificateParsingException e) {
      return "";
    }
  }
}
