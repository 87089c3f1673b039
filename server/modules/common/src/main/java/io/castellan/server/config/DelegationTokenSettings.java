package io.castellan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * The delegation token config (KIP-48).
 *
 * @param secretKey the secret that token HMACs are derived from, identical on all brokers; null if
 *     tokens are disabled
 * @param maxLifetimeMs the time after which a token can no longer be renewed
 * @param expiryTimeMs how long a token is valid after its creation or renewal
 * @param expiryCheckIntervalMs interval between checks for expired tokens
 */
public record DelegationTokenSettings(
    @Nullable String secretKey, long maxLifetimeMs, long expiryTimeMs, long expiryCheckIntervalMs) {

  /**
   * Reads the delegation token config. The older {@code delegation.token.master.key} is used if
   * {@code delegation.token.secret.key} is not set.
   */
  public static DelegationTokenSettings of(Settings settings) {
    String secretKey = settings.text("delegation.token.secret.key");
    return new DelegationTokenSettings(
        secretKey == null ? settings.text("delegation.token.master.key") : secretKey,
        settings.getLong("delegation.token.max.lifetime.ms"),
        settings.getLong("delegation.token.expiry.time.ms"),
        settings.getLong("delegation.token.expiry.check.interval.ms"));
  }

  /** Returns a description that does not contain the secret key. */
  @Override
  public String toString() {
    return "DelegationTokenSettings[maxLifetimeMs="
        + maxLifetimeMs
        + ", expiryTimeMs="
        + expiryTimeMs
        + "]";
  }
}
