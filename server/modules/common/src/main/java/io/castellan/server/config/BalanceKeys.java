package io.castellan.server.config;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The keys in the brokers' default dynamic config in which {@code castellan rebalance} and {@code
 * drain} record their state. The data is in the names, because Apache Kafka accepts unknown keys
 * but does not show their values.
 */
public final class BalanceKeys {
  public static final String PREFIX = "castellan.balance.";

  /** Starts the key of an unfinished run. */
  public static final String RUN = PREFIX + "run.";

  /** The value of a {@link #drainedKey}, which limits nothing. */
  public static final String DRAINED_VALUE = Integer.toString(Integer.MAX_VALUE);

  private static final Pattern DRAINED =
      Pattern.compile("listener\\.name\\.castellan_drained_(\\d{1,10})\\.max\\.connections");

  private BalanceKeys() {}

  /**
   * Returns the key that marks a broker as drained: the connection limit of a listener that does
   * not exist. The mark can stay for ever, so it must be a key that Apache Kafka knows. Before 4.0,
   * kafka-configs.sh refuses to alter a config that has a hidden value.
   */
  public static String drainedKey(int brokerId) {
    return "listener.name.castellan_drained_" + brokerId + ".max.connections";
  }

  public static Set<Integer> drained(Collection<String> keys) {
    Set<Integer> ids = new TreeSet<>();
    for (String key : keys) {
      Matcher mark = DRAINED.matcher(key);
      if (mark.matches() && Long.parseLong(mark.group(1)) <= Integer.MAX_VALUE) {
        ids.add(Integer.valueOf(mark.group(1)));
      }
    }
    return ids;
  }
}
