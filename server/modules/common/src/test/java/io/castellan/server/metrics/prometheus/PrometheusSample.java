package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.ServerMetricsReader;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The value of one time series in a Prometheus scrape. */
public record PrometheusSample(String name, MetricLabels labels, double value) {
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"((?:[^\"\\\\]|\\\\.)*+)\",");

  /** Scrapes the given servers and parses the response. */
  public static List<PrometheusSample> scrape(List<ServerMetricsReader> servers) {
    return PrometheusExposition.scrape(servers)
        .text()
        .lines()
        .filter(line -> !line.startsWith("#"))
        .map(PrometheusSample::parse)
        .toList();
  }

  private static PrometheusSample parse(String line) {
    List<String> namesAndValues = new ArrayList<>();
    Matcher label = LABEL.matcher(line);
    while (label.find()) {
      namesAndValues.add(label.group(1));
      namesAndValues.add(label.group(2).translateEscapes());
    }
    return new PrometheusSample(
        line.split("[{ ]", 2)[0],
        new MetricLabels(namesAndValues),
        Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1).replace("Inf", "Infinity")));
  }
}
