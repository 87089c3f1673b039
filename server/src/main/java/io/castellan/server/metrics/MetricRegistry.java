package io.castellan.server.metrics;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The named metrics of one server. The starting thread registers them before any read, and each
 * name must be unique.
 *
 * <p>{@link #read} evaluates gauges, so it must run on the thread that owns their state. For
 * ZooKeeper that is the ensemble lane.
 */
public final class MetricRegistry {
  private final Map<String, Gauge> gauges = new TreeMap<>();
  private final Map<String, Supplier<Map<String, Number>>> gaugeSets = new TreeMap<>();
  private final Map<String, Metric> metrics = new TreeMap<>();
  private final List<Metric> unlisted = new ArrayList<>();

  private record Gauge(Supplier<Number> value, boolean slow) {}

  /** Registers a gauge that is evaluated by {@link #read}. */
  public void gauge(String name, Supplier<Number> value) {
    gauges.put(requireUnique(name), new Gauge(value, false));
  }

  /**
   * Registers a gauge that is thread-safe but slow to evaluate. It is evaluated only when the
   * metrics are formatted for output, so it does not delay the thread that reads the other gauges.
   */
  public void slowGauge(String name, Supplier<Number> value) {
    gauges.put(requireUnique(name), new Gauge(value, true));
  }

  /** Registers a gauge per key, evaluated by {@link #read}. */
  public void gaugeSet(String name, Supplier<Map<String, Number>> values) {
    gaugeSets.put(requireUnique(name), values);
  }

  /** Registers a counter that one thread owns. */
  public SingleWriterCounter counter(String name) {
    SingleWriterCounter counter = new SingleWriterCounter(requireUnique(name));
    add(counter.metric());
    return counter;
  }

  /**
   * Creates a counter that only one thread may update and that this registry does not export.
   * Resetting the registry still resets the counter. The caller reports the value itself.
   */
  public SingleWriterCounter unlistedCounter() {
    SingleWriterCounter counter = new SingleWriterCounter("unlisted");
    unlisted.add(counter.metric());
    return counter;
  }

  /** Registers a counter that any thread may update. */
  public ConcurrentCounter sharedCounter(String name) {
    ConcurrentCounter counter = new ConcurrentCounter(requireUnique(name));
    add(counter.metric());
    return counter;
  }

  /**
   * Registers a counter whose value the caller maintains. {@link #read} gets the value from the
   * given supplier.
   */
  public void counter(String name, LongSupplier count) {
    add(new CounterMetric(requireUnique(name), count));
  }

  /** Registers a metric that has one counter per key. Only one thread may update the counters. */
  public KeyedCounters counterSet(String name, int maxKeys) {
    return register(new KeyedCounters(requireUnique(name), maxKeys));
  }

  /** Registers a summary metric (a distribution of values) that only one thread updates. */
  public SummaryMetric summary(String name, SummaryMetric.Detail detail) {
    return register(new SummaryMetric(requireUnique(name), detail));
  }

  /**
   * Registers one summary metric (a distribution of values) per key. Only one thread may update
   * them.
   */
  public KeyedSummaryMetrics summarySet(String name, SummaryMetric.Detail detail, int maxKeys) {
    return register(new KeyedSummaryMetrics(requireUnique(name), detail, maxKeys));
  }

  /** Resets all metrics except gauges. Call on the same thread as {@link #read}. */
  public void reset() {
    metrics.values().forEach(Metric::reset);
    unlisted.forEach(Metric::reset);
  }

  /** Returns a snapshot of all metrics. Call on the thread that owns the gauges' state. */
  public MetricsSnapshot read() {
    List<MetricsSnapshot.Value> values = new ArrayList<>(gauges.size() + metrics.size());
    gauges.forEach(
        (name, gauge) -> {
          Number currentValue = gauge.slow ? null : gauge.value.get();
          values.add(
              new MetricsSnapshot.GaugeValue(
                  name, currentValue == null ? gauge.value : () -> currentValue));
        });
    gaugeSets.forEach(
        (name, set) -> values.add(new MetricsSnapshot.GaugeSetValue(name, set.get())));
    metrics.values().forEach(metric -> values.add(metric.reading()));
    return new MetricsSnapshot(values);
  }

  private <M extends Metric> M register(M metric) {
    add(metric);
    return metric;
  }

  private void add(Metric metric) {
    metrics.put(metric.name(), metric);
  }

  private String requireUnique(String name) {
    if (gauges.containsKey(name) || gaugeSets.containsKey(name) || metrics.containsKey(name)) {
      throw new IllegalStateException("Metric " + name + " is already registered");
    }
    return name;
  }
}
