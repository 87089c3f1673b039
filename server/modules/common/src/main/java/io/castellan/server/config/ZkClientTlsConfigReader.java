package io.castellan.server.config;

import io.castellan.server.config.TlsSettings.ClientCertificates;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * Reads the TLS config of a broker's connection to ZooKeeper. As in Apache Kafka (KIP-515), a
 * {@code zookeeper.ssl.} key that server.properties does not set falls back to the corresponding
 * system property of ZooKeeper's client.
 */
final class ZkClientTlsConfigReader {
  private static final String PREFIX = "zookeeper.ssl.";

  private final Settings settings;
  private final Properties systemProperties;

  private ZkClientTlsConfigReader(Settings settings, Properties systemProperties) {
    this.settings = settings;
    this.systemProperties = systemProperties;
  }

  /** Returns the TLS config, or null for a plaintext connection. */
  static @Nullable TlsSettings of(Settings settings) {
    return of(settings, System.getProperties());
  }

  static @Nullable TlsSettings of(Settings settings, Properties systemProperties) {
    return new ZkClientTlsConfigReader(settings, systemProperties).read();
  }

  private @Nullable TlsSettings read() {
    if (!Boolean.parseBoolean(value("client.enable", "zookeeper.client.secure"))) {
      return null;
    }
    if (!property("context.supplier.class").isEmpty()) {
      throw new ConfigException(
          "-Dzookeeper.ssl.context.supplier.class is set, but Apache ZooKeeper plugins cannot be"
              + " loaded. Remove it and set zookeeper.ssl.keystore.location and"
              + " zookeeper.ssl.truststore.location");
    }
    List<String> protocols = list("enabled.protocols", "enabledProtocols");
    String protocol = value("protocol", PREFIX + "protocol");
    boolean reverseLookup = Boolean.parseBoolean(property("allowReverseDnsLookup"));
    return new TlsSettings(
        store("keystore", "keyStore"),
        store("truststore", "trustStore"),
        protocols.isEmpty() && !protocol.equals("TLS") ? List.of(protocol) : protocols,
        list("cipher.suites", "ciphersuites"),
        ClientCertificates.NONE,
        new TlsSettings.Names(
            verifiesHostName(),
            false,
            reverseLookup,
            ZooTls.nameRules(systemProperties.getProperty(ZooTls.FIPS_MODE), reverseLookup)),
        new TlsSettings.Revocation(
            Boolean.parseBoolean(value("crl.enable", PREFIX + "crl")),
            Boolean.parseBoolean(value("ocsp.enable", PREFIX + "ocsp"))),
        true);
  }

  private boolean verifiesHostName() {
    String algorithm = settings.originals().get(PREFIX + "endpoint.identification.algorithm");
    return algorithm != null
        ? !algorithm.isBlank()
        : !property("hostnameVerification").equalsIgnoreCase("false");
  }

  private TlsStore store(String key, String property) {
    boolean ownPassword = settings.isSet(PREFIX + key + ".password");
    return new TlsStore(
        PREFIX + key,
        value(key + ".location", PREFIX + property + ".location"),
        value(key + ".type", PREFIX + property + ".type"),
        value(key + ".password", PREFIX + property + ".password"),
        ownPassword ? "" : property(property + ".passwordPath"),
        "",
        "");
  }

  private List<String> list(String key, String property) {
    String text = property(property);
    return settings.isSet(PREFIX + key) || text.isEmpty()
        ? settings.getList(PREFIX + key)
        : List.of(text.split("\\s*,\\s*"));
  }

  /**
   * Returns the first available value of a ZooKeeper client TLS setting: the configured value, the
   * system property, or the default. Returns an empty string if there is none.
   */
  private String value(String key, String property) {
    String text = settings.isSet(PREFIX + key) ? null : systemProperties.getProperty(property);
    if (text == null) {
      text = settings.text(PREFIX + key);
    }
    return text == null ? "" : text.trim();
  }

  private String property(String name) {
    return systemProperties.getProperty(PREFIX + name, "").trim();
  }
}
