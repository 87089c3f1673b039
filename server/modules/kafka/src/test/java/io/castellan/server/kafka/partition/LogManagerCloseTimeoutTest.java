package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Uses a timeout of zero, so that every wait for the storage lanes times out. */
final class LogManagerCloseTimeoutTest {
  private final CountDownLatch lanes = new CountDownLatch(1);
  private final AtomicInteger timeouts = new AtomicInteger();

  @Test
  void shutdownKeepsWaitingPastTimeoutWhileLogsAreStillClosing() throws InterruptedException {
    LogManager.awaitWhileLogsClose(
        lanes,
        () -> {
          if (timeouts.incrementAndGet() == 5) {
            lanes.countDown();
          }
          return timeouts.get();
        },
        0);
    assertEquals(0, lanes.getCount());
  }

  @Test
  void shutdownStopsWaitingIfNoLogClosesWithinTimeout() throws InterruptedException {
    LogManager.awaitWhileLogsClose(lanes, () -> Math.min(3, timeouts.incrementAndGet()), 0);
    assertEquals(4, timeouts.get());
  }
}
