package io.castellan.server.auth;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * The server side of SASL OAUTHBEARER (RFC 7628) with unsigned tokens. Without a custom callback
 * handler, Apache Kafka also accepts only unsigned tokens (KIP-255). Anyone can create such a token
 * for any user name.
 */
public final class UnsecuredOAuthBearerMechanism implements SaslServerMechanism {
  /** The SASL mechanism name. */
  public static final String NAME = "OAUTHBEARER";

  private static final String OPTION_PREFIX = "unsecuredValidator";
  private static final JsonFactory JSON = new JsonFactory();

  /** The character that separates the fields of an OAUTHBEARER client's initial response. */
  private static final String SEPARATOR = "\u0001";

  private static final Pattern GS2_HEADER = Pattern.compile("n,(?:a=([^,]*))?,");
  private static final Pattern TOKEN = Pattern.compile("auth=(?i:bearer) +(.+)");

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
    return new Exchange();
  }

  /**
   * Parses the JSON header or payload of a JWT into a map from claim name to values. A scalar claim
   * becomes a list of one string.
   */
  private static Map<String, List<String>> parseJsonPart(String part) throws SaslException {
    Map<String, List<String>> claims = new HashMap<>();
    try (JsonParser parser = JSON.createParser(Base64.getUrlDecoder().decode(part))) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new SaslException("Invalid token: the header and payload must be JSON objects");
      }
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String name = parser.currentName();
        JsonToken kind = parser.nextToken();
        if (kind == JsonToken.START_ARRAY) {
          Set<String> words = new HashSet<>();
          while (parser.nextToken() == JsonToken.VALUE_STRING) {
            words.add(parser.getText());
          }
          claims.put(name, List.copyOf(words));
        } else if (kind.isScalarValue()) {
          claims.put(name, List.of(parser.getText()));
        } else {
          parser.skipChildren();
        }
      }
      return claims;
    } catch (IOException | IllegalArgumentException e) {
      throw e instanceof SaslException saslException
          ? saslException
          : new SaslException(
              "Invalid token: the header and payload must be Base64-encoded JSON", e);
    }
  }

  private final class Exchange implements SaslServerExchange {
    private @Nullable String failureMessage;
    private String user = "";
    private Instant expiresAt = Instant.MAX;

    @Override
    public byte[] evaluateResponse(byte[] message) throws SaslException {
      if (failureMessage != null) {
        // The token was rejected in the previous step, and this message is the client's
        // acknowledgement of that error. Now fail the authentication.
        throw new SaslException(failureMessage);
      }
      String[] parts = new String(message, StandardCharsets.UTF_8).split(SEPARATOR, -1);
      Matcher gs2Header = GS2_HEADER.matcher(parts[0]);
      String token = token(parts);
      if (!gs2Header.matches() || token == null) {
        throw new SaslException("Invalid SASL/OAUTHBEARER message: a bearer token is required");
      }
      String status = "invalid_token";
      try {
        Map<String, List<String>> claims = claims(token);
        if (!Set.copyOf(claims.getOrDefault(scopeClaim, List.of())).containsAll(requiredScope)) {
          status = "insufficient_scope";
          throw new SaslException("The token lacks the required scope " + requiredScope);
        }
        String name = String.join(" ", claims.getOrDefault(nameClaim, List.of()));
        if (name.isBlank()) {
          throw new SaslException("The token lacks the claim " + nameClaim);
        }
        expiresAt = validateTimes(claims);
        String requestedId = gs2Header.group(1);
        if (requestedId != null && !requestedId.isEmpty() && !requestedId.equals(name)) {
          throw new SaslException("The authorization id differs from the token's principal");
        }
        user = name;
        return new byte[0];
      } catch (SaslException e) {
        failureMessage = e.getMessage();
        return "{\"status\":\"%s\"}".formatted(status).getBytes(StandardCharsets.UTF_8);
      }
    }

    private static @Nullable String token(String[] parts) {
      for (String part : parts) {
        Matcher token = TOKEN.matcher(part);
        if (token.matches()) {
          return token.group(1);
        }
      }
      return null;
    }

    private Map<String, List<String>> claims(String token) throws SaslException {
      String[] parts = token.split("\\.", -1);
      if (parts.length != 3 || !parts[2].isEmpty()) {
        throw new SaslException("Invalid token: only unsigned tokens are supported");
      }
      if (!List.of("none").equals(parseJsonPart(parts[0]).get("alg"))) {
        throw new SaslException("Invalid token: alg must be none");
      }
      Map<String, List<String>> claims = parseJsonPart(parts[1]);
      List<String> scope = claims.get(scopeClaim);
      if (scope != null && scope.size() == 1) {
        claims.put(scopeClaim, List.copyOf(splitWords(scope.get(0))));
      }
      return claims;
    }

    /** Checks that the token is currently valid and returns its expiration time. */
    private Instant validateTimes(Map<String, List<String>> claims) throws SaslException {
      Instant now = clock.instant();
      Instant expiration = time(claims, "exp");
      if (expiration == null || !expiration.isAfter(now.minus(skew))) {
        throw new SaslException(
            "The token has expired or has no expiration time exp=" + expiration);
      }
      Instant issuedAt = time(claims, "iat");
      if (issuedAt != null && issuedAt.isAfter(now.plus(skew))) {
        throw new SaslException("The token was issued in the future iat=" + issuedAt);
      }
      return expiration;
    }

    private @Nullable Instant time(Map<String, List<String>> claims, String name)
        throws SaslException {
      List<String> value = claims.get(name);
      if (value == null) {
        return null;
      }
      try {
        return Instant.ofEpochMilli((long) (Double.parseDouble(String.join("", value)) * 1000));
      } catch (NumberFormatException e) {
        throw new SaslException("Invalid token: the claim " + name + " is not a number", e);
      }
    }

    @Override
    public boolean isComplete() {
      return !user.isEmpty();
    }

    @Override
    public String authorizationId() {
      return user;
    }

    @Override
    public long lifetimeMs() {
      return Math.max(1, Duration.between(clock.instant(), expiresAt).toMillis());
    }

    @Override
    public void close() {}
  }
}
