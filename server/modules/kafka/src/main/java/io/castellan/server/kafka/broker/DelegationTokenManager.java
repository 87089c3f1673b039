package io.castellan.server.kafka.broker;

import io.castellan.server.auth.DelegationTokenLookup;
import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.DelegationTokenSettings;
import io.castellan.server.kafka.handler.security.DelegationTokenService;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.security.DelegationToken;
import io.castellan.server.kafka.security.DelegationTokenHmacGenerator;
import io.castellan.server.kafka.store.TokenStore;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import java.security.SecureRandom;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates delegation tokens, removes expired ones, and provides the service behind the
 * delegation token APIs (KIP-48). Token lookups are thread-safe.
 */
public final class DelegationTokenManager implements DelegationTokenLookup {
  private static final Logger log = LoggerFactory.getLogger(DelegationTokenManager.class);
  private static final int SALT_BYTES = 16;

  /**
   * The SCRAM iteration count for delegation tokens. It is the minimum that SCRAM allows, which is
   * enough because a token's 64-byte secret cannot be guessed.
   */
  private static final int ITERATIONS = 4096;

  private final DelegationTokenSettings settings;
  private final @Nullable DelegationTokenHmacGenerator hmacs;
  private final Clock clock;
  private final SecureRandom random = new SecureRandom();
  private final Map<CredentialKey, ScramCredential> credentials = new ConcurrentHashMap<>();
  private volatile @Nullable TokenStore store;

  private record CredentialKey(String tokenId, ScramHash hash) {}

  public DelegationTokenManager(DelegationTokenSettings settings, Clock clock) {
    this.settings = settings;
    String key = settings.secretKey();
    this.hmacs = key == null ? null : new DelegationTokenHmacGenerator(key);
    this.clock = clock;
  }

  /** Returns the service that the handlers of the delegation token APIs share. */
  public DelegationTokenService operations(MetadataCache metadataCache, TokenStore tokenStore) {
    return new DelegationTokenService(settings, hmacs, metadataCache, tokenStore, clock);
  }

  /**
   * Starts watching the cluster's tokens, and removes expired ones while this broker is the
   * controller.
   *
   * @param lane runs the expiry check
   * @return a future that completes when all tokens are loaded
   */
  public CompletableFuture<Void> start(
      MetadataCache metadataCache, TokenStore tokenStore, Lane lane) {
    if (hmacs == null) {
      return CompletableFuture.completedFuture(null);
    }
    store = tokenStore;
    lane.execute(() ->
        lane.schedule(
            settings.expiryCheckIntervalMs(), () -> expireTokens(metadataCache, tokenStore, lane)));
    return tokenStore.loadAndWatch();
  }

  private void expireTokens(MetadataCache metadataCache, TokenStore tokenStore, Lane lane) {
    if (metadataCache.isController()) {
      long nowMs = clock.wallClockMs();
      for (DelegationToken token : tokenStore.tokens().values()) {
        if (token.isExpired(nowMs)) {
          tokenStore.remove(
              token.id(),
              error ->
                  log.info(
                      "Removal of an expired delegation token finished tokenId={}" + " result={}",
                      token.id(),
                      error));
        }
      }
    }
    credentials.keySet().removeIf(key -> !tokenStore.tokens().containsKey(key.tokenId));
    lane.schedule(
        settings.expiryCheckIntervalMs(), () -> expireTokens(metadataCache, tokenStore, lane));
  }

  @Override
  public @Nullable TokenCredential find(String tokenId, ScramHash hash) {
    TokenStore currentStore = store;
    DelegationToken token = currentStore == null ? null : currentStore.tokens().get(tokenId);
    long nowMs = clock.wallClockMs();
    if (hmacs == null || token == null || token.isExpired(nowMs)) {
      return null;
    }
    String password = hmacs.password(token);
    return new TokenCredential(
        token.owner().name(),
        // The SCRAM credential of a token is cached, because deriving it takes milliseconds.
        credentials.computeIfAbsent(
            new CredentialKey(tokenId, hash), key -> credential(hash, password)),
        token.expiryMs() - nowMs);
  }

  private ScramCredential credential(ScramHash hash, String password) {
    byte[] salt = new byte[SALT_BYTES];
    random.nextBytes(salt);
    return hash.credential(salt, hash.saltedPassword(password, salt, ITERATIONS), ITERATIONS);
  }
}
