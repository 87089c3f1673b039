package io.castellan.server.kafka.coordinator;

import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import org.jspecify.annotations.Nullable;

/**
 * The clock and timer of a coordinator shard. Owned by the shard's lane.
 *
 * <p>The clock starts at the wall clock time when the shard is loaded, so that its readings can be
 * stored in records as timestamps. From then on it advances monotonically, so that wall clock jumps
 * do not affect session timeouts.
 */
final class CoordinatorTimer {
  /**
   * The largest difference between the wall clock and the coordinator's monotonic clock that is not
   * treated as a wall clock jump. Smaller differences are harmless, because the timeouts that
   * depend on stored timestamps are all longer.
   */
  private static final int TOLERANCE_MS = 10_000;

  private final Lane lane;
  private final Runnable onTimer;
  private final long originMs;
  private @Nullable ScheduledTaskHandle timer;
  private long timerDeadlineMs = Long.MAX_VALUE;

  /**
   * Creates a coordinator shard's timer and its monotonic clock, which starts at the current wall
   * clock time.
   */
  CoordinatorTimer(Lane lane, Runnable onTimer) {
    this.lane = lane;
    this.onTimer = onTimer;
    this.originMs = lane.clock().wallClockMs() - lane.clock().monotonicMs();
  }

  long nowMs() {
    return originMs + lane.clock().monotonicMs();
  }

  /**
   * Returns whether the wall clock has jumped, that is, whether it differs too much from the
   * coordinator's monotonic clock.
   */
  boolean hasClockJumped() {
    return Math.abs(lane.clock().wallClockMs() - nowMs()) > TOLERANCE_MS;
  }

  /** Schedules the timer, unless it is already set to fire earlier. */
  void scheduleAt(long timeMs) {
    if (timeMs < timerDeadlineMs) {
      cancel();
      timerDeadlineMs = timeMs;
      timer =
          lane.schedule(
              timeMs - nowMs(),
              () -> {
                cancel();
                onTimer.run();
              });
    }
  }

  /** Cancels the timer. */
  void cancel() {
    if (timer != null) {
      timer.cancel();
    }
    timer = null;
    timerDeadlineMs = Long.MAX_VALUE;
  }
}
