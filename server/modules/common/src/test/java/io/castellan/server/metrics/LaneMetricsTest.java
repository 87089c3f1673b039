package io.castellan.server.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import java.util.List;
import org.junit.jupiter.api.Test;

class LaneMetricsTest {
  private final ManualClock clock = new ManualClock();
  private final Lane lane = new Lane("test", 8, clock, (failed, cause) -> {});
  private final MetricRegistry registry = new MetricRegistry();
  private final LaneMetrics metrics = new LaneMetrics(registry, List.of(lane));

  @Test
  void tasksAreTimedOnlyOnceTheMetricsHaveAReader() {
    lane.execute(() -> {});
    assertEquals(1, metrics.depth());
    lane.runOnce();
    assertEquals(0, metrics.depth());
    assertEquals(0, metrics.runMicros().read().count());

    registry.refresh().join();
    lane.execute(() -> clock.advanceMs(1000));
    lane.runOnce();
    clock.advanceMs(3000);
    assertEquals(0.75, metrics.idleRatio(), 1e-6);
  }

  @Test
  void idleRatioForgetsOldWork() {
    registry.refresh().join();
    lane.execute(() -> clock.advanceMs(30_000));
    lane.runOnce();
    assertEquals(0, metrics.idleRatio(), 1e-6);
    clock.advanceMs(30_000);
    assertEquals(1, metrics.idleRatio(), 1e-6);
  }
}
