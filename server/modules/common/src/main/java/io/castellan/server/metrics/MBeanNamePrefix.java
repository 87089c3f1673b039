package io.castellan.server.metrics;

/**
 * The part of an MBean name that a group of broker metrics shares, such as {@code
 * kafka.server:type=ReplicaManager}.
 */
public record MBeanNamePrefix(String domain, String type) {
  /**
   * Describes a metric that has an MBean of its own, with a {@code name} key property. Apache Kafka
   * exports its Yammer metrics this way.
   */
  public MetricDescriptor metric(String name, String help) {
    return new MetricDescriptor(name, help, this, false, null, null);
  }

  /**
   * Describes a metric that is exposed as one attribute of an MBean that holds several metrics.
   * Apache Kafka exposes its non-Yammer metrics this way.
   */
  public MetricDescriptor attribute(String name, String help) {
    return new MetricDescriptor(name, help, this, true, null, null);
  }

  @Override
  public String toString() {
    return domain + ":type=" + type;
  }
}
