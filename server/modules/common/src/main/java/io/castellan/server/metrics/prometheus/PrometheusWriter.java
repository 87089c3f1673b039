package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricsSnapshot.Sample;
import io.castellan.server.metrics.prometheus.PrometheusScrapeBody.Section;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Collects the metric families of one scrape and writes them in Prometheus text format 0.0.4. */
final class PrometheusWriter {
  private final Map<String, Family> families = new LinkedHashMap<>();

  /** A Prometheus metric family: all samples that are listed under one {@code # TYPE} line. */
  static final class Family {
    private final String name;
    private final List<Section> sections = new ArrayList<>();

    /** The lines that were added after the last section. */
    private final PrometheusTextBuffer text = new PrometheusTextBuffer();

    private Family(String name, String help, String type) {
      this.name = name;
      text.appendLines("# HELP " + name + " " + help + "\n");
      text.appendLines("# TYPE " + name + " " + type + "\n");
    }

    void add(MetricLabels labels, double value) {
      text.appendSample(name, labels, value);
    }

    /**
     * Adds a Prometheus sample whose name is the metric family's name followed by a suffix, such as
     * {@code _count}.
     */
    void add(String suffix, MetricLabels labels, double value) {
      text.appendSample(name + suffix, labels, value);
    }

    /** Adds samples that are not formatted until they are sent. The list must not change. */
    void addLazily(List<Sample> samples, ToDoubleFunction<Sample> value) {
      endText();
      sections.add(new SampleSection(name, samples, value));
    }

    private void endText() {
      sections.add(new TextSection(text.drain()));
    }
  }

  private record TextSection(String lines) implements Section {
    @Override
    public int size() {
      return lines.isEmpty() ? 0 : 1;
    }

    @Override
    public void appendEntry(int index, PrometheusTextBuffer text) {
      text.appendLines(lines);
    }
  }

  private record SampleSection(String name, List<Sample> samples, ToDoubleFunction<Sample> value)
      implements Section {
    @Override
    public int size() {
      return samples.size();
    }

    @Override
    public void appendEntry(int index, PrometheusTextBuffer text) {
      Sample sample = samples.get(index);
      text.appendSample(name, sample.labels(), value.applyAsDouble(sample));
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
}
