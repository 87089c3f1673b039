package io.castellan.server.config;

import io.castellan.server.config.TlsSettings.ClientCertificates;

/** Reads a broker's {@code ssl.} keys into {@link TlsSettings}. */
final class KafkaTlsConfigReader {
  private static final String CLIENT_AUTH = "ssl.client.auth";
  private static final String DEFAULT_ENGINE_FACTORY =
      "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory";

  private KafkaTlsConfigReader() {}

  /**
   * Returns the TLS config of a listener, which also applies to connections to other brokers'
   * listeners of that name.
   *
   * @param protocol the listener's security protocol
   */
  static TlsSettings of(PerListenerConfigResolver keys, String protocol) {
    String factory = keys.textOrEmpty("ssl.engine.factory.class");
    if (!factory.isEmpty() && !factory.equals(DEFAULT_ENGINE_FACTORY)) {
      throw new ConfigException(
              "ssl.engine.factory.class names a custom class, but Castellan cannot load Apache Kafka"
                  + " plugins. Remove the key")
          .forPlugin(keys.effectiveKey("ssl.engine.factory.class"));
    }
    String providers = keys.textOrEmpty("security.providers");
    if (!providers.isEmpty()) {
      throw new ConfigException(
              "security.providers is set to "
                  + providers
                  + ", but Apache Kafka plugins cannot be loaded and listener "
                  + keys.listener()
                  + " would use TLS without them. Remove the key, and register the provider in the"
                  + " JVM's java.security file instead")
          .forPlugin(keys.effectiveKey("security.providers"));
    }
    return new TlsSettings(
        keyStore(keys),
        trustStore(keys),
        keys.list("ssl.enabled.protocols"),
        keys.list("ssl.cipher.suites"),
        clientCertificates(keys, protocol),
        new TlsSettings.Names(
            !keys.textOrEmpty("ssl.endpoint.identification.algorithm").isEmpty(), false, false),
        new TlsSettings.Revocation(false, false),
        true,
        algorithms(keys));
  }

  private static TlsSettings.Algorithms algorithms(PerListenerConfigResolver keys) {
    TlsSettings.Algorithms defaults = TlsSettings.Algorithms.DEFAULT;
    return new TlsSettings.Algorithms(
        configured(keys, "ssl.protocol", defaults.protocol()),
        configured(keys, "ssl.provider", defaults.provider()),
        configured(keys, "ssl.keymanager.algorithm", defaults.keyManager()),
        configured(keys, "ssl.trustmanager.algorithm", defaults.trustManager()),
        configured(keys, "ssl.secure.random.implementation", defaults.secureRandom()));
  }

  private static String configured(
      PerListenerConfigResolver keys, String key, String defaultValue) {
    String value = keys.settings().isSet(keys.effectiveKey(key)) ? keys.textOrEmpty(key) : "";
    return value.isEmpty() ? defaultValue : value;
  }

  /**
   * Returns a listener's client authentication mode. A SASL_SSL listener requests client
   * certificates only if {@code ssl.client.auth} is set with its listener prefix (KIP-684). The
   * broker-wide key is meant for SSL listeners, where certificates are the only authentication.
   */
  private static ClientCertificates clientCertificates(
      PerListenerConfigResolver keys, String protocol) {
    if (protocol.equals("SASL_SSL") && keys.listenerOverride(CLIENT_AUTH) == null) {
      return ClientCertificates.NONE;
    }
    return switch (keys.textOrEmpty(CLIENT_AUTH)) {
      case "required" -> ClientCertificates.NEEDED;
      case "requested" -> ClientCertificates.WANTED;
      default -> ClientCertificates.NONE;
    };
  }

  /**
   * Returns whether a listener requests no client certificates although the broker-wide {@code
   * ssl.client.auth} asks for them.
   */
  static boolean ignoresClientAuth(PerListenerConfigResolver keys, TlsSettings tls) {
    return tls.clientCertificates() == ClientCertificates.NONE
        && !keys.textOrEmpty(CLIENT_AUTH).equals("none");
  }

  private static TlsStore keyStore(PerListenerConfigResolver keys) {
    return new TlsStore(
        keys.effectiveKey("ssl.keystore.location").replace(".location", ""),
        keys.textOrEmpty("ssl.keystore.location"),
        type(keys, "ssl.keystore"),
        keys.secret("ssl.keystore.password"),
        "",
        keys.secret("ssl.key.password"),
        (keys.secret("ssl.keystore.key") + "\n" + keys.secret("ssl.keystore.certificate.chain"))
            .strip());
  }

  private static TlsStore trustStore(PerListenerConfigResolver keys) {
    return new TlsStore(
        keys.effectiveKey("ssl.truststore.location").replace(".location", ""),
        keys.textOrEmpty("ssl.truststore.location"),
        type(keys, "ssl.truststore"),
        keys.secret("ssl.truststore.password"),
        "",
        "",
        keys.secret("ssl.truststore.certificates"));
  }

  /**
   * Returns the configured type of a key store or trust store. The default, JKS, also opens PKCS
   * #12 files.
   */
  private static String type(PerListenerConfigResolver keys, String store) {
    return keys.textOrEmpty(store + ".type");
  }
}
