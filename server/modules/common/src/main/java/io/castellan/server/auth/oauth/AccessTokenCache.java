package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.OAuthLoginSettings;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a login's token until its refresh is due.
 *
 * <p>No background thread refreshes the token. Instead, a login fetches a new token if a refresh is
 * due. Connections log in again before their token expires. A rejected token is due early, because
 * the provider may have revoked it or its signing key.
 */
final class AccessTokenCache implements AccessToken.Source {
  private static final Logger log = LoggerFactory.getLogger(AccessTokenCache.class);

  /** Obtains a new token each time. Its {@code toString} says from where. */
  private final AccessToken.Source provider;

  private final String urlKey;
  private final OAuthLoginSettings settings;
  private final InstantSource clock;
  private volatile @Nullable AccessToken rejected;

  // The cached token and its refresh state are guarded by this object's lock.
  private @Nullable AccessToken token;
  private long nextRequestMs = Long.MIN_VALUE;
  private long lastRequestMs;
  private int failures;
  private String lastError = "the token has expired";

  /**
   * Creates an empty cache.
   *
   * @throws ConfigException if the credentials are incomplete
   */
  AccessTokenCache(OAuthLoginSettings settings, JaasSection jaas, InstantSource clock) {
    URI url = settings.tokenUrl();
    this.provider =
        url == null
            ? new StrimziLogin(StrimziOptions.of(jaas), clock)
            : new OAuthTokenRetriever(url, settings, jaas, clock);
    this.urlKey = url == null ? StrimziOptions.TOKEN_URL : OAuthLoginSettings.TOKEN_URL;
    this.settings = settings;
    this.clock = clock;
  }

  @Override
  public synchronized AccessToken get() throws IOException {
    long nowMs = clock.millis();
    boolean wasRejected = token != null && token.equals(rejected);
    if (nowMs >= nextRequestMs
        || (wasRejected && nowMs - lastRequestMs >= settings.backoff().maxMs())) {
      refresh();
    }
    if (token == null || token.expiresMs() <= clock.millis()) {
      throw new IOException(
          "Cannot obtain an OAUTHBEARER token from %s (%s). Check %s and the client credentials"
              .formatted(provider, lastError, urlKey));
    }
    return token;
  }

  @Override
  public void onRejected(AccessToken presented) {
    rejected = presented;
  }

  private void refresh() {
    try {
      // Retry immediately only when fetching the first OAuth token. If a later refresh fails, a
      // subsequent connection attempt retries it.
      AccessToken next =
          token == null
              ? IdentityProviderEndpoint.withRetries(settings.backoff(), provider::get)
              : provider.get();
      long nowMs = clock.millis();
      double random = ThreadLocalRandom.current().nextDouble();
      nextRequestMs = nowMs + settings.refresh().delayMs(next.expiresMs() - nowMs, random);
      token = next;
      rejected = null;
      failures = 0;
    } catch (IOException e) {
      lastError = String.valueOf(e.getMessage());
      nextRequestMs = clock.millis() + settings.backoff().delayMs(++failures);
      if (token != null) {
        log.warn(
            "Failed to refresh the OAUTHBEARER token: {} url={} currentTokenExpires={}",
            lastError,
            provider,
            Instant.ofEpochMilli(token.expiresMs()));
      }
    }
    lastRequestMs = clock.millis();
  }
}
