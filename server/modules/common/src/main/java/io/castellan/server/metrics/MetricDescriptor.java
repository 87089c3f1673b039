package io.castellan.server.metrics;

import org.jspecify.annotations.Nullable;

/**
 * The names and description of a metric.
 *
 * @param mbeanType the MBean's domain and type, or null if the metric is not exported over JMX
 * @param isAttribute whether {@code name} is an MBean attribute, rather than part of an MBean name
 * @param prometheusName the name for Prometheus; null to derive it from the other names, or empty
 *     if the metric is not exported to Prometheus
 * @param alias a second name for Prometheus, or null
 */
public record MetricDescriptor(
    String name,
    String help,
    @Nullable MBeanNamePrefix mbeanType,
    boolean isAttribute,
    @Nullable String prometheusName,
    @Nullable String alias) {

  /**
   * Describes a metric that has no MBean and is exported to Prometheus under exactly the given
   * name.
   */
  public static MetricDescriptor of(String name, String help) {
    return new MetricDescriptor(name, help, null, false, name, null);
  }

  /**
   * Returns a copy of this metric descriptor that uses the given Prometheus name, instead of one
   * derived from the MBean name.
   */
  public MetricDescriptor withPrometheusName(String newName) {
    return new MetricDescriptor(name, help, mbeanType, isAttribute, newName, alias);
  }

  /**
   * Returns a copy of this descriptor whose metric is also exported to Prometheus under a second
   * name.
   */
  public MetricDescriptor withAlias(String secondName) {
    return new MetricDescriptor(name, help, mbeanType, isAttribute, prometheusName, secondName);
  }

  /** Returns a copy of this metric descriptor that is exported over JMX but not to Prometheus. */
  public MetricDescriptor jmxOnly() {
    return withPrometheusName("");
  }

  /** Returns the MBean name without the labels, or null if the metric has no MBean. */
  public @Nullable String mbeanName() {
    return mbeanType == null ? null : mbeanType + (isAttribute ? "" : ",name=" + name);
  }
}
