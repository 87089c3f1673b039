package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricType;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Derives Prometheus names from MBean names, following the jmx_exporter rules that Strimzi and most
 * dashboards use. For example, {@code kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec}
 * becomes {@code kafka_server_brokertopicmetrics_bytesin_total}.
 */
public final class PrometheusNames {
  private static final String PER_SECOND = "PerSec";
  private static final String PERCENT = "Percent";

  private PrometheusNames() {}

  /** Returns a metric's name for Prometheus, or null if it is exported only over JMX. */
  public static @Nullable String of(MetricDescriptor descriptor, MetricType type) {
    String explicit = descriptor.prometheusName();
    if (explicit != null) {
      return explicit.isEmpty() ? null : explicit;
    }
    String name = descriptor.name();
    if (name.endsWith(PER_SECOND)) {
      name = name.substring(0, name.length() - PER_SECOND.length()) + "_total";
    } else if (name.endsWith(PERCENT)) {
      name = name.substring(0, name.length() - PERCENT.length()) + "_percent";
    } else if (type == MetricType.COUNTER && !descriptor.isAttribute()) {
      name += "_count";
    }
    MBeanNamePrefix mbean = Objects.requireNonNull(descriptor.mbeanType());
    return String.join("_", mbean.domain(), mbean.type(), name)
        .toLowerCase(Locale.ROOT)
        .replace('.', '_')
        .replace('-', '_');
  }
}
