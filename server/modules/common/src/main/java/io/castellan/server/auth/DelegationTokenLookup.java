package io.castellan.server.auth;

import org.jspecify.annotations.Nullable;

/**
 * Looks up delegation tokens for SCRAM logins that use a token id as the user name (KIP-48).
 * Thread-safe.
 */
public interface DelegationTokenLookup {
  /** A delegation token lookup that never finds a token. */
  DelegationTokenLookup NONE = (tokenId, hash) -> null;

  /**
   * The data needed to authenticate a token.
   *
   * @param owner the user that the token's holder authenticates as
   * @param credential the SCRAM credential derived from the token's HMAC
   * @param lifetimeMs the time until the token expires
   */
  record TokenCredential(String owner, ScramCredential credential, long lifetimeMs) {}

  /**
   * Returns the SCRAM credential of the delegation token with the given id, or null if there is no
   * such token.
   */
  @Nullable TokenCredential find(String tokenId, ScramHash hash);
}
