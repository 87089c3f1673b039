package io.castellan.server.metrics;

import io.castellan.server.lane.Lane;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The registry of one server's metrics. Each metric is declared here once, and every exporter reads
 * it from here.
 *
 * <p>The registry is thread-safe and is not accessed on the request path. {@link #read} evaluates
 * gauges, so it must run on a thread that may read their state: the ensemble lane for ZooKeeper,
 * and any thread for the broker.
 */
public final class MetricRegistry {
  /**
   * The name of the label that holds the key, such as the namespace, for ZooKeeper metrics that
   * have one value per key.
   */
  public static final String KEY_LABEL = "key";

  /**
   * The interval at which the sliding window of each histogram advances. Percentiles are computed
   * over this window.
   */
  static final long WINDOW_STEP_MS = 60_000;

  private static final List<Boolean> ONE_SERIES = List.of(true);

  private final List<PerEntityMetrics<?>> sets = new ArrayList<>();
  private final Set<String> names = new HashSet<>();
  private final Queue<Consumer<MetricRegistry>> deferred = new ArrayDeque<>();
  private final List<Supplier<List<MetricsSnapshot.Family>>> collectors = new ArrayList<>();
  private final List<Supplier<CompletableFuture<?>>> refreshers = new ArrayList<>();
  private final List<Runnable> resetters = new ArrayList<>();

  /**
   * Registers a function that declares metrics. It runs only when the registry is first read, so
   * that it does not slow down startup.
   */
  public synchronized void declareLazily(Consumer<MetricRegistry> declarations) {
    deferred.add(declarations);
  }

  /**
   * Creates a set of metrics that have one time series for each measured object, such as each
   * partition.
   *
   * @param entities lists the objects that currently exist; it must not block, and their number
   *     must be bounded
   */
  public synchronized <E> PerEntityMetrics<E> forEach(
      Supplier<? extends Collection<E>> entities, Function<E, MetricLabels> labels) {
    PerEntityMetrics<E> set = new PerEntityMetrics<>(this, entities, labels, false);
    sets.add(set);
    return set;
  }

  /**
   * Like {@link #forEach}, for a long list of immutable objects whose labels are all different. A
   * metrics snapshot holds only the list, and creates each sample when it is formatted.
   */
  public synchronized <E> PerEntityMetrics<E> forEachImmutable(
      Supplier<List<E>> entities, Function<E, MetricLabels> labels) {
    PerEntityMetrics<E> set = new PerEntityMetrics<>(this, entities, labels, true);
    sets.add(set);
    return set;
  }

  /**
   * Creates a set of metrics for one fixed object, as opposed to a changing collection of objects
   * such as partitions. Metrics that are attributes of the same MBean must be in the same set.
   */
  public <E> PerEntityMetrics<E> forOne(E entity, MetricLabels labels) {
    List<E> one = List.of(entity);
    return forEach(() -> one, _ -> labels);
  }

  /**
   * Declares a gauge. JMX exposes the value with its Java type, so that type should be the same as
   * in Apache Kafka's metric.
   */
  public void gauge(MetricDescriptor descriptor, Supplier<?> value) {
    add(descriptor, MetricType.GAUGE, "", value);
  }

  /** Declares a gauge for a ZooKeeper server metric. */
  public void gauge(String name, Supplier<Number> value) {
    gauge(describe(name), value);
  }

  /**
   * Declares a ZooKeeper gauge that is thread-safe but slow to evaluate. It is evaluated only when
   * the metrics are formatted for output, so it does not delay the thread that reads the other
   * gauges.
   */
  public void slowGauge(String name, Supplier<Number> value) {
    gauge(describe(name), () -> value);
  }

  /**
   * Declares a ZooKeeper gauge metric that has a separate value for each key, such as each
   * namespace.
   */
  public void gaugeSet(String name, Supplier<Map<String, Number>> values) {
    forEachKey(values).gauge(describe(name), Map.Entry::getValue);
  }

  /**
   * Declares a counter metric whose value is read from {@code count}.
   *
   * @param unit what is counted, such as {@code bytes}
   */
  public void counter(MetricDescriptor descriptor, String unit, LongSupplier count) {
    add(descriptor, MetricType.COUNTER, unit, count::getAsLong);
  }

  /** Declares a counter for a ZooKeeper metric. Only one thread may update the counter. */
  public SingleWriterCounter counter(String name) {
    SingleWriterCounter counter = unlistedCounter();
    counter(describe(name), "", counter::value);
    return counter;
  }

  /** Declares a counter for a ZooKeeper metric whose value is read from {@code count}. */
  public void counter(String name, LongSupplier count) {
    ResettableCounter resettable = new ResettableCounter(count);
    onReset(resettable::reset);
    counter(describe(name), "", resettable::value);
  }

  /**
   * Creates a single-writer counter that is reset together with this registry but is not exported
   * by it. The caller must report the counter's value itself.
   */
  public SingleWriterCounter unlistedCounter() {
    SingleWriterCounter counter = new SingleWriterCounter();
    onReset(counter::reset);
    return counter;
  }

  /** Declares a ZooKeeper counter that any thread may update. */
  public ConcurrentCounter sharedCounter(String name) {
    ConcurrentCounter counter = new ConcurrentCounter();
    onReset(counter::reset);
    counter(describe(name), "", counter::value);
    return counter;
  }

  /**
   * Declares a ZooKeeper counter metric that has a separate count for each key, such as each
   * namespace. Only one thread may update it.
   */
  public KeyedMetrics<SingleWriterCounter> counterSet(String name, int maxKeys) {
    KeyedMetrics<SingleWriterCounter> counters =
        new KeyedMetrics<>(maxKeys, SingleWriterCounter::new);
    onReset(() -> counters.byKey().values().forEach(SingleWriterCounter::reset));
    forEachKey(counters::byKey).counter(describe(name), "", entry -> entry.getValue().value());
    return counters;
  }

  /** Declares a histogram of durations that are recorded in microseconds. */
  public void histogram(MetricDescriptor descriptor, ReadOnlyHistogram micros) {
    add(descriptor, MetricType.HISTOGRAM, "", () -> micros);
  }

  /** Declares a {@link #histogram} for which JMX also reports the rate of events. */
  public void timer(MetricDescriptor descriptor, ReadOnlyHistogram micros) {
    add(descriptor, MetricType.TIMER, "calls", () -> micros);
  }

  /**
   * Declares a metric for the fraction of time that threads have spent in a given state, such as
   * idle, since they started.
   */
  public void timeShare(MetricDescriptor descriptor, Supplier<ThreadUtilizationSample> share) {
    add(descriptor, MetricType.TIME_SHARE, "percent", share);
  }

  /** Declares a ZooKeeper summary (a distribution of values) that only one thread updates. */
  public SummaryMetric summary(String name, SummaryMetric.Detail detail) {
    SummaryMetric summary = new SummaryMetric();
    onReset(summary::reset);
    add(describe(name), detail.type(), "", () -> summary);
    return summary;
  }

  /**
   * Declares a ZooKeeper summary metric that has separate statistics for each key, such as each
   * namespace. Only one thread may update it.
   */
  public KeyedMetrics<SummaryMetric> summarySet(
      String name, SummaryMetric.Detail detail, int maxKeys) {
    KeyedMetrics<SummaryMetric> summaries = new KeyedMetrics<>(maxKeys, SummaryMetric::new);
    onReset(() -> summaries.byKey().values().forEach(SummaryMetric::reset));
    forEachKey(summaries::byKey).add(describe(name), detail.type(), "", Map.Entry::getValue);
    return summaries;
  }

  /**
   * Registers a supplier of metrics whose names are not known until they are read. These metrics
   * are not exported over JMX.
   */
  public synchronized void collector(Supplier<List<MetricsSnapshot.Family>> collector) {
    collectors.add(collector);
  }

  /**
   * Registers a function that fetches new values for gauges whose data is owned by other threads.
   * {@link #refresh} calls this function.
   */
  public synchronized void onRefresh(Supplier<CompletableFuture<?>> refresher) {
    refreshers.add(refresher);
  }

  /**
   * Registers what starts a measurement that is worth its cost only if the metrics have a reader.
   */
  public void onFirstRefresh(Runnable start) {
    AtomicBoolean started = new AtomicBoolean();
    onRefresh(() -> {
      if (!started.getAndSet(true)) {
        start.run();
      }
      return CompletableFuture.completedFuture(null);
    });
  }

  /**
   * Asynchronously fetches new values for the gauges that report cached data. The returned future
   * may never complete if the server is shutting down.
   */
  public synchronized CompletableFuture<Void> refresh() {
    runDeferredDeclarations();
    return CompletableFuture.allOf(
        refreshers.stream().map(Supplier::get).toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Resets the ZooKeeper counter and summary metrics. Must be called on the thread that calls
   * {@link #read}.
   */
  public synchronized void reset() {
    resetters.forEach(Runnable::run);
  }

  /** Returns the declared metrics, for an exporter that reads them one at a time. */
  public synchronized List<PerEntityMetrics<?>> sets() {
    runDeferredDeclarations();
    return List.copyOf(sets);
  }

  /** Returns a snapshot of all metrics. Call on a thread that may read the gauges' state. */
  public MetricsSnapshot read() {
    List<MetricsSnapshot.Family> families = new ArrayList<>();
    sets().forEach(set -> set.readInto(families));
    families.sort(
        Comparator.comparing((MetricsSnapshot.Family family) -> family.type() != MetricType.GAUGE)
            .thenComparing(MetricsSnapshot.Family::name));
    collectors().forEach(collector -> families.addAll(collector.get()));
    return new MetricsSnapshot(families);
  }

  /**
   * Schedules a periodic task on the lane that advances every histogram's sliding window, so that
   * percentiles cover only recent values.
   */
  public void advanceWindowsOn(Lane lane) {
    lane.execute(() ->
        lane.schedule(
            WINDOW_STEP_MS,
            () -> {
              sets().forEach(PerEntityMetrics::advanceWindows);
              advanceWindowsOn(lane);
            }));
  }

  synchronized void claim(MetricDescriptor descriptor) {
    MBeanNamePrefix mbeanType = descriptor.mbeanType();
    String name = mbeanType == null ? descriptor.name() : mbeanType + " " + descriptor.name();
    if (!names.add(name)) {
      throw new IllegalStateException("Metric " + name + " is already registered");
    }
  }

  private synchronized List<Supplier<List<MetricsSnapshot.Family>>> collectors() {
    return List.copyOf(collectors);
  }

  private synchronized void onReset(Runnable resetter) {
    resetters.add(resetter);
  }

  private void runDeferredDeclarations() {
    Consumer<MetricRegistry> declarations;
    while ((declarations = deferred.poll()) != null) {
      declarations.accept(this);
    }
  }

  private void add(MetricDescriptor descriptor, MetricType type, String unit, Supplier<?> source) {
    forEach(() -> ONE_SERIES, _ -> MetricLabels.NONE)
        .add(descriptor, type, unit, _ -> source.get());
  }

  private <V> PerEntityMetrics<Map.Entry<String, V>> forEachKey(Supplier<Map<String, V>> values) {
    return forEach(
        () -> values.get().entrySet(), entry -> MetricLabels.NONE.with(KEY_LABEL, entry.getKey()));
  }

  /** Apache ZooKeeper's Prometheus provider uses a metric's name as its help text. */
  private static MetricDescriptor describe(String name) {
    return MetricDescriptor.of(name, name);
  }
}
