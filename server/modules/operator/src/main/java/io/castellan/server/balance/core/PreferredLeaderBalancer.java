package io.castellan.server.balance.core;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Evens out the brokers' numbers of preferred leaders by reordering replica lists, which copies no
 * data.
 *
 * <p>An overloaded broker may share no partition with an underloaded one. Leadership is therefore
 * passed along a path of brokers, found by a breadth-first search, which changes the load only at
 * the two ends of the path.
 */
final class PreferredLeaderBalancer {
  /**
   * The partitions that will have one particular broker as their preferred leader after the
   * reassignment.
   */
  private static final class Leader {
    int load;

    /**
     * The replica lists in which this broker is the preferred leader, and whose order the balancer
     * may change.
     */
    final List<List<Integer>> reorderable = new ArrayList<>();
  }

  /**
   * One leadership transfer: the partition at {@code index} in {@code from.reorderable} gets a new
   * preferred leader.
   */
  private record Transfer(Leader from, int index, int toBrokerId) {}

  private final Map<Integer, Leader> leaders = new TreeMap<>();

  PreferredLeaderBalancer(Collection<Integer> brokerIds) {
    brokerIds.forEach(id -> leaders.put(id, new Leader()));
  }

  /**
   * Adds a partition's replica list. If {@code mayReorder} is true, {@link #balance} may reorder
   * the list in place.
   */
  void add(List<Integer> replicas, boolean mayReorder) {
    Leader leader = leader(replicas.get(0));
    leader.load++;
    if (mayReorder) {
      leader.reorderable.add(replicas);
    }
  }

  void balance() {
    List<Leader> candidates = new ArrayList<>(leaders.values());
    while (!candidates.isEmpty()) {
      Leader busiest = Collections.max(candidates, Comparator.comparingInt(leader -> leader.load));
      if (!transferOneLeadership(busiest)) {
        candidates.remove(busiest);
      }
    }
  }

  private boolean transferOneLeadership(Leader source) {
    int lowestLoad = leaders.values().stream().mapToInt(leader -> leader.load).min().orElseThrow();
    // Once a list has shown a broker below the mean, a further search is not worth its time.
    double enough =
        Math.min(
            source.load - 2,
            leaders.values().stream().mapToInt(leader -> leader.load).average().orElseThrow() - 1);
    Map<Leader, Transfer> reachedBy = new HashMap<>();
    Deque<Leader> queue = new ArrayDeque<>(List.of(source));
    Leader target = source;
    if (source.load - lowestLoad < 2) {
      return false;
    }
    while (!queue.isEmpty() && target.load > Math.max(lowestLoad, enough)) {
      Leader from = queue.remove();
      for (int i = 0; i < from.reorderable.size() && target.load > lowestLoad; i++) {
        for (int replica : from.reorderable.get(i)) {
          Leader next = leader(replica);
          if (next != source && !reachedBy.containsKey(next)) {
            reachedBy.put(next, new Transfer(from, i, replica));
            queue.add(next);
            target = next.load < target.load ? next : target;
          }
        }
      }
    }
    if (source.load - target.load < 2) {
      return false;
    }
    for (Transfer step = reachedBy.get(target); step != null; step = reachedBy.get(step.from())) {
      List<Integer> replicas = step.from().reorderable.remove(step.index());
      step.from().load--;
      Collections.swap(replicas, 0, replicas.indexOf(step.toBrokerId()));
      add(replicas, true);
    }
    return true;
  }

  private Leader leader(int brokerId) {
    return Objects.requireNonNull(leaders.get(brokerId));
  }
}
