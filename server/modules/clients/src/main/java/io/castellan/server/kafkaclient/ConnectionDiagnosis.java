package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TlsContext;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Finds out why a tool's first request has failed. A broker just closes a connection that has the
 * wrong security protocol, so this asks the same port again in other ways. It only advises: no
 * request or login is ever sent with other security than the user's. A silent port is left alone: a
 * busy or starting broker would later log the probes as invalid requests. Thread-safe.
 */
final class ConnectionDiagnosis {
  private static final String HTTP_REQUEST = "OPTIONS / HTTP/1.0\r\n\r\n";
  private static final String WHERE = " in a profile or client properties file.";

  private final NettyTransport transport;
  private final KafkaClientSecurityConfig security;

  ConnectionDiagnosis(NettyTransport transport, KafkaClientSecurityConfig security) {
    this.transport = transport;
    this.security = security;
  }

  /** Like {@link ClusterClient#await}, but a failure names its likely cause. */
  <T> T await(CompletableFuture<T> result, HostPort address) {
    try {
      return ClusterClient.await(result);
    } catch (ClusterException e) {
      String cause = null;
      try {
        cause = explain(e, address);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
      throw cause == null ? e : e.withMessage(cause);
    }
  }

  private @Nullable String explain(ClusterException e, HostPort address)
      throws InterruptedException {
    if (!(e.getCause() instanceof BrokerException failure)) {
      return null;
    }
    return switch (failure.kind()) {
      case AUTHENTICATION_FAILED ->
          security.awsIam()
              ? "%s Check that the AWS identity's policy allows kafka-cluster:Connect, and this machine's clock (%s)."
                  .formatted(e.getMessage(), failure.getMessage())
              : "%s Check the login in sasl.jaas.config, and that %s knows it for %s (%s)."
                  .formatted(e.getMessage(), address, security.mechanism(), failure.getMessage());
      case UNSUPPORTED_VERSION ->
          failure.api() == ApiKey.METADATA
              ? notBroker(address, "probably a KRaft controller")
              : null;
      // Another protocol's answer looks like the length of a huge response.
      case NO_RESPONSE, RESPONSE_TOO_LARGE -> mismatch(address);
      case CONNECTION_REFUSED, UNREACHABLE, TIMED_OUT, INVALID_REQUEST -> null;
    };
  }

  private @Nullable String mismatch(HostPort address) throws InterruptedException {
    TlsSettings tls = security.tls();
    ListenerProbe same = probe(address, tls);
    SaslHandshake.Response sasl = same.handshake();
    if (sasl != null) {
      return saslMismatch(address, sasl);
    } else if (!same.hasConnected() || same.hasTimedOut()) {
      return null;
    } else if (tls != null && speaksTls(same)) {
      return tlsMismatch(address, tls, same);
    }
    String server = otherServer(probe(address, null));
    if (server != null) {
      return notBroker(address, server);
    }
    ListenerProbe opposite =
        probe(address, tls == null ? KafkaClientSecurityConfig.readTls(Map.of()) : null);
    sasl = opposite.handshake();
    if (tls != null && sasl != null) {
      return "%s does not use TLS. Use the broker's TLS port, or set security.protocol=%s%s"
          .formatted(address, protocol(false, hasSasl(sasl)), WHERE);
    }
    return speaksTls(opposite)
        ? "%s requires TLS. Set security.protocol=%s%s"
            .formatted(
                address,
                security.mechanism() == null ? "SSL, or SASL_SSL with a login," : "SASL_SSL",
                WHERE)
        : null;
  }

  private @Nullable String saslMismatch(HostPort address, SaslHandshake.Response sasl) {
    String mechanism = security.mechanism();
    String protocol = protocol(security.tls() != null, hasSasl(sasl));
    String enabled = String.join(" or ", new TreeSet<>(sasl.mechanisms()));
    if (!hasSasl(sasl)) {
      return mechanism == null
          ? null
          : "%s does not use SASL. Use the broker's SASL port, or set security.protocol=%s%s"
              .formatted(address, protocol, WHERE);
    } else if (mechanism == null) {
      return "%s requires a SASL login. Set security.protocol=%s, sasl.mechanism=%s, and sasl.jaas.config%s"
          .formatted(address, protocol, enabled, WHERE);
    }
    return sasl.mechanisms().contains(mechanism)
        ? null
        : "%s does not accept the SASL mechanism %s. Set sasl.mechanism=%s%s"
            .formatted(address, mechanism, enabled, WHERE);
  }

  private static String tlsMismatch(HostPort address, TlsSettings tls, ListenerProbe probe)
      throws InterruptedException {
    Throwable certificate = probe.tlsFailure(CertificateException.class);
    if (probe.tlsFailure(CertificateExpiredException.class) != null
        || probe.tlsFailure(CertificateNotYetValidException.class) != null) {
      return "The TLS certificate of %s has expired or is not valid yet. Renew it, or check this machine's clock."
          .formatted(address);
    } else if (certificate != null) {
      String reason = String.valueOf(certificate.getMessage());
      if (reason.matches("No (subject alternative|name matching).*")) {
        return "The TLS certificate of %s is not for the host name %s. Use a name that it lists, or issue one with this name."
            .formatted(address, address.host());
      }
      return reason.matches(".*(path building failed|trust anchors|signature check failed).*")
          ? "The TLS certificate of %s is from an unknown authority. Trust it with ssl.truststore.location and ssl.truststore.type%s"
              .formatted(address, WHERE)
          : "The TLS certificate of %s is not acceptable: %s.".formatted(address, reason);
    }
    String alert = alert(probe);
    if (!probe.hasEncrypted() && !alert.contains("certificate")) {
      return "%s has refused the TLS handshake (%s). Check ssl.enabled.protocols, ssl.cipher.suites, and whether it requires a client certificate."
          .formatted(address, alert);
    }
    String server = otherServer(probe);
    if (server != null) {
      return notBroker(address, server);
    }
    return tls.keys().isGiven()
        ? "%s has closed the TLS connection, probably because it does not trust the client certificate. Check ssl.keystore.location."
            .formatted(address)
        : "%s has closed the TLS connection, probably because it requires a client certificate. Set ssl.keystore.location%s"
            .formatted(address, WHERE);
  }

  private static boolean speaksTls(ListenerProbe probe) {
    return probe.hasEncrypted()
        || probe.tlsFailure(CertificateException.class) != null
        || !alert(probe).isEmpty();
  }

  /** Returns the text of the server's TLS alert, or an empty string. */
  private static String alert(ListenerProbe probe) {
    Throwable failure = probe.tlsFailure(SSLException.class);
    String text =
        failure == null ? "" : String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT);
    return text.contains("alert") ? text : "";
  }

  private static @Nullable String otherServer(ListenerProbe probe) throws InterruptedException {
    String answer = probe.ask(HTTP_REQUEST);
    if (answer.startsWith("HTTP/") || answer.startsWith("AMQP")) {
      return "an " + answer.substring(0, 4) + " server";
    }
    // Without the line break, a TLS server would wait for the rest of a record's header.
    return answer.isEmpty() && probe.ask("srvr\n").matches("(?is).*(zookeeper|whitelist).*")
        ? "a ZooKeeper server"
        : null;
  }

  private static String notBroker(HostPort address, String server) {
    return "%s is %s, not a Kafka broker. Use a broker's port, which is 9092 by default."
        .formatted(address, server);
  }

  private static boolean hasSasl(SaslHandshake.Response response) {
    return response.errorCode() != ErrorCode.ILLEGAL_SASL_STATE.code();
  }

  private static String protocol(boolean tls, boolean sasl) {
    return (sasl ? "SASL_" : "") + (tls ? "SSL" : "PLAINTEXT");
  }

  private ListenerProbe probe(HostPort address, @Nullable TlsSettings tls) {
    return new ListenerProbe(transport, tls == null ? null : TlsContext.open(tls), address);
  }
}
