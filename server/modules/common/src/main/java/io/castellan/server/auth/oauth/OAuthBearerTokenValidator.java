package io.castellan.server.auth.oauth;

import java.time.Instant;

/** Decides whether a bearer token authenticates a client. Thread-safe and non-blocking. */
interface OAuthBearerTokenValidator {
  /** The identity that a valid token establishes. */
  record ValidToken(String principalName, Instant expiresAt) {}

  /** Returns the name of the claim that holds the principal name. */
  String subjectClaim();

  /**
   * Validates a token.
   *
   * @param token the compact serialization
   * @param parsed the same token, parsed
   */
  ValidToken validate(String token, UnverifiedJwt parsed) throws InvalidTokenException;
}
