package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.catalog.MemberTracker;
import io.castellan.server.lane.Clock;

/**
 * A leader's wall clock, and how much of its time was downtime. A paused process and a clock that
 * jumps ahead look the same: two readings are further apart than the ticks. Owned by the shard's
 * lane.
 */
final class LeaderClock {
  private static final long PAUSE_MS = 1000;

  private final Clock clock;
  private long lastMs;
  private long tickMs;
  private long pausedMs;
  private long outageMs;
  private boolean wasSetBack;

  /** The recent time that would belong to an outage if the next tick found one. */
  private long unsureMs;

  LeaderClock(Clock clock) {
    this.clock = clock;
    lastMs = clock.wallClockMs();
    tickMs = lastMs;
  }

  long nowMs() {
    long nowMs = clock.wallClockMs();
    // Invariant: no queue sees the time after a pause before that pause has been counted.
    if (nowMs - lastMs > PAUSE_MS) {
      pausedMs += nowMs - lastMs;
    }
    wasSetBack |= nowMs < lastMs - PAUSE_MS;
    lastMs = nowMs;
    return nowMs;
  }

  /** Counts the time in which some shard has no leader. */
  void tick(boolean areShardsLed) {
    long nowMs = nowMs();
    unsureMs = Math.min(MemberTracker.OVERDUE_MS, unsureMs + Math.max(0, nowMs - tickMs));
    tickMs = nowMs;
    if (!areShardsLed) {
      outageMs += unsureMs;
      unsureMs = 0;
    }
  }

  /** Returns whether the clock was set back since the last call. */
  boolean pollSetBack() {
    boolean result = wasSetBack;
    wasSetBack = false;
    return result;
  }

  long downtimeMs(boolean anywhere) {
    return pausedMs + (anywhere ? outageMs : 0);
  }
}
