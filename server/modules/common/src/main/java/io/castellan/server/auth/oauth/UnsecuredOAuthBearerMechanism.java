package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.config.JwtValidationSettings;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Set;

/**
 * The server side of SASL OAUTHBEARER (RFC 7628) with unsigned tokens. This is Apache Kafka's
 * default (KIP-255). Anyone can create such a token for any user name.
 */
public final class UnsecuredOAuthBearerMechanism implements SaslServerMechanism {
  /** The SASL mechanism name. */
  public static final String NAME = "OAUTHBEARER";

  private static final String OPTION_PREFIX = "unsecuredValidator";

  private final String nameClaim;
  private final String scopeClaim;
  private final Set<String> requiredScope;
  private final Duration skew;
  private final InstantSource clock;

  /**
   * Creates the unsecured OAUTHBEARER mechanism.
   *
   * @param section the JAAS section whose {@code unsecuredValidator…} options define what a token
   *     must contain
   * @throws IllegalArgumentException naming the invalid option
   */
  public UnsecuredOAuthBearerMechanism(JaasSection section, InstantSource clock) {
    this.nameClaim = option(section, "PrincipalClaimName", "sub");
    this.scopeClaim = option(section, "ScopeClaimName", "scope");
    this.requiredScope = splitWords(option(section, "RequiredScope", ""));
    String skewMs = option(section, "AllowableClockSkewMs", "0");
    try {
      this.skew = Duration.ofMillis(Long.parseLong(skewMs));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          OPTION_PREFIX + "AllowableClockSkewMs: " + skewMs + " is not a number", e);
    }
    this.clock = clock;
  }

  private static String option(JaasSection section, String name, String defaultValue) {
    String value = section.option(OPTION_PREFIX + name);
    return value == null || value.isBlank() ? defaultValue : value;
  }

  private static Set<String> splitWords(String text) {
    return text.isBlank() ? Set.of() : Set.copyOf(Arrays.asList(text.trim().split("\\s+")));
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public SaslServerExchange newExchange() {
    return new OAuthBearerServerExchange(new Validator(), clock);
  }

  private final class Validator implements OAuthBearerTokenValidator {
    @Override
    public String subjectClaim() {
      return nameClaim;
    }

    @Override
    public ValidToken validate(String token, UnverifiedJwt parsed) throws InvalidTokenException {
      if (parsed.signed() || !parsed.headerText("alg").equals("none")) {
        throw new InvalidTokenException(
            "The listener accepts only unsigned tokens. To accept signed ones, set "
                + JwtValidationSettings.JWKS_URL);
      }
      if (!splitWords(parsed.claimText(scopeClaim)).containsAll(requiredScope)) {
        throw new InvalidTokenException(
            "The token lacks the required scope " + requiredScope,
            "{\"status\":\"insufficient_scope\"}");
      }
      String name = parsed.claimText(nameClaim);
      if (name.isBlank()) {
        throw new InvalidTokenException("The token lacks the claim " + nameClaim);
      }
      return new ValidToken(name, validateTimes(parsed));
    }

    /** Checks that the token is currently valid and returns its expiration time. */
    private Instant validateTimes(UnverifiedJwt token) throws InvalidTokenException {
      Instant now = clock.instant();
      Instant expiration = token.time("exp");
      if (expiration == null || !expiration.isAfter(now.minus(skew))) {
        throw new InvalidTokenException(
            "The token has expired or has no expiration time exp=" + expiration);
      }
      Instant issuedAt = token.time("iat");
      if (issuedAt != null && issuedAt.isAfter(now.plus(skew))) {
        throw new InvalidTokenException("The token was issued in the future iat=" + issuedAt);
      }
      return expiration;
    }
  }
}
