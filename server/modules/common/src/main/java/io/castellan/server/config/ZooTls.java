package io.castellan.server.config;

import io.castellan.server.config.TlsSettings.ClientCertificates;
import io.castellan.server.config.TlsSettings.NameRules;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The TLS config of ZooKeeper's ports.
 *
 * @param port the TLS-only client port; -1 for none, 0 to pick a free port
 * @param host the address of that port; empty for all interfaces
 * @param onClientPort whether the plaintext port also accepts TLS ({@code client.portUnification})
 * @param maxHandshakes the maximum number of concurrent handshakes; less than 1 for no limit
 * @param clients the TLS config of both client ports
 * @param quorum the TLS config of the quorum and election ports
 */
public record ZooTls(
    int port,
    String host,
    boolean onClientPort,
    int maxHandshakes,
    TlsSettings clients,
    Quorum quorum) {
  /** The prefix of the TLS config keys for the client ports. */
  static final String CLIENTS = "zookeeper.ssl.";

  /** The prefix of the TLS config keys for the quorum, election and AdminServer ports. */
  static final String QUORUM = "zookeeper.ssl.quorum.";

  static final String FIPS_MODE = "zookeeper.fips-mode";

  private static final String X509 = "x509";

  /**
   * TLS between the servers of an ensemble.
   *
   * @param speaksTls whether outgoing connections use TLS ({@code sslQuorum})
   * @param acceptsPlain whether incoming connections may use either TLS or plaintext ({@code
   *     portUnification}); otherwise they must match {@code speaksTls}
   */
  public record Quorum(boolean speaksTls, boolean acceptsPlain, TlsSettings tls) {
    static Quorum of(Settings settings) {
      Quorum quorum =
          new Quorum(
              settings.getBoolean("sslQuorum"),
              settings.getBoolean("portUnification"),
              settings(settings, QUORUM, true, settings.getBoolean("sslQuorumReloadCertFiles")));
      if (quorum.speaksTls || quorum.acceptsPlain) {
        requireKeyStore(quorum.speaksTls ? "sslQuorum" : "portUnification", quorum.tls);
      }
      return quorum;
    }
  }

  /** Returns whether any client port accepts TLS. */
  public boolean isServed() {
    return port >= 0 || onClientPort;
  }

  /**
   * Reads a client's TLS config from the system properties that Apache's client uses.
   *
   * @throws ConfigException naming the invalid property
   */
  public static TlsSettings ofClient(Map<String, String> properties) {
    return settings(Settings.of(ConfigTable.zoo(), properties), CLIENTS, false, false);
  }

  static ZooTls of(Settings settings) {
    String port = settings.text("secureClientPort");
    String host = settings.getString("secureClientPortAddress");
    if (port == null && host != null) {
      throw new ConfigException(
          "secureClientPortAddress is set, but secureClientPort is not. Set secureClientPort, or"
              + " remove the address");
    }
    ZooTls tls =
        new ZooTls(
            port == null ? -1 : settings.getInt("secureClientPort"),
            host == null ? "" : host,
            settings.getBoolean("zookeeper.client.portUnification"),
            settings.getInt("zookeeper.netty.server.outstandingHandshake.limit"),
            settings(settings, CLIENTS, false, settings.getBoolean("zookeeper.client.certReload")),
            Quorum.of(settings));
    if (tls.isServed()) {
      requireKeyStore(tls.port >= 0 ? "secureClientPort" : "client.portUnification", tls.clients);
      String provider = settings.getText("zookeeper.ssl.authProvider");
      if (!provider.equals(X509)) {
        throw new ConfigException(
            "zookeeper.ssl.authProvider: "
                + provider
                + " is not supported. Castellan cannot load Apache ZooKeeper plugins; use x509");
      }
    }
    return tls;
  }

  /**
   * Rejects a TLS port without a key store, which would accept connections and fail every
   * handshake.
   */
  static void requireKeyStore(String portKey, TlsSettings tls) {
    if (!tls.keys().isGiven()) {
      throw new ConfigException(
          portKey
              + " enables TLS, but no key store is configured. Set "
              + tls.keys().key()
              + ".location");
    }
  }

  /**
   * Reads the TLS config properties whose names start with the given prefix.
   *
   * @param verifyClientHostsByDefault the default for verifying the host names of clients
   */
  static TlsSettings settings(
      Settings settings, String prefix, boolean verifyClientHostsByDefault, boolean reloads) {
    if (settings.getString(prefix + "context.supplier.class") != null) {
      throw new ConfigException(
          prefix
              + "context.supplier.class is set, but Castellan cannot load Apache ZooKeeper plugins."
              + " Remove the key and configure a key store and a trust store");
    }
    boolean verifyHostNames = flag(settings, prefix + "hostnameVerification", true);
    boolean reverseLookup = flag(settings, prefix + "allowReverseDnsLookup", prefix.equals(QUORUM));
    String protocol = settings.getString(prefix + "protocol");
    List<String> protocols = settings.getList(prefix + "enabledProtocols");
    return new TlsSettings(
        store(settings, prefix + "keyStore"),
        store(settings, prefix + "trustStore"),
        protocols.isEmpty() && protocol != null && protocol.startsWith("TLSv")
            ? List.of(protocol)
            : protocols,
        settings.getList(prefix + "ciphersuites"),
        clientCertificates(settings.getString(prefix + "clientAuth")),
        new TlsSettings.Names(
            verifyHostNames,
            verifyHostNames
                && flag(
                    settings, prefix + "clientHostnameVerification", verifyClientHostsByDefault),
            reverseLookup,
            nameRules(settings.originals().get(FIPS_MODE), reverseLookup)),
        new TlsSettings.Revocation(
            flag(settings, prefix + "crl", false), flag(settings, prefix + "ocsp", false)),
        reloads,
        text(settings, CLIENTS + "sslProvider").equalsIgnoreCase("JDK")
            ? TlsSettings.Algorithms.JDK
            : TlsSettings.Algorithms.DEFAULT);
  }

  /**
   * Chooses the hostname verification rules. Apache ZooKeeper uses the JDK's rules in FIPS mode and
   * its own rules otherwise. FIPS mode is on by default in 3.9 and off in 3.8. If {@code
   * zookeeper.fips-mode} is not set, Castellan therefore accepts any certificate that either
   * release accepts.
   *
   * @param fipsMode the value of {@code zookeeper.fips-mode}, or null if it is not set
   */
  static NameRules nameRules(@Nullable String fipsMode, boolean reverseLookup) {
    if (fipsMode == null) {
      return NameRules.ZOOKEEPER_LENIENT;
    }
    if (!Boolean.parseBoolean(fipsMode.trim())) {
      return NameRules.ZOOKEEPER;
    }
    return reverseLookup ? NameRules.ZOOKEEPER_LENIENT : NameRules.JDK;
  }

  private static ClientCertificates clientCertificates(@Nullable String value) {
    return switch (value == null ? "" : value.toUpperCase(Locale.ROOT)) {
      case "NONE" -> ClientCertificates.NONE;
      case "WANT" -> ClientCertificates.WANTED;
      default -> ClientCertificates.NEEDED;
    };
  }

  private static TlsStore store(Settings settings, String key) {
    return new TlsStore(
        key,
        text(settings, key + ".location"),
        text(settings, key + ".type"),
        text(settings, key + ".password"),
        text(settings, key + ".passwordPath"),
        "",
        "");
  }

  private static String text(Settings settings, String key) {
    String value = settings.getString(key);
    return value == null ? "" : value;
  }

  private static boolean flag(Settings settings, String key, boolean defaultValue) {
    return settings.isSet(key) ? settings.getBoolean(key) : defaultValue;
  }
}
