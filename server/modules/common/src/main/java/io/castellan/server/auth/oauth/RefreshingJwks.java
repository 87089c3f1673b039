package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.JwtValidationSettings;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.http.BlockingHttpClient.Timeouts;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The identity provider's current public keys (a JSON Web Key Set, RFC 7517).
 *
 * <p>A dedicated lane fetches the keys periodically and when a token names an unknown key. A
 * successful fetch replaces all keys, and a failed one changes nothing. Event loops only read the
 * last result.
 */
final class RefreshingJwks {
  private static final Logger log = LoggerFactory.getLogger(RefreshingJwks.class);

  /** The maximum burst of JWKS fetches that tokens with unknown key ids may trigger. */
  static final int ON_DEMAND_BURST = 5;

  /** The {@link Policy#onDemandIntervalMs} of Apache's handler, which has no key for it. */
  static final long ON_DEMAND_INTERVAL_MS = 10_000;

  private static final long FETCH_TIMEOUT_MS = 10_000;
  private static final long FILE_REFRESH_MS = 1_000;
  private static final int LANE_CAPACITY = 16;

  /**
   * When the keys are fetched.
   *
   * @param urlKey the config key to name in errors
   * @param onDemandIntervalMs the minimum interval between fetches for logins, once the burst
   *     allowance is used up. Any client can send tokens with made-up key ids.
   * @param startBackoff the retries of the first fetch
   * @param failFast whether the broker needs the keys to start
   */
  record Policy(
      String urlKey,
      long refreshMs,
      long onDemandIntervalMs,
      RetryBackoff backoff,
      RetryBackoff startBackoff,
      boolean failFast) {}

  private final Policy policy;
  private final IdentityProviderEndpoint.Credential authorization;
  private final IdentityProviderEndpoint endpoint;
  private final InstantSource clock;
  private final Lane lane;
  private volatile List<JsonWebKey> keys = List.of();
  private volatile long fetchedMs;
  private volatile boolean closed;

  // Accessed only from the lane that fetches the JWKS.
  private @Nullable ScheduledTaskHandle nextRefresh;
  private int failures;

  // The state of on-demand JWKS fetches is guarded by this object's lock.
  private CompletableFuture<?> onDemand = CompletableFuture.completedFuture(null);
  private long onDemandBudgetRestoredMs;

  /**
   * Fetches the keys and starts to refresh them. As in Apache Kafka, a broker does not start
   * without them.
   *
   * @throws ConfigException if the URL is a file that holds no key set
   * @throws IOException if the endpoint does not return a key set
   */
  RefreshingJwks(JwtValidationSettings settings, JaasSection jaas, InstantSource clock)
      throws IOException {
    this(
        new IdentityProviderEndpoint(settings.jwksUrl(), jaas, Timeouts.total(FETCH_TIMEOUT_MS)),
        () -> null,
        new Policy(
            JwtValidationSettings.JWKS_URL,
            settings.refreshMs(),
            ON_DEMAND_INTERVAL_MS,
            settings.backoff(),
            settings.backoff(),
            true),
        clock);
  }

  RefreshingJwks(
      IdentityProviderEndpoint endpoint,
      IdentityProviderEndpoint.Credential authorization,
      Policy policy,
      InstantSource clock)
      throws IOException {
    this.endpoint = endpoint;
    this.authorization = authorization;
    this.policy = policy;
    this.clock = clock;
    try {
      install(IdentityProviderEndpoint.withRetries(policy.startBackoff, this::fetch));
    } catch (IOException e) {
      String message =
          "Cannot load the OAUTHBEARER signing keys from %s (%s). Check %s"
              .formatted(endpoint, e.getMessage(), policy.urlKey);
      if (endpoint.isFile()) {
        throw new ConfigException(message);
      } else if (policy.failFast) {
        throw new IOException(message, e);
      }
      failures = 1;
      log.warn("{}. Tokens are rejected until a retry succeeds", message);
    }
    this.lane =
        new Lane(
            "jwks-refresh",
            LANE_CAPACITY,
            Clock.SYSTEM,
            (stopped, failure) ->
                log.error(
                    "The periodic refresh of the OAUTHBEARER signing keys has failed and stopped;"
                        + " restart the broker url={}",
                    endpoint,
                    failure));
    lane.start();
    lane.executeOnLaneThread(this::scheduleRefresh);
  }

