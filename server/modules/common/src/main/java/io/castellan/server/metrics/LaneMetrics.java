package io.castellan.server.metrics;

import io.castellan.server.lane.Lane;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The task times of some lanes, measured once the metrics have a reader. Thread-safe. */
public final class LaneMetrics {
  private final List<Lane> lanes;
  private final ConcurrentSummaryMetric queueMicros = new ConcurrentSummaryMetric();
  private final ConcurrentSummaryMetric runMicros = new ConcurrentSummaryMetric();
  private final RecentRate busyMicros;

  public LaneMetrics(MetricRegistry registry, List<Lane> lanes) {
    this.lanes = lanes;
    this.busyMicros = new RecentRate(() -> runMicros.read().sum(), lanes.get(0).clock());
    registry.onFirstRefresh(() -> lanes.forEach(lane -> lane.observe(this::onTask)));
  }

  private void onTask(long queuedNanos, long runNanos) {
    queueMicros.add(TimeUnit.NANOSECONDS.toMicros(queuedNanos));
    runMicros.add(TimeUnit.NANOSECONDS.toMicros(runNanos));
  }

  public ReadOnlyHistogram queueMicros() {
    return queueMicros;
  }

  public ReadOnlyHistogram runMicros() {
    return runMicros;
  }

  /** Returns the number of tasks that wait. */
  public int depth() {
    return lanes.stream().mapToInt(Lane::depth).sum();
  }

  /** Returns the recent share of the time without a task, from 0 to 1. */
  public double idleRatio() {
    return Math.max(0, 1 - busyMicros.perSecond() / 1e6 / lanes.size());
  }
}
