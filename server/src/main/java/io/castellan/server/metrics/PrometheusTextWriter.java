package io.castellan.server.metrics;

import java.util.Map;
import java.util.function.Consumer;

/**
 * Writes metrics in Prometheus text format 0.0.4, with the same layout as Apache ZooKeeper's
 * Prometheus provider. The help text is the metric's name, the last label is followed by a comma,
 * and every number has a decimal point. A BASIC summary reports the median, and an ADVANCED summary
 * the 50th, 90th and 99th percentiles.
 *
 * <p>Quantiles cover all values since startup, whereas Apache ZooKeeper's cover the last ten
 * minutes.
 */
public final class PrometheusTextWriter {
  /** The content type of a scrape response. */
  public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private static final double[] BASIC = {0.5};
  private static final double[] ADVANCED = {0.5, 0.9, 0.99};

  private final StringBuilder text = new StringBuilder(16 * 1024);

  /** Writes all metrics of a snapshot in the Prometheus text format. */
  public PrometheusTextWriter add(MetricsSnapshot snapshot) {
    for (MetricsSnapshot.Value value : snapshot.values()) {
      if (value instanceof MetricsSnapshot.GaugeValue gauge) {
        gauge(gauge.name(), gauge.name(), f -> f.accept("", gauge.value().get().doubleValue()));
      } else if (value instanceof MetricsSnapshot.GaugeSetValue set) {
        gauge(
            set.name(),
            set.name(),
            f -> set.values().forEach((k, v) -> f.accept(label("key", k), v.doubleValue())));
      } else if (value instanceof MetricsSnapshot.CounterValue counter) {
        counter(counter.name(), counter.name(), f -> f.accept("", (double) counter.value()));
      } else if (value instanceof MetricsSnapshot.CounterSetValue set) {
        counter(
            set.name(),
            set.name(),
            f -> set.values().forEach((k, v) -> f.accept(label("key", k), v.doubleValue())));
      } else if (value instanceof MetricsSnapshot.SummaryValue summary) {
        header(summary.name(), summary.name(), "summary");
        summary(summary.name(), "", quantiles(summary.detail()), summary.reading());
      } else if (value instanceof MetricsSnapshot.SummarySetValue set) {
        header(set.name(), set.name(), "summary");
        for (Map.Entry<String, SummaryMetricSnapshot> entry : set.readings().entrySet()) {
          String label = label("key", entry.getKey());
          summary(set.name(), label, quantiles(set.detail()), entry.getValue());
        }
      }
    }
    return this;
  }

  /** Receives the samples of one metric. */
  @FunctionalInterface
  public interface Samples {
    /** Adds a sample, with its labels formatted by {@link #label}. */
    void accept(String labels, double value);
  }

  /** Adds a gauge with its samples. */
  public void gauge(String name, String help, Consumer<Samples> samples) {
    header(name, help, "gauge");
    samples.accept((labels, value) -> sample(name, labels, value));
  }

  /** Adds a counter with its samples. */
  public void counter(String name, String help, Consumer<Samples> samples) {
    header(name, help, "counter");
    samples.accept((labels, value) -> sample(name, labels, value));
  }

  /**
   * Adds a Prometheus summary without quantiles: one {@code _count} and one {@code _sum} sample for
   * each label.
   */
  public void countAndSum(String name, String help, Map<String, double[]> countAndSumByLabel) {
    header(name, help, "summary");
    countAndSumByLabel.forEach(
        (labels, countAndSum) -> {
          sample(name + "_count", labels, countAndSum[0]);
          sample(name + "_sum", labels, countAndSum[1]);
        });
  }

  /** Formats and escapes a label. */
  public static String label(String key, String value) {
    String escaped = value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    return key + "=\"" + escaped + "\",";
  }

  private void header(String name, String help, String type) {
    text.append("# HELP ").append(name).append(' ').append(help).append('\n');
    text.append("# TYPE ").append(name).append(' ').append(type).append('\n');
  }

  private void summary(
      String name, String labels, double[] quantiles, SummaryMetricSnapshot snapshot) {
    for (double quantile : quantiles) {
      double value = snapshot.count() == 0 ? Double.NaN : (double) snapshot.percentile(quantile);
      sample(name, labels + label("quantile", Double.toString(quantile)), value);
    }
    sample(name + "_count", labels, (double) snapshot.count());
    sample(name + "_sum", labels, (double) snapshot.sum());
  }

  private static double[] quantiles(SummaryMetric.Detail detail) {
    return switch (detail) {
      case BASIC -> BASIC;
      case ADVANCED -> ADVANCED;
    };
  }

  private void sample(String name, String labels, double value) {
    text.append(name);
    if (!labels.isEmpty()) {
      text.append('{').append(labels).append('}');
    }
    text.append(' ').append(number(value)).append('\n');
  }

  private static String number(double value) {
    if (Double.isInfinite(value)) {
      return value > 0 ? "+Inf" : "-Inf";
    }
    return Double.toString(value);
  }

  /** Returns the text written so far. */
  @Override
  public String toString() {
    return text.toString();
  }
}
