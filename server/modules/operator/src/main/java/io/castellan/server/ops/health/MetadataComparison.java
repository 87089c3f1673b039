package io.castellan.server.ops.health;

import static java.util.Objects.requireNonNull;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds the broker with the most current metadata, and those that lag behind it. It does no I/O.
 *
 * <p>On a busy cluster the brokers never agree on everything at once. So only the differences of
 * the first round are followed, and each is settled as soon as the broker has changed that item, or
 * agrees on it. Those that the caller has waited for in vain show a stale broker.
 */
final class MetadataComparison {
  private final Map<Integer, MetadataView> first;
  private final int reference;
  private final Map<Integer, SortedSet<String>> open = new TreeMap<>();

  /**
   * Compares the views of at least one broker.
   *
   * @param offsets in KRaft mode, how far each broker has read the metadata log
   */
  MetadataComparison(Map<Integer, MetadataView> views, Map<Integer, Long> offsets) {
    first = new HashMap<>(views);
    reference =
        Collections.max(
            views.keySet(),
            Comparator.<Integer, Long>comparing(id -> offsets.getOrDefault(id, -1L))
                .thenComparing(id -> !namesFormerController(view(id)))
                .thenComparing(id -> view(id).controller() == id)
                .thenComparingLong(id -> votes(view(id).controller()))
                .thenComparing(id -> id));
    views.forEach(this::add);
  }

  /** Also follows a view that cannot be the reference, such as that of a bootstrap server. */
  void add(int id, MetadataView view) {
    first.put(id, view);
    // A topic that only this broker lists has been deleted, or is newer than the reference's view.
    MetadataView current = view(reference);
    SortedSet<String> different = new TreeSet<>(current.items().keySet());
    different.removeIf(item -> Objects.equals(view.hashOf(item), current.hashOf(item)));
    if (!different.isEmpty()) {
      open.put(id, different);
    }
  }

  private boolean namesFormerController(MetadataView view) {
    return first.values().stream()
        .anyMatch(other -> other.controller() != view.controller() && view.isBehind(other));
  }

  private long votes(int controller) {
    return first.values().stream().filter(view -> view.controller() == controller).count();
  }

  private MetadataView view(int id) {
    return requireNonNull(first.get(id));
  }

  int reference() {
    return reference;
  }

  /** Returns the brokers with open differences. */
  Set<Integer> suspects() {
    return Set.copyOf(open.keySet());
  }

  /** Returns the topics that later views must have. */
  Set<String> topics() {
    return open.values().stream()
        .flatMap(Set::stream)
        .filter(MetadataView::isTopic)
        .collect(Collectors.toSet());
  }

  /** Takes later views of the reference and of all {@link #suspects}. */
  void update(Map<Integer, MetadataView> later) {
    MetadataView current = requireNonNull(later.get(reference));
    open.forEach((id, items) -> {
      MetadataView view = requireNonNull(later.get(id));
      items.removeIf(item ->
          current.hashOf(item) == null
              || Objects.equals(view.hashOf(item), current.hashOf(item))
              || !Objects.equals(view.hashOf(item), view(id).hashOf(item)));
    });
    open.values().removeIf(Set::isEmpty);
  }

  /** Returns, for each of the {@link #suspects}, one item in which it differs. */
  Map<Integer, String> differences() {
    Map<Integer, String> examples = new TreeMap<>();
    open.forEach((id, items) ->
        examples.put(id, (MetadataView.isTopic(items.first()) ? "topic " : "") + items.first()));
    return examples;
  }
}
