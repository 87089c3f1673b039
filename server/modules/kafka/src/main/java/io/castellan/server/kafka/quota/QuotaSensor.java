package io.castellan.server.kafka.quota;

/** Tracks one entity's usage of one quota. Thread-safe. */
final class QuotaSensor {
  private final WindowedRate rate;
  private final TokenBucket bucket;
  private final boolean useTokenBucket;
  private volatile long lastUsedMs;
  private volatile long lastThrottleMs;
  private volatile double lastLimit;

  QuotaSensor(WindowedRate rate, TokenBucket bucket, boolean useTokenBucket, long nowMs) {
    this.rate = rate;
    this.bucket = bucket;
    this.useTokenBucket = useTokenBucket;
    this.lastUsedMs = nowMs;
  }

  /**
   * Records usage.
   *
   * @return the resulting throttle time in milliseconds
   */
  long recordUsage(double amount, double limit, long nowMs) {
    lastUsedMs = nowMs;
    lastLimit = limit;
    rate.add(amount, nowMs);
    if (useTokenBucket) {
      bucket.take(amount, limit, nowMs);
    }
    return throttleTimeMs(limit, nowMs);
  }

  /** Returns how many milliseconds must pass until the entity's usage is within its quota again. */
  long throttleTimeMs(double limit, long nowMs) {
    return useTokenBucket
        ? bucket.msUntilNonNegative(limit, nowMs)
        : rate.msUntilBelow(limit, nowMs);
  }

  /** Refunds an amount that was charged to the quota in advance but was not used. */
  void unrecord(double amount, long nowMs) {
    rate.add(-amount, nowMs);
  }

  /** Stores the time for which the client was last throttled. */
  void onThrottled(long ms) {
    lastThrottleMs = ms;
  }

  double perSecond(long nowMs) {
    return rate.perSecond(nowMs);
  }

  /** Returns the tokens available, or 0 if this quota has no token bucket. */
  double tokens(long nowMs) {
    return useTokenBucket ? bucket.tokens(lastLimit, nowMs) : 0;
  }

  /** Returns the most recent throttle time. */
  long lastThrottleMs() {
    return lastThrottleMs;
  }

  long lastUsedMs() {
    return lastUsedMs;
  }
}
