package io.castellan.server.balance.core;

import io.castellan.server.balance.core.LeaderModel.Cell;
import io.castellan.server.balance.core.LeaderModel.Leader;
import io.castellan.server.balance.core.LeaderModel.Led;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Evens out the numbers of preferred leaders, which copies no data. Each step improves one of these
 * goals and harms no earlier one, so the search ends:
 *
 * <ol>
 *   <li>No broker is more than one from its share of a topic's leaders, rounded up or down.
 *   <li>The brokers' totals are even.
 *   <li>Each topic's leaders are even.
 * </ol>
 *
 * <p>An overloaded broker may share no partition with an underloaded one. Leadership is therefore
 * passed along a path, found by a breadth-first search, which changes the totals only at its ends.
 */
final class PreferredLeaderBalancer {
  private record Transfer(Led led, Cell from, Cell to) {}

  private final LeaderModel model;
  private int search;

  PreferredLeaderBalancer(LeaderModel model) {
    this.model = model;
  }

  void balance() {
    for (boolean changed = true; changed; ) {
      evenTotals();
      changed = false;
      for (List<Cell> topic : model.topics) {
        for (Cell cell : topic) {
          while (cell.count > 1 && spread(cell, topic)) {
            changed = true;
          }
        }
      }
    }
  }

  /** Returns whether a topic is at least as even after one cell has given a leader to another. */
  static boolean keepsEven(Cell from, Cell to) {
    return from.count > to.count;
  }

  private void evenTotals() {
    double mean = (double) model.partitions.size() / model.leaders.size();
    List<Leader> candidates = new ArrayList<>(model.leaders);
    Comparator<Leader> byCount = Comparator.comparingInt(Leader::count);
    boolean changed = false;
    while (!candidates.isEmpty()) {
      Leader source = Collections.max(candidates, byCount);
      int lowest = Collections.min(model.leaders, byCount).count();
      // Once a broker below the mean is found, a further search is not worth its time.
      double enough = Math.max(lowest, Math.min(source.count() - 2, mean - 1));
      if (source.count() - lowest < 2) {
        candidates.clear();
      } else if (shed(source, enough, PreferredLeaderBalancer::keepsEven)
          || shed(source, enough, (from, to) -> skewChange(from, to) <= 0)) {
        changed = true;
      } else {
        // The brokers that it reaches would get no further.
        candidates.removeIf(leader -> leader.search == search);
      }
      if (candidates.isEmpty() && changed) {
        candidates.addAll(model.leaders);
        changed = false;
      }
    }
  }

  private boolean shed(Leader source, double enough, BiPredicate<Cell, Cell> allowed) {
    Leader target = search(source, leader -> leader.count() <= enough, allowed);
    boolean helps = source.count() - target.count() >= 2;
    if (helps) {
      apply(pathTo(target));
    }
    return helps;
  }

  /** Passes a leader to a broker that has fewer of the topic, which may return one of another. */
  private boolean spread(Cell source, List<Cell> topic) {
    for (List<Transfer> path : pathsWithin(topic, source)) {
      Cell target = path.get(0).to;
      boolean needsNoReturn =
          target.broker.count() < source.broker.count() || skewChange(source, target) < 0;
      apply(path);
      if (needsNoReturn) {
        return true;
      }
      if (search(target.broker, source.broker::equals, PreferredLeaderBalancer::keepsEven)
          == source.broker) {
        apply(pathTo(source.broker));
        return true;
      }
      path.forEach(step -> step.led.transfer(step.from));
    }
    return false;
  }

  /** Returns the paths to the cells that lead at least two fewer, the best first. */
  private List<List<Transfer>> pathsWithin(List<Cell> topic, Cell source) {
    if (topic.stream().allMatch(cell -> source.count - cell.count < 2)) {
      return List.of();
    }
    search++;
    reach(source, null);
    List<Cell> reached = new ArrayList<>(List.of(source));
    for (int i = 0; i < reached.size() && reached.size() < topic.size(); i++) {
      expand(reached.get(i), source, (from, to) -> true, reached);
    }
    return reached.stream()
        .filter(cell -> source.count - cell.count >= 2)
        .sorted(
            Comparator.<Cell>comparingInt(cell -> cell.count)
                .thenComparingInt(cell -> cell.broker.count()))
        .map(PreferredLeaderBalancer::pathTo)
        .toList();
  }

  /** Returns a broker that is wanted, or else the reachable one that leads the fewest. */
  private Leader search(Leader source, Predicate<Leader> wanted, BiPredicate<Cell, Cell> allowed) {
    source.search = ++search;
    source.reachedAt = null;
    List<Leader> brokers = new ArrayList<>(List.of(source));
    List<Cell> cells = new ArrayList<>();
    for (int b = 0; b < brokers.size() && brokers.size() < model.leaders.size(); b++) {
      for (Cell entry : brokers.get(b).cells) {
        cells.clear();
        if (entry.count > 0 && reach(entry, null)) {
          expand(entry, entry, allowed, cells);
        }
        for (int i = 0; i < cells.size(); i++) {
          Cell cell = cells.get(i);
          if (cell.broker.search != search && allowed.test(entry, cell)) {
            cell.broker.search = search;
            cell.broker.reachedAt = cell;
            brokers.add(cell.broker);
            if (wanted.test(cell.broker)) {
              return cell.broker;
            }
          }
          expand(cell, entry, allowed, cells);
        }
      }
    }
    return Collections.min(brokers, Comparator.comparingInt(Leader::count));
  }

  /**
   * Adds the cells that could take a partition from one, on a path that entered the topic at {@code
   * entry}. A search visits a cell once, so it saves those that would be better entries.
   */
  private void expand(Cell from, Cell entry, BiPredicate<Cell, Cell> allowed, List<Cell> reached) {
    for (int i = 0; from.count > 0 && i < from.partitions.size(); i++) {
      Led led = from.partitions.get(i);
      if (led.leader == from) {
        for (Cell cell : led.replicas) {
          if ((cell.count <= entry.count || allowed.test(entry, cell)) && reach(cell, led)) {
            reached.add(cell);
          }
        }
      }
    }
  }

  private boolean reach(Cell cell, @Nullable Led by) {
    if (cell.search == search) {
      return false;
    }
    cell.search = search;
    cell.reachedBy = by;
    return true;
  }

  private static List<Transfer> pathTo(Leader target) {
    List<Transfer> path = new ArrayList<>();
    for (Cell cell = target.reachedAt;
        cell != null;
        cell = path.get(path.size() - 1).from.broker.reachedAt) {
      path.addAll(pathTo(cell));
    }
    return path;
  }

  /** Returns the transfers within one topic, from the last to the first. */
  private static List<Transfer> pathTo(Cell target) {
    List<Transfer> path = new ArrayList<>();
    Cell to = target;
    for (Led led = to.reachedBy; led != null; led = to.reachedBy) {
      path.add(new Transfer(led, led.leader, to));
      to = led.leader;
    }
    return path;
  }

  private static void apply(List<Transfer> path) {
    path.forEach(step -> step.led.transfer(step.to));
  }

  private double skewChange(Cell from, Cell to) {
    return skew(from, -1) - skew(from, 0) + skew(to, 1) - skew(to, 0);
  }

  /** Returns the square of the leaders by which a cell would miss the first goal. */
  private double skew(Cell cell, int change) {
    double due = (double) cell.topic.items.size() / model.leaders.size();
    double beyond = Math.max(0, Math.floor(Math.abs(cell.count + change - due)) - 1);
    return beyond * beyond;
  }
}
