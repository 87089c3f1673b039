package io.castellan.server.zk.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class EventLoopBlockedTimeTrackerTest {
  private final EventLoopBlockedTimeTracker tracker = new EventLoopBlockedTimeTracker();

  @Test
  void countsBlockedTimeOnlyOnceWhenPolledDuringLongStall() {
    tracker.begin(ms(1000));
    assertEquals(ms(2000), tracker.take(ms(3000)));
    assertEquals(ms(2000), tracker.take(ms(5000)));
    tracker.end(ms(6000));
    assertEquals(ms(1000), tracker.take(ms(9000)));
    assertEquals(0, tracker.take(ms(9000)));
  }

  @Test
  void ignoresShortBlockedIntervals() {
    for (long at = 0; at < 10_000; at += 100) {
      tracker.begin(ms(at));
      tracker.end(ms(at + 99));
    }
    assertEquals(0, tracker.take(ms(10_000)));
    tracker.begin(ms(10_000));
    assertEquals(0, tracker.take(ms(10_050)));
  }

  private static long ms(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }
}
