package io.castellan.server.balance.core;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A topic's list of throttled replicas (KIP-73), which other tools and operators write too.
 *
 * <p>The list itself records which entries are ours, since Apache Kafka accepts no further key on a
 * topic. Beside each of our entries {@code P:B} stands a twin for partition {@code 1000000000 + P},
 * which does not exist. So one write sets both, and whatever replaces the list takes it over.
 */
public final class ThrottledReplicas {
  private static final int TWIN = 1_000_000_000;
  private static final Pattern TWIN_ENTRY = Pattern.compile("1(\\d{9})(:\\d+)");

  /** Marks a move as ours even if another tool has left all its real entries in the list. */
  private static final String NO_BROKER = ":" + Integer.MAX_VALUE;

  private static final String ALL = "*";

  private final Set<String> entries = new LinkedHashSet<>();

  public ThrottledReplicas(String list) {
    Stream.of(list.split(","))
        .map(String::strip)
        .filter(entry -> !entry.isEmpty())
        .forEach(entries::add);
  }

  /** Returns whether we have throttled a partition. A wildcard cannot say, so it counts as ours. */
  public boolean owns(int partition) {
    return entries.contains(ALL) || entries.contains(partition + NO_BROKER);
  }

  /** Returns the list with the others' entries, and ours for these replicas of these moves only. */
  public String with(List<Move> moves, Function<Move, List<Integer>> replicas) {
    Set<String> next = new LinkedHashSet<>(entries);
    for (String entry : entries) {
      Matcher twin = TWIN_ENTRY.matcher(entry);
      if (twin.matches()) {
        next.remove(entry);
        next.remove(Integer.parseInt(twin.group(1)) + twin.group(2));
      } else if (entry.endsWith(NO_BROKER)) {
        next.remove(entry);
      }
    }
    for (Move move : entries.contains(ALL) ? List.<Move>of() : moves) {
      int partition = move.partition().partition();
      next.add(partition + NO_BROKER);
      for (int broker : replicas.apply(move)) {
        if (next.add(partition + ":" + broker)) {
          next.add((TWIN + partition) + ":" + broker);
        }
      }
    }
    return String.join(",", next.equals(entries) ? entries : next);
  }

  @Override
  public String toString() {
    return String.join(",", entries);
  }
}
