package io.castellan.server.config;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a config that asks for a way of validating SASL credentials that Castellan does not
 * support. Ignoring it would admit clients that the operator meant to keep out.
 */
final class UnsupportedSaslConfigCheck {
  private static final String HANDLER = "sasl.server.callback.handler.class";
  private static final String OAUTHBEARER = "OAUTHBEARER";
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
          "SCRAM-SHA-512", APACHE + "scram.internals.ScramServerCallbackHandler",
          "OAUTHBEARER",
              APACHE
                  + "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler");

  /** Config keys that only make sense if OAUTHBEARER tokens are signed and verified (KIP-768). */
  private static final List<String> SIGNED_TOKEN_KEYS =
      List.of(
          HANDLER,
          "sasl.oauthbearer.jwks.endpoint.url",
          "sasl.oauthbearer.expected.audience",
          "sasl.oauthbearer.expected.issuer",
          "sasl.oauthbearer.jwt.validator.class");

  private UnsupportedSaslConfigCheck() {}

  /**
   * Rejects unsupported SASL config for one mechanism that a listener enables.
   *
   * @throws ConfigException naming the key and the remedy
   */
  static void reject(ListenerConfigView keys, String mechanism) {
    if (mechanism.equals(OAUTHBEARER)) {
      for (String key : SIGNED_TOKEN_KEYS) {
        String override = keys.mechanismOverride(mechanism, key);
        if (isCustom(keys, mechanism, key, override == null ? keys.text(key) : override)) {
          throw new ConfigException(
              key
                  + " is set for listener "
                  + keys.listener()
                  + ", but signed OAUTHBEARER tokens are not supported and any unsigned token would"
                  + " be accepted. Remove OAUTHBEARER from sasl.enabled.mechanisms");
        }
      }
    } else if (isCustom(keys, mechanism, HANDLER, keys.mechanismOverride(mechanism, HANDLER))) {
      // As in Apache Kafka, the callback handler key is read only with a listener and mechanism
      // prefix.
      throw new ConfigException(
          HANDLER
              + " names a custom class, but Castellan cannot load Apache Kafka plugins. Remove the"
              + " key to use the built-in handler");
    }
  }

  private static boolean isCustom(
      ListenerConfigView keys, String mechanism, String key, @Nullable String value) {
    String builtIn =
        key.equals(HANDLER)
            ? DEFAULT_HANDLERS.get(mechanism)
            : keys.settings().table().get(key).defaultText();
    return value != null && !value.isBlank() && !value.trim().equals(builtIn);
  }
}
