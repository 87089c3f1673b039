package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Lane;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * A timer for a deadline that may change with every message. Scheduling a task for each change
 * would let a flood of messages pile up tasks, so an already scheduled task re-checks the deadline
 * when it fires. Owned by the lane that runs it.
 */
final class DeadlineTimer {
  private final Lane lane;
  private final LongSupplier deadlineMs;
  private final Runnable onDeadline;

  /**
   * The times at which the scheduled timer tasks are due. A new task is scheduled only if it is due
   * earlier than all of these.
   */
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

  /**
   * Schedules a timer task for the current deadline, unless a task is already scheduled at or
   * before that time.
   */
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
