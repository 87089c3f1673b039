package io.castellan.server.config.dynamic;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TopicConfig;
import java.util.List;
import java.util.Map;

/**
 * Validates the dynamic config updates whose limits depend on the key's current value or on another
 * key, using Apache Kafka's rules. Keys that have no effect in Castellan are validated too, because
 * Apache Kafka brokers in the same cluster read the same values.
 */
public final class DynamicConfigUpdateValidator {
  private static final List<String> THREAD_COUNTS =
      List.of(
          "background.threads",
          "num.io.threads",
          "num.network.threads",
          "num.recovery.threads.per.data.dir",
          "num.replica.fetchers",
          "remote.log.manager.copier.thread.pool.size",
          "remote.log.manager.expiration.thread.pool.size",
          "remote.log.manager.follower.thread.pool.size",
          "remote.log.reader.threads");

  /**
   * The sentinel value of {@code log.local.retention.ms} and {@code log.local.retention.bytes} that
   * means "same as the topic's overall retention".
   */
  private static final long SAME_AS_TOTAL = -2;

  private DynamicConfigUpdateValidator() {}

  /**
   * Validates a change of the effective config.
   *
   * @throws ConfigException with Apache Kafka's wording
   */
  public static void check(Settings before, Settings after) {
    for (String key : THREAD_COUNTS) {
      checkThreads(key, before.getInt(key), after.getInt(key));
    }
    checkLocalRetention("ms", retentionMs(before), retentionMs(after), before, after);
    String bytes = "log.retention.bytes";
    checkLocalRetention("bytes", before.getLong(bytes), after.getLong(bytes), before, after);
  }

  /**
   * Checks that an update at most halves or doubles a thread count. A remote log thread count of -1
   * is not checked, because it means that the count is derived from another config.
   */
  private static void checkThreads(String key, int current, int next) {
    if (next == current || (next == -1 && key.startsWith("remote."))) {
      return;
    }
    String problem;
    if (next < 1) {
      problem = "be at least 1";
    } else if (next < current / 2) {
      problem = "be at least half the current value " + current;
    } else if (current > 0 && next > current * 2L) {
      problem = "not be greater than double the current value " + current;
    } else {
      return;
    }
    throw new ConfigException(
        "Dynamic thread count update validation failed for "
            + key
            + "="
            + next
            + ", value should "
            + problem);
  }

  private static void checkLocalRetention(
      String unit, long totalBefore, long total, Settings before, Settings after) {
    String key = "log.local.retention." + unit;
    long local = after.getLong(key);
    boolean changed = total != totalBefore || local != before.getLong(key);
    if (changed && total >= 0 && local != SAME_AS_TOTAL && (local == -1 || local > total)) {
      throw ConfigException.invalid(
          key,
          Long.toString(local),
          local == -1
              ? "Value must not be -1 as log.retention." + unit + " value is set as " + total + "."
              : "Value must not be more than log.retention." + unit + " property value: " + total);
    }
  }

  private static long retentionMs(Settings settings) {
    return TopicConfig.of(Map.of(), settings).retentionMs();
  }
}
