package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.config.JwtValidationSettings;
import java.io.IOException;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The server side of SASL OAUTHBEARER with tokens that an identity provider signed (KIP-768). */
public final class SignedOAuthBearerMechanism implements SaslServerMechanism {
  private final RefreshingJwks jwks;
  private final OAuthBearerTokenValidator validator;
  private final InstantSource clock;

  /**
   * Fetches the provider's keys, which blocks, and keeps them current until {@link #close}.
   *
   * @param jaas the section whose {@code ssl.*} options configure an https endpoint
   * @throws IOException if the keys cannot be fetched
   */
  public SignedOAuthBearerMechanism(
      JwtValidationSettings settings, JaasSection jaas, InstantSource clock) throws IOException {
    this.jwks = new RefreshingJwks(settings, jaas, clock);
    this.validator = new SignedTokenValidator(settings, jwks::keys, clock);
    this.clock = clock;
  }

  @Override
  public String name() {
    return UnsecuredOAuthBearerMechanism.NAME;
  }

  @Override
  public SaslServerExchange newExchange() {
    return new OAuthBearerServerExchange(validator, clock);
  }

  /**
   * Lets a token with an unknown key id wait for a JWKS refresh. Rejecting it at once would fail
   * the first clients after every key rotation, and Java clients treat that error as fatal.
   */
  @Override
  public @Nullable CompletionStage<?> prepare(byte[] message) {
    OAuthBearerClientMessage response = OAuthBearerClientMessage.parse(message);
    try {
      String keyId =
          response == null ? "" : UnverifiedJwt.parse(response.token()).headerText("kid");
      return keyId.isEmpty() ? null : jwks.refreshIfUnknown(keyId);
    } catch (InvalidTokenException malformed) {
      // The malformed token is rejected later, when the SASL exchange evaluates it.
      return null;
    }
  }

  @Override
  public void close() {
    jwks.close();
  }
}
