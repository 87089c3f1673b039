package io.castellan.server.kafka.metrics;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Settings;
import io.castellan.server.config.StrimziReporterSettings;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricType;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.MetricsSnapshot.Family;
import io.castellan.server.metrics.MetricsSnapshot.Sample;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.server.metrics.ThreadUtilizationSample;
import io.castellan.server.metrics.prometheus.PrometheusEndpoint;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.regex.Backtracking;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a node's metrics under the names of Strimzi's metrics reporter. Those follow from the
 * MBeans' names, but by other rules than jmx_exporter's. Thread-safe.
 */
public final class StrimziReporter implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StrimziReporter.class);
  private static final List<Double> QUANTILES = List.of(0.5, 0.75, 0.95, 0.98, 0.99, 0.999);
  private static final int MAX_MATCH_STEPS = 100_000;

  private final List<Pattern> allowedByFile;
  private final @Nullable PrometheusEndpoint endpoint;

  /**
   * Binds the reporter's port, unless the file turns it off.
   *
   * @param allowList returns the allow list that is in effect, or null for the file's
   */
  public StrimziReporter(
      Settings file,
      NettyTransport transport,
      ServerMetricsReader metrics,
      Supplier<@Nullable String> allowList)
      throws IOException {
    allowedByFile =
        StrimziReporterSettings.allowList(
            String.join(",", file.getList(StrimziReporterSettings.ALLOW_LIST)));
    InetSocketAddress address = StrimziReporterSettings.address(file);
    ServerMetricsReader renamed =
        () -> metrics.read().thenApply(all -> select(all, allowList.get()));
    endpoint = address == null ? null : new PrometheusEndpoint(transport, address, renamed, true);
  }

  private MetricsSnapshot select(MetricsSnapshot all, @Nullable String allowList) {
    try {
      if (allowList != null) {
        return rename(all, StrimziReporterSettings.allowList(allowList));
      }
    } catch (ConfigException | IllegalArgumentException e) {
      log.warn("Strimzi's reporter uses the allow list of server.properties: {}", e.getMessage());
    }
    return rename(all, allowedByFile);
  }

  private static MetricsSnapshot rename(MetricsSnapshot all, List<Pattern> allowed) {
    List<Family> families = new ArrayList<>();
    for (Family family : all.families()) {
      MBeanNamePrefix mbean = family.descriptor().mbeanType();
      if (mbean == null || family.samples().isEmpty()) {
        continue;
      }
      String name =
          sanitize(String.join("_", mbean.domain(), mbean.type(), family.name()))
              .toLowerCase(Locale.ROOT)
              .replaceFirst("_total$", "");
      if (allowed.stream()
          .anyMatch(each -> Backtracking.match(each, name, MAX_MATCH_STEPS, Matcher::matches))) {
        families.addAll(convert(name, family));
      }
    }
    return new MetricsSnapshot(families);
  }

  /** Kafka's own metrics, which are attributes, all become gauges. Yammer's keep their kind. */
  private static List<Family> convert(String name, Family family) {
    Object first = family.samples().get(0).value();
    if (first instanceof SummaryMetricSnapshot) {
      return summary(name, family);
    } else if (first instanceof ThreadUtilizationSample) {
      UnaryOperator<Sample> nanos =
          each -> new Sample(each.labels(), ((ThreadUtilizationSample) each.value()).nanos());
      return List.of(map(family, name + "_total", MetricType.COUNTER, nanos));
    } else if (!(first instanceof Number)) {
      String label = sanitize(family.name());
      UnaryOperator<Sample> info =
          each -> new Sample(each.labels().with(label, each.value().toString()), 1);
      return List.of(map(family, name + "_info", MetricType.GAUGE, info));
    } else if (family.type() == MetricType.COUNTER && !family.descriptor().isAttribute()) {
      return List.of(named(family, name + "_total", MetricType.COUNTER, family.samples()));
    }
    return List.of(named(family, name, MetricType.GAUGE, family.samples()));
  }

  private static List<Family> summary(String name, Family family) {
    double divisor = family.type().divisor();
    List<Sample> quantiles = new ArrayList<>();
    List<Sample> counts = new ArrayList<>();
    List<Sample> sums = new ArrayList<>();
    for (Sample sample : family.samples()) {
      SummaryMetricSnapshot values = (SummaryMetricSnapshot) sample.value();
      if (values.count() == 0 && !sample.labels().isEmpty()) {
        continue; // Most of Kafka's APIs are never called.
      }
      counts.add(new Sample(sample.labels(), values.count()));
      sums.add(new Sample(sample.labels(), values.sum() / divisor));
      for (double quantile : QUANTILES) {
        quantiles.add(
            new Sample(
                sample.labels().with("quantile", Double.toString(quantile)),
                values.percentile(quantile) / divisor));
      }
    }
    return List.of(
        named(family, name, MetricType.GAUGE, quantiles),
        named(family, name + "_count", MetricType.COUNTER, counts),
        named(family, name + "_sum", MetricType.COUNTER, sums));
  }

  private static Family map(
      Family source, String name, MetricType type, UnaryOperator<Sample> change) {
    return named(source, name, type, source.samples().stream().map(change).toList());
  }

  private static Family named(Family source, String name, MetricType type, List<Sample> samples) {
    return new Family(MetricDescriptor.of(name, source.descriptor().help()), type, samples);
  }

  private static String sanitize(String name) {
    return name.replace('.', '_').replace('-', '_');
  }

  @Override
  public void close() {
    if (endpoint != null) {
      endpoint.close();
    }
  }
}
