package io.castellan.server.kafka.share.partition;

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
public final class OffsetRangeMap<V> {

  /**
   * An offset range and the value that it maps to.
   *
   * @param first the first offset, inclusive
   * @param last the last offset, inclusive
   */
  public record Range<V>(long first, long last, V value) {
    /** Returns the number of offsets in the range. */
    public long size() {
      return last - first + 1;
    }
  }

  /** A function that computes the new value of an offset range from its current value. */
  public interface ValueUpdate<V> {
    /**
     * Computes the new value for part of the updated offset range. Called once for each run of
     * offsets that currently have the same value.
     *
     * @param before the current value, or null if these offsets have none
     * @return the new value, or null to remove the value
     */
    @Nullable V apply(@Nullable V before);
  }

  private final TreeMap<Long, Range<V>> ranges = new TreeMap<>();

  /** Updates the values of an offset range, both ends inclusive. */
  public void update(long first, long last, ValueUpdate<V> change) {
    if (first > last) {
      return;
    }
    splitAt(first);
    splitAt(last + 1);
    long next = first;
    for (Range<V> range : new ArrayList<>(ranges.subMap(first, true, last, true).values())) {
      if (range.first > next) {
        put(next, range.first - 1, change.apply(null));
      }
      put(range.first, range.last, change.apply(range.value));
      next = range.last + 1;
    }
    if (next <= last) {
      put(next, last, change.apply(null));
    }
    mergeAdjacent(first, last);
  }

  /** Maps every offset from {@code first} to {@code last}, inclusive, to the given value. */
  public void set(long first, long last, V value) {
    update(first, last, before -> value);
  }

  /** Removes all offsets below the given one. */
  public void removeBelow(long offset) {
    splitAt(offset);
    ranges.headMap(offset, false).clear();
  }

  private void put(long first, long last, @Nullable V value) {
    if (value == null) {
      ranges.remove(first);
    } else {
      ranges.put(first, new Range<>(first, last, value));
    }
  }

  /**
   * If the given offset lies inside a stored range, splits that range in two so that the second
   * part starts at the offset.
   */
  private void splitAt(long offset) {
    Map.Entry<Long, Range<V>> below = ranges.lowerEntry(offset);
    if (below != null && below.getValue().last >= offset) {
      Range<V> range = below.getValue();
      ranges.put(range.first, new Range<>(range.first, offset - 1, range.value));
      ranges.put(offset, new Range<>(offset, range.last, range.value));
    }
  }

  private void mergeAdjacent(long first, long last) {
    Map.Entry<Long, Range<V>> entry = ranges.lowerEntry(first);
    if (entry == null) {
      entry = ranges.ceilingEntry(first);
    }
    while (entry != null) {
      Range<V> range = entry.getValue();
      Map.Entry<Long, Range<V>> after = ranges.higherEntry(range.first);
      if (after == null || after.getKey() > last + 1) {
        return;
      }
      Range<V> next = after.getValue();
      if (range.last + 1 == next.first && range.value.equals(next.value)) {
        ranges.remove(next.first);
        ranges.put(range.first, new Range<>(range.first, next.last, range.value));
        entry = ranges.floorEntry(range.first);
      } else {
        entry = after;
      }
    }
  }

  /**
   * Returns a view of all ranges in offset order. The view is valid only until the map is next
   * modified.
   */
  public Collection<Range<V>> all() {
    return Collections.unmodifiableCollection(ranges.values());
  }

  /**
   * Returns the stored ranges that overlap the offsets {@code first} to {@code last}, trimmed to
   * these bounds.
   */
  public List<Range<V>> between(long first, long last) {
    List<Range<V>> found = new ArrayList<>();
    Long from = ranges.floorKey(first);
    for (Range<V> range : ranges.tailMap(from == null ? first : from, true).values()) {
      if (range.first > last) {
        break;
      }
      if (range.last >= first) {
        found.add(
            new Range<>(Math.max(range.first, first), Math.min(range.last, last), range.value));
      }
    }
    return found;
  }

  /** Returns the range with the lowest offsets, or null if the map is empty. */
  public @Nullable Range<V> first() {
    Map.Entry<Long, Range<V>> entry = ranges.firstEntry();
    return entry == null ? null : entry.getValue();
  }

  /** Returns the number of offset ranges in this map. */
  public int count() {
    return ranges.size();
  }
}
