package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.ManualClock;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CleanerBrakeTest {
  private final ManualClock clock = new ManualClock();

  @Test
  void sleepsToCompensateForExcessRate() {
    CleanerBrake brake = new CleanerBrake(10_000, clock::nanoTime);
    clock.advanceMs(400);
    long begun = System.nanoTime();
    brake.onBytes(5_000); // 500 ms worth of bytes
    assertTrue(System.nanoTime() - begun >= TimeUnit.MILLISECONDS.toNanos(100));
  }

  @Test
  void stopInterruptsSleep() throws Exception {
    CleanerBrake brake = new CleanerBrake(1, clock::nanoTime);
    CountDownLatch begun = new CountDownLatch(1);
    Thread cleaner =
        new Thread(
            () -> {
              brake.onBytes(1);
              clock.advanceMs(400);
              begun.countDown();
              brake.onBytes(1_000_000); // would sleep for days
            });
    cleaner.start();
    begun.await();
    assertFalse(brake.isStopped());
    brake.stop();
    cleaner.join(TimeUnit.SECONDS.toMillis(60));
    assertFalse(cleaner.isAlive());
  }

  @Test
  void doesNotSleepBelowRateLimit() throws Exception {
    CleanerBrake brake = new CleanerBrake(1, clock::nanoTime);
    Thread cleaner =
        new Thread(
            () -> {
              for (int i = 0; i < 1_000; i++) {
                clock.advanceMs(1_001_000);
                brake.onBytes(1_000); // a throttled call would sleep for about 15 minutes
              }
            });
    cleaner.start();
    cleaner.join(TimeUnit.SECONDS.toMillis(60));
    assertFalse(cleaner.isAlive());
  }
}
