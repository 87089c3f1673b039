package io.castellan.server.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the accuracy of a counter that is updated in batches. */
class BatchedCounterTest {
  @Test
  void concurrentUpdatesGiveExactSumAndBoundedEstimateError() throws InterruptedException {
    BatchedCounter counter = new BatchedCounter(8000, 16);
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < 32; i++) {
      int delta = i % 4 == 0 ? -1 : 1;
      threads.add(
          new Thread(() -> {
            for (int update = 0; update < 1000; update++) {
              counter.add(delta);
            }
          }));
    }
    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      thread.join();
    }
    assertEquals(16_000, counter.sum());
    assertEquals(16_000, (double) counter.estimate(), 1000);
  }

  @Test
  void estimateIsExactForSmallLimit() {
    BatchedCounter counter = new BatchedCounter(100, 16);
    counter.add(1);
    assertEquals(1, counter.estimate());
  }
}
