package io.castellan.server.config;

import java.util.Map;

/**
 * Rejects a config that asks for a way of validating SASL credentials that Castellan does not
 * support. Ignoring it would admit clients that the operator meant to keep out.
 */
final class UnsupportedSaslConfigCheck {
  private static final String HANDLER = "sasl.server.callback.handler.class";
  private static final String APACHE = "org.apache.kafka.common.security.";

  /**
   * Apache Kafka's default SASL callback handler class for each mechanism. Castellan has their
   * behavior built in.
   */
  private static final Map<String, String> DEFAULT_HANDLERS =
      Map.of(
          "PLAIN", APACHE + "plain.internals.PlainServerCallbackHandler",
          "GSSAPI", APACHE + "authenticator.SaslServerCallbackHandler",
          "SCRAM-SHA-256", APACHE + "scram.internals.ScramServerCallbackHandler",
          "SCRAM-SHA-512", APACHE + "scram.internals.ScramServerCallbackHandler");

  private UnsupportedSaslConfigCheck() {}

  /**
   * Rejects unsupported SASL config for one mechanism that a listener enables. {@link
   * JwtValidationSettings} checks OAUTHBEARER.
   *
   * @throws ConfigException naming the key and the remedy
   */
  static void reject(PerListenerConfigResolver keys, String mechanism) {
    // As in Apache Kafka, the callback handler key is read only with a listener and mechanism
    // prefix.
    String handler = keys.mechanismOverride(mechanism, HANDLER);
    if (handler != null
        && !handler.isBlank()
        && !handler.trim().equals(DEFAULT_HANDLERS.get(mechanism))) {
      throw new ConfigException(
              HANDLER
                  + " names a custom class, but Castellan cannot load Apache Kafka plugins. Remove the"
                  + " key to use the built-in handler")
          .forPlugin(keys.prefix() + HANDLER);
    }
  }
}
