package io.castellan.server.kafka.telemetry;

import static io.castellan.server.kafka.telemetry.ClientTelemetryFixtures.counter;
import static io.castellan.server.kafka.telemetry.ClientTelemetryFixtures.gauge;
import static io.castellan.server.kafka.telemetry.ClientTelemetryFixtures.push;
import static io.castellan.server.kafka.telemetry.ClientTelemetryFixtures.subscribe;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.lane.ManualClock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.junit.jupiter.api.Test;

class ClientTelemetryLimitsTest {
  /**
   * The estimated size in bytes, for the memory limit, of a time series with a three-character name
   * and no labels.
   */
  private static final int PLAIN_BYTES = 206;

  private final ManualClock clock = new ManualClock();
  private final ClientTelemetryManager telemetry =
      new ClientTelemetryManager(1 << 20, 25 * PLAIN_BYTES, 10 * PLAIN_BYTES, clock);

  private List<String> stored() {
    List<String> names = new ArrayList<>();
    telemetry.forEachSample((id, name, labels, isCounter, value) -> names.add(name));
    names.sort(null);
    return names;
  }

  private static List<Metric> series(int count, String... labels) {
    return IntStream.range(0, count).mapToObj(i -> gauge("m%02d".formatted(i), 1, labels)).toList();
  }

  @Test
  void discardsPushedClientMetricsWhenNoSubscriptionExists() {
    push(telemetry, new Uuid(1, 1), series(3));
    assertEquals(List.of(), stored());
  }

  @Test
  void storesOnlyCurrentlySubscribedMetrics() {
    subscribe(telemetry, "a.,b.");
    push(telemetry, new Uuid(1, 1), List.of(gauge("a.x", 1), counter("b.x", 1), gauge("c.x", 1)));
    assertEquals(List.of("a.x", "b.x"), stored());
    assertEquals(0, telemetry.droppedCount());
    subscribe(telemetry, "b.");
    assertEquals(List.of("b.x"), stored());
  }

  @Test
  void dropsClientMetricsThatExceedPerClientOrTotalMemoryLimit() {
    subscribe(telemetry, "*");
    push(telemetry, new Uuid(1, 1), series(12));
    assertEquals(10, stored().size());
    push(telemetry, new Uuid(1, 2), series(12));
    push(telemetry, new Uuid(1, 3), series(12));
    assertEquals(25, stored().size());
    assertEquals(11, telemetry.droppedCount());
    clock.advanceMs(60_001);
    push(telemetry, new Uuid(1, 4), series(12));
    assertEquals(10, stored().size());
  }

  @Test
  void metricLabelsCountTowardsTelemetryMemoryLimit() {
    subscribe(telemetry, "*");
    push(telemetry, new Uuid(1, 1), series(10, "a", "", "b", "", "c", "", "d", ""));
    assertEquals(List.of("m00", "m01"), stored());
  }

  @Test
  void dropsSeriesWithTooManyLabels() {
    ClientTelemetryManager unconstrained = new ClientTelemetryManager(1 << 20, clock);
    subscribe(unconstrained, "*");
    push(
        unconstrained,
        new Uuid(1, 1),
        List.of(gauge("most", 1, labels(32)), gauge("more", 1, labels(33))));
    Map<String, Integer> labelCounts = new HashMap<>();
    unconstrained.forEachSample(
        (id, name, labels, isCounter, value) -> labelCounts.put(name, labels.size()));
    assertEquals(Map.of("most", 32), labelCounts);
  }

  private static String[] labels(int count) {
    return IntStream.range(0, 2 * count).mapToObj(String::valueOf).toArray(String[]::new);
  }
}
