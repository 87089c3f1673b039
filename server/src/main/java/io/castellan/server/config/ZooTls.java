package io.castellan.server.config;

import io.castellan.server.config.TlsSettings.ClientCertificates;
import io.castellan.server.config.TlsSettings.NameRules;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * TLS on ZooKeeper's ports.
 *
 * @param port where clients connect by TLS only; -1 for nowhere, 0 for any free port
 * @param host its address; empty for all interfaces
 * @param onClientPort whether the plain port takes TLS too ({@code client.portUnification})
 * @param maxHandshakes how many handshakes may be under way at a time; no limit below 1
 * @param clients how both are set up
 * @param quorum the ports for the other servers of an ensemble
 */
public record ZooTls(
    int port,
    String host,
    boolean onClientPort,
    int maxHandshakes,
    TlsSettings clients,
    Quorum quorum) {
  /** The prefix of the keys of client ports. */
  static final String CLIENTS = "zookeeper.ssl.";

  /** The prefix of the keys of the ports for other servers, and of the admin server's. */
  static final String QUORUM = "zookeeper.ssl.quorum.";

  static final String FIPS_MODE = "zookeeper.fips-mode";

  private static final String X509 = "x509";

  /**
   * TLS between the servers of an ensemble.
   *
   * @param speaksTls whether other servers are called by TLS ({@code sslQuorum})
   * @param acceptsPlain whether they may call either way ({@code portUnification}); they must call
   *     as we do without it
   */
  public record Quorum(boolean speaksTls, boolean acceptsPlain, TlsSettings tls) {
    static Quorum of(Settings settings) {
      Quorum quorum =
          new Quorum(
              settings.getBoolean("sslQuorum"),
              settings.getBoolean("portUnification"),
              settings(settings, QUORUM, true, settings.getBoolean("sslQuorumReloadCertFiles")));
      if (quorum.speaksTls || quorum.acceptsPlain) {
        needKeys(quorum.speaksTls ? "sslQuorum" : "portUnification", quorum.tls);
      }
      return quorum;
    }
  }

  /** Whether any client port speaks TLS. */
  public boolean isServed() {
    return port >= 0 || onClientPort;
  }

  /**
   * What the system properties of a stock client say.
   *
   * @throws ConfigException naming the one that makes no sense
   */
  public static TlsSettings ofClient(Map<String, String> properties) {
    return settings(Settings.of(ConfigTable.zoo(), properties), CLIENTS, false, false);
  }

  static ZooTls of(Settings settings) {
    String port = settings.text("secureClientPort");
    String host = settings.getString("secureClientPortAddress");
    if (port == null && host != null) {
      throw new ConfigException("secureClientPortAddress: set without secureClientPort");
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
      needKeys(tls.port >= 0 ? "secureClientPort" : "client.portUnification", tls.clients);
      String provider = settings.getText("zookeeper.ssl.authProvider");
      if (!provider.equals(X509)) {
        throw new ConfigException(
            "zookeeper.ssl.authProvider: "
                + provider
                + " (expected: x509; classes written for stock cannot be loaded)");
      }
    }
    return tls;
  }

  /** A port for TLS without a key would take connections and fail every one. */
  static void needKeys(String port, TlsSettings tls) {
    if (!tls.keys().isGiven()) {
      throw new ConfigException(port + ": set without " + tls.keys().key() + ".location");
    }
  }

  /**
   * What the keys of one prefix say.
   *
   * @param namesOfClients whether the certificates of clients must name their host unless a key
   *     says otherwise
   */
  static TlsSettings settings(
      Settings settings, String prefix, boolean namesOfClients, boolean reloads) {
    if (settings.getString(prefix + "context.supplier.class") != null) {
      throw new ConfigException(
          prefix + "context.supplier.class: classes written for stock cannot be loaded");
    }
    boolean names = flag(settings, prefix + "hostnameVerification", true);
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
            names,
            names && flag(settings, prefix + "clientHostnameVerification", namesOfClients),
            reverseLookup,
            nameRules(settings.originals().get(FIPS_MODE), reverseLookup)),
        new TlsSettings.Revocation(
            flag(settings, prefix + "crl", false), flag(settings, prefix + "ocsp", false)),
        reloads);
  }

  /**
   * Apache ZooKeeper uses the JDK's host name check in FIPS mode and its own otherwise. FIPS mode
   * is on by default in 3.9 and off in 3.8, so without the key certificates valid in either are
   * valid.
   *
   * @param fipsMode the value of {@code zookeeper.fips-mode}; null when unset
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

  private static boolean flag(Settings settings, String key, boolean unset) {
    return settings.isSet(key) ? settings.getBoolean(key) : unset;
  }
}
