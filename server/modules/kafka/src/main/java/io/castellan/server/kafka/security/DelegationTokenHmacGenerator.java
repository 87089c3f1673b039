package io.castellan.server.kafka.security;

import io.castellan.server.auth.ScramHash;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Derives the HMACs of delegation tokens from the brokers' secret key. Thread-safe. */
public final class DelegationTokenHmacGenerator {
  private final byte[] key;

  /**
   * Creates an HMAC generator that uses the value of {@code delegation.token.secret.key} as its
   * key.
   */
  public DelegationTokenHmacGenerator(String secretKey) {
    this.key = secretKey.getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the token's HMAC, which is its holder's secret. */
  public byte[] hmac(DelegationToken token) {
    return ScramHash.SHA_512.hmac(key, token.id());
  }

  /** Returns the Base64-encoded HMAC, which is the holder's SCRAM password. */
  public String password(DelegationToken token) {
    return Base64.getEncoder().encodeToString(hmac(token));
  }

  /** Returns the token with this HMAC, or null. */
  public @Nullable DelegationToken findByHmac(Collection<DelegationToken> tokens, byte[] hmac) {
    for (DelegationToken token : tokens) {
      if (MessageDigest.isEqual(hmac(token), hmac)) {
        return token;
      }
    }
    return null;
  }
}
