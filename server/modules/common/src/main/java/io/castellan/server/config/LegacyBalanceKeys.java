package io.castellan.server.config;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Translates between the {@link BalanceKeys} and the encodings of release 0.4, which no other class
 * knows. They are always read, and written only where today's keys cannot serve.
 */
public final class LegacyBalanceKeys {
  /** The owner that a run of 0.4 gets. It loses against any other of the same epoch. */
  public static final String OWNER = "0";

  private static final String OWNS = "castellan.balance.owns.";
  private static final Pattern RUN =
      Pattern.compile(
          "castellan\\.balance\\.run\\.(\\d{1,18})\\.(rebalance|drain|auto)((?:\\.\\d{1,10})*+)(\\.cancel)?");

  /** The connection limit of a listener that does not exist. */
  private static final Pattern DRAINED =
      Pattern.compile("listener\\.name\\.castellan_drained_(\\d{1,10})\\.max\\.connections");

  /** In a list of throttled replicas, partition 1,000,000,000 + P marks P's entry as the run's. */
  private static final Pattern ENTRY_MARK = Pattern.compile("1(\\d{9})(:\\d+)");

  /** In such a list, this broker marks the partition's reassignment as the run's. */
  private static final String MOVE_MARK = ":" + Integer.MAX_VALUE;

  private LegacyBalanceKeys() {}

  /** Returns today's key for one of 0.4, and any other key as it is. */
  public static String upgrade(String key) {
    Matcher drained = DRAINED.matcher(key);
    Matcher run = RUN.matcher(key);
    if (drained.matches()) {
      return BalanceKeys.DRAINED + drained.group(1);
    } else if (run.matches()) {
      return BalanceKeys.RUN
          + run.group(2)
          + (run.group(3).isEmpty() ? "" : ".brokers" + run.group(3))
          + ".epoch."
          + run.group(1)
          + ".owner."
          + OWNER
          + (run.group(4) == null ? "" : ".cancelling");
    }
    return key.startsWith(OWNS) ? BalanceKeys.OWNS + key.substring(OWNS.length()) : key;
  }

  /** Returns the config by which 0.4 knows that a broker is drained. */
  public static Map<String, String> drained(int broker) {
    return Map.of(
        "listener.name.castellan_drained_" + broker + ".max.connections",
        Integer.toString(Integer.MAX_VALUE));
  }

  /** Returns the config that fences a run of 0.4, and makes its automatic balancer wait. */
  public static Map<String, String> run(
      long epoch, String kind, Collection<Integer> brokers, boolean cancels) {
    String ids = brokers.stream().map(id -> "." + id).collect(Collectors.joining());
    return Map.of(
        "castellan.balance.run." + epoch + "." + kind + ids + (cancels ? ".cancel" : ""), "true");
  }

  /**
   * Returns whether a broker that describes one of today's keys like this runs 0.4. Later releases
   * document the key. Apache Kafka and earlier releases hide its value, and read neither form.
   */
  public static boolean isNeededBy(@Nullable String value, @Nullable String documentation) {
    return value != null && (documentation == null || documentation.isEmpty());
  }

  /** Returns whether a list of throttled replicas marks a move. A wildcard stood for all moves. */
  public static boolean marksMove(Set<String> throttled, int partition) {
    return throttled.contains("*") || throttled.contains(partition + MOVE_MARK);
  }

  /** Returns a list of throttled replicas without what a run of 0.4 has added. */
  public static Set<String> withoutRunEntries(Set<String> throttled) {
    Set<String> rest = new LinkedHashSet<>(throttled);
    for (String entry : throttled) {
      Matcher mark = ENTRY_MARK.matcher(entry);
      if (mark.matches()) {
        rest.remove(entry);
        rest.remove(Integer.parseInt(mark.group(1)) + mark.group(2));
      } else if (entry.endsWith(MOVE_MARK)) {
        rest.remove(entry);
      }
    }
    return rest;
  }
}
