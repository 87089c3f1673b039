package io.castellan.server.auth.oauth;

import io.castellan.server.auth.SaslAuthenticationException;
import io.castellan.server.auth.SaslServerExchange;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Objects;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * The server side of one OAUTHBEARER authentication. A rejected token gets an error challenge, and
 * the exchange fails when the client acknowledges it (RFC 7628, section 3.2.3).
 */
final class OAuthBearerServerExchange implements SaslServerExchange {
  private final OAuthBearerTokenValidator validator;
  private final InstantSource clock;
  private String claimedUser = "";
  private @Nullable InvalidTokenException rejection;
  private OAuthBearerTokenValidator.@Nullable ValidToken accepted;

  OAuthBearerServerExchange(OAuthBearerTokenValidator validator, InstantSource clock) {
    this.validator = validator;
    this.clock = clock;
  }

  @Override
  public byte[] evaluateResponse(byte[] message) throws SaslException {
    if (rejection != null) {
      throw new SaslAuthenticationException(
          String.valueOf(rejection.getMessage()), rejection.errorResponse());
    }
    OAuthBearerClientMessage response = OAuthBearerClientMessage.parse(message);
    if (response == null) {
      throw new SaslException("Invalid SASL/OAUTHBEARER message: a bearer token is required");
    }
    OAuthBearerTokenValidator.ValidToken token;
    try {
      UnverifiedJwt parsed = UnverifiedJwt.parse(response.token());
      claimedUser = parsed.claimText(validator.subjectClaim());
      token = validator.validate(response.token(), parsed);
    } catch (InvalidTokenException e) {
      rejection = e;
      return e.errorResponse().getBytes(StandardCharsets.UTF_8);
    }
    String requested = response.authorizationId();
    if (!requested.isEmpty() && !requested.equals(token.principalName())) {
      throw new SaslAuthenticationException(
          "The authorization id differs from the token's principal",
          ("Authentication failed: Client requested an authorization id (%.256s) that is different"
                  + " from the token's principal name (%.256s)")
              .formatted(requested, token.principalName()));
    }
    accepted = token;
    return new byte[0];
  }

  @Override
  public boolean isComplete() {
    return accepted != null;
  }

  @Override
  public String authorizationId() {
    return accepted == null ? "" : accepted.principalName();
  }

  @Override
  public String claimedUser() {
    return claimedUser;
  }

  @Override
  public @Nullable String pendingFailure() {
    return rejection == null ? null : rejection.getMessage();
  }

  @Override
  public long lifetimeMs() {
    Instant expiresAt = Objects.requireNonNull(accepted, "Not authenticated").expiresAt();
    return Math.max(1, Duration.between(clock.instant(), expiresAt).toMillis());
  }

  @Override
  public void close() {}
}
