package io.castellan.server.config;

import static io.castellan.server.config.OAuthBearerConfigResolver.APACHE_PACKAGE;

import java.net.URI;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How a listener validates signed OAUTHBEARER tokens (KIP-768).
 *
 * @param jwksUrl the location of the identity provider's public keys
 * @param refreshMs the interval between fetches of the keys
 * @param backoff the backoff after a failed fetch
 * @param issuer the required {@code iss} claim, or empty to accept any issuer
 * @param audiences the accepted {@code aud} claims
 * @param anyAudience whether the {@code aud} claim is ignored
 * @param clockSkewSeconds the tolerance for the {@code exp} and {@code nbf} claims
 * @param subjectClaim the claim that holds the principal name
 * @param scopeClaim the claim that holds the scopes
 */
public record JwtValidationSettings(
    URI jwksUrl,
    long refreshMs,
    RetryBackoff backoff,
    String issuer,
    List<String> audiences,
    boolean anyAudience,
    int clockSkewSeconds,
    String subjectClaim,
    String scopeClaim) {

  /** The name of the config key that sets the URL of the identity provider's JWKS endpoint. */
  public static final String JWKS_URL = "sasl.oauthbearer.jwks.endpoint.url";

  private static final String HANDLER = "sasl.server.callback.handler.class";
  private static final String VALIDATOR = "sasl.oauthbearer.jwt.validator.class";
  private static final String ISSUER = "sasl.oauthbearer.expected.issuer";
  private static final String AUDIENCE = "sasl.oauthbearer.expected.audience";
  private static final String ALLOW_UNVERIFIED = "sasl.oauthbearer.allow.unverified.";
  private static final String SIGNED_HANDLER = "OAuthBearerValidatorCallbackHandler";
  private static final String UNSECURED_HANDLER =
      APACHE_PACKAGE + "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
  private static final String BROKER_VALIDATOR = APACHE_PACKAGE + "BrokerJwtValidator";
  private static final String DEFAULT_VALIDATOR = APACHE_PACKAGE + "DefaultJwtValidator";

  /**
   * Reads the JWT validation config of a listener that enables OAUTHBEARER.
   *
   * <p>Apache Kafka ignores the JWKS URL and accepts unsigned tokens unless its validator callback
   * handler is configured too. In Castellan the JWKS URL alone enables validation, because an
   * operator who sets it expects signatures to be verified.
   *
   * @return null if the listener accepts unsigned tokens
   * @throws ConfigException naming the key and the remedy
   */
  static @Nullable JwtValidationSettings of(PerListenerConfigResolver listener) {
    OAuthBearerConfigResolver keys = new OAuthBearerConfigResolver(listener);
    rejectCustomClasses(keys);
    if (keys.text(HANDLER).equals(UNSECURED_HANDLER)) {
      // A listener may accept unsigned tokens despite a broker-wide JWKS URL, but only if it sets
      // the unsecured callback handler with its own listener prefix.
      boolean optsOut = keys.isSetForListener(HANDLER) && !keys.isSetForListener(JWKS_URL);
      if (optsOut) {
        return null;
      } else if (!keys.text(JWKS_URL).isEmpty()) {
        throw error(
            keys,
            JWKS_URL,
            HANDLER + " names the handler for unsigned tokens. Remove one of the two keys");
      }
    }
    if (keys.text(JWKS_URL).isEmpty()) {
      rejectKeysThatNeedJwksUrl(keys);
      return null;
    }
    List<String> audiences =
        Stream.of(keys.text(AUDIENCE).split(",", -1))
            .map(String::trim)
            .filter(audience -> !audience.isEmpty())
            .toList();
    requireExpectedValue(keys, "audience");
    requireExpectedValue(keys, "issuer");
    return new JwtValidationSettings(
        keys.url(JWKS_URL),
        keys.atLeast(1, "sasl.oauthbearer.jwks.endpoint.refresh.ms"),
        keys.backoff("sasl.oauthbearer.jwks.endpoint"),
        keys.text(ISSUER),
        audiences,
        audiences.isEmpty() && (Boolean) keys.value(ALLOW_UNVERIFIED + "audience"),
        (int) keys.atLeast(0, "sasl.oauthbearer.clock.skew.seconds"),
        claimName(keys, "sasl.oauthbearer.sub.claim.name"),
        claimName(keys, "sasl.oauthbearer.scope.claim.name"));
  }

  private static void rejectCustomClasses(OAuthBearerConfigResolver keys) {
    String handler = keys.text(HANDLER);
    if (!handler.isEmpty()
        && !handler.equals(UNSECURED_HANDLER)
        && !OAuthBearerConfigResolver.isApacheHandler(handler, SIGNED_HANDLER)) {
      throw error(
              keys,
              HANDLER,
              "Castellan cannot load the plugin %s. To validate signed tokens, use %s and set %s"
                  .formatted(handler, APACHE_PACKAGE + SIGNED_HANDLER, JWKS_URL))
          .forPlugin(keys.keys().prefix() + HANDLER);
    }
    String validator = keys.text(VALIDATOR);
    if (!List.of("", DEFAULT_VALIDATOR, BROKER_VALIDATOR).contains(validator)) {
      throw error(
              keys,
              VALIDATOR,
              validator + " is not supported. Remove the key, or use " + BROKER_VALIDATOR)
          .forPlugin(keys.keys().prefix() + VALIDATOR);
    }
  }

  private static void rejectKeysThatNeedJwksUrl(OAuthBearerConfigResolver keys) {
    for (String key : List.of(HANDLER, ISSUER, AUDIENCE, VALIDATOR)) {
      if (!List.of("", UNSECURED_HANDLER, DEFAULT_VALIDATOR).contains(keys.text(key))) {
        throw error(
            keys,
            key,
            "signatures cannot be verified without the identity provider's keys. Set " + JWKS_URL);
      }
    }
  }

  /**
   * Requires {@code sasl.oauthbearer.expected.<claim>} to be set if {@code
   * allow.unverified.<claim>} is explicitly false. Kafka 4.4 also requires the expected value when
   * the second key is unset. Castellan does not, so that configs written for Kafka 3.x still work.
   */
  private static void requireExpectedValue(OAuthBearerConfigResolver keys, String claim) {
    String key = ALLOW_UNVERIFIED + claim;
    String expected = "sasl.oauthbearer.expected." + claim;
    if (keys.isSet(key) && !(Boolean) keys.value(key) && keys.text(expected).isEmpty()) {
      throw error(keys, key, "there is no value to verify the claim against. Set " + expected);
    }
  }

  private static String claimName(OAuthBearerConfigResolver keys, String key) {
    if (keys.text(key).isEmpty()) {
      throw error(keys, key, "its value is empty. Name a claim, or remove the key");
    }
    return keys.text(key);
  }

  private static ConfigException error(OAuthBearerConfigResolver keys, String key, String problem) {
    return new ConfigException(
        key + " is set for listener " + keys.keys().listener() + ", but " + problem);
  }
}
