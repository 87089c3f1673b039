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
final class OtlpMetrics {
  /** How a data point relates to earlier points of its series. */
  enum Kind {
    /** Replaces the previous value. */
    GAUGE,
    /** Replaces the previous value and never decreases. */
    TOTAL,
    /** Is added to the previous value. */
    INCREASE
  }

  /** Receives the decoded data points. */
  interface Sink {
    void accept(String name, Map<String, String> labels, Kind kind, double value);
  }

  /** A point with more labels reaches the sink with one more than this; the rest are not read. */
  static final int MAX_LABELS = 32;

  private static final int DELTA = 1;

  private final Sink sink;

  private OtlpMetrics(Sink sink) {
    this.sink = sink;
  }

  /**
   * Decodes a pushed payload.
   *
   * @throws DecodeException if it is malformed
   */
  static void read(ByteBuf data, Sink sink) {
    new OtlpMetrics(sink).data(new Protobuf(data));
  }

  private void data(Protobuf data) {
    for (int field = data.next(); field != 0; field = data.next()) {
      if (field == 1) {
        ofResource(data.message());
      } else {
        data.skip();
      }
    }
  }

  private void ofResource(Protobuf resource) {
    for (int field = resource.next(); field != 0; field = resource.next()) {
      if (field == 2) {
        ofScope(resource.message());
      } else {
        resource.skip();
      }
    }
  }

  private void ofScope(Protobuf scope) {
    for (int field = scope.next(); field != 0; field = scope.next()) {
      if (field == 2) {
        metric(scope.message());
      } else {
        scope.skip();
      }
    }
  }

  private void metric(Protobuf metric) {
    String name = "";
    for (int field = metric.next(); field != 0; field = metric.next()) {
      switch (field) {
        // Encoders write fields in order, so the name comes first.
        case 1 -> name = metric.text();
        case 5 -> points(name, Kind.GAUGE, metric.message());
        case 7 -> sum(name, metric.message());
        default -> metric.skip();
      }
    }
  }

  /**
   * Reads a sum in two passes, because the temporality follows the points and buffering them is
   * avoided.
   */
  private void sum(String name, Protobuf sum) {
    Protobuf points = sum.duplicate();
    Kind kind = Kind.TOTAL;
    boolean grows = false;
    for (int field = sum.next(); field != 0; field = sum.next()) {
      switch (field) {
        case 2 -> kind = sum.number() == DELTA ? Kind.INCREASE : Kind.TOTAL;
        case 3 -> grows = sum.number() != 0;
        default -> sum.skip();
      }
    }
    Kind meant = kind == Kind.TOTAL && !grows ? Kind.GAUGE : kind;
    points(name, meant, points);
  }

  private void points(String name, Kind kind, Protobuf points) {
    for (int field = points.next(); field != 0; field = points.next()) {
      if (field == 1) {
        Point point = point(points.message());
        sink.accept(name, point.labels, kind, point.value);
      } else {
        points.skip();
      }
    }
  }

  private record Point(Map<String, String> labels, double value) {}

  private static Point point(Protobuf point) {
    Map<String, String> labels = new TreeMap<>();
    double value = 0;
    for (int field = point.next(); field != 0; field = point.next()) {
      switch (field) {
        case 4 -> value = point.decimal();
        case 6 -> value = point.fixed();
        case 7 -> {
          if (labels.size() <= MAX_LABELS) {
            label(point.message(), labels);
          } else {
            point.skip();
          }
        }
        default -> point.skip();
      }
    }
    return new Point(labels, value);
  }

  private static void label(Protobuf label, Map<String, String> labels) {
    String key = "";
    String value = "";
    for (int field = label.next(); field != 0; field = label.next()) {
      switch (field) {
        case 1 -> key = label.text();
        case 2 -> value = value(label.message());
        default -> label.skip();
      }
    }
    labels.put(key, value);
  }

  private static String value(Protobuf any) {
    String value = "";
    for (int field = any.next(); field != 0; field = any.next()) {
      switch (field) {
        case 1 -> value = any.text();
        case 2 -> value = String.valueOf(any.number() != 0);
        case 3 -> value = String.valueOf(any.number());
        case 4 -> value = String.valueOf(any.decimal());
        default -> any.skip();
      }
    }
    return value;
  }
}
