package io.castellan.server.kafka.handler;

import io.castellan.server.kafka.network.RequestContext;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the entries of a request. Each distinct entry is processed once, and the response
 * repeats the result for each duplicate, as Apache Kafka does. Duplicates therefore only enlarge
 * the response, and {@link RequestContext#onRepeatedResults} limits that growth.
 *
 * @param <T> the entry type
 */
public final class RequestDeduplicator<T> {
  private final List<T> distinct = new ArrayList<>();
  private final BitSet repeated = new BitSet();

  /**
   * Maps the index of each request entry to its index in the deduplicated list, {@link #distinct}.
   */
  private final int[] slots;

  private RequestDeduplicator(int count) {
    this.slots = new int[count];
  }

  public static <T extends Comparable<T>> RequestDeduplicator<T> of(List<T> entries) {
    return of(entries, entry -> entry);
  }

  /**
   * Deduplicates entries by key. Keys must be comparable, so that a client cannot slow down the
   * hash table with colliding keys.
   *
   * @param key maps an entry to its key; entries with equal keys share one result, and an entry
   *     with a null key is never a duplicate
   */
  public static <T, K extends Comparable<K>> RequestDeduplicator<T> of(
      List<T> entries, Function<T, @Nullable K> key) {
    RequestDeduplicator<T> deduplicator = new RequestDeduplicator<>(entries.size());
    Map<K, Integer> slotByKey = new HashMap<>();
    for (int i = 0; i < entries.size(); i++) {
      K entryKey = key.apply(entries.get(i));
      Integer existingSlot =
          entryKey == null ? null : slotByKey.putIfAbsent(entryKey, deduplicator.distinct.size());
      if (existingSlot == null) {
        deduplicator.slots[i] = deduplicator.distinct.size();
        deduplicator.distinct.add(entries.get(i));
      } else {
        deduplicator.slots[i] = existingSlot;
        deduplicator.repeated.set(existingSlot);
      }
    }
    return deduplicator;
  }

  /** Returns the distinct entries in the order of their first occurrence. */
  public List<T> distinct() {
    return distinct;
  }

  /** Returns whether the request's entry at this index occurs more than once. */
  boolean isRepeated(int entry) {
    return repeated.get(slots[entry]);
  }

  /** Expands the results of the {@link #distinct} entries to one result per request entry. */
  public <R> List<R> expand(RequestContext context, List<R> results) {
    if (repeated.isEmpty()) {
      return results;
    }
    context.onRepeatedResults();
    return Arrays.stream(slots).mapToObj(results::get).toList();
  }
}
