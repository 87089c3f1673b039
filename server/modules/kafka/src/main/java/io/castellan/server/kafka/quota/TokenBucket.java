package io.castellan.server.kafka.quota;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A token bucket for controller mutation quotas (KIP-599). A request may take more tokens than are
 * left, which makes the token count negative. All clients that share the bucket are throttled while
 * the count is negative. Thread-safe; the caller supplies the time.
 */
final class TokenBucket {
  /** The token count, negative if overdrawn, and the time of the last refill. */
  private record State(double tokens, long lastRefillMs) {
    State refilled(double perSecond, double burst, long nowMs) {
      double gained = Math.max(0, nowMs - lastRefillMs) * perSecond / 1000;
      return new State(Math.min(burst, tokens + gained), Math.max(nowMs, lastRefillMs));
    }
  }

  private final double burstSeconds;
  private final AtomicReference<State> state;

  /**
   * Creates a full bucket.
   *
   * @param burstSeconds the capacity, in seconds' worth of tokens
   */
  TokenBucket(double burstSeconds, double perSecond, long nowMs) {
    this.burstSeconds = burstSeconds;
    this.state = new AtomicReference<>(new State(burstSeconds * perSecond, nowMs));
  }

  /** Takes tokens, even if that overdraws the bucket. */
  void take(double tokens, double perSecond, long nowMs) {
    state.updateAndGet(before -> {
      State current = before.refilled(perSecond, burstSeconds * perSecond, nowMs);
      return new State(current.tokens - tokens, current.lastRefillMs);
    });
  }

  /** Returns the token count, which is negative if the bucket is overdrawn. */
  double tokens(double perSecond, long nowMs) {
    return Objects.requireNonNull(state.get())
        .refilled(perSecond, burstSeconds * perSecond, nowMs)
        .tokens;
  }

  /** Returns the milliseconds until the token count is no longer negative. */
  long msUntilNonNegative(double perSecond, long nowMs) {
    State current =
        Objects.requireNonNull(state.get()).refilled(perSecond, burstSeconds * perSecond, nowMs);
    return current.tokens >= 0
        ? 0
        : (long) Math.min(-current.tokens * 1000 / perSecond, WindowedRate.MAX_MS);
  }
}
