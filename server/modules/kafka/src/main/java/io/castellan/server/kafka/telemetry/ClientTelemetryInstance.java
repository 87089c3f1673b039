package io.castellan.server.kafka.telemetry;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.telemetry.OtlpMetricsDecoder.Kind;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;

/**
 * One client's telemetry subscription and pushed metrics. It is modified only within an atomic
 * update of its entry in {@link ClientTelemetryManager}'s map, and so by one thread at a time.
 */
final class ClientTelemetryInstance {
  /** Estimated heap sizes of a series and of each label, excluding their text. */
  private static final int SERIES_BYTES = 200;

  private static final int LABEL_BYTES = 120;

  /** The maximum combined length of a series' name and labels. */
  private static final int MAX_CHARS = 1024;

  static final long NEVER = Long.MIN_VALUE / 2;

  /** Identifies one time series. Its labels are sorted by key. */
  record Series(String name, Map<String, String> labels) implements Comparable<Series> {
    /**
     * Compares time series by name and labels. HashMap uses this order to keep lookups fast even if
     * a client chooses labels whose hash codes collide.
     */
    @Override
    public int compareTo(Series other) {
      int order = name.compareTo(other.name);
      Iterator<Map.Entry<String, String>> leftLabels = labels.entrySet().iterator();
      Iterator<Map.Entry<String, String>> rightLabels = other.labels.entrySet().iterator();
      while (order == 0 && leftLabels.hasNext() && rightLabels.hasNext()) {
        Map.Entry<String, String> left = leftLabels.next();
        Map.Entry<String, String> right = rightLabels.next();
        order = left.getKey().compareTo(right.getKey());
        order = order != 0 ? order : left.getValue().compareTo(right.getValue());
      }
      return order != 0 ? order : Integer.compare(labels.size(), other.labels.size());
    }

    int chars() {
      int chars = name.length();
      for (Map.Entry<String, String> label : labels.entrySet()) {
        chars += label.getKey().length() + label.getValue().length();
      }
      return chars;
    }

    int bytes() {
      return SERIES_BYTES + LABEL_BYTES * labels.size() + 2 * chars();
    }
  }

  /** The latest value of one time series that a client has pushed. */
  record Sample(boolean isCounter, double value) {}

  final Map<Series, Sample> samples = new HashMap<>();

  /**
   * The estimated heap size of all time series stored for this client: the sum of their {@link
   * Series#bytes}.
   */
  long bytes;

  Set<String> metrics = Set.of();
  int intervalMs = ClientMetricsSubscription.DEFAULT_INTERVAL_MS;
  int subscriptionId;

  /**
   * The version number of the subscription config that was used to compute this client's requested
   * metrics and push interval.
   */
  int subscriptionsVersion = -1;

  long lastGetMs = NEVER;
  long lastPushMs = NEVER;
  long lastSeenMs;
  boolean terminated;
  ErrorCode lastError = ErrorCode.NONE;

  /**
   * Stores a data point.
   *
   * @param maxBytes the limit on {@link #bytes}; a point that starts a new time series is dropped
   *     if adding the series would exceed this limit
   * @return false if the point is dropped
   */
  boolean store(String name, Map<String, String> labels, Kind kind, double value, long maxBytes) {
    Series series = new Series(name, labels);
    if (labels.size() > OtlpMetricsDecoder.MAX_LABELS || series.chars() > MAX_CHARS) {
      return false;
    }
    Sample before = samples.get(series);
    if (before == null) {
      if (bytes + series.bytes() > maxBytes) {
        return false;
      }
      bytes += series.bytes();
    }
    double newValue = kind == Kind.DELTA_SUM && before != null ? before.value + value : value;
    samples.put(series, new Sample(kind != Kind.GAUGE, newValue));
    return true;
  }

  /** Drops the stored time series whose metric names match none of these subscription prefixes. */
  void retainSelected(Set<String> prefixes) {
    samples
        .keySet()
        .removeIf(series -> !ClientMetricsSubscription.selects(prefixes, series.name()));
    bytes = samples.keySet().stream().mapToLong(Series::bytes).sum();
  }

  /**
   * Returns whether the client has been silent for three push intervals, and for at least a minute.
   */
  boolean isExpired(long nowMs) {
    return nowMs - lastSeenMs > 3L * Math.max(intervalMs, 20_000);
  }
}
