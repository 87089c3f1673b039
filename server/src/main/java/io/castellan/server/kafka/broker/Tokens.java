package io.castellan.server.kafka.broker;

import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.auth.TokenLogins;
import io.castellan.server.config.TokenSettings;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.TokenStore;
import io.castellan.server.kafka.controller.ZkStores;
import io.castellan.server.kafka.delegation.DelegationToken;
import io.castellan.server.kafka.delegation.TokenSecrets;
import io.castellan.server.kafka.handler.TokenDesk;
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
 * Authenticates delegation tokens, expires them, and registers their handlers (KIP-48). Token
 * lookups are thread-safe.
 */
final class Tokens implements TokenLogins {
  private static final Logger log = LoggerFactory.getLogger(Tokens.class);
  private static final int SALT_BYTES = 16;

  /** The minimum that SCRAM allows, which is enough because a 64-byte secret cannot be guessed. */
  private static final int ITERATIONS = 4096;

  private final TokenSettings settings;
  private final @Nullable TokenSecrets secrets;
  private final Clock clock;
  private final SecureRandom random = new SecureRandom();
  private final Map<Login, ScramCredential> credentials = new ConcurrentHashMap<>();
  private volatile @Nullable TokenStore store;

  private record Login(String tokenId, ScramHash hash) {}

  Tokens(TokenSettings settings, Clock clock) {
    this.settings = settings;
    String key = settings.secretKey();
    this.secrets = key == null ? null : new TokenSecrets(key);
    this.clock = clock;
  }

  /** Returns the operations that the delegation token requests share. */
  TokenDesk operations(MetadataCache metadataCache, ZkStores zkStores) {
    return new TokenDesk(settings, secrets, metadataCache, zkStores, clock);
  }

  /**
   * Starts watching the cluster's tokens, and removes expired ones while this broker is the
   * controller.
   *
   * @param lane runs the expiry check
   * @return a future that completes when all tokens are loaded
   */
  CompletableFuture<Void> follow(MetadataCache metadataCache, TokenStore tokenStore, Lane lane) {
    if (secrets == null) {
      return CompletableFuture.completedFuture(null);
    }
    store = tokenStore;
    lane.execute(
        () -> lane.schedule(settings.checkMs(), () -> endInTime(metadataCache, tokenStore, lane)));
    return tokenStore.follow();
  }

  private void endInTime(MetadataCache metadataCache, TokenStore tokenStore, Lane lane) {
    if (metadataCache.isController()) {
      long nowMs = clock.wallClockMs();
      for (DelegationToken token : tokenStore.tokens().values()) {
        if (token.isOver(nowMs)) {
          tokenStore.remove(
              token.id(),
              error ->
                  log.info(
                      "Removing expired delegation token tokenId={} error={}", token.id(), error));
        }
      }
    }
    credentials.keySet().removeIf(login -> !tokenStore.tokens().containsKey(login.tokenId));
    lane.schedule(settings.checkMs(), () -> endInTime(metadataCache, tokenStore, lane));
  }

  @Override
  public @Nullable TokenLogin find(String tokenId, ScramHash hash) {
    TokenStore known = store;
    DelegationToken token = known == null ? null : known.tokens().get(tokenId);
    long nowMs = clock.wallClockMs();
    if (secrets == null || token == null || token.isOver(nowMs)) {
      return null;
    }
    String password = secrets.password(token);
    return new TokenLogin(
        token.owner().name(),
        // Cached, because deriving the credential takes milliseconds.
        credentials.computeIfAbsent(new Login(tokenId, hash), login -> credential(hash, password)),
        token.expiryMs() - nowMs);
  }

  private ScramCredential credential(ScramHash hash, String password) {
    byte[] salt = new byte[SALT_BYTES];
    random.nextBytes(salt);
    return hash.credential(salt, hash.salted(password, salt, ITERATIONS), ITERATIONS);
  }
}
