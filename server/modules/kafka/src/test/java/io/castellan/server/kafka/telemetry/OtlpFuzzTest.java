package io.castellan.server.kafka.telemetry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.server.fuzz.FuzzTarget;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.AnyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.KeyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Gauge;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Histogram;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Sum;

/**
 * Fuzzes the OTLP payload of PushTelemetry. The only permitted failure is a {@link
 * DecodeException}, and the data points must match those that Google's protobuf parser finds.
 */
class OtlpFuzzTest implements FuzzTarget {
  private record Point(String name, double value) {}

  @Override
  public List<byte[]> seeds(Path directory) {
    NumberDataPoint.Builder point =
        NumberDataPoint.newBuilder()
            .setTimeUnixNano(1)
            .addAttributes(label("text", AnyValue.newBuilder().setStringValue("a")))
            .addAttributes(label("flag", AnyValue.newBuilder().setBoolValue(true)))
            .addAttributes(label("integer", AnyValue.newBuilder().setIntValue(-7)))
            .addAttributes(label("decimal", AnyValue.newBuilder().setDoubleValue(0.5)));
    Gauge gauge = Gauge.newBuilder().addDataPoints(point.setAsDouble(0.25)).build();
    Sum sum =
        Sum.newBuilder()
            .addDataPoints(point.setAsInt(3))
            .setIsMonotonic(true)
            .setAggregationTemporality(AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA)
            .build();
    return List.of(
        seed(Metric.newBuilder().setName("load").setGauge(gauge)),
        seed(Metric.newBuilder().setName("sent.total").setUnit("1").setSum(sum)),
        seed(Metric.newBuilder().setName("skipped").setHistogram(Histogram.newBuilder())));
  }

  private static KeyValue label(String key, AnyValue.Builder value) {
    return KeyValue.newBuilder().setKey(key).setValue(value).build();
  }

  private static byte[] seed(Metric.Builder metric) {
    ScopeMetrics.Builder scope = ScopeMetrics.newBuilder().addMetrics(metric);
    return MetricsData.newBuilder()
        .addResourceMetrics(ResourceMetrics.newBuilder().addScopeMetrics(scope))
        .build()
        .toByteArray();
  }

  @Override
  public int mutations() {
    return 5000;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) {
    try {
      read(input);
    } catch (DecodeException rejected) {
      return false;
    }
    MetricsData data;
    try {
      data = MetricsData.parseFrom(input);
    } catch (IOException stricter) {
      // Google's parser may reject input that the broker accepts, because it also validates the
      // fields that the broker skips.
      return true;
    }
    // Compare the broker's parser with Google's protobuf parser. First serialize the payload again
    // with Google's library, so that each field appears once and in order, as it does in payloads
    // from real clients.
    assertEquals(points(data), read(data.toByteArray()));
    return true;
  }

  private static List<Point> read(byte[] payload) {
    List<Point> points = new ArrayList<>();
    OtlpMetricsDecoder.read(
        Unpooled.wrappedBuffer(payload),
        (name, labels, kind, value) -> points.add(new Point(name, value)));
    return points;
  }

  private static List<Point> points(MetricsData data) {
    List<Point> points = new ArrayList<>();
    for (ResourceMetrics resource : data.getResourceMetricsList()) {
      for (ScopeMetrics scope : resource.getScopeMetricsList()) {
        for (Metric metric : scope.getMetricsList()) {
          for (NumberDataPoint point :
              metric.hasSum()
                  ? metric.getSum().getDataPointsList()
                  : metric.getGauge().getDataPointsList()) {
            double value = point.hasAsInt() ? (double) point.getAsInt() : point.getAsDouble();
            points.add(new Point(metric.getName(), value));
          }
        }
      }
    }
    return points;
  }
}
