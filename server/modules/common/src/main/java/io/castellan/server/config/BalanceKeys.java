package io.castellan.server.config;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The dynamic broker configs in which {@code castellan rebalance} and {@code drain} record their
 * state. Each key states one fact and has the value {@code true}, because Apache Kafka stores
 * unknown keys but does not show their values. docs/develop/balancer.md lists them.
 */
public final class BalanceKeys {
  /** Starts the keys of every version. */
  public static final String PREFIX = "castellan.balance.";

  public static final String V1 = PREFIX + "v1.";
  public static final String VALUE = "true";

  /** Starts the key of an unfinished run, among the brokers' defaults. */
  public static final String RUN = V1 + "run.";

  /** Precedes the id of a drained broker, among the brokers' defaults. */
  public static final String DRAINED = V1 + "drained.broker.";

  /** Precedes the key of a throttle rate that a run has set on the same broker. */
  public static final String OWNS = V1 + "owns.";

  /** Set by a broker on itself when another tool has reassigned all its replicas. */
  public static final String EMPTIED = V1 + "emptied";

  /** Set by a ZooKeeper-mode broker on itself while all its log directories are cordoned. */
  public static final String CORDONED = V1 + "cordoned";

  public static final String DOCUMENTATION =
      "State of castellan rebalance and castellan drain. Their option --cancel removes it.";

  private static final Pattern DRAINED_KEY =
      Pattern.compile(Pattern.quote(DRAINED) + "(\\d{1,10})");
  private static final Pattern VERSIONED = Pattern.compile(Pattern.quote(PREFIX) + "v\\d+\\..*");

  private BalanceKeys() {}

  public static Set<Integer> drained(Collection<String> keys) {
    Set<Integer> ids = new TreeSet<>();
    for (String key : keys) {
      Matcher mark = DRAINED_KEY.matcher(LegacyBalanceKeys.upgrade(key));
      if (mark.matches() && Long.parseLong(mark.group(1)) <= Integer.MAX_VALUE) {
        ids.add(Integer.valueOf(mark.group(1)));
      }
    }
    return ids;
  }

  public static boolean isRun(String key) {
    return LegacyBalanceKeys.upgrade(key).startsWith(RUN);
  }

  /** Returns whether a later release has written a key, in a version that this one cannot read. */
  public static boolean isNewer(String key) {
    return !key.startsWith(V1) && VERSIONED.matcher(key).matches();
  }
}
