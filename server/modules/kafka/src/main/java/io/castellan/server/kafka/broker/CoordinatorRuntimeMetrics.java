package io.castellan.server.kafka.broker;

import io.castellan.server.kafka.coordinator.AppendTimes;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.LaneMetrics;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.metrics.RecentRate;
import java.util.List;

/** Declares the metrics of a coordinator's partitions, lanes and writes. */
final class CoordinatorRuntimeMetrics {
  private final MetricRegistry registry;
  private final LaneMetrics tasks;
  private final Clock clock;

  /** Takes the lanes, which all coordinators share. */
  CoordinatorRuntimeMetrics(MetricRegistry registry, List<Lane> lanes) {
    this.registry = registry;
    this.tasks = new LaneMetrics(registry, lanes);
    this.clock = lanes.get(0).clock();
  }

  /**
   * Declares the metrics of one coordinator, and returns the times of its appends.
   *
   * @param mbean the set of the coordinator's metrics that have no labels
   */
  AppendTimes declare(
      PerEntityMetrics<?> mbean,
      MBeanNamePrefix type,
      String topic,
      CoordinatorRuntime<?> runtime) {
    registry
        .forEach(
            () -> List.of("loading", "active", "failed"), state -> MetricLabels.of("state", state))
        .gauge(
            type.attribute(
                "num-partitions", "Partitions of `" + topic + "` that this broker leads, by state"),
            runtime::partitionCount);

    mbean.gauge(
        type.attribute("event-queue-size", "Tasks that wait for the coordinators' threads"),
        _ -> tasks.depth());
    mbean.histogram(
        type.attribute("event-queue-time-ms", "Time that a task waits for them"),
        _ -> tasks.queueMicros());
    mbean.histogram(
        type.attribute("event-processing-time-ms", "Time that a task runs"),
        _ -> tasks.runMicros());
    mbean.gauge(
        type.attribute("thread-idle-ratio-avg", "Recent idle share of those threads, from 0 to 1"),
        _ -> tasks.idleRatio());

    AppendTimes times = new AppendTimes();
    RecentRate appends = new RecentRate(() -> times.committed.read().count(), clock);
    registry.onFirstRefresh(() -> runtime.timeAppends(times));
    String append = "Time from an append to `" + topic + "` until it is ";
    mbean.histogram(
        type.attribute("event-purgatory-time-ms", append + "replicated"), _ -> times.committed);
    mbean.histogram(
        type.attribute("batch-flush-time-ms", append + "in the local log"), _ -> times.written);
    mbean.gauge(
        type.attribute("batch-flush-rate", "Recent rate of those appends, per second"),
        _ -> appends.perSecond());
    return times;
  }
}
