package io.castellan.server.amqp.management;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StatHistoryTest {
  private static final long START_MS = 1_800_000_000_000L;
  private static final StatGroup.Key A = StatGroup.EXCHANGE.of("/", "a");
  private static final StatGroup.Key B = StatGroup.EXCHANGE.of("/", "b");

  private final StatHistory history = new StatHistory(1);

  private void record(long second, long a, long b) {
    history.record(
        START_MS + 1000 * second, Map.of(A, new long[] {a, 0}, B, new long[] {b, 0}), key -> false);
  }

  private double rate(StatGroup.Key... keys) {
    return history.rates(StatGroup.EXCHANGE, List.of(keys))[0];
  }

  private long[] samples(StatGroup.Key key, long ageSeconds, long stepSeconds) {
    return history
        .samples(StatGroup.EXCHANGE, List.of(key), 1000 * ageSeconds, 1000 * stepSeconds)
        .stream()
        .mapToLong(sample -> sample.values()[0])
        .toArray();
  }

  @Test
  void aRateNeedsTwoSamplesAndIgnoresACounterThatStartsAgain() {
    record(0, 1000, 0);
    assertEquals(0, rate(A));
    record(5, 1050, 10);
    assertEquals(List.of(10.0, 2.0, 12.0), List.of(rate(A), rate(B), rate(A, B)));
    record(10, 1050, 3);
    assertEquals(List.of(0.0, 0.0), List.of(rate(A), rate(B)));
  }

  @Test
  void anUnavailableObjectKeepsItsNumbers() {
    record(0, 1000, 1000);
    history.record(START_MS + 5000, Map.of(), A::equals);
    record(10, 1005, 1005);
    assertEquals(List.of(1.0, 201.0), List.of(rate(A), rate(B)));
  }

  @Test
  void anIdleObjectIsNotLookedAtUntilItIsForgotten() {
    record(0, 7, 0);
    history.record(START_MS + 5000, Map.of(), key -> true);
    history.record(START_MS + 10_000, Map.of(), key -> false);
    assertArrayEquals(new long[] {7, 7, 7}, samples(A, 60, 5));
    history.forget(A);
    assertArrayEquals(new long[] {0, 0, 0}, samples(A, 60, 5));
  }

  @Test
  void olderSamplesAreCoarserAndEndAfterADay() {
    long end = 26 * 3600;
    for (long second = 0; second <= end; second += 5) {
      record(second, second, 0);
    }
    for (long[] range : new long[][] {{600, 5}, {3600, 60}, {28_800, 600}, {86_400, 1800}}) {
      long[] samples = samples(A, range[0], range[1]);
      assertEquals(range[0] / range[1] + 1, samples.length);
      for (int i = 0; i < samples.length; i++) {
        assertEquals(end - i * range[1], samples[i]);
      }
    }
    assertEquals(end - 4200, samples(A, 3700, 100)[37], "only every tenth minute is left");
    assertTrue(samples(A, end, 1800).length <= 50);
    assertEquals(401, samples(A, end, 1).length);
  }

  @Test
  void onlyTheObjectThatWasLastAskedForKeepsMoreThanTwoSamples() {
    history.keep(A);
    for (int i = 1; i <= 4; i++) {
      record(5L * i, i, i);
    }
    assertArrayEquals(new long[] {4, 3, 2, 1}, samples(A, 60, 5));
    assertArrayEquals(new long[] {4, 3}, samples(B, 60, 5));
    history.keep(B);
    record(25, 5, 5);
    assertArrayEquals(new long[] {5, 4}, samples(A, 60, 5));
    assertArrayEquals(new long[] {5, 4, 3}, samples(B, 60, 5));
  }
}
