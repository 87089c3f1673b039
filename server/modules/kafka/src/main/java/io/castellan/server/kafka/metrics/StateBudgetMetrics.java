package io.castellan.server.kafka.metrics;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.List;

/** Declares the metrics of the heap's budget for state, which all servers in the process share. */
public final class StateBudgetMetrics {
  private StateBudgetMetrics() {}

  public static void declare(MetricRegistry registry, StateBudget budget) {
    List<StateKind> all = List.of(StateKind.values());
    PerEntityMetrics<StateKind> kinds =
        registry.forEachImmutable(() -> all, kind -> MetricLabels.of("kind", kind.label()));
    kinds.gauge(
        MetricDescriptor.of(
            "castellan_state_bytes", "Estimated heap of the state that clients created"),
        budget::used);
    kinds.counter(
        MetricDescriptor.of(
            "castellan_state_refusals_total",
            "Times that state was refused because the heap has no room"),
        "",
        budget::refusals);
    registry.gauge(
        MetricDescriptor.of(
            "castellan_state_limit_bytes", "The heap that all kinds of state together may fill"),
        budget::limit);
  }
}
