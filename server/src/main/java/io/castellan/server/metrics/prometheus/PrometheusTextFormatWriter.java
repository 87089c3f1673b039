package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MetricLabels;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the metric families of one scrape and writes them in Prometheus text format 0.0.4. The
 * layout is that of Apache ZooKeeper's Prometheus provider: the last label is followed by a comma,
 * and every number has a decimal point.
 */
final class PrometheusTextFormatWriter {
  /**
   * The smallest value that {@link Double#toString} formats in scientific notation, apart from
   * values close to zero.
   */
  private static final double MIN_WITH_EXPONENT = 1e7;

  /**
   * The length at which a family's text is encoded and stored. A scrape can be tens of megabytes,
   * and one growing buffer would need several times that much heap.
   */
  private static final int CHUNK_CHARS = 64 * 1024;

  private final Map<String, Family> families = new LinkedHashMap<>();

  /** A Prometheus metric family: all samples that are listed under one {@code # TYPE} line. */
  static final class Family {
    private final String name;
    private final List<byte[]> chunks = new ArrayList<>();
    private final StringBuilder text = new StringBuilder();

    private Family(String name, String help, String type) {
      this.name = name;
      text.append("# HELP ").append(name).append(' ').append(help).append('\n');
      text.append("# TYPE ").append(name).append(' ').append(type).append('\n');
    }

    void add(MetricLabels labels, double value) {
      add("", labels, value);
    }

    /**
     * Adds a Prometheus sample whose name is the metric family's name followed by a suffix, such as
     * {@code _count}.
     */
    void add(String suffix, MetricLabels labels, double value) {
      text.append(name).append(suffix);
      if (!labels.isEmpty()) {
        appendLabels(text, labels.namesAndValues());
      }
      appendNumber(text.append(' '), value);
      text.append('\n');
      if (text.length() >= CHUNK_CHARS) {
        endChunk();
      }
    }

    private void endChunk() {
      chunks.add(text.toString().getBytes(StandardCharsets.UTF_8));
      text.setLength(0);
    }
  }

  Family gauge(String name, String help) {
    return family(name, help, "gauge");
  }

  Family counter(String name, String help) {
    return family(name, help, "counter");
  }

  Family summary(String name, String help) {
    return family(name, help, "summary");
  }

  /**
   * Returns the metric family with this name, creating it if necessary. An existing family is
   * reused because Prometheus rejects a second TYPE line for the same name.
   */
  private Family family(String name, String help, String type) {
    return families.computeIfAbsent(name, key -> new Family(name, help, type));
  }

  PrometheusScrapeBody toBody() {
    List<byte[]> chunks = new ArrayList<>();
    for (Family family : families.values()) {
      family.endChunk();
      chunks.addAll(family.chunks);
    }
    return new PrometheusScrapeBody(chunks);
  }

  private static void appendLabels(StringBuilder text, List<String> namesAndValues) {
    text.append('{');
    for (int i = 0; i < namesAndValues.size(); i += 2) {
      text.append(namesAndValues.get(i).replace('-', '_')).append("=\"");
      text.append(escape(namesAndValues.get(i + 1))).append("\",");
    }
    text.append('}');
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

  private static void appendNumber(StringBuilder text, double value) {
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