  List<JsonWebKey> keys() {
    return keys;
  }

  /** Returns the time since the last successful fetch. */
  long ageMs() {
    return clock.millis() - fetchedMs;
  }

  /**
   * Fetches the keys early if a key id is unknown, because the provider may have rotated its keys.
   *
   * @return a future that completes when the fetch has ended; null if the key is known or the rate
   *     limit allows no fetch
   */
  @Nullable CompletableFuture<?> refreshIfUnknown(String keyId) {
    boolean known = keys.stream().anyMatch(key -> keyId.equals(key.getKeyId()));
    return known ? null : refreshOnDemand();
  }

  /**
   * Fetches the keys early. Returns the end of the fetch, or null if the rate limit allows none.
   */
  synchronized @Nullable CompletableFuture<?> refreshOnDemand() {
    if (!onDemand.isDone()) {
      return onDemand;
    }
    long nowMs = clock.millis();
    long burstMs = ON_DEMAND_BURST * policy.onDemandIntervalMs;
    // Cap the time at which the JWKS rate limit is fully replenished. Otherwise, setting the system
    // clock back would block JWKS fetches for a long time.
    onDemandBudgetRestoredMs = Math.max(nowMs, Math.min(onDemandBudgetRestoredMs, nowMs + burstMs));
    if (closed || onDemandBudgetRestoredMs + policy.onDemandIntervalMs > nowMs + burstMs) {
      return null;
    }
    onDemandBudgetRestoredMs += policy.onDemandIntervalMs;
    onDemand = CompletableFuture.runAsync(this::refresh, lane::executeOnLaneThread);
    return onDemand;
  }

  private void refresh() {
    try {
      install(fetch());
      failures = 0;
    } catch (IOException e) {
      failures++;
      if (!closed) {
        log.warn(
            "Failed to refresh the OAUTHBEARER signing keys; keeping the previous keys: {} url={}",
            e.getMessage(),
            endpoint);
      }
    }
    scheduleRefresh();
  }

  private void scheduleRefresh() {
    if (nextRefresh != null) {
      nextRefresh.cancel();
    }
    long periodMs =
        endpoint.isFile() ? Math.min(FILE_REFRESH_MS, policy.refreshMs) : policy.refreshMs;
    long delayMs = failures == 0 ? periodMs : policy.backoff.delayMs(failures);
    // Cap the delay, so that the next refresh time cannot overflow.
    nextRefresh = lane.schedule(Math.min(delayMs, Integer.MAX_VALUE), this::refresh);
  }

  private List<JsonWebKey> fetch() throws IOException {
    String json = endpoint.get(authorization.get());
    try {
      return new JsonWebKeySet(json)
          .getJsonWebKeys().stream().filter(key -> key instanceof PublicJsonWebKey).toList();
    } catch (JoseException | RuntimeException e) {
      throw new IdentityProviderEndpoint.PermanentFailure("the content is not a JSON Web Key Set");
    }
  }

  private void install(List<JsonWebKey> fetched) {
    if (fetched.isEmpty()) {
      log.warn("The JWKS has no public keys, so all tokens are rejected url={}", endpoint);
    } else if (!keyIds(fetched).equals(keyIds(keys))) {
      log.info("Loaded OAUTHBEARER signing keys url={} keyIds={}", endpoint, keyIds(fetched));
    }
    keys = fetched;
    fetchedMs = clock.millis();
  }

  private static List<String> keyIds(List<JsonWebKey> keys) {
    return keys.stream().map(key -> String.valueOf(key.getKeyId())).sorted().toList();
  }

  /** Stops the background refresh of the identity provider's signing keys. */
  void close() {
    synchronized (this) {
      closed = true;
    }
    endpoint.close();
    lane.close();
  }
}
