package io.castellan.server.tls;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Finds TLS configs that load but would fail every handshake. The checks use no network, and report
 * a problem as a {@link ConfigException}.
 */
final class TlsChecks {
  private static final int FLIGHT_BYTES = 1 << 17;

  private TlsChecks() {}

  /** Checks that a client with the same protocols and cipher suites gets a ServerHello. */
  static void checkServes(JdkTlsContext jdk) {
    TlsSettings settings = jdk.settings();
    if (!settings.keys().isGiven()) {
      return;
    }
    try {
      SSLEngine server = jdk.newServerEngine("");
      ByteBuffer hello = ByteBuffer.allocate(FLIGHT_BYTES);
      jdk.newClientEngine("", 0).wrap(ByteBuffer.allocate(0), hello);
      server.unwrap(hello.flip(), ByteBuffer.allocate(FLIGHT_BYTES));
      for (Runnable task = server.getDelegatedTask();
          task != null;
          task = server.getDelegatedTask()) {
        task.run();
      }
      server.wrap(ByteBuffer.allocate(0), hello.clear());
    } catch (SSLException | RuntimeException e) {
      throw new ConfigException(
          "%s: no handshake is possible with this key, the protocols %s and the cipher suites %s (%s)"
              .formatted(
                  settings.keys().key(),
                  describe(settings.protocols()),
                  describe(settings.cipherSuites()),
                  e.getMessage()));
    }
  }

  private static String describe(List<String> configured) {
    return configured.isEmpty() ? "of the JVM" : configured.toString();
  }

  /** Checks that a valid certificate is not replaced with an expired one. */
  static void checkExpiry(JdkTlsContext current, JdkTlsContext next) {
    if (hasExpired(next) && !hasExpired(current)) {
      throw new ConfigException(next.settings().keys().key() + ": the new certificate has expired");
    }
  }

  private static boolean hasExpired(JdkTlsContext jdk) {
    List<X509Certificate[]> chains = jdk.chains();
    return !chains.isEmpty()
        && chains.stream()
            .allMatch(chain -> chain[0].getNotAfter().toInstant().isBefore(Instant.now()));
  }

  /**
   * Checks that the servers of a cluster still accept each other, taking this server's stores as a
   * sample of the others'. That only holds if its current stores accept its own certificate.
   *
   * @param oneAtATime whether the others keep their current stores for now (KIP-226)
   */
  static void checkPeers(JdkTlsContext current, JdkTlsContext next, boolean oneAtATime) {
    if (rejection(current, current) != null) {
      return;
    }
    require(rejection(next, next), next, "its own certificate");
    if (oneAtATime) {
      require(rejection(current, next), next, "the new certificate with the current trust store");
      require(rejection(next, current), next, "the current certificate with the new trust store");
    }
  }

  private static void require(@Nullable String rejection, JdkTlsContext next, String what) {
    if (rejection != null) {
      throw new ConfigException(
          "%s: the servers could not connect to each other, because this one would reject %s (%s). Trust the old and the new issuer on all servers before replacing a certificate"
              .formatted(next.settings().keys().key(), what, rejection));
    }
  }

  private static @Nullable String rejection(JdkTlsContext verifier, JdkTlsContext presenter) {
    return rejection(List.of(verifier.trustManager().getAcceptedIssuers()), presenter);
  }

  /** Returns why none of the presenter's certificates is trusted, or null if one is. */
  static @Nullable String rejection(List<X509Certificate> issuers, JdkTlsContext presenter) {
    String reason = "there is no certificate";
    for (X509Certificate[] chain : presenter.chains()) {
      try {
        X509TrustManager trust = trustManager(issuers);
        trust.checkServerTrusted(chain, "UNKNOWN");
        if (presenter.settings().clientCertificates() == TlsSettings.ClientCertificates.NEEDED) {
          trust.checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
        }
        return null;
      } catch (IOException | GeneralSecurityException | RuntimeException e) {
        reason = String.valueOf(e.getMessage());
      }
    }
    return reason;
  }

  /**
   * Returns a trust manager that, unlike the configured one, checks no names and fetches no CRL.
   */
  static X509TrustManager trustManager(List<X509Certificate> issuers)
      throws IOException, GeneralSecurityException {
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(KeyStoreLoader.trusting(issuers));
    return SslContextFactory.x509(factory);
  }
}
