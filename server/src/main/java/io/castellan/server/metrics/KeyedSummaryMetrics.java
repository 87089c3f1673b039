package io.castellan.server.metrics;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A {@link SummaryMetric} per key, created on first use. Keys come from clients, so their number is
 * limited; values for keys beyond that limit are not recorded.
 */
public final class KeyedSummaryMetrics implements Metric {
  private final String name;
  private final SummaryMetric.Detail detail;
  private final int maxKeys;
  private final Map<String, SummaryMetric> byKey = new ConcurrentHashMap<>();

  KeyedSummaryMetrics(String name, SummaryMetric.Detail detail, int maxKeys) {
    this.name = name;
    this.detail = detail;
    this.maxKeys = maxKeys;
  }

  /**
   * Returns the summary metric of a key, or null if the key is new and the limit on keys has been
   * reached. Only the owning thread may call this.
   */
  public @Nullable SummaryMetric of(String key) {
    SummaryMetric existing = byKey.get(key);
    if (existing != null || byKey.size() >= maxKeys) {
      return existing;
    }
    SummaryMetric added = new SummaryMetric(key, detail);
    byKey.put(key, added);
    return added;
  }

  /** Returns the statistics of each key, sorted by key. */
  public Map<String, SummaryMetricSnapshot> read() {
    Map<String, SummaryMetricSnapshot> readings = new TreeMap<>();
    byKey.forEach((key, summary) -> readings.put(key, summary.read()));
    return readings;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public MetricsSnapshot.Value reading() {
    return new MetricsSnapshot.SummarySetValue(name, detail, read());
  }

  @Override
  public void reset() {
    byKey.values().forEach(SummaryMetric::reset);
  }
}
