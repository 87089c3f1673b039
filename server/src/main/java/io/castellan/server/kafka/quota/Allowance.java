package io.castellan.server.kafka.quota;

/** Tracks one entity's usage of one quota. Thread-safe. */
final class Allowance {
  private final WindowedRate rate;
  private final TokenBucket bucket;
  private final boolean inTokens;
  private volatile long usedMs;
  private volatile long heldMs;
  private volatile double lastLimit;

  Allowance(WindowedRate rate, TokenBucket bucket, boolean inTokens, long nowMs) {
    this.rate = rate;
    this.bucket = bucket;
    this.inTokens = inTokens;
    this.usedMs = nowMs;
  }

  /**
   * Records usage.
   *
   * @return the resulting throttle time in milliseconds
   */
  long use(double amount, double limit, long nowMs) {
    usedMs = nowMs;
    lastLimit = limit;
    rate.add(amount, nowMs);
    if (inTokens) {
      bucket.take(amount, limit, nowMs);
    }
    return overMs(limit, nowMs);
  }

  /** Returns the time until the usage is within the quota again. */
  long overMs(double limit, long nowMs) {
    return inTokens ? bucket.msUntilPaid(limit, nowMs) : rate.msUntil(limit, nowMs);
  }

  /** Reverts usage that was recorded but did not happen. */
  void giveBack(double amount, long nowMs) {
    rate.add(-amount, nowMs);
  }

  /** Remembers the throttle time that was applied. */
  void onHeld(long ms) {
    heldMs = ms;
  }

  double perSecond(long nowMs) {
    return rate.perSecond(nowMs);
  }

  /** Returns the tokens available, or 0 if this quota has no token bucket. */
  double tokens(long nowMs) {
    return inTokens ? bucket.tokens(lastLimit, nowMs) : 0;
  }

  /** Returns the most recent throttle time. */
  long heldMs() {
    return heldMs;
  }

  long usedMs() {
    return usedMs;
  }
}
