package io.castellan.server.config;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;

/**
 * The keys in the brokers' default dynamic config in which {@code castellan rebalance} and {@code
 * drain} record their state. The data is in the names, because Apache Kafka accepts unknown keys
 * but does not show their values.
 */
public final class BalanceKeys {
  public static final String PREFIX = "castellan.balance.";

  /** Starts the key of an unfinished run. */
  public static final String RUN = PREFIX + "run.";

  /** With a broker's id, marks it as drained. */
  public static final String DRAINED = PREFIX + "drained.";

  private BalanceKeys() {}

  public static Set<Integer> drained(Collection<String> keys) {
    Set<Integer> ids = new TreeSet<>();
    for (String key : keys) {
      String id = key.startsWith(DRAINED) ? key.substring(DRAINED.length()) : "";
      if (!id.isEmpty() && id.matches("\\d{1,10}") && Long.parseLong(id) <= Integer.MAX_VALUE) {
        ids.add(Integer.valueOf(id));
      }
    }
    return ids;
  }
}
