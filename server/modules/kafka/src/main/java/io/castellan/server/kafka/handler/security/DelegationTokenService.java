package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.DelegationTokenSettings;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.DelegationToken;
import io.castellan.server.kafka.security.DelegationTokenHmacGenerator;
import io.castellan.server.kafka.store.TokenStore;
import io.castellan.server.lane.Clock;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The logic shared by the four delegation token handlers. Thread-safe. */
public final class DelegationTokenService {
  /** The first version whose responses include the token's requester (KIP-373). */
  private static final int FIRST_WITH_REQUESTER = 3;

  private static final Principal NO_REQUESTER = new Principal("", "");

  private final DelegationTokenSettings settings;
  private final @Nullable DelegationTokenHmacGenerator hmacs;
  private final TokenStore store;
  private final MetadataCache metadataCache;
  private final Clock clock;

  /**
   * Creates the delegation token service.
   *
   * @param hmacs computes the tokens' HMACs; null if delegation tokens are disabled
   */
  public DelegationTokenService(
      DelegationTokenSettings settings,
      @Nullable DelegationTokenHmacGenerator hmacs,
      MetadataCache metadataCache,
      TokenStore store,
      Clock clock) {
    this.settings = settings;
    this.hmacs = hmacs;
    this.store = store;
    this.metadataCache = metadataCache;
    this.clock = clock;
  }

  /**
   * Returns the error if the client may not make token requests, or NONE. The client must be
   * authenticated, and not by a token, so that a token cannot be used to extend itself.
   *
   * @param modifies whether the request modifies tokens. In ZooKeeper mode any broker may, and
   *     clients do not look for the controller.
   */
  ErrorCode checkAccess(RequestContext context, boolean modifies) {
    if (!context.hasOwnLogin()) {
      return ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
    }
    if (hmacs == null) {
      return ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
    }
    return modifies && metadataCache.image().isKraft() && !metadataCache.isController()
        ? ErrorCode.NOT_CONTROLLER
        : ErrorCode.NONE;
  }

  /**
   * Returns the token requester to put in the response, or an empty principal if this API version
   * has no requester field.
   */
  static Principal requesterForResponse(Principal requester, RequestContext context) {
    return context.version() >= FIRST_WITH_REQUESTER ? requester : NO_REQUESTER;
  }

  /** Returns the token's HMAC, which its holder authenticates with. */
  byte[] secret(DelegationToken token) {
    return hmacs == null ? new byte[0] : hmacs.hmac(token);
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
    long configuredMaxMs = settings.maxLifetimeMs();
    long maxMs =
        after(
            nowMs, maxLifetimeMs <= 0 ? configuredMaxMs : Math.min(maxLifetimeMs, configuredMaxMs));
    DelegationToken token =
        new DelegationToken(
                UuidGenerator.next().toString(),
                owner,
                requester,
                List.copyOf(renewers),
                nowMs,
                maxMs,
                maxMs)
            .withExpiry(after(nowMs, settings.expiryTimeMs()));
    store.put(token, true, error -> done.accept(error, token));
  }

  /**
   * Renews a token. A negative period means the configured one. In KRaft mode, so do 0 and a longer
   * period.
   */
  void renew(Principal caller, byte[] secret, long periodMs, BiConsumer<ErrorCode, Long> done) {
    boolean isGranted =
        metadataCache.image().isKraft()
            ? periodMs > 0 && periodMs <= settings.expiryTimeMs()
            : periodMs >= 0;
    long renewPeriodMs = isGranted ? periodMs : settings.expiryTimeMs();
    updateToken(caller, secret, done, token -> extended(token, renewPeriodMs));
  }

  /** Expires a token after a period, or immediately if the period is negative. */
  void expire(Principal caller, byte[] secret, long periodMs, BiConsumer<ErrorCode, Long> done) {
    updateToken(caller, secret, done, token -> periodMs < 0 ? null : extended(token, periodMs));
  }

  private DelegationToken extended(DelegationToken token, long periodMs) {
    return token.withExpiry(after(clock.wallClockMs(), periodMs));
  }

  private static long after(long nowMs, long periodMs) {
    return nowMs + Math.min(periodMs, Long.MAX_VALUE - nowMs);
  }

  private void updateToken(
      Principal caller,
      byte[] secret,
      BiConsumer<ErrorCode, Long> done,
      Function<DelegationToken, @Nullable DelegationToken> change) {
    DelegationToken token = hmacs == null ? null : hmacs.findByHmac(all(), secret);
    long nowMs = clock.wallClockMs();
    if (token == null) {
      done.accept(ErrorCode.DELEGATION_TOKEN_NOT_FOUND, -1L);
    } else if (!token.isOwnerOrRenewer(caller)) {
      done.accept(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH, -1L);
    } else {
      DelegationToken changed = change.apply(token);
      if (changed == null) {
        store.remove(token.id(), error -> done.accept(error, nowMs));
      } else if (token.isExpired(nowMs)) {
        done.accept(ErrorCode.DELEGATION_TOKEN_EXPIRED, -1L);
      } else {
        store.put(changed, false, error -> done.accept(error, changed.expiryMs()));
      }
    }
  }
}
