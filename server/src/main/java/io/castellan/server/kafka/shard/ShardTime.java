package io.castellan.server.kafka.shard;

import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
import org.jspecify.annotations.Nullable;

/**
 * The clock and timer of a coordinator shard. The clock starts at the wall clock time of the load
 * and then advances monotonically. It must be wall clock time because records store it, and must
 * not jump because session timeouts depend on it. Owned by the shard's lane.
 */
final class ShardTime {
  /**
   * The tolerated clock difference, smaller than any timeout that is measured against another
   * broker's timestamps.
   */
  private static final int TOLERANCE_MS = 10_000;

  private final Lane lane;
  private final Runnable onAlarm;
  private final long originMs;
  private @Nullable Timer alarm;
  private long alarmAtMs = Long.MAX_VALUE;

  /** Starts the clock at the current wall clock time. */
  ShardTime(Lane lane, Runnable onAlarm) {
    this.lane = lane;
    this.onAlarm = onAlarm;
    this.originMs = lane.clock().wallClockMs() - lane.clock().monotonicMs();
  }

  long nowMs() {
    return originMs + lane.clock().monotonicMs();
  }

  /** Returns whether the wall clock has jumped since this clock was started. */
  boolean isOff() {
    return Math.abs(lane.clock().wallClockMs() - nowMs()) > TOLERANCE_MS;
  }

  /** Schedules the timer, unless it is already set to fire earlier. */
  void wakeBy(long timeMs) {
    if (timeMs < alarmAtMs) {
      disarm();
      alarmAtMs = timeMs;
      alarm =
          lane.schedule(
              timeMs - nowMs(),
              () -> {
                disarm();
                onAlarm.run();
              });
    }
  }

  /** Cancels the timer. */
  void disarm() {
    if (alarm != null) {
      alarm.cancel();
    }
    alarm = null;
    alarmAtMs = Long.MAX_VALUE;
  }
}
