package io.castellan.server.metrics;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A counter per key, created on first use and written by one owning thread. Keys come from clients,
 * so their number is limited and further keys are not counted.
 */
public final class KeyedCounters implements Metric {
  private final String name;
  private final int maxKeys;
  private final Map<String, SingleWriterCounter> byKey = new ConcurrentHashMap<>();

  KeyedCounters(String name, int maxKeys) {
    this.name = name;
    this.maxKeys = maxKeys;
  }

  /** Adds one to a key's counter. Only the owning thread may call this. */
  public void increment(String key) {
    SingleWriterCounter counter = byKey.get(key);
    if (counter == null && byKey.size() < maxKeys) {
      counter = new SingleWriterCounter(key);
      byKey.put(key, counter);
    }
    if (counter != null) {
      counter.increment();
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public MetricsSnapshot.Value reading() {
    Map<String, Long> counts = new TreeMap<>();
    byKey.forEach((key, counter) -> counts.put(key, counter.value()));
    return new MetricsSnapshot.CounterSetValue(name, counts);
  }

  @Override
  public void reset() {
    byKey.values().forEach(SingleWriterCounter::reset);
  }
}
