package io.castellan.server.copy.mirror;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.AclCopier;
import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.ClusterSink;
import io.castellan.server.copy.ClusterSource;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.TargetTopics;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a copier between two clusters, and now and then brings everything but the records up to
 * date.
 */
final class Mirror {
  /**
   * Records are not copied during an update, so the pause after one is at least this many times as
   * long.
   */
  private static final int REST_FACTOR = 4;

  private static final long MAX_REST_MS = 30_000;

  private final MirrorTool options;
  private final CopyReport report;
  private final Predicate<String> chosen;
  private final ClusterClient source;
  private final ClusterClient target;
  private final TargetTopics targetTopics;
  private final GroupOffsetCopier groups;
  private final Copier copier;
  private final MirrorMetrics metrics;
  private final Map<String, TopicSpec> followed = new TreeMap<>();
  private final Set<String> promoted = new HashSet<>();

  /**
   * Whether a topic is refused that cannot be one which was promoted before this process started.
   */
  private boolean awaitsTopics;

  Mirror(MirrorTool options, CopyContext context) throws IOException {
    this.options = options;
    report = context.report();
    chosen =
        options
            .topics
            .filter(name -> TopicChoice.isInternal(name) || name.equals(TopicChoice.SCHEMAS))
            .or(name -> options.schemas && name.equals(TopicChoice.SCHEMAS));
    long rate = options.rate.bytesPerSecond();
    source = options.clusters.source(context);
    target = options.clusters.target(context);
    String sourceId = MirrorClusters.idOf(source, "--from");
    // Clusters from one container image can share an id.
    if (Objects.equals(sourceId, MirrorClusters.idOf(target, "--to"))
        && sharesTopicsOrBrokers(source.allMetadata(), target.allMetadata())) {
      throw new ConfigException("--from and --to are the same cluster, " + sourceId);
    }
    targetTopics = new TargetTopics(target, options.target, options.takesEmpty, report);
    groups = new GroupOffsetCopier(target, report);
    copier =
        new Copier(
            new ClusterSource(source, followed::get, rate, context.resources()),
            new ClusterSink(target, targetTopics::mark),
            new Copier.Policy(
                true,
                options.skipsGaps,
                rate,
                "Delete the target's topic to copy it again, or keep it with promote --force."),
            report);
    metrics = new MirrorMetrics(copier);
    if (options.metrics != null) {
      metrics.serve(options.metrics, context);
    }
  }

  private static boolean sharesTopicsOrBrokers(Metadata.Response one, Metadata.Response other) {
    Set<Uuid> ids = one.topics().stream().map(topic -> topic.topicId()).collect(Collectors.toSet());
    return !Collections.disjoint(one.brokers(), other.brokers())
        || other.topics().stream().anyMatch(topic -> ids.contains(topic.topicId()));
  }

  /** Returns true when the last topic has been promoted, or false at once if all are refused. */
  boolean follow() throws IOException, InterruptedException {
    copyAcls();
    updateTopics();
    if (followed.isEmpty() && metrics.refusedTopics > 0) {
      return false;
    }
    if (followed.isEmpty()) {
      report.line("The source has no such topic that this user may describe. Waiting for one.");
    }
    long intervalMs = Math.round(1000 * options.intervalSeconds);
    long updateAtMs = Clock.SYSTEM.monotonicMs() + intervalMs;
    while (!followed.isEmpty() || promoted.isEmpty() || awaitsTopics) {
      copier.step();
      long startMs = Clock.SYSTEM.monotonicMs();
      if (startMs >= updateAtMs) {
        update();
        long endMs = Clock.SYSTEM.monotonicMs();
        updateAtMs =
            endMs + Math.max(intervalMs, Math.min(MAX_REST_MS, REST_FACTOR * (endMs - startMs)));
      }
    }
    report.line("All mirrored topics have been promoted.");
    return true;
  }

  private void update() throws InterruptedException {
    List<String> failures = new ArrayList<>();
    try {
      updateTopics();
      ends(source).forEach(copier::onSourceEnd);
      ends(target).forEach(copier::onSinkEnd);
      var offsets =
          GroupOffsetCopier.read(source, Set.copyOf(followed.keySet())::contains, failures::add);
      failures.addAll(groups.write(offsets, copier.ends(), false));
      copyAcls();
    } catch (ClusterException e) {
      failures.add(e.getMessage());
    }
    failures.stream().limit(1).forEach(failure -> report.notice(failure + " Retrying."));
    if (failures.isEmpty()) {
      metrics.updatedAtMs = Clock.SYSTEM.wallClockMs();
    }
  }

  private Map<PartitionId, Long> ends(ClusterClient cluster) {
    ClusterLogs logs = new ClusterLogs(cluster, "cluster");
    PartitionFailures leftToCopier = (id, e) -> {};
    return logs.ends(logs.locate(TopicSpec.partitionsOf(followed), leftToCopier), leftToCopier);
  }

  private void copyAcls() {
    if (options.acls) {
      AclCopier.add(target, AclCopier.read(source, chosen, "source"), report);
    }
  }

  /** A forced promotion must be noticed although the source is down. */
  private ClusterTopics describeSource() {
    try {
      return ClusterTopics.describe(source, chosen.and(name -> !promoted.contains(name)));
    } catch (ClusterException e) {
      targetTopics.check(followed);
      followed.keySet().stream().filter(targetTopics::isPromoted).forEach(promoted::add);
      followed.keySet().removeAll(promoted);
      copier.assign(TopicSpec.partitionsOf(followed));
      throw e;
    }
  }

  private void updateTopics() throws InterruptedException {
    ClusterTopics found = describeSource();
    Map<String, TopicSpec> wanted = found.topics();
    Stream.concat(followed.keySet().stream(), options.topics.named().stream())
        .filter(
            name ->
                !wanted.containsKey(name)
                    && !found.failures().containsKey(name)
                    && !promoted.contains(name))
        .forEach(
            name ->
                report.notice(
                    "The source has no topic "
                        + name
                        + " that this user may describe."
                        + (followed.containsKey(name) ? " Its copy stays." : "")));
    targetTopics.check(wanted);
    List<String> released = wanted.keySet().stream().filter(targetTopics::isPromoted).toList();
    Map<String, String> refusals = new TreeMap<>(targetTopics.apply(wanted));
    wanted.keySet().removeAll(refusals.keySet());
    released.forEach(refusals::remove);
    promoted.addAll(released);
    refusals.putAll(found.failures());
    refusals.values().forEach(report::notice);
    metrics.refusedTopics = refusals.size();
    awaitsTopics = !refusals.keySet().stream().allMatch(targetTopics::isOrdinary);
    if (!followed.keySet().equals(wanted.keySet())) {
      report.line("Following " + count(wanted.size(), "topic") + ".");
    }
    followed.clear();
    followed.putAll(wanted);

    copier.assign(TopicSpec.partitionsOf(followed));
  }
}
