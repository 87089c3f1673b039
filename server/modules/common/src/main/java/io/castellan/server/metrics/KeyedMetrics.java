package io.castellan.server.metrics;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A counter or summary per key, created on first use and written by one owning thread. Keys come
 * from clients, so their number is limited; values for keys beyond that limit are not recorded.
 */
public final class KeyedMetrics<M> {
  private final int maxKeys;
  private final Supplier<M> factory;
  private final Map<String, M> byKey = new ConcurrentHashMap<>();

  KeyedMetrics(int maxKeys, Supplier<M> factory) {
    this.maxKeys = maxKeys;
    this.factory = factory;
  }

  /**
   * Returns the metric of a key, or null if the key is new and the limit on keys has been reached.
   * Only the owning thread may call this.
   */
  public @Nullable M of(String key) {
    M metric = byKey.get(key);
    if (metric == null && byKey.size() < maxKeys) {
      metric = factory.get();
      byKey.put(key, metric);
    }
    return metric;
  }

  /** Returns the metric of every key, sorted by key. */
  Map<String, M> byKey() {
    return new TreeMap<>(byKey);
  }
}
