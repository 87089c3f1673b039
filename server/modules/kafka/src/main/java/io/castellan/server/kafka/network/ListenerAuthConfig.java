package io.castellan.server.kafka.network;

import io.castellan.server.auth.Principal;
import io.castellan.server.auth.SslPrincipalMapper;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsHandshakeListener;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS and SASL config of a listener. Thread-safe.
 *
 * @param tls null for plaintext connections
 * @param principalMapper maps certificate subjects to principal names
 * @param sasl null if the listener does not use SASL
 */
public record ListenerAuthConfig(
    @Nullable ListenerTlsMode tls,
    SslPrincipalMapper principalMapper,
    @Nullable ListenerSaslConfig sasl) {
  private static final Logger log = LoggerFactory.getLogger(ListenerAuthConfig.class);

  /** The config of a plaintext listener without authentication. */
  public static final ListenerAuthConfig NONE =
      new ListenerAuthConfig(null, SslPrincipalMapper.parse("DEFAULT"), null);

  /** Returns a copy of this listener's authentication config with the given TLS config. */
  public ListenerAuthConfig withTls(ListenerTlsMode newTls) {
    return new ListenerAuthConfig(newTls, principalMapper, sasl);
  }

  /** Returns a TLS handshake callback that sets the principal from the client's certificate. */
  TlsHandshakeListener handshakeListener(KafkaConnectionAuthenticator authenticator) {
    return new TlsHandshakeListener() {
      @Override
      public void onSuccess(@Nullable X509Certificate certificate) {
        if (certificate != null) {
          String subject = certificate.getSubjectX500Principal().getName();
          String name = principalMapper.principalName(subject);
          if (name != null) {
            authenticator.onCertificate(new Principal(Principal.USER, name));
          } else if (sasl == null) {
            log.warn(
                "Authentication failed: no rule in ssl.principal.mapping.rules matches the client"
                    + " certificate subject={}",
                subject);
            authenticator.onUnmappedCertificate();
          }
        }
        authenticator.onTlsEstablished();
      }

      @Override
      public void onFailure() {
        authenticator.onTlsFailure();
      }

      // As in Apache Kafka, this is no failed authentication. Health checks do it all the time.
      @Override
      public void onAbandoned() {}
    };
  }
}
