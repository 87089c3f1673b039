package io.castellan.server.kafka.metrics;

import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.function.Supplier;

/** The metrics that every broker and KRaft controller has about its process. */
public final class NodeMetrics {
  public static final MBeanNamePrefix BROKER = new MBeanNamePrefix("kafka.server", "KafkaServer");
  public static final MBeanNamePrefix CONTROLLER =
      new MBeanNamePrefix("kafka.server", "ControllerServer");

  private NodeMetrics() {}

  /** Declares the cluster id, and the version and start time in both of Apache Kafka's forms. */
  public static void declareIdentity(
      MetricRegistry registry,
      MBeanNamePrefix server,
      int nodeId,
      Supplier<String> clusterId,
      long startedMs) {
    registry.gauge(server.metric("ClusterId", "The cluster ID").jmxOnly(), clusterId);
    declareInfo(
        registry.forOne(startedMs, MetricLabels.of("id", Integer.toString(nodeId))),
        "Version",
        "CommitId",
        "StartTimeMs");
    declareInfo(
        registry.forOne(startedMs, MetricLabels.NONE), "version", "commit-id", "start-time-ms");
  }

  private static void declareInfo(
      PerEntityMetrics<Long> mbean, String version, String commit, String startTime) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "app-info");
    String text = CastellanVersion.TEXT;
    String last = text.substring(text.lastIndexOf('-') + 1);
    mbean.gauge(type.attribute(version, "Castellan's version and commit").jmxOnly(), _ -> text);
    mbean.gauge(
        type.attribute(commit, "The commit, or `unknown`").jmxOnly(),
        _ -> last.matches("\\p{XDigit}{7,}") ? last : "unknown");
    mbean.gauge(
        type.attribute(startTime, "When the node started serving, in epoch milliseconds"),
        startedMs -> startedMs);
  }
}
