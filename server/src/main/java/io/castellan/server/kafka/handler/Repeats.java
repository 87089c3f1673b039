package io.castellan.server.kafka.handler;

import io.castellan.server.kafka.RequestContext;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a request that may name something more than once. The work is done once for each
 * distinct entry, and the response repeats the same result object, as Apache Kafka repeats the
 * result. So a repeated entry costs only its encoding, which {@link
 * RequestContext#onRepeatedResults} bounds.
 *
 * @param <T> an entry
 */
final class Repeats<T> {
  private final List<T> distinct = new ArrayList<>();
  private final BitSet repeated = new BitSet();

  /** For each entry, the index of its first occurrence in {@link #distinct}. */
  private final int[] slots;

  private Repeats(int count) {
    this.slots = new int[count];
  }

  static <T extends Comparable<T>> Repeats<T> of(List<T> entries) {
    return of(entries, entry -> entry);
  }

  /**
   * @param key equal for entries with the same result; null for an entry that equals no other. Keys
   *     are comparable so that a client cannot slow the hash table down with collisions
   */
  static <T, K extends Comparable<K>> Repeats<T> of(List<T> entries, Function<T, @Nullable K> key) {
    Repeats<T> repeats = new Repeats<>(entries.size());
    Map<K, Integer> slotByKey = new HashMap<>();
    for (int i = 0; i < entries.size(); i++) {
      K its = key.apply(entries.get(i));
      Integer known = its == null ? null : slotByKey.putIfAbsent(its, repeats.distinct.size());
      if (known == null) {
        repeats.slots[i] = repeats.distinct.size();
        repeats.distinct.add(entries.get(i));
      } else {
        repeats.slots[i] = known;
        repeats.repeated.set(known);
      }
    }
    return repeats;
  }

  /** The distinct entries, in the order of their first occurrence. */
  List<T> distinct() {
    return distinct;
  }

  /** Whether the request's entry at this index occurs more than once. */
  boolean isRepeated(int entry) {
    return repeated.get(slots[entry]);
  }

  /** The result of each of the request's entries, from those of the {@link #distinct} ones. */
  <R> List<R> expand(RequestContext context, List<R> results) {
    if (repeated.isEmpty()) {
      return results;
    }
    context.onRepeatedResults();
    return Arrays.stream(slots).mapToObj(results::get).toList();
  }
}
