package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.group.common.GroupKind;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A snapshot of the groups that one broker coordinates.
 *
 * @param groups the number of groups of each type in each state
 * @param offsetCount the number of committed offsets; share groups have none
 * @param lags the lag of each group on each partition
 */
public record GroupMetricsSnapshot(
    Map<Category, Integer> groups, int offsetCount, List<GroupLag> lags) {

  /** A group's type, and its state as clients see it, such as {@code Stable}. */
  public record Category(GroupKind kind, String state) {}

  /** Supplies snapshots of the group metrics. */
  public interface Source {
    /**
     * Collects the group metrics from the group coordinator and from the leaders of the partitions
     * that the groups consume. May be called from any thread.
     *
     * @param callback called once, on a thread that is allowed to do slow work
     */
    void collect(Consumer<GroupMetricsSnapshot> callback);
  }

  /** Returns the total number of groups. */
  public int groupCount() {
    return count(category -> true);
  }

  int count(Predicate<Category> filter) {
    return groups.entrySet().stream()
        .filter(entry -> filter.test(entry.getKey()))
        .mapToInt(Map.Entry::getValue)
        .sum();
  }

  /** Returns the number of groups in each state. */
  Map<String, Integer> states() {
    Map<String, Integer> states = new TreeMap<>();
    groups.forEach((category, count) -> states.merge(category.state, count, Integer::sum));
    return states;
  }
}
