package io.castellan.server.kafka;

import io.castellan.server.auth.Principal;
import io.castellan.server.auth.SubjectNames;
import io.castellan.server.tls.Handshake;
import io.castellan.server.tls.TlsPort;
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
public record ListenerGuard(
    @Nullable TlsPort tls, SubjectNames subjects, @Nullable SaslOffer sasl) {
  private static final Logger log = LoggerFactory.getLogger(ListenerGuard.class);

  /** Plaintext without authentication. */
  public static final ListenerGuard NONE =
      new ListenerGuard(null, SubjectNames.parse("DEFAULT"), null);

  /** Returns a copy with a different TLS config. */
  public ListenerGuard with(TlsPort other) {
    return new ListenerGuard(other, subjects, sasl);
  }

  /** Returns a TLS handshake callback that sets the principal from the client's certificate. */
  Handshake handshake(Authentication authentication) {
    return new Handshake() {
      @Override
      public void onSecured(@Nullable X509Certificate certificate) {
        if (certificate != null) {
          String subject = certificate.getSubjectX500Principal().getName();
          String name = subjects.of(subject);
          if (name != null) {
            authentication.onCertificate(new Principal(Principal.USER, name));
          } else if (sasl == null) {
            log.warn(
                "Authentication failed: no rule in ssl.principal.mapping.rules matches the client"
                    + " certificate subject={}",
                subject);
            authentication.onStranger();
          }
        }
      }

      @Override
      public void onFailed() {}
    };
  }
}
