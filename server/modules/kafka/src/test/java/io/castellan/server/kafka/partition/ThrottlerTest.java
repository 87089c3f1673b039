package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.ManualClock;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ThrottlerTest {
  private final ManualClock clock = new ManualClock();

  @Test
  void sleepsWhenIoExceedsRateLimit() {
    Throttler throttler = new Throttler(() -> 10_000, clock::nanoTime);
    clock.advanceMs(400);
    long start = System.nanoTime();
    // At the rate limit, 5,000 bytes take 500 ms. Only 400 ms have passed, so this call must sleep
    // for 100 ms.
    throttler.maybeThrottle(5_000);
    assertTrue(System.nanoTime() - start >= TimeUnit.MILLISECONDS.toNanos(100));
  }

  @Test
  void stoppingThrottlerWakesSleepingThread() throws Exception {
    Throttler throttler = new Throttler(() -> 1, clock::nanoTime);
    CountDownLatch start = new CountDownLatch(1);
    Thread cleaner =
        new Thread(() -> {
          throttler.maybeThrottle(1);
          clock.advanceMs(400);
          start.countDown();
          // This call would sleep for days if the test did not stop the throttler.
          throttler.maybeThrottle(1_000_000);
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
    Throttler throttler = new Throttler(() -> 1, clock::nanoTime);
    Thread cleaner =
        new Thread(() -> {
          for (int i = 0; i < 1_000; i++) {
            clock.advanceMs(1_001_000);
            // If this call were wrongly throttled, it would sleep for about 15 minutes and the
            // test would fail.
            throttler.maybeThrottle(1_000);
          }
        });
    cleaner.start();
    cleaner.join(TimeUnit.SECONDS.toMillis(60));
    assertFalse(cleaner.isAlive());
  }

  @Test
  void idleTimeDoesNotAllowLaterBurstAboveRateLimit() {
    Throttler throttler = new Throttler(() -> 1_000, clock::nanoTime);
    clock.advanceMs(60_000);
    throttler.record(500);
    assertEquals(500, throttler.throttleTimeMs());
    clock.advanceMs(200);
    throttler.record(500);
    assertEquals(800, throttler.throttleTimeMs());
    clock.advanceMs(800);
    assertEquals(0, throttler.throttleTimeMs());
  }

  @Test
  void throttleTimeFollowsRateChanges() {
    AtomicLong rate = new AtomicLong(1_000);
    Throttler throttler = new Throttler(rate::doubleValue, clock::nanoTime);
    throttler.record(1_000);
    rate.set(2_000);
    assertEquals(500, throttler.throttleTimeMs());
    rate.set(0);
    assertEquals(Long.MAX_VALUE, throttler.throttleTimeMs());
    rate.set(Long.MAX_VALUE);
    assertEquals(0, throttler.throttleTimeMs());
  }
}
