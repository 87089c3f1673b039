package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricType;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.server.metrics.ThreadUtilizationSample;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the metrics of a registry to Prometheus metric families. */
final class PrometheusConverter {
  /**
   * The quantiles that Apache ZooKeeper's Prometheus provider exports for a basic summary metric.
   */
  private static final List<String> BASIC_QUANTILES = List.of("0.5");

  private static final List<String> ADVANCED_QUANTILES = List.of("0.5", "0.9", "0.99");

  /**
   * The quantile labels of Apache Kafka's histograms, formatted as in the commonly used
   * jmx_exporter rules (for example, {@code 0.50} rather than {@code 0.5}).
   */
  private static final List<String> KAFKA_QUANTILES =
      List.of("0.50", "0.75", "0.95", "0.98", "0.99", "0.999");

  /**
   * The name of the request time histogram. Its median is exported under both quantile labels
   * {@code 0.5} and {@code 0.50}, because existing Prometheus queries use {@code 0.5}.
   */
  private static final String REQUEST_TIME = "kafka_network_requestmetrics_totaltimems";

  private final PrometheusWriter out;

  PrometheusConverter(PrometheusWriter out) {
    this.out = out;
  }

  /**
   * Adds the snapshot's metrics to the Prometheus output, skipping those that are exported only
   * over JMX.
   */
  void add(MetricsSnapshot snapshot) {
    for (MetricsSnapshot.Family family : snapshot.families()) {
      add(PrometheusNames.of(family.descriptor(), family.type()), family);
      if (family.descriptor().mbeanType() != null) {
        add(family.descriptor().alias(), family);
      }
    }
  }

  /**
   * Adds the aliases of the metrics that have no MBean. ZooKeeper's own endpoint omits them,
   * because it has only the names of Apache's provider.
   */
  void addAliases(MetricsSnapshot snapshot) {
    snapshot.families().stream()
        .filter(family -> family.descriptor().mbeanType() == null)
        .forEach(family -> add(family.descriptor().alias(), family));
  }

  private void add(@Nullable String name, MetricsSnapshot.Family family) {
    if (name == null) {
      return;
    }
    String help = family.descriptor().help();
    switch (family.type()) {
      case GAUGE, TIME_SHARE -> addNumbers(out.gauge(name, help), family);
      case COUNTER -> addNumbers(out.counter(name, help), family);
      case HISTOGRAM, TIMER, SIZE_HISTOGRAM -> addHistograms(name, help, family);
      case BASIC_SUMMARY -> addSummaries(out.summary(name, help), family, BASIC_QUANTILES);
      case ADVANCED_SUMMARY -> addSummaries(out.summary(name, help), family, ADVANCED_QUANTILES);
    }
  }

  private static void addNumbers(PrometheusWriter.Family target, MetricsSnapshot.Family family) {
    if (family.samples().size() > 1) {
      target.addLazily(family.samples(), PrometheusConverter::number);
    } else {
      // This may be a slow gauge, which concurrent scrapes should evaluate only once.
      family.samples().forEach(sample -> target.add(sample.labels(), number(sample)));
    }
  }

  private static double number(MetricsSnapshot.Sample sample) {
    Object value = sample.value();
    return value instanceof ThreadUtilizationSample share
        ? share.ratio()
        : ((Number) value).doubleValue();
  }

  /**
   * Exports a Kafka histogram the way jmx_exporter does: as a gauge with one sample per quantile,
   * and a separate {@code _count} counter.
   */
  private void addHistograms(String name, String help, MetricsSnapshot.Family family) {
    PrometheusWriter.Family quantiles = out.gauge(name, help);
    PrometheusWriter.Family counts = out.counter(name + "_count", "Number of values in " + name);
    for (MetricsSnapshot.Sample sample : family.samples()) {
      SummaryMetricSnapshot values = (SummaryMetricSnapshot) sample.value();
      if (values.count() == 0 && !sample.labels().isEmpty()) {
        // Skip empty histograms. Most Kafka APIs are never called, and each empty histogram would
        // add seven time series.
        continue;
      }
      counts.add(sample.labels(), (double) values.count());
      KAFKA_QUANTILES.forEach(
          quantile -> addQuantile(quantiles, sample.labels(), quantile, values, family.type()));
      if (name.equals(REQUEST_TIME)) {
        addQuantile(quantiles, sample.labels(), "0.5", values, family.type());
      }
    }
  }

  private static void addQuantile(
      PrometheusWriter.Family target,
      MetricLabels labels,
      String quantile,
      SummaryMetricSnapshot values,
      MetricType type) {
    target.add(
        labels.with("quantile", quantile),
        values.percentile(Double.parseDouble(quantile)) / type.divisor());
  }

  private static void addSummaries(
      PrometheusWriter.Family target, MetricsSnapshot.Family family, List<String> quantiles) {
    for (MetricsSnapshot.Sample sample : family.samples()) {
      SummaryMetricSnapshot summary = (SummaryMetricSnapshot) sample.value();
      for (String quantile : quantiles) {
        target.add(
            sample.labels().with("quantile", quantile),
            summary.recentCount() == 0
                ? Double.NaN
                : (double) summary.percentile(Double.parseDouble(quantile)));
      }
      target.add("_count", sample.labels(), (double) summary.count());
      target.add("_sum", sample.labels(), (double) summary.sum());
    }
  }
}
