package io.castellan.server.kafka.replication.fetcher;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.lane.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicationThrottleTest {
  private static final TopicPartition THROTTLED = new TopicPartition("slow", 0);
  private static final TopicPartition UNTHROTTLED = new TopicPartition("free", 0);

  private final ManualClock clock = new ManualClock();
  private long limit = 1000;
  private final ReplicationThrottle throttle =
      new ReplicationThrottle(
          new ReplicationThrottle.Config() {
            @Override
            public long bytesPerSecond() {
              return limit;
            }

            @Override
            public boolean appliesTo(TopicPartition partition) {
              return partition.equals(THROTTLED);
            }
          },
          11,
          1,
          clock);

  @Test
  void limitsThroughputToConfiguredRate() {
    long sent = 0;
    for (int ms = 0; ms < 100_000; ms += 10) {
      if (!throttle.shouldThrottle(THROTTLED)) {
        throttle.record(THROTTLED, 500);
        sent += 500;
      }
      clock.advanceMs(10);
    }
    assertTrue(sent >= 95_000 && sent <= 111_000, "bytes sent in 100 s: " + sent);
  }

  @Test
  void largeFetchesAreSpacedOutInsteadOfSentInBursts() {
    limit = 200_000;
    List<Integer> fetchTimesMs = new ArrayList<>();
    for (int ms = 0; ms < 28_000; ms += 10) {
      if (!throttle.shouldThrottle(THROTTLED)) {
        throttle.record(THROTTLED, 1_000_000);
        fetchTimesMs.add(ms);
      }
      clock.advanceMs(10);
    }
    assertEquals(List.of(0, 5_000, 10_000, 15_000, 20_000, 25_000), fetchTimesMs);
  }

  @Test
  void ignoresPartitionsThatAreNotThrottled() {
    throttle.record(UNTHROTTLED, 1_000_000);
    assertFalse(throttle.shouldThrottle(THROTTLED));
    throttle.record(THROTTLED, 1_000_000);
    assertTrue(throttle.shouldThrottle(THROTTLED));
    assertFalse(throttle.shouldThrottle(UNTHROTTLED));
    limit = Long.MAX_VALUE;
    assertEquals(false, throttle.shouldThrottle(THROTTLED));
  }
}
