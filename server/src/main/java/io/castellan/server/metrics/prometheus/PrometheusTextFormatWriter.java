package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricsSnapshot.Sample;
import io.castellan.server.metrics.prometheus.PrometheusScrapeBody.Section;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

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

  private final Map<String, Family> families = new LinkedHashMap<>();

  /** A Prometheus metric family: all samples that are listed under one {@code # TYPE} line. */
  static final class Family {
    private final String name;
    private final List<Section> sections = new ArrayList<>();

    /** The lines that were added after the last section. */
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
      appendLabelsAndValue(text.append(name).append(suffix), labels, value);
    }

    /** Adds samples that are not formatted until they are sent. The list must not change. */
    void addLazily(List<Sample> samples, ToDoubleFunction<Sample> value) {
      endText();
      sections.add(new SampleSection(name, samples, value));
    }

    private void endText() {
      sections.add(new TextSection(text.toString()));
      text.setLength(0);
    }
  }

  private record TextSection(String lines) implements Section {
    @Override
    public int size() {
      return lines.isEmpty() ? 0 : 1;
    }

    @Override
    public void appendEntry(int index, StringBuilder text) {
      text.append(lines);
    }
  }

  private record SampleSection(String name, List<Sample> samples, ToDoubleFunction<Sample> value)
      implements Section {
    @Override
    public int size() {
      return samples.size();
    }

    @Override
    public void appendEntry(int index, StringBuilder text) {
      Sample sample = samples.get(index);
      appendLabelsAndValue(text.append(name), sample.labels(), value.applyAsDouble(sample));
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
    List<Section> sections = new ArrayList<>();
    for (Family family : families.values()) {
      family.endText();
      sections.addAll(family.sections);
    }
    return new PrometheusScrapeBody(sections);
  }

  private static void appendLabelsAndValue(StringBuilder text, MetricLabels labels, double value) {
    if (!labels.isEmpty()) {
      appendLabels(text, labels.namesAndValues());
    }
    appendNumber(text.append(' '), value);
    text.append('\n');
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
