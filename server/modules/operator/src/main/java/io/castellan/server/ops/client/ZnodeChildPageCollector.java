package io.castellan.server.ops.client;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Collects the names of a znode's children and keeps only those that sort first, up to a limit. One
 * page of a huge child list thus needs little memory. The ZooKeeper client's event loop adds the
 * names, and the caller reads them afterwards.
 */
public final class ZnodeChildPageCollector implements Consumer<String> {
  /**
   * The sort order of child znode names. Numeric names, such as partition ids, come first in
   * numeric order. Other names follow alphabetically.
   */
  public static final Comparator<String> NAME_ORDER = ZnodeChildPageCollector::compareNames;

  private final Predicate<String> filter;
  private final Comparator<String> order;
  private final int limit;
  private final PriorityQueue<String> lastFirst;
  private int matches;

  /**
   * Creates a collector that keeps at most {@code limit} names of a znode's children. The limit
   * must be positive.
   */
  public ZnodeChildPageCollector(Predicate<String> filter, Comparator<String> order, int limit) {
    this.filter = filter;
    this.order = order;
    this.limit = limit;
    this.lastFirst = new PriorityQueue<>(order.reversed());
  }

  private static int compareNames(String first, String second) {
    int byDigits = Integer.compare(digitsIfNumber(first), digitsIfNumber(second));
    return byDigits != 0 ? byDigits : first.compareTo(second);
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

  /** Returns the number of child names that passed the filter, including those beyond the limit. */
  public int matches() {
    return matches;
  }

  /** Returns the collected names of the znode's children, sorted. */
  public List<String> names() {
    return lastFirst.stream().sorted(order).toList();
  }
}
