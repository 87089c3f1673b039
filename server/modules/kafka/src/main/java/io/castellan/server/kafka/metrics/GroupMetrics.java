package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * The metrics of the groups that this broker coordinates: Apache Kafka's, plus the lag of each
 * group. They report the latest snapshot, which {@link MetricRegistry#refresh} replaces.
 * Thread-safe.
 */
public final class GroupMetrics {
  private static final String DOMAIN = "kafka.coordinator.group";
  public static final MBeanNamePrefix COORDINATOR =
      new MBeanNamePrefix("kafka.server", "group-coordinator-metrics");

  /** The states of the groups with server-side assignment that classic groups do not have. */
  private static final List<String> MODERN_STATES = List.of("NotReady", "Assigning", "Reconciling");

  private static final List<String> STATES =
      List.of("PreparingRebalance", "CompletingRebalance", "Stable", "Empty", "Dead");

  /**
   * The bytes of maximum heap size required for each committed offset that is exported as its own
   * Prometheus series. This caps the number of series, which clients otherwise control. Each series
   * takes several hundred bytes while a scrape is formatted.
   */
  private static final int HEAP_BYTES_PER_EXPORTED_OFFSET = 8 * 1024;

  /**
   * A snapshot of the consumer group metrics, with a sequence number that tells which of two
   * snapshots is newer.
   *
   * @param exportedLags the offsets that have their own Prometheus series
   */
  private record Refreshed(
      long sequence,
      GroupMetricsSnapshot groups,
      List<GroupLag> exportedLags,
      Map<MetricLabels, Long> lagByTopic) {}

  private final GroupMetricsSnapshot.Source source;
  private final long maxExportedOffsets;
  private final AtomicLong refreshCount = new AtomicLong();
  private final AtomicReference<Refreshed> latest =
      new AtomicReference<>(
          new Refreshed(0, new GroupMetricsSnapshot(Map.of(), 0, List.of()), List.of(), Map.of()));

  public GroupMetrics(GroupMetricsSnapshot.Source source) {
    this(source, Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_EXPORTED_OFFSET);
  }

  GroupMetrics(GroupMetricsSnapshot.Source source, long maxExportedOffsets) {
    this.source = source;
    this.maxExportedOffsets = maxExportedOffsets;
  }

  /** Declares the metrics. Offsets and lag have the Prometheus names that kafka_exporter uses. */
  public void declare(MetricRegistry registry) {
    registry.onRefresh(this::refresh);
    MBeanNamePrefix manager = new MBeanNamePrefix(DOMAIN, "GroupMetadataManager");
    registry.gauge(
        manager.metric("NumGroups", "Groups that this broker coordinates").jmxOnly(),
        () -> groups().groupCount());
    registry
        .forEach(
            () -> groups().states().entrySet(), entry -> MetricLabels.of("state", entry.getKey()))
        .gauge(
            MetricDescriptor.of(
                "kafka_coordinator_group_groupmetadatamanager_numgroups",
                "Groups that this broker coordinates, by state"),
            Map.Entry::getValue);
    for (String state : STATES) {
      registry.gauge(
          manager.metric("NumGroups" + state, "Groups in the state " + state),
          () -> groups().states().getOrDefault(state, 0));
    }
    declareCountsByType(registry);
    registry.gauge(manager.metric("NumOffsets", "Committed offsets"), () -> groups().offsetCount());

    registry
        .forEachImmutable(
            () ->
                latest().exportedLags.stream().filter(lag -> lag.position().isCommitted()).toList(),
            GroupMetrics::labels)
        .gauge(
            MetricDescriptor.of(
                "kafka_consumergroup_current_offset", "Committed offset of the group"),
            lag -> lag.position().offset());
    registry
        .forEachImmutable(
            () -> latest().exportedLags.stream().filter(GroupLag::isKnown).toList(),
            GroupMetrics::labels)
        .gauge(
            MetricDescriptor.of(
                "kafka_consumergroup_lag",
                "Records that the group has not consumed yet; absent while the partition has no"
                    + " leader"),
            GroupLag::records);
    registry.gauge(
        MetricDescriptor.of(
            "castellan_consumergroup_omitted_offsets",
            "Offsets without their own offset and lag series, because there are too many"),
        () -> {
          Refreshed current = latest();
          return current.groups.lags().size() - current.exportedLags.size();
        });
    registry
        .forEach(() -> latest().lagByTopic.entrySet(), Map.Entry::getKey)
        .gauge(
            new MBeanNamePrefix(DOMAIN, "ConsumerGroup")
                .metric("Lag", "Records of a topic that the group has not consumed yet")
                .jmxOnly(),
            Map.Entry::getValue);
  }

  private void declareCountsByType(MetricRegistry registry) {
    registry
        .forEach(
            () -> List.of(GroupKind.values()), kind -> MetricLabels.of("protocol", kind.text()))
        .gauge(
            COORDINATOR.attribute("group-count", "Groups that this broker coordinates, by type"),
            kind -> (long) groups().count(each -> each.kind() == kind));
    PerEntityMetrics<String> states =
        registry.forEach(
            () -> Stream.concat(STATES.stream(), MODERN_STATES.stream()).toList(),
            state -> MetricLabels.of("state", state));
    for (GroupKind kind : GroupKind.values()) {
      states.gauge(
          COORDINATOR.attribute(
              kind.text() + "-group-count", "The " + kind.text() + " groups among them, by state"),
          state ->
              (long) groups().count(each -> each.kind() == kind && each.state().equals(state)));
    }
  }

  private CompletableFuture<?> refresh() {
    long sequence = refreshCount.incrementAndGet();
    CompletableFuture<Void> done = new CompletableFuture<>();
    source.collect(groups -> {
      // Concurrent refreshes of the group metrics can finish out of order, so keep the result
      // of the one that started last.
      latest.accumulateAndGet(
          new Refreshed(sequence, groups, exportedLags(groups), lagByTopic(groups)),
          (current, next) -> next.sequence > current.sequence ? next : current);
      done.complete(null);
    });
    return done;
  }

  /**
   * Returns the consumer lags to export as Prometheus series. If there are more than the limit,
   * returns only the largest, because alerts depend on those.
   */
  private List<GroupLag> exportedLags(GroupMetricsSnapshot groups) {
    if (groups.lags().size() <= maxExportedOffsets) {
      return groups.lags();
    }
    return groups.lags().stream()
        .sorted(Comparator.comparingLong(GroupLag::records).reversed())
        .limit(maxExportedOffsets)
        .toList();
  }

  private Refreshed latest() {
    return Objects.requireNonNull(latest.get());
  }

  private GroupMetricsSnapshot groups() {
    return latest().groups;
  }

  private static Map<MetricLabels, Long> lagByTopic(GroupMetricsSnapshot groups) {
    Map<String, Map<String, Long>> byGroup = new HashMap<>();
    for (GroupLag lag : groups.lags()) {
      if (lag.isKnown()) {
        byGroup
            .computeIfAbsent(lag.group(), group -> new HashMap<>())
            .merge(lag.partition().topic(), lag.records(), Long::sum);
      }
    }
    Map<MetricLabels, Long> sums = new HashMap<>();
    byGroup.forEach((group, byTopic) ->
        byTopic.forEach((topic, lag) ->
            sums.put(MetricLabels.NONE.with("group", group).with("topic", topic), lag)));
    return sums;
  }

  private static MetricLabels labels(GroupLag lag) {
    return MetricLabels.of(
        "consumergroup", lag.group(),
        "topic", lag.partition().topic(),
        "partition", Integer.toString(lag.partition().partition()));
  }
}
