package io.castellan.server.console.health;

import static io.castellan.server.ops.health.ClusterProblemKind.GROWING_LAG;
import static io.castellan.server.ops.health.ClusterProblemKind.HIGH_LAG;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.console.client.DescribePermissionChecker;
import io.castellan.server.console.history.ClusterMetricHistory;
import io.castellan.server.console.history.ClusterMetricSample;
import io.castellan.server.console.history.GrowingLag;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.health.ClusterHealthInspector;
import io.castellan.server.ops.health.SampledGroupLag;
import io.castellan.server.ops.health.SkippedHealthCheck;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads consumer group lag from the console's metric history, limited to the groups and topics that
 * the user may describe.
 */
public final class GroupLagLookup implements ClusterHealthInspector.LagSource {
  /**
   * The number of metric samples over which a group's lag must grow before it is reported. A
   * healthy group's lag rises and falls with its commits, so fewer samples would often show growth
   * by chance.
   */
  private static final int GROWTH_SAMPLES = 20;

  private static final long MAX_WINDOW_MS = Duration.ofMinutes(30).toMillis();

  private final ConsoleConfig config;
  private final ClusterMetricHistory history;

  public GroupLagLookup(ConsoleConfig config, ClusterMetricHistory history) {
    this.config = config;
    this.history = history;
  }

  @Override
  public @Nullable List<SampledGroupLag> fetch(
      KafkaClusterClient kafka, Metadata.Response metadata, List<SkippedHealthCheck> skipped) {
    ClusterMetricSample sample = history.latestSample();
    String unavailable = history.reasonUnavailable();
    if (sample == null) {
      String reason = Objects.requireNonNullElse(unavailable, "There is no current sample yet.");
      skipped.add(new SkippedHealthCheck("Lag", reason, HIGH_LAG, GROWING_LAG));
      return null;
    }
    Set<String> groups = sample.lags().keySet();
    if (Objects.requireNonNull(config.kafka()).restrictsAccess()) {
      try {
        groups = DescribePermissionChecker.describableGroups(kafka, groups);
      } catch (OperationException e) {
        skipped.add(new SkippedHealthCheck("Lag", e.getMessage(), HIGH_LAG, GROWING_LAG));
        return null;
      }
    }
    if (!sample.warnings().isEmpty()) {
      // Report only that the lag sample is incomplete. Its detailed warnings may name groups that
      // this user is not allowed to see.
      skipped.add(
          new SkippedHealthCheck(
              "The lag of some groups", "The last sample is incomplete.", HIGH_LAG, GROWING_LAG));
    }
    if (unavailable != null) {
      skipped.add(new SkippedHealthCheck("Growing lag", unavailable, GROWING_LAG));
    }
    return lags(sample, groups, metadata);
  }

  private List<SampledGroupLag> lags(
      ClusterMetricSample sample, Set<String> groups, Metadata.Response metadata) {
    Set<String> topics =
        metadata.topics().stream().map(t -> String.valueOf(t.name())).collect(Collectors.toSet());
    long windowMs = Math.min(GROWTH_SAMPLES * config.history().intervalMs(), MAX_WINDOW_MS);
    Map<String, Long> growth = new HashMap<>();
    for (GrowingLag growing : history.growingLags(Duration.ofMillis(windowMs))) {
      if (topics.contains(growing.topic())) {
        growth.merge(growing.group(), growing.toLag() - growing.fromLag(), Long::sum);
      }
    }
    List<SampledGroupLag> lags = new ArrayList<>();
    for (String group : new TreeSet<>(groups)) {
      long lag =
          sample.lags().getOrDefault(group, Map.of()).entrySet().stream()
              .filter(byTopic -> topics.contains(byTopic.getKey()))
              .mapToLong(Map.Entry::getValue)
              .sum();
      lags.add(
          new SampledGroupLag(
              group,
              lag,
              growth.getOrDefault(group, 0L),
              windowMs,
              config.alerts().lagThreshold(group),
              sample.idleMs(group)));
    }
    return lags;
  }
}
