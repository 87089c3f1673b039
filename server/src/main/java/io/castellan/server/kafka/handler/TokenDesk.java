package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.TokenSettings;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.TokenStore;
import io.castellan.server.kafka.controller.ZkStores;
import io.castellan.server.kafka.delegation.DelegationToken;
import io.castellan.server.kafka.delegation.TokenSecrets;
import io.castellan.server.lane.Clock;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The logic shared by the four delegation token handlers. Thread-safe. */
public final class TokenDesk {
  /** The first version whose responses include the token's requester (KIP-373). */
  private static final int TELLS_REQUESTER = 3;

  private static final Principal UNTOLD = new Principal("", "");

  private final TokenSettings settings;
  private final @Nullable TokenSecrets secrets;
  private final TokenStore store;
  private final MetadataCache metadataCache;
  private final Clock clock;

  /**
   * Creates the service.
   *
   * @param secrets null if delegation tokens are disabled
   */
  public TokenDesk(
      TokenSettings settings,
      @Nullable TokenSecrets secrets,
      MetadataCache metadataCache,
      ZkStores zkStores,
      Clock clock) {
    this.settings = settings;
    this.secrets = secrets;
    this.store = zkStores.tokens();
    this.metadataCache = metadataCache;
    this.clock = clock;
  }

  /**
   * Returns the error if the client may not make token requests, or NONE. The client must be
   * authenticated, and not by a token, so that a token cannot be used to extend itself.
   *
   * @param changes whether the request modifies tokens, which only the controller may do
   */
  ErrorCode objection(RequestContext context, boolean changes) {
    if (context.principal().equals(Principal.ANONYMOUS) || context.authentication().isByToken()) {
      return ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
    }
    if (secrets == null) {
      return ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
    }
    return changes && !metadataCache.isController() ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE;
  }

  /**
   * Returns the requester for the response, or an empty principal if the version has no such field.
   */
  static Principal told(Principal requester, RequestContext context) {
    return context.version() >= TELLS_REQUESTER ? requester : UNTOLD;
  }

  /** Returns the token's HMAC, which its holder authenticates with. */
  byte[] secret(DelegationToken token) {
    return secrets == null ? new byte[0] : secrets.of(token);
  }

  Collection<DelegationToken> all() {
    return store.tokens().values();
  }

  /**
   * Creates a token.
   *
   * @param maxLifetimeMs how long the token can be renewed, capped at the configured maximum; 0 or
   *     less means that maximum
   * @param done receives the error code and the token
   */
  void create(
      Principal owner,
      Principal requester,
      List<Principal> renewers,
      long maxLifetimeMs,
      BiConsumer<ErrorCode, DelegationToken> done) {
    long nowMs = clock.wallClockMs();
    long longest = settings.maxLifetimeMs();
    long maxMs = nowMs + (maxLifetimeMs <= 0 ? longest : Math.min(maxLifetimeMs, longest));
    DelegationToken token =
        new DelegationToken(
                TokenStore.newId(), owner, requester, List.copyOf(renewers), nowMs, maxMs, maxMs)
            .until(nowMs + settings.renewalMs());
    store.put(token, error -> done.accept(error, token));
  }

  /** Renews a token. A negative period means the configured default. */
  void renew(Principal by, byte[] secret, long periodMs, BiConsumer<ErrorCode, Long> done) {
    long forMs = periodMs < 0 ? settings.renewalMs() : periodMs;
    change(by, secret, done, (token) -> extended(token, forMs));
  }

  /** Expires a token after a period, or immediately if the period is negative. */
  void expire(Principal by, byte[] secret, long periodMs, BiConsumer<ErrorCode, Long> done) {
    change(by, secret, done, token -> periodMs < 0 ? null : extended(token, periodMs));
  }

  private DelegationToken extended(DelegationToken token, long periodMs) {
    long nowMs = clock.wallClockMs();
    return token.until(nowMs + Math.min(periodMs, Long.MAX_VALUE - nowMs));
  }

  private void change(
      Principal by,
      byte[] secret,
      BiConsumer<ErrorCode, Long> done,
      Function<DelegationToken, @Nullable DelegationToken> change) {
    DelegationToken token = secrets == null ? null : secrets.find(all(), secret);
    long nowMs = clock.wallClockMs();
    if (token == null) {
      done.accept(ErrorCode.DELEGATION_TOKEN_NOT_FOUND, -1L);
    } else if (!token.isOf(by)) {
      done.accept(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH, -1L);
    } else if (token.isOver(nowMs)) {
      done.accept(ErrorCode.DELEGATION_TOKEN_EXPIRED, -1L);
    } else {
      DelegationToken changed = change.apply(token);
      if (changed == null) {
        store.remove(token.id(), error -> done.accept(error, nowMs));
      } else {
        store.put(changed, error -> done.accept(error, changed.expiryMs()));
      }
    }
  }
}
