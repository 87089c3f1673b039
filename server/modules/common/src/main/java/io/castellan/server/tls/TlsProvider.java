package io.castellan.server.tls;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.lifecycle.EmbeddedModeFlag;
import java.security.Security;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Chooses between BoringSSL and the JDK for one listener. */
final class TlsProvider {
  static final String PROPERTY = "castellan.tls.provider";

  private static final Logger log = LoggerFactory.getLogger(TlsProvider.class);

  /** The JDK's TLS properties whose effect is the same, or not needed, with BoringSSL. */
  private static final Set<String> COMPATIBLE_PROPERTIES =
      Set.of(
          "jdk.tls.acknowledgeCloseNotify",
          "jdk.tls.ephemeralDHKeySize",
          "jdk.tls.rejectClientInitiatedRenegotiation");

  private TlsProvider() {}

  /**
   * Returns a BoringSSL context that matches the JDK's, or null if the JDK must serve this config.
   * Logs the choice.
   *
   * @param endpoint names the listener in the log
   */
  static @Nullable BoringSslContext tryBoringSsl(JdkTlsContext jdk, String endpoint) {
    try {
      checkNotChosenOtherwise(jdk);
      if (!BoringSslLibrary.isLoaded()) {
        return null;
      }
      BoringSslContext context = BoringSslContext.create(jdk);
      log.info("TLS uses BoringSSL endpoint=[{}]", endpoint);
      return context;
    } catch (BoringSslUnusableException e) {
      log.info(
          "TLS uses the JDK instead of BoringSSL, because {} endpoint=[{}]",
          e.getMessage(),
          endpoint);
      return null;
    }
  }

  private static void checkNotChosenOtherwise(JdkTlsContext jdk) throws BoringSslUnusableException {
    TlsSettings.Algorithms algorithms = jdk.settings().algorithms();
    if ("jdk".equalsIgnoreCase(System.getProperty(PROPERTY))) {
      throw new BoringSslUnusableException("-D" + PROPERTY + " is jdk");
    }
    if (EmbeddedModeFlag.isEnabled()) {
      throw new BoringSslUnusableException("the server is embedded in another application");
    }
    if (!algorithms.provider().isEmpty()) {
      throw new BoringSslUnusableException(
          "the provider " + algorithms.provider() + " is configured");
    }
    if (jdk.settings().clientCertificates() != TlsSettings.ClientCertificates.NONE) {
      // BoringSSL cannot verify P-521, EdDSA, RSASSA-PSS or DSA keys, and a ClientHello does not
      // reveal the client's key. Such a client would fail, or silently lose its principal.
      throw new BoringSslUnusableException("the listener asks for client certificates");
    }
    if (!algorithms.secureRandom().isEmpty()) {
      throw new BoringSslUnusableException("ssl.secure.random.implementation is set");
    }
    String tlsProvider = jdk.sslContext().getProvider().getName();
    String firstProvider = Security.getProviders()[0].getName();
    if (!tlsProvider.equals("SunJSSE") || !firstProvider.equals("SUN")) {
      // For example, a FIPS module.
      throw new BoringSslUnusableException(
          "the JVM prefers the security provider "
              + (tlsProvider.equals("SunJSSE") ? firstProvider : tlsProvider));
    }
    for (String property : System.getProperties().stringPropertyNames()) {
      if (configuresJdkTls(property)) {
        throw new BoringSslUnusableException("-D" + property + " is set");
      }
    }
  }

  private static boolean configuresJdkTls(String property) {
    if (property.equals("jdk.tls.server.disableExtensions")) {
      // BoringSSL serves only stores with one key, so it has no use for the server name either.
      return !"server_name".equals(System.getProperty(property));
    }
    return (property.startsWith("jdk.tls.") && !COMPATIBLE_PROPERTIES.contains(property))
        || property.startsWith("jsse.")
        || property.equals("javax.net.debug");
  }

  /**
   * Checks the value of {@link #PROPERTY}. {@code boringssl} means the same as {@code auto}.
   *
   * @throws ConfigException if it is invalid
   */
  static void checkProperty() {
    String value = System.getProperty(PROPERTY, "auto");
    if (!value.equalsIgnoreCase("auto")
        && !value.equalsIgnoreCase("jdk")
        && !value.equalsIgnoreCase("boringssl")) {
      throw new ConfigException(
          "-D%s is set to %s. Set it to auto, boringssl or jdk".formatted(PROPERTY, value));
    }
  }
}
