package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.catalog.ShardHealth;
import io.castellan.server.lane.Clock;

/**
 * A shard's time during one leader epoch, and how much of it was downtime. All deadlines are in
 * this time. It is the wall clock's, except that it runs on when that is set back, until the wall
 * clock has caught up.
 *
 * <p>A paused process and a clock that jumps ahead look the same: two readings are further apart
 * than the ticks. Owned by the shard's lane.
 */
final class LeaderClock {
  private static final long PAUSE_MS = 1000;

  final int epoch;
  private final Clock clock;

  /** The shard's time minus the monotonic time. */
  private long originMs;

  private long lastMs;
  private long aheadMs;
  private long tickMs;
  private long pausedMs;
  private long outageMs;

  /** The recent time that would belong to an outage if the next tick found one. */
  private long unsureMs;

  LeaderClock(Clock clock, int epoch, long storedMs) {
    this.clock = clock;
    this.epoch = epoch;
    // Invariant: under a new leader, no message has more than its whole TTL left.
    lastMs = Math.max(clock.wallClockMs(), storedMs);
    originMs = lastMs - clock.monotonicMs();
    tickMs = lastMs;
  }

  long nowMs() {
    long wallMs = clock.wallClockMs();
    long monotonicMs = clock.monotonicMs();
    // Invariant: the time is never slower than the monotonic clock, so no step makes a message
    // late.
    originMs = Math.max(originMs, wallMs - monotonicMs);
    long nowMs = originMs + monotonicMs;
    // Invariant: no queue sees the time after a pause before that pause has been counted.
    if (nowMs - lastMs > PAUSE_MS) {
      pausedMs += nowMs - lastMs;
    }
    aheadMs = nowMs - wallMs;
    lastMs = nowMs;
    return nowMs;
  }

  /** Counts the time in which some shard is not served. */
  void tick(boolean allServed) {
    long nowMs = nowMs();
    unsureMs = Math.min(ShardHealth.NOTICE_MS, unsureMs + nowMs - tickMs);
    tickMs = nowMs;
    if (!allServed) {
      outageMs += unsureMs;
      unsureMs = 0;
    }
  }

  /** Returns how far the last reading was ahead of the wall clock, or 0 if that was little. */
  long aheadMs() {
    return aheadMs > PAUSE_MS ? aheadMs : 0;
  }

  long downtimeMs(boolean anywhere) {
    return pausedMs + (anywhere ? outageMs : 0);
  }
}
