package io.castellan.server.kafka.replication.core;

import io.castellan.server.config.RetryBackoff;

/**
 * Tells a lasting fault from a brief one. A fault that comes and goes counts as one, and each
 * relapse doubles the time for which it must be absent before it counts as over.
 */
final class FaultHistory {
  private static final RetryBackoff CALM = new RetryBackoff(2_000, 60_000);
  private static final long MEMORY_MS = 600_000;

  private final long graceMs;
  private long firstSeenMs;
  private long lastSeenMs = Long.MIN_VALUE / 2;
  private int episodes;
  private boolean lasting;

  FaultHistory(long graceMs) {
    this.graceMs = graceMs;
  }

  /** Takes an observation, and returns whether there is a lasting fault. */
  boolean observe(boolean faulty, long nowMs) {
    if (nowMs - lastSeenMs > CALM.delayMs(Math.max(1, episodes))) {
      lasting = false;
      firstSeenMs = nowMs;
      episodes = isForgotten(nowMs) ? 0 : episodes;
    }
    if (faulty) {
      lastSeenMs = nowMs;
      if (!lasting && nowMs - firstSeenMs >= graceMs) {
        lasting = true;
        episodes++;
      }
    }
    return lasting;
  }

  boolean isForgotten(long nowMs) {
    return nowMs - lastSeenMs > MEMORY_MS;
  }
}
