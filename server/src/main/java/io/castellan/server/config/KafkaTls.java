package io.castellan.server.config;

import io.castellan.server.config.TlsSettings.ClientCertificates;

/** Reads the {@code ssl.} keys of a broker. */
final class KafkaTls {
  private static final String CLIENT_AUTH = "ssl.client.auth";
  private static final String DEFAULT_ENGINE_FACTORY =
      "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory";

  private KafkaTls() {}

  /**
   * As they count for a listener, and for connections to others through theirs of that name.
   *
   * @param protocol the listener's security protocol
   */
  static TlsSettings of(ListenerKeys keys, String protocol) {
    String factory = keys.textOrEmpty("ssl.engine.factory.class");
    if (!factory.isEmpty() && !factory.equals(DEFAULT_ENGINE_FACTORY)) {
      throw new ConfigException(
          "ssl.engine.factory.class: classes written for stock cannot be loaded");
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
   * KIP-684: clients that log in by SASL are asked for a certificate only if the listener's own key
   * says so. Most have none, and the broker's key is meant for those that have nothing else.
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

  /** Whether a listener asks for no certificates though the broker's key says so. */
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

  /** JKS is the default, and what it opens too when the file is in PKCS #12. */
  private static String type(ListenerKeys keys, String store) {
    return keys.textOrEmpty(store + ".type");
  }
}
