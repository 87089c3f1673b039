package io.castellan.server.metrics;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A {@link SummaryMetric} per key, created on first use. Keys come from clients, so their number is
 * limited; values for keys beyond that limit are not recorded.
 */
public final class LabeledSummaryMetricFamily {
  private final int maxKeys;
  private final Map<String, SummaryMetric> byKey = new ConcurrentHashMap<>();

  LabeledSummaryMetricFamily(int maxKeys) {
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
    SummaryMetric added = new SummaryMetric();
    byKey.put(key, added);
    return added;
  }

  /** Returns the summary metric of every key, sorted by key. */
  Map<String, SummaryMetric> byKey() {
    return new TreeMap<>(byKey);
  }

  void reset() {
    byKey.values().forEach(SummaryMetric::reset);
  }
}
