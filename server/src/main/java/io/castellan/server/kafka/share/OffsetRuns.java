package io.castellan.server.kafka.share;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A map from disjoint offset ranges to values. Adjacent ranges with equal values are merged, so the
 * number of ranges is minimal.
 *
 * @param <V> the value type, which must implement {@code equals}
 */
public final class OffsetRuns<V> {

  /**
   * An offset range and its value.
   *
   * @param first inclusive
   * @param last inclusive
   */
  public record Run<V>(long first, long last, V value) {
    /** Returns the number of offsets in the range. */
    public long size() {
      return last - first + 1;
    }
  }

  /** Computes a new value from the current one. */
  public interface Change<V> {
    /**
     * Returns the new value. Called once for each subrange with a uniform value.
     *
     * @param before null for offsets that have no value
     * @return null to remove the value
     */
    @Nullable V of(@Nullable V before);
  }

  private final TreeMap<Long, Run<V>> runs = new TreeMap<>();

  /** Updates the values of an offset range, both ends inclusive. */
  public void update(long first, long last, Change<V> change) {
    if (first > last) {
      return;
    }
    cut(first);
    cut(last + 1);
    long next = first;
    for (Run<V> run : new ArrayList<>(runs.subMap(first, true, last, true).values())) {
      if (run.first > next) {
        put(next, run.first - 1, change.of(null));
      }
      put(run.first, run.last, change.of(run.value));
      next = run.last + 1;
    }
    if (next <= last) {
      put(next, last, change.of(null));
    }
    join(first, last);
  }

  /** Sets the value of an offset range. */
  public void set(long first, long last, V value) {
    update(first, last, before -> value);
  }

  /** Removes all offsets below the given one. */
  public void removeBelow(long offset) {
    cut(offset);
    runs.headMap(offset, false).clear();
  }

  private void put(long first, long last, @Nullable V value) {
    if (value == null) {
      runs.remove(first);
    } else {
      runs.put(first, new Run<>(first, last, value));
    }
  }

  /** Splits the range that spans an offset, so that a range starts at that offset. */
  private void cut(long offset) {
    Map.Entry<Long, Run<V>> below = runs.lowerEntry(offset);
    if (below != null && below.getValue().last >= offset) {
      Run<V> run = below.getValue();
      runs.put(run.first, new Run<>(run.first, offset - 1, run.value));
      runs.put(offset, new Run<>(offset, run.last, run.value));
    }
  }

  private void join(long first, long last) {
    Map.Entry<Long, Run<V>> entry = runs.lowerEntry(first);
    if (entry == null) {
      entry = runs.ceilingEntry(first);
    }
    while (entry != null) {
      Run<V> run = entry.getValue();
      Map.Entry<Long, Run<V>> after = runs.higherEntry(run.first);
      if (after == null || after.getKey() > last + 1) {
        return;
      }
      Run<V> next = after.getValue();
      if (run.last + 1 == next.first && run.value.equals(next.value)) {
        runs.remove(next.first);
        runs.put(run.first, new Run<>(run.first, next.last, run.value));
        entry = runs.floorEntry(run.first);
      } else {
        entry = after;
      }
    }
  }

  /** Returns all ranges in order, valid until the next change. */
  public Collection<Run<V>> all() {
    return Collections.unmodifiableCollection(runs.values());
  }

  /** Returns a copy of the ranges that overlap the given one, clipped to it. */
  public List<Run<V>> between(long first, long last) {
    List<Run<V>> found = new ArrayList<>();
    Long from = runs.floorKey(first);
    for (Run<V> run : runs.tailMap(from == null ? first : from, true).values()) {
      if (run.first > last) {
        break;
      }
      if (run.last >= first) {
        found.add(new Run<>(Math.max(run.first, first), Math.min(run.last, last), run.value));
      }
    }
    return found;
  }

  /** Returns the first range, or null if the map is empty. */
  public @Nullable Run<V> first() {
    Map.Entry<Long, Run<V>> entry = runs.firstEntry();
    return entry == null ? null : entry.getValue();
  }

  /** Returns the number of ranges. */
  public int count() {
    return runs.size();
  }
}
