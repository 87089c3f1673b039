package io.castellan.server.kafka.tier.s3;

import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps credentials, and loads them again before they expire. One caller loads; the others go on
 * with the old credentials if those are still valid, and otherwise share its outcome. Thread-safe.
 */
final class CredentialCache {
  private static final Logger log = LoggerFactory.getLogger(CredentialCache.class);

  /** Instance metadata has the next credentials five minutes before the old ones expire. */
  private static final long MARGIN_MS = 240_000;

  private static final long RETRY_MS = 10_000;

  interface Loader {
    Credentials load() throws IOException;
  }

  private final Loader loader;
  private final long maxAgeMs;
  private final Clock clock;
  private @Nullable Credentials current;
  private long refreshAtMs;
  private @Nullable CompletableFuture<Credentials> loading;

  /** Creates a cache that keeps credentials without an expiry time for {@code maxAgeMs}. */
  CredentialCache(Loader loader, long maxAgeMs, Clock clock) {
    this.loader = loader;
    this.maxAgeMs = maxAgeMs;
    this.clock = clock;
  }

  Credentials get() throws IOException {
    CompletableFuture<Credentials> result;
    boolean first;
    synchronized (this) {
      long now = clock.wallClockMs();
      if (current != null
          && (now < refreshAtMs || (loading != null && now < current.expiresAtMs()))) {
        return current;
      }
      first = loading == null;
      result = loading == null ? new CompletableFuture<>() : loading;
      loading = result;
    }
    if (first) {
      try {
        result.complete(store(loader.load()));
      } catch (IOException | RuntimeException | Error e) {
        fail(result, e);
      }
    }
    try {
      return result.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw e;
    }
  }

  private synchronized Credentials store(Credentials loaded) {
    long now = clock.wallClockMs();
    long leftMs = loaded.expiresAtMs() - now;
    // During an outage, instance metadata serves expired credentials that S3 still accepts.
    refreshAtMs =
        now
            + (loaded.expiresAtMs() == Credentials.NEVER
                ? maxAgeMs
                : leftMs <= 0 ? RETRY_MS : Math.max(leftMs - MARGIN_MS, leftMs / 2));
    current = loaded;
    loading = null;
    return loaded;
  }

  private synchronized void fail(CompletableFuture<Credentials> result, Throwable cause) {
    long now = clock.wallClockMs();
    loading = null;
    if (current == null || now >= current.expiresAtMs()) {
      result.completeExceptionally(cause);
      return;
    }
    log.warn(
        "Cannot refresh the S3 credentials, continuing with the old ones: {}", cause.getMessage());
    refreshAtMs = Math.min(now + RETRY_MS, current.expiresAtMs());
    result.complete(current);
  }

  /** Makes the next call load again, unless the rejected credentials were already replaced. */
  synchronized void reject(Credentials rejected) {
    if (rejected.equals(current)) {
      refreshAtMs = Long.MIN_VALUE;
    }
  }
}
