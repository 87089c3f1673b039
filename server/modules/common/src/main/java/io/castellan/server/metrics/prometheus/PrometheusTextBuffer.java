package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MetricLabels;
import java.util.List;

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

  // Consecutive samples mostly differ only in the value of their last label, such as the partition,
  // so the text before that value is formatted once.
  private String prefix = "";
  private String prefixName = "";
  private List<String> prefixLabels = List.of();

  void appendLines(String lines) {
    text.append(lines);
  }

  void appendSample(String name, MetricLabels labels, double value) {
    List<String> namesAndValues = labels.namesAndValues();
    if (namesAndValues.isEmpty()) {
      text.append(name).append(' ');
    } else {
      if (!hasSamePrefix(name, namesAndValues)) {
        formatPrefix(name, namesAndValues);
      }
      text.append(prefix).append(escape(namesAndValues.get(namesAndValues.size() - 1)));
      text.append("\",} ");
    }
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

  private boolean hasSamePrefix(String name, List<String> namesAndValues) {
    boolean isSame = name.equals(prefixName) && namesAndValues.size() == prefixLabels.size();
    for (int i = 0; isSame && i < namesAndValues.size() - 1; i++) {
      isSame = namesAndValues.get(i).equals(prefixLabels.get(i));
    }
    return isSame;
  }

  private void formatPrefix(String name, List<String> namesAndValues) {
    StringBuilder formatted = new StringBuilder(name).append('{');
    for (int i = 0; i < namesAndValues.size(); i += 2) {
      formatted.append(namesAndValues.get(i).replace('-', '_')).append("=\"");
      if (i + 2 < namesAndValues.size()) {
        formatted.append(escape(namesAndValues.get(i + 1))).append("\",");
      }
    }
    prefix = formatted.toString();
    prefixName = name;
    prefixLabels = namesAndValues;
  }

  private static String escape(String labelValue) {
    for (int i = 0; i < labelValue.length(); i++) {
      char c = labelValue.charAt(i);
      if (c == '\\' || c == '"' || c == '\n') {
        return labelValue.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
      }
    }
    return labelValue;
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
