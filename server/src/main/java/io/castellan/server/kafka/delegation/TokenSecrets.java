package io.castellan.server.kafka.delegation;

import io.castellan.server.auth.ScramHash;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Derives the HMACs of delegation tokens from the brokers' secret key. Thread-safe. */
public final class TokenSecrets {
  private final byte[] key;

  /** Creates an instance for the value of {@code delegation.token.secret.key}. */
  public TokenSecrets(String secretKey) {
    this.key = secretKey.getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the token's HMAC, which is its holder's secret. */
  public byte[] of(DelegationToken token) {
    return ScramHash.SHA_512.hmac(key, token.id());
  }

  /** Returns the Base64-encoded HMAC, which is the holder's SCRAM password. */
  public String password(DelegationToken token) {
    return Base64.getEncoder().encodeToString(of(token));
  }

  /** Returns the token with this HMAC, or null. */
  public @Nullable DelegationToken find(Collection<DelegationToken> tokens, byte[] secret) {
    for (DelegationToken token : tokens) {
      if (MessageDigest.isEqual(of(token), secret)) {
        return token;
      }
    }
    return null;
  }
}
