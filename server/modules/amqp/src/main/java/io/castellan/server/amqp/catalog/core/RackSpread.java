package io.castellan.server.amqp.catalog.core;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/** Chooses nodes so that a partition's replicas are on as many racks as possible. */
public final class RackSpread {
  private RackSpread() {}

  /** Orders nodes so that successive turns begin with each rack, and with each node of a rack. */
  public static List<Integer> rotate(List<Integer> nodes, int turn, IntFunction<String> rack) {
    Map<String, List<Integer>> byRack = new LinkedHashMap<>();
    nodes.forEach(id -> byRack.computeIfAbsent(rack.apply(id), name -> new ArrayList<>()).add(id));
    List<List<Integer>> racks = new ArrayList<>(byRack.values());
    Collections.rotate(racks, -turn);
    racks.forEach(ids -> Collections.rotate(ids, -turn / racks.size()));
    return racks.stream().flatMap(List::stream).toList();
  }

  /** Extends a list up to a size, each time with the first candidate on the least used rack. */
  public static List<Integer> fill(
      List<Integer> start, List<Integer> candidates, int size, IntFunction<String> rack) {
    List<Integer> chosen = new ArrayList<>(start);
    List<Integer> rest = new ArrayList<>(candidates);
    rest.removeAll(start);
    Map<String, Integer> used = new HashMap<>();
    start.forEach(id -> used.merge(rack.apply(id), 1, Integer::sum));
    while (chosen.size() < size && !rest.isEmpty()) {
      Integer next =
          Collections.min(
              rest, Comparator.comparingInt(id -> used.getOrDefault(rack.apply(id), 0)));
      rest.remove(/* element */ next);
      chosen.add(next);
      used.merge(rack.apply(next), 1, Integer::sum);
    }
    return chosen;
  }
}
