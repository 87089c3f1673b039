package io.castellan.server.kafka.broker;

import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricType;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.prometheus.PrometheusNames;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Generates {@code docs/reference/metrics.md} from the metrics of running servers. */
final class MetricsDocumentationGenerator {
  private MetricsDocumentationGenerator() {}

  static String render(
      MetricsSnapshot broker,
      MetricsSnapshot kraft,
      MetricsSnapshot tiered,
      String scrape,
      MetricsSnapshot zooKeeper) {
    StringBuilder page =
        new StringBuilder(
            """
            # Metrics

            Generated from the servers' metric registries by `MetricNamesTest`, with `-Dcastellan.docs.update=true`.
            [Monitoring](monitoring.md) describes how to collect them.

            ## Kafka

            A JMX name is the MBean's `name`, or an attribute if it starts with `@`. Labels are further key properties of the MBean.
            Prometheus gets a histogram or timer as a gauge with a `quantile` label, and a counter with the suffix `_count`.
            """);
    appendKafka(page, broker.families());
    page.append("\n## KRaft mode\n\nA [KRaft](kraft.md) node has these in addition.\n");
    Set<String> shared = new HashSet<>();
    broker.families().forEach(family -> shared.add(key(family)));
    appendKafka(
        page, kraft.families().stream().filter(family -> !shared.contains(key(family))).toList());
    page.append(
        "\n## Tiered storage\n\nA broker with [tiered storage](tiered-storage.md) has these in addition.\n");
    appendKafka(
        page, tiered.families().stream().filter(family -> !shared.contains(key(family))).toList());
    page.append("\n## Schema registry\n");
    appendScraped(page, scrape, "castellan_schema_registry_");
    page.append(
        "\n## AMQP\n\nThese are a node's sums. AMQP's own endpoint also has them [for each object](amqp-management.md#prometheus).\n");
    appendScraped(page, scrape, "rabbitmq_");
    appendZooKeeper(page, zooKeeper);
    return page.toString();
  }

  /** Appends a table of the families with this prefix, which have no MBeans. */
  private static void appendScraped(StringBuilder page, String scrape, String prefix) {
    page.append("\n| Prometheus | Type | Meaning |\n|---|---|---|\n");
    Pattern.compile("# HELP (" + prefix + "\\w+) (.*)\n# TYPE \\1 (\\w+)")
        .matcher(scrape)
        .results()
        .map(family ->
            "| `%s` | %s | %s |\n".formatted(family.group(1), family.group(3), family.group(2)))
        .sorted()
        .forEach(page::append);
  }

  private static String key(MetricsSnapshot.Family family) {
    return family.descriptor().mbeanType() + " " + family.descriptor().name();
  }

  private static void appendKafka(StringBuilder page, List<MetricsSnapshot.Family> families) {
    Map<String, Set<String>> rowsByMBeanType = new TreeMap<>();
    for (MetricsSnapshot.Family family : families) {
      // Skip the metrics that clients push as telemetry, because their names are not fixed.
      if (!family.name().startsWith("org_apache_kafka_")) {
        MBeanNamePrefix type = family.descriptor().mbeanType();
        rowsByMBeanType
            .computeIfAbsent(
                type == null ? "Prometheus only" : "`" + type + "`", key -> new TreeSet<>())
            .add(row(family));
      }
    }
    rowsByMBeanType.forEach((title, rows) -> {
      page.append("\n### ").append(title).append("\n\n");
      page.append("| JMX | Prometheus | Type | Labels | Meaning |\n|---|---|---|---|---|\n");
      rows.forEach(page::append);
    });
  }

  private static String row(MetricsSnapshot.Family family) {
    MetricDescriptor descriptor = family.descriptor();
    String prometheus = PrometheusNames.of(descriptor, family.type());
    Set<String> labels = new LinkedHashSet<>();
    family.samples().forEach(sample -> sample.labels().forEach((name, value) -> labels.add(name)));
    return "| %s | %s | %s | %s | %s |\n"
        .formatted(
            descriptor.mbeanType() == null
                ? ""
                : code((descriptor.isAttribute() ? "@" : "") + descriptor.name()),
            (prometheus == null ? "" : code(prometheus))
                + (descriptor.alias() == null ? "" : ", " + code(descriptor.alias())),
            typeName(family.type()),
            String.join(", ", labels),
            descriptor.help());
  }

  private static void appendZooKeeper(StringBuilder page, MetricsSnapshot zooKeeper) {
    page.append(
        """

        ## ZooKeeper

        These have the names and meanings of Apache ZooKeeper's metrics. `mntr` adds the prefix `zk_`, and shows a summary as `avg_`, `min_`,
        `max_`, `cnt_` and `sum_` values; an advanced summary also has `p50_`, `p95_`, `p99_` and `p999_`. The table is that of a standalone
        server. [Ensemble members](zookeeper.md#the-state-of-the-members) have further gauges.

        | Type | Metrics |
        |---|---|
        """);
    Map<MetricType, List<String>> names = new EnumMap<>(MetricType.class);
    for (MetricsSnapshot.Family family : zooKeeper.families()) {
      String alias = family.descriptor().alias();
      names
          .computeIfAbsent(family.type(), type -> new ArrayList<>())
          .add(code(family.name()) + (alias == null ? "" : " (also " + code(alias) + ")"));
    }
    names.forEach((type, list) ->
        page.append("| %s | %s |\n".formatted(typeName(type), String.join(", ", list))));
  }

  private static String typeName(MetricType type) {
    return type.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private static String code(String text) {
    return "`" + text + "`";
  }
}
