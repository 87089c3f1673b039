package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MetricLabels;

/**
 * A buffer of lines in Prometheus text format 0.0.4. The layout is that of Apache ZooKeeper's
 * Prometheus provider: the last label is followed by a comma, and every number has a decimal point.
 * Not thread-safe.
 */
final class PrometheusTextBuffer {
  /**
   * The smallest value that {@link Double#toString} formats in scientific notation, apart from
   * values close to zero.
   */
  private static final double MIN_WITH_EXPONENT = 1e7;

  private final StringBuilder text = new StringBuilder();

  void appendLines(String lines) {
    text.append(lines);
  }

  void appendSample(String name, MetricLabels labels, double value) {
    text.append(name);
    if (!labels.isEmpty()) {
      text.append('{');
      labels.forEach(this::appendLabel);
      text.append('}');
    }
    text.append(' ');
    appendNumber(value);
    text.append('\n');
  }

  int length() {
    return text.length();
  }

  /** Returns the text and empties the buffer. */
  String drain() {
    String lines = text.toString();
    text.setLength(0);
    return lines;
  }

  private void appendLabel(String name, String value) {
    String escaped = value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    text.append(name.replace('-', '_')).append("=\"").append(escaped).append("\",");
  }

  private void appendNumber(double value) {
    if (Double.isInfinite(value)) {
      text.append(value > 0 ? "+Inf" : "-Inf");
    } else if (value == Math.rint(value) && Math.abs(value) < MIN_WITH_EXPONENT) {
      // Most values are small integers, and formatting them as a long is much cheaper than
      // formatting them as a double.
      text.append((long) value).append(".0");
    } else {
      text.append(value);
    }
  }
}
