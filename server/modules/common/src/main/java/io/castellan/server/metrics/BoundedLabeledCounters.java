package io.castellan.server.metrics;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A counter per key, created on first use and written by one owning thread. Keys come from clients,
 * so their number is limited and further keys are not counted.
 */
public final class BoundedLabeledCounters {
  private final int maxKeys;
  private final Map<String, SingleWriterCounter> byKey = new ConcurrentHashMap<>();

  BoundedLabeledCounters(int maxKeys) {
    this.maxKeys = maxKeys;
  }

  /** Adds one to a key's counter. Only the owning thread may call this. */
  public void increment(String key) {
    SingleWriterCounter counter = byKey.get(key);
    if (counter == null && byKey.size() < maxKeys) {
      counter = new SingleWriterCounter();
      byKey.put(key, counter);
    }
    if (counter != null) {
      counter.increment();
    }
  }

  /** Returns a sorted map from each key to its counter. */
  Map<String, SingleWriterCounter> byKey() {
    return new TreeMap<>(byKey);
  }

  void reset() {
    byKey.values().forEach(SingleWriterCounter::reset);
  }
}
