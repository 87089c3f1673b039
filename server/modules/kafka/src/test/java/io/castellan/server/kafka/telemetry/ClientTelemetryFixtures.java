package io.castellan.server.kafka.telemetry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.dynamic.ConfigEntity;
import java.util.List;
import java.util.Map;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.AnyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.KeyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Gauge;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Sum;

/** Builds and pushes client telemetry payloads in tests. */
public final class ClientTelemetryFixtures {
  private ClientTelemetryFixtures() {}

  /**
   * Returns an OTLP gauge metric with a single data point. {@code labels} holds alternating label
   * names and values.
   */
  public static Metric gauge(String name, double value, String... labels) {
    return Metric.newBuilder()
        .setName(name)
        .setGauge(Gauge.newBuilder().addDataPoints(point(value, labels)))
        .build();
  }

  /** Returns an OTLP cumulative counter metric with a single data point. */
  public static Metric counter(String name, double value, String... labels) {
    return Metric.newBuilder()
        .setName(name)
        .setSum(
            Sum.newBuilder()
                .addDataPoints(point(value, labels))
                .setIsMonotonic(true)
                .setAggregationTemporality(
                    AggregationTemporality.AGGREGATION_TEMPORALITY_CUMULATIVE))
        .build();
  }

  private static NumberDataPoint point(double value, String... labels) {
    NumberDataPoint.Builder point = NumberDataPoint.newBuilder().setAsDouble(value);
    for (int i = 0; i < labels.length; i += 2) {
      point.addAttributes(
          KeyValue.newBuilder()
              .setKey(labels[i])
              .setValue(AnyValue.newBuilder().setStringValue(labels[i + 1])));
    }
    return point.build();
  }

  /** Subscribes all clients to the metrics with these prefixes. */
  public static void subscribe(ClientTelemetryManager telemetry, String prefixes) {
    telemetry.update(
        Map.of(
            ConfigEntity.Type.CLIENT_METRICS.named("one"),
            Map.of("metrics", prefixes, "interval.ms", "100")));
  }

  /** Fetches a client's subscription, pushes the metrics and asserts that they are accepted. */
  public static void push(ClientTelemetryManager telemetry, Uuid client, List<Metric> metrics) {
    byte[] payload =
        MetricsData.newBuilder()
            .addResourceMetrics(
                ResourceMetrics.newBuilder()
                    .addScopeMetrics(ScopeMetrics.newBuilder().addAllMetrics(metrics)))
            .build()
            .toByteArray();
    int subscription = telemetry.getSubscription(client, Map.of()).subscriptionId();
    assertEquals(
        ErrorCode.NONE,
        telemetry.push(client, subscription, (byte) 0, Bytes.wrap(payload), false, Map.of()));
  }
}
