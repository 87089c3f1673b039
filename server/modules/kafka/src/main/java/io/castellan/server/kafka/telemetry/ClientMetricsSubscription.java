package io.castellan.server.kafka.telemetry;

import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import io.castellan.server.regex.CostLimitedRegex;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A client metrics subscription, which selects clients and the metrics that they push.
 *
 * @param metrics the metric name prefixes, or {@link #ALL}
 * @param intervalMs the push interval
 * @param match the patterns by client attribute, all of which must match
 */
public record ClientMetricsSubscription(
    Set<String> metrics, int intervalMs, Map<String, CostLimitedRegex> match) {
  /** The special metric name prefix that subscribes to all metrics. */
  public static final String ALL = "*";

  /** The push interval if no subscription sets one. */
  public static final int DEFAULT_INTERVAL_MS = 300_000;

  private static final int MIN_INTERVAL_MS = 100;
  private static final int MAX_INTERVAL_MS = 3_600_000;
  private static final Set<String> MATCH_ATTRIBUTES =
      Set.of(
          "client_instance_id",
          "client_id",
          "client_software_name",
          "client_software_version",
          "client_source_address",
          "client_source_port");

  /**
   * Thrown when a client metrics subscription has an invalid config. The error message is the same
   * as Apache Kafka's.
   */
  public static final class InvalidSubscriptionException extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean invalidPattern;

    InvalidSubscriptionException(String message, boolean invalidPattern) {
      super(message);
      this.invalidPattern = invalidPattern;
    }

    /**
     * Returns whether the subscription was rejected because of an invalid match pattern. That
     * failure has a different error code from other invalid subscription configs.
     */
    public boolean isInvalidPattern() {
      return invalidPattern;
    }
  }

  /**
   * Parses a subscription config.
   *
   * @throws io.castellan.server.config.ConfigException if a value has the wrong type
   */
  public static ClientMetricsSubscription of(Map<String, String> config)
      throws InvalidSubscriptionException {
    ConfigTable table = ConfigTable.clientMetrics();
    for (String name : config.keySet()) {
      if (table.find(name) == null) {
        throw new InvalidSubscriptionException(
            "Unknown client metrics configuration: " + name, false);
      }
    }
    Settings settings = Settings.of(table, config);
    int intervalMs = settings.getInt("interval.ms");
    if (intervalMs < MIN_INTERVAL_MS || intervalMs > MAX_INTERVAL_MS) {
      throw new InvalidSubscriptionException(
          "Invalid value "
              + intervalMs
              + " for interval.ms, interval must be between 100 and 3600000 (1 hour)",
          false);
    }
    return new ClientMetricsSubscription(
        Set.copyOf(settings.getList("metrics")), intervalMs, patterns(settings.getList("match")));
  }

  private static Map<String, CostLimitedRegex> patterns(List<String> texts)
      throws InvalidSubscriptionException {
    Map<String, CostLimitedRegex> patterns = new LinkedHashMap<>();
    for (String text : texts) {
      String[] parts = text.split("=", -1);
      CostLimitedRegex pattern =
          parts.length == 2 && MATCH_ATTRIBUTES.contains(parts[0].strip())
              ? CostLimitedRegex.compile(parts[1].strip())
              : null;
      if (pattern == null) {
        throw new InvalidSubscriptionException("Illegal client matching pattern: " + text, true);
      }
      patterns.put(parts[0].strip(), pattern);
    }
    return patterns;
  }

  /** Returns whether one of the prefixes, or {@link #ALL}, selects the metric. */
  static boolean selects(Set<String> prefixes, String metric) {
    for (String prefix : prefixes) {
      if (prefix.equals(ALL) || metric.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the subscription applies to a client with these attributes. */
  boolean matches(Map<String, String> attributes) {
    return match.entrySet().stream()
        .allMatch(entry -> entry.getValue().matches(attributes.getOrDefault(entry.getKey(), "")));
  }
}
