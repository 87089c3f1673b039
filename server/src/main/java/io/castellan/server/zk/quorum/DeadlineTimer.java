package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Lane;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * A timer for a deadline that may move with every message. It does not schedule a task per change,
 * which a flood of messages could exploit; an existing task re-checks the deadline when it fires.
 * Owned by its lane.
 */
final class DeadlineTimer {
  private final Lane lane;
  private final LongSupplier deadlineMs;
  private final Runnable onDeadline;

  /** The due times of scheduled tasks. A task is added only if it is due before all others. */
  private final TreeSet<Long> timersMs = new TreeSet<>();

  /**
   * Creates the timer.
   *
   * @param deadlineMs supplies the deadline on the lane's monotonic clock, or {@link
   *     Long#MAX_VALUE} for none
   */
  DeadlineTimer(Lane lane, LongSupplier deadlineMs, Runnable onDeadline) {
    this.lane = lane;
    this.deadlineMs = deadlineMs;
    this.onDeadline = onDeadline;
  }

  /** Schedules a task if the deadline has moved earlier than any scheduled one. */
  void reschedule() {
    long nextMs = deadlineMs.getAsLong();
    if (nextMs < Long.MAX_VALUE && timersMs.floor(nextMs) == null) {
      timersMs.add(nextMs);
      lane.schedule(nextMs - lane.clock().monotonicMs(), () -> onTimer(nextMs));
    }
  }

  private void onTimer(long dueMs) {
    timersMs.remove(dueMs);
    if (deadlineMs.getAsLong() <= lane.clock().monotonicMs()) {
      onDeadline.run();
    }
    reschedule();
  }
}
