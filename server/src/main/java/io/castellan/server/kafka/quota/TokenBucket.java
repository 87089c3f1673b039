package io.castellan.server.kafka.quota;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A token bucket for controller mutation quotas (KIP-599). All accumulated tokens may be taken at
 * once, and the last request may overdraw the bucket, which throttles everyone who shares it.
 * Thread-safe; the caller supplies the time.
 */
final class TokenBucket {
  /** The token count, negative if overdrawn, and the time of the last refill. */
  private record Level(double tokens, long sinceMs) {
    Level at(double perSecond, double burst, long nowMs) {
      double gained = Math.max(0, nowMs - sinceMs) * perSecond / 1000;
      return new Level(Math.min(burst, tokens + gained), Math.max(nowMs, sinceMs));
    }
  }

  private final double burstSeconds;
  private final AtomicReference<Level> level;

  /**
   * Creates a full bucket.
   *
   * @param burstSeconds the capacity, in seconds' worth of tokens
   */
  TokenBucket(double burstSeconds, double perSecond, long nowMs) {
    this.burstSeconds = burstSeconds;
    this.level = new AtomicReference<>(new Level(burstSeconds * perSecond, nowMs));
  }

  /** Takes tokens, even if that overdraws the bucket. */
  void take(double tokens, double perSecond, long nowMs) {
    level.updateAndGet(
        before -> {
          Level now = before.at(perSecond, burstSeconds * perSecond, nowMs);
          return new Level(now.tokens - tokens, now.sinceMs);
        });
  }

  /** Returns the token count, which is negative if the bucket is overdrawn. */
  double tokens(double perSecond, long nowMs) {
    return Objects.requireNonNull(level.get())
        .at(perSecond, burstSeconds * perSecond, nowMs)
        .tokens;
  }

  /** Returns the time until the bucket is no longer overdrawn. */
  long msUntilPaid(double perSecond, long nowMs) {
    Level now = Objects.requireNonNull(level.get()).at(perSecond, burstSeconds * perSecond, nowMs);
    return now.tokens >= 0
        ? 0
        : (long) Math.min(-now.tokens * 1000 / perSecond, WindowedRate.MAX_MS);
  }
}
