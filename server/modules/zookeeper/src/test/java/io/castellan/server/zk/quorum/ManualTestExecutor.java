package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;

/**
 * A test helper that runs a lane's tasks only when the test asks it to. It also serves as the
 * lane's clock, which starts at 0.
 */
final class ManualTestExecutor implements Clock {
  private final Lane lane = new Lane("test", 1, this, (failed, cause) -> {});
  private long nowMs;

  Lane lane() {
    return lane;
  }

  @Override
  public long nanoTime() {
    return nowMs * 1_000_000;
  }

  @Override
  public long wallClockMs() {
    return nowMs;
  }

  /**
   * Advances the clock one millisecond at a time and runs everything that is due.
   *
   * @return the number of tasks and timers that ran
   */
  int runUntil(long untilMs) {
    int ran = 0;
    for (; nowMs <= untilMs; nowMs++) {
      for (int count = lane.runOnce(); count > 0; count = lane.runOnce()) {
        ran += count;
      }
    }
    nowMs = untilMs;
    return ran;
  }
}
