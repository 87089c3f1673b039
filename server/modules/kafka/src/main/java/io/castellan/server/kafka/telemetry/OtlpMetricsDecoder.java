package io.castellan.server.kafka.telemetry;

import io.castellan.kafka.protocol.DecodeException;
import io.netty.buffer.ByteBuf;
import java.util.Map;
import java.util.TreeMap;

/**
 * Decodes the gauges and sums in an OpenTelemetry {@code MetricsData} message, and skips other
 * metric types.
 *
 * @see <a href="https://github.com/open-telemetry/opentelemetry-proto">OTLP message definitions</a>
 */
final class OtlpMetricsDecoder {
  /**
   * The kind of an OTLP metric, which determines whether a new data point replaces the previous
   * value or is added to it.
   */
  enum Kind {
    /** A gauge, whose data point replaces the previous value. */
    GAUGE,
    /**
     * A counter whose data point is the running total. It replaces the previous value and never
     * decreases.
     */
    CUMULATIVE_SUM,
    /** A counter whose data point is an increment that is added to the previous value. */
    DELTA_SUM
  }

  /** A callback that receives each data point decoded from an OTLP metrics payload. */
  interface Sink {
    void accept(String name, Map<String, String> labels, Kind kind, double value);
  }

  /**
   * The maximum number of labels per data point. The decoder stops after one label more than this,
   * which is enough for the caller to detect and drop a data point with too many labels.
   */
  static final int MAX_LABELS = 32;

  private static final int TEMPORALITY_DELTA = 1;

  private final Sink sink;

  private OtlpMetricsDecoder(Sink sink) {
    this.sink = sink;
  }

  /**
   * Decodes a pushed payload.
   *
   * @throws DecodeException if it is malformed
   */
  static void read(ByteBuf data, Sink sink) {
    new OtlpMetricsDecoder(sink).readMetricsData(new ProtobufReader(data));
  }

  private void readMetricsData(ProtobufReader data) {
    for (int field = data.nextField(); field != 0; field = data.nextField()) {
      if (field == 1) {
        readResourceMetrics(data.readMessage());
      } else {
        data.skip();
      }
    }
  }

  private void readResourceMetrics(ProtobufReader resource) {
    for (int field = resource.nextField(); field != 0; field = resource.nextField()) {
      if (field == 2) {
        readScopeMetrics(resource.readMessage());
      } else {
        resource.skip();
      }
    }
  }

  private void readScopeMetrics(ProtobufReader scope) {
    for (int field = scope.nextField(); field != 0; field = scope.nextField()) {
      if (field == 2) {
        readMetric(scope.readMessage());
      } else {
        scope.skip();
      }
    }
  }

  private void readMetric(ProtobufReader metric) {
    String name = "";
    for (int field = metric.nextField(); field != 0; field = metric.nextField()) {
      switch (field) {
        // Protobuf encoders write fields in field number order, so the metric name is read before
        // its data points.
        case 1 -> name = metric.readString();
        case 5 -> readPoints(name, Kind.GAUGE, metric.readMessage());
        case 7 -> readSum(name, metric.readMessage());
        default -> metric.skip();
      }
    }
  }

  /**
   * Reads an OTLP Sum metric in two passes. The field that says whether the sum is cumulative or a
   * delta is encoded after the data points, so a single pass would have to buffer them.
   */
  private void readSum(String name, ProtobufReader sum) {
    ProtobufReader points = sum.duplicate();
    Kind kind = Kind.CUMULATIVE_SUM;
    boolean monotonic = false;
    for (int field = sum.nextField(); field != 0; field = sum.nextField()) {
      switch (field) {
        case 2 ->
            kind = sum.readVarint() == TEMPORALITY_DELTA ? Kind.DELTA_SUM : Kind.CUMULATIVE_SUM;
        case 3 -> monotonic = sum.readVarint() != 0;
        default -> sum.skip();
      }
    }
    Kind effectiveKind = kind == Kind.CUMULATIVE_SUM && !monotonic ? Kind.GAUGE : kind;
    readPoints(name, effectiveKind, points);
  }

  private void readPoints(String name, Kind kind, ProtobufReader points) {
    for (int field = points.nextField(); field != 0; field = points.nextField()) {
      if (field == 1) {
        Point point = readPoint(points.readMessage());
        sink.accept(name, point.labels, kind, point.value);
      } else {
        points.skip();
      }
    }
  }

  private record Point(Map<String, String> labels, double value) {}

  private static Point readPoint(ProtobufReader point) {
    Map<String, String> labels = new TreeMap<>();
    double value = 0;
    for (int field = point.nextField(); field != 0; field = point.nextField()) {
      switch (field) {
        case 4 -> value = point.readDouble();
        case 6 -> value = point.readFixed64();
        case 7 -> {
          if (labels.size() <= MAX_LABELS) {
            readLabel(point.readMessage(), labels);
          } else {
            point.skip();
          }
        }
        default -> point.skip();
      }
    }
    return new Point(labels, value);
  }

  private static void readLabel(ProtobufReader label, Map<String, String> labels) {
    String key = "";
    String value = "";
    for (int field = label.nextField(); field != 0; field = label.nextField()) {
      switch (field) {
        case 1 -> key = label.readString();
        case 2 -> value = readAnyValue(label.readMessage());
        default -> label.skip();
      }
    }
    labels.put(key, value);
  }

  private static String readAnyValue(ProtobufReader any) {
    String value = "";
    for (int field = any.nextField(); field != 0; field = any.nextField()) {
      switch (field) {
        case 1 -> value = any.readString();
        case 2 -> value = String.valueOf(any.readVarint() != 0);
        case 3 -> value = String.valueOf(any.readVarint());
        case 4 -> value = String.valueOf(any.readDouble());
        default -> any.skip();
      }
    }
    return value;
  }
}
