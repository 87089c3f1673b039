package io.castellan.server.config;

import io.castellan.server.config.TlsSettings.ClientCertificates;

/** Reads a broker's {@code ssl.} keys into {@link TlsSettings}. */
final class KafkaTls {
  private static final String CLIENT_AUTH = "ssl.client.auth";
  private static final String DEFAULT_ENGINE_FACTORY =
      "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory";

  private KafkaTls() {}

  /**
   * Returns the TLS config of a listener, which also applies to connections to other brokers'
   * listeners of that name.
   *
   * @param protocol the listener's security protocol
   */
  static TlsSettings of(ListenerKeys keys, String protocol) {
    String factory = keys.textOrEmpty("ssl.engine.factory.class");
    if (!factory.isEmpty() && !factory.equals(DEFAULT_ENGINE_FACTORY)) {
      throw new ConfigException(
          "ssl.engine.factory.class names a custom class, but Castellan cannot load Apache Kafka"
              + " plugins. Remove the key");
    }
    String providers = keys.textOrEmpty("security.providers");
    if (!providers.isEmpty()) {
      throw new ConfigException(
          "security.providers is set to "
              + providers
              + ", but Apache Kafka plug-ins cannot be loaded and listener "
              + keys.listener()
              + " would use TLS without them. Remove the key, and register the provider in the"
              + " JVM's java.security file instead");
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

  private static TlsSettings.Algorithms algorithms(ListenerKeys keys) {
    TlsSettings.Algorithms unset = TlsSettings.Algorithms.DEFAULT;
    return new TlsSettings.Algorithms(
        configured(keys, "ssl.protocol", unset.protocol()),
        configured(keys, "ssl.provider", unset.provider()),
        configured(keys, "ssl.keymanager.algorithm", unset.keyManager()),
        configured(keys, "ssl.trustmanager.algorithm", unset.trustManager()),
        configured(keys, "ssl.secure.random.implementation", unset.secureRandom()));
  }

  private static String configured(ListenerKeys keys, String key, String unset) {
    String value = keys.settings().isSet(keys.name(key)) ? keys.textOrEmpty(key) : "";
    return value.isEmpty() ? unset : value;
  }

  /**
   * KIP-684: a SASL_SSL listener requests client certificates only if its prefixed key says so. The
   * broker-wide key is meant for SSL listeners, where certificates are the only authentication.
   */
  private static ClientCertificates clientCertificates(ListenerKeys keys, String protocol) {
    if (protocol.equals("SASL_SSL") && keys.own(CLIENT_AUTH) == null) {
      return ClientCertificates.NONE;
    }
    return switch (keys.textOrEmpty(CLIENT_AUTH)) {
      case "required" -> ClientCertificates.NEEDED;
      case "requested" -> ClientCertificates.WANTED;
      default -> ClientCertificates.NONE;
    };
  }

  /**
   * Returns whether a listener requests no client certificates although the broker-wide key asks
   * for them.
   */
  static boolean passesOverClientAuth(ListenerKeys keys, TlsSettings tls) {
    return tls.clientCertificates() == ClientCertificates.NONE
        && !keys.textOrEmpty(CLIENT_AUTH).equals("none");
  }

  private static TlsStore keyStore(ListenerKeys keys) {
    return new TlsStore(
        keys.name("ssl.keystore.location").replace(".location", ""),
        keys.textOrEmpty("ssl.keystore.location"),
        type(keys, "ssl.keystore"),
        keys.secret("ssl.keystore.password"),
        "",
        keys.secret("ssl.key.password"),
        (keys.secret("ssl.keystore.key") + "\n" + keys.secret("ssl.keystore.certificate.chain"))
            .strip());
  }

  private static TlsStore trustStore(ListenerKeys keys) {
    return new TlsStore(
        keys.name("ssl.truststore.location").replace(".location", ""),
        keys.textOrEmpty("ssl.truststore.location"),
        type(keys, "ssl.truststore"),
        keys.secret("ssl.truststore.password"),
        "",
        "",
        keys.secret("ssl.truststore.certificates"));
  }

  /** Returns the store type. The default, JKS, also opens PKCS #12 files. */
  private static String type(ListenerKeys keys, String store) {
    return keys.textOrEmpty(store + ".type");
  }
}
