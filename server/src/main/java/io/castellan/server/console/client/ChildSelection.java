package io.castellan.server.console.client;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Keeps the first names of a znode's children in a given order, so that a page of a huge list needs
 * little memory. The ZooKeeper client's event loop fills it, and the caller reads it afterwards.
 */
public final class ChildSelection implements Consumer<String> {
  /** Numbers such as partition ids come first, by value. Other names follow alphabetically. */
  public static final Comparator<String> NAME_ORDER =
      Comparator.comparingInt(ChildSelection::digitsIfNumber)
          .thenComparing(Comparator.naturalOrder());

  private final Predicate<String> filter;
  private final Comparator<String> order;
  private final int limit;
  private final PriorityQueue<String> lastFirst;
  private int matches;

  /** Creates a selection of at most {@code limit} names, which must be positive. */
  public ChildSelection(Predicate<String> filter, Comparator<String> order, int limit) {
    this.filter = filter;
    this.order = order;
    this.limit = limit;
    this.lastFirst = new PriorityQueue<>(order.reversed());
  }

  private static int digitsIfNumber(String name) {
    for (int i = 0; i < name.length(); i++) {
      if (name.charAt(i) < '0' || name.charAt(i) > '9') {
        return Integer.MAX_VALUE;
      }
    }
    return name.length();
  }

  @Override
  public void accept(String name) {
    if (!filter.test(name)) {
      return;
    }
    matches++;
    if (lastFirst.size() < limit) {
      lastFirst.add(name);
    } else if (order.compare(name, lastFirst.element()) < 0) {
      lastFirst.remove();
      lastFirst.add(name);
    }
  }

  /** Returns the number of names that passed the filter, including those that were not kept. */
  public int matches() {
    return matches;
  }

  /** Returns the names that were kept, in order. */
  public List<String> names() {
    return lastFirst.stream().sorted(order).toList();
  }
}
