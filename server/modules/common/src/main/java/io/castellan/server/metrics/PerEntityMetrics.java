package io.castellan.server.metrics;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Metrics that have one time series for each of a changing set of entities, such as partitions. The
 * entities are listed whenever the metrics are read, so the series of an entity that no longer
 * exists disappear without being unregistered.
 *
 * @param <E> the entity type
 */
public final class PerEntityMetrics<E> {
  /**
   * One metric in a {@link PerEntityMetrics}.
   *
   * @param unit what a counter counts, which JMX reports as {@code EventType}
   * @param source returns the value for a measured object: a {@link Number}, {@link String}, {@link
   *     ThreadUtilizationSample} or {@link Distribution}, or a {@link Supplier} of a number that is
   *     slow to compute
   */
  public record Metric<E>(
      MetricDescriptor descriptor, MetricType type, String unit, Function<E, ?> source) {
    /**
     * Returns this metric's current value for one measured object, such as a partition. For a
     * histogram, it returns a snapshot.
     */
    public Object read(E entity) {
      Object value = source.apply(entity);
      return value instanceof ReadOnlyHistogram distribution ? distribution.read() : value;
    }
  }

  private final MetricRegistry registry;
  private final Supplier<? extends Collection<E>> entities;
  private final Function<E, MetricLabels> labels;
  private final boolean areEntitiesImmutable;
  private final List<Metric<E>> metrics = new CopyOnWriteArrayList<>();

  PerEntityMetrics(
      MetricRegistry registry,
      Supplier<? extends Collection<E>> entities,
      Function<E, MetricLabels> labels,
      boolean areEntitiesImmutable) {
    this.registry = registry;
    this.entities = entities;
    this.labels = labels;
    this.areEntitiesImmutable = areEntitiesImmutable;
  }

  /**
   * Declares a gauge. JMX exposes the value with its Java type, so that type should be the same as
   * in Apache Kafka's metric.
   */
  public void gauge(MetricDescriptor descriptor, Function<E, ?> value) {
    add(descriptor, MetricType.GAUGE, "", value);
  }

  /**
   * Declares a counter.
   *
   * @param unit what is counted, such as {@code bytes}
   */
  public void counter(MetricDescriptor descriptor, String unit, ToLongFunction<E> count) {
    add(descriptor, MetricType.COUNTER, unit, count::applyAsLong);
  }

  /** Declares a histogram of durations that are recorded in microseconds. */
  public void histogram(MetricDescriptor descriptor, Function<E, ReadOnlyHistogram> micros) {
    add(descriptor, MetricType.HISTOGRAM, "", micros);
  }

  /** Declares a {@link #histogram} for which JMX also reports the rate of events. */
  public void timer(MetricDescriptor descriptor, Function<E, ReadOnlyHistogram> micros) {
    add(descriptor, MetricType.TIMER, "calls", micros);
  }

  /** Declares a histogram of sizes in bytes. */
  public void sizeHistogram(MetricDescriptor descriptor, Function<E, ReadOnlyHistogram> bytes) {
    add(descriptor, MetricType.SIZE_HISTOGRAM, "", bytes);
  }

  /** Declares the fraction of time that each entity has spent in some state since it started. */
  public void timeShare(
      MetricDescriptor descriptor, String unit, Function<E, ThreadUtilizationSample> share) {
    add(descriptor, MetricType.TIME_SHARE, unit, share);
  }

  void add(MetricDescriptor descriptor, MetricType type, String unit, Function<E, ?> source) {
    registry.claim(descriptor);
    metrics.add(new Metric<>(descriptor, type, unit, source));
  }

  public List<Metric<E>> metrics() {
    return Collections.unmodifiableList(metrics);
  }

  /**
   * Returns the objects that are currently measured, such as partitions, keyed by their labels. If
   * several have equal labels, only the first is returned.
   */
  public Map<MetricLabels, E> entities() {
    Map<MetricLabels, E> byLabels = new LinkedHashMap<>();
    for (E entity : entities.get()) {
      byLabels.putIfAbsent(labels.apply(entity), entity);
    }
    return byLabels;
  }

  void readInto(List<MetricsSnapshot.Family> families) {
    if (areEntitiesImmutable) {
      List<E> all = List.copyOf(entities.get());
      for (Metric<E> metric : metrics) {
        families.add(
            new MetricsSnapshot.Family(metric.descriptor, metric.type, lazySamples(metric, all)));
      }
      return;
    }
    Map<MetricLabels, E> current = entities();
    for (Metric<E> metric : metrics) {
      List<MetricsSnapshot.Sample> samples = new ArrayList<>(current.size());
      current.forEach(
          (key, entity) -> samples.add(new MetricsSnapshot.Sample(key, metric.read(entity))));
      families.add(new MetricsSnapshot.Family(metric.descriptor, metric.type, samples));
    }
  }

  private List<MetricsSnapshot.Sample> lazySamples(Metric<E> metric, List<E> all) {
    return new AbstractList<>() {
      @Override
      public MetricsSnapshot.Sample get(int index) {
        E entity = all.get(index);
        return new MetricsSnapshot.Sample(labels.apply(entity), metric.read(entity));
      }

      @Override
      public int size() {
        return all.size();
      }
    };
  }

  void advanceWindows() {
    for (Metric<E> metric : metrics) {
      if (metric.type.isDistribution()) {
        entities.get().forEach(e -> ((ReadOnlyHistogram) metric.source.apply(e)).advanceWindow());
      }
    }
  }
}
