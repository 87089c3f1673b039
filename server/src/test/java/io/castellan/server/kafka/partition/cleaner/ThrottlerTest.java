package io.castellan.server.kafka.partition.cleaner;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.ManualClock;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ThrottlerTest {
  private final ManualClock clock = new ManualClock();

  @Test
  void sleepsToCompensateForExcessRate() {
    Throttler throttler = new Throttler(10_000, clock::nanoTime);
    clock.advanceMs(400);
    long start = System.nanoTime();
    throttler.maybeThrottle(5_000); // 500 ms worth of bytes
    assertTrue(System.nanoTime() - start >= TimeUnit.MILLISECONDS.toNanos(100));
  }

  @Test
  void stopInterruptsSleep() throws Exception {
    Throttler throttler = new Throttler(1, clock::nanoTime);
    CountDownLatch start = new CountDownLatch(1);
    Thread cleaner =
        new Thread(
            () -> {
              throttler.maybeThrottle(1);
              clock.advanceMs(400);
              start.countDown();
              throttler.maybeThrottle(1_000_000); // would sleep for days
            });
    cleaner.start();
    start.await();
    assertFalse(throttler.isStopped());
    throttler.stop();
    cleaner.join(TimeUnit.SECONDS.toMillis(60));
    assertFalse(cleaner.isAlive());
  }

  @Test
  void doesNotSleepBelowRateLimit() throws Exception {
    Throttler throttler = new Throttler(1, clock::nanoTime);
    Thread cleaner =
        new Thread(
            () -> {
              for (int i = 0; i < 1_000; i++) {
                clock.advanceMs(1_001_000);
                throttler.maybeThrottle(1_000); // a throttled call would sleep for about 15 minutes
              }
            });
    cleaner.start();
    cleaner.join(TimeUnit.SECONDS.toMillis(60));
    assertFalse(cleaner.isAlive());
  }
}
