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
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.TargetTopics;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.TopicMarks;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.TopicAcls;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.mirror.PositionTopics.Role;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a copier between two clusters, and now and then brings everything but the records up to
 * date. Groups, ACLs and schemas have threads of their own, so that they do not hold up the
 * records.
 */
final class Mirror {
  /**
   * How often the positions in topics are looked at, and how long groups' offsets wait in one run.
   */
  private static final long GATE_MS = 500;

  private final MirrorTool options;
  private final CopyReport report;
  private final Predicate<String> chosen;
  private final ClusterClient source;
  private final ClusterClient target;
  private final TargetTopics targetTopics;
  private final List<PeriodicUpdate> updates = new ArrayList<>();
  private final @Nullable PeriodicUpdate schemaUpdate;
  private final Copier copier;
  private final MirrorMetrics metrics;

  private final Set<String> promoted = ConcurrentHashMap.newKeySet();

  /** The topics that the last update refused. */
  private Set<String> refused = Set.of();

  /**
   * Those that were refused twice, and so not just by a broker that lags. Nothing waits for them.
   */
  private volatile Set<String> givenUp = Set.of();

  /** Replaced and never changed, because the groups' thread reads it. */
  private volatile Map<String, TopicSpec> followed = Map.of();

  /**
   * Whether a topic is refused that cannot be one which was promoted before this process started.
   */
  private boolean awaitsTopics;

  Mirror(MirrorTool options, CopyContext context) throws IOException {
    this.options = options;
    report = context.report();
    Predicate<String> named =
        options.topics.filter(
            name -> TopicChoice.isInternal(name) || name.equals(TopicChoice.SCHEMAS));
    long rate = options.rate.bytesPerSecond();
    source = options.clusters.source(context);
    target = options.clusters.target(context);
    String sourceId = MirrorClusters.idOf(source, "--from");
    // Clusters from one container image can share an id.
    if (Objects.equals(sourceId, MirrorClusters.idOf(target, "--to"))
        && sharesTopicsOrBrokers(source.allMetadata(), target.allMetadata())) {
      throw new ConfigException("--from and --to are the same cluster, " + sourceId);
    }
    if (options.topics.isSelective() || options.positions.isGiven()) {
      Set<String> all =
          source.allMetadata().topics().stream()
              .map(topic -> String.valueOf(topic.name()))
              .collect(Collectors.toSet());
      options.topics.warnings(all).forEach(report::notice);
      options.positions.warnings(all).forEach(report::notice);
    }
    ClusterClient fenced = options.clusters.fencedTarget(context);
    targetTopics = new TargetTopics(fenced, options.target, options.takesEmpty, report);
    MirrorSchemas schemas = options.clusters.schemas(source, target);
    boolean usesApi = (options.schemas || schemas.from().isGiven()) && schemas.usesApi();
    chosen = named.or(name -> options.schemas && !usesApi && name.equals(TopicChoice.SCHEMAS));
    var positions =
        new PositionTopics(
            new ClusterSource(source, name -> followed.get(name), rate, context.resources()),
            () -> followed,
            options.positions.matcher());
    copier =
        new Copier(
            positions,
            new ClusterSink(target, targetTopics::mark),
            new Copier.Policy(
                true,
                options.skipsGaps,
                rate,
                "Delete the target's topic to copy it again, or keep it with promote --force."),
            report);
    scheduleUpdates(fenced, positions, context.resources());
    if (usesApi) {
      context.call().terminal().notice("Target's registry: " + schemas.to().requireTarget(target));
    }
    schemaUpdate =
        usesApi
            ? schedule(
                () ->
                    schemas.copy(() -> isFollowing(promotedNow(target)), report).stream()
                        .map(Difference::text)
                        .toList(),
                thread("schemas"),
                0)
            : null;
    updates.forEach(context.resources()::add);
    metrics = new MirrorMetrics(copier, updates);
    if (options.metrics != null) {
      metrics.serve(options.metrics, context);
    }
  }

  private void scheduleUpdates(ClusterClient fenced, PositionTopics positions, Closer resources) {
    schedule(this::update, Runnable::run, intervalMs());
    ClusterClient from = resources.add(source.copy());
    ClusterClient to = resources.add(fenced.copy());
    var groups =
        new GroupFollower(
            logs(from), to, () -> promotedNow(to), options.topics.isEverything(), report);
    long gateMs = Math.min(GATE_MS, intervalMs());
    schedule(() -> groups.update(gateMs), thread("groups"), intervalMs());
    MirrorLogs logs = logs(resources.add(source.copy()));
    Executor gates = thread("positions");
    for (Role role : List.of(Role.CHANGELOG, Role.OFFSETS)) {
      updates.add(new PeriodicUpdate(positions.gate(role, logs, report), gates, 0, gateMs, report));
    }
    if (options.acls) {
      schedule(
          () -> {
            copyAcls(from, to);
            return List.of();
          },
          thread("acls"),
          intervalMs());
    }
  }

  private MirrorLogs logs(ClusterClient from) {
    return new MirrorLogs(
        from,
        copier,
        () -> followed,
        name -> chosen.test(name) && !promoted.contains(name) && !givenUp.contains(name));
  }

  /**
   * Returns the promoted topics, including those that the copier has yet to notice. Thread-safe.
   */
  private Set<String> promotedNow(ClusterClient to) {
    Set<String> names = new HashSet<>(followed.keySet());
    names.removeAll(TopicMarks.marked(to, names));
    names.addAll(promoted);
    return names;
  }

  /** Returns false if these are all followed topics. Thread-safe. */
  private boolean isFollowing(Set<String> moved) {
    return moved.isEmpty() || !moved.containsAll(followed.keySet());
  }

  private PeriodicUpdate schedule(PeriodicUpdate.Task task, Executor executor, long delayMs) {
    var update = new PeriodicUpdate(task, executor, delayMs, intervalMs(), report);
    updates.add(update);
    return update;
  }

  private static Executor thread(String name) {
    return BlockingTaskThreadPools.pool("mirror-" + name, 1);
  }

  private long intervalMs() {
    return Math.round(1000 * options.intervalSeconds);
  }

  private static boolean sharesTopicsOrBrokers(Metadata.Response one, Metadata.Response other) {
    Set<Uuid> ids = one.topics().stream().map(topic -> topic.topicId()).collect(Collectors.toSet());
    return !Collections.disjoint(one.brokers(), other.brokers())
        || other.topics().stream().anyMatch(topic -> ids.contains(topic.topicId()));
  }

  /** Returns true when the last topic has been promoted, or false at once if all are refused. */
  boolean follow() throws IOException, InterruptedException {
    if (options.acls) {
      copyAcls(source, target);
    }
    updateTopics();
    if (options.schemas
        && schemaUpdate == null
        && source.metadata(List.of(TopicChoice.SCHEMAS)).topics().stream()
            .allMatch(topic -> topic.partitions().isEmpty())) {
      report.line(
          "The source has no topic _schemas. If its registry is elsewhere, add --from-schema-registry.");
    }
    if (followed.isEmpty() && metrics.refusedTopics > 0) {
      return false;
    }
    if (followed.isEmpty()) {
      report.line("The source has no such topic that this user may describe. Waiting for one.");
    }

    while (!followed.isEmpty() || promoted.isEmpty() || awaitsTopics) {
      copier.step();
      for (PeriodicUpdate update : updates) {
        update.poll();
      }
    }
    if (schemaUpdate != null) {
      schemaUpdate.finish(); // It would leave subjects in the mode IMPORT.
    }
    report.line("All mirrored topics have been promoted.");
    return true;
  }

  private List<String> update() throws InterruptedException {
    updateTopics();
    ends(source).forEach(copier::onSourceEnd);
    ends(target).forEach(copier::onSinkEnd);
    return List.of();
  }

  private Map<PartitionId, Long> ends(ClusterClient cluster) {
    ClusterLogs logs = new ClusterLogs(cluster, "cluster");
    PartitionFailures leftToCopier = (id, e) -> {};
    return logs.ends(logs.locate(TopicSpec.partitionsOf(followed), leftToCopier), leftToCopier);
  }

  private void copyAcls(ClusterClient from, ClusterClient to) {
    var acls = AclCopier.read(from, chosen, "source");
    // An ACL that the operator deletes after a promotion must not return.
    Set<String> moved = promotedNow(to);
    if (isFollowing(moved)) {
      AclCopier.add(to, TopicAcls.withoutOtherTopics(acls, name -> !moved.contains(name)), report);
    }
  }

  /** A forced promotion must be noticed although the source is down. */
  private ClusterTopics describeSource() {
    try {
      return ClusterTopics.describe(source, chosen.and(name -> !promoted.contains(name)));
    } catch (ClusterException e) {
      targetTopics.check(followed);
      followed.keySet().stream().filter(targetTopics::isPromoted).forEach(promoted::add);
      Map<String, TopicSpec> rest = new TreeMap<>(followed);
      rest.keySet().removeAll(promoted);
      assign(rest);
      throw e;
    }
  }

  private void updateTopics() throws InterruptedException {
    ClusterTopics found = describeSource();
    Map<String, TopicSpec> wanted = found.topics();
    Stream.concat(followed.keySet().stream(), options.topics.named().stream())
        .filter(name ->
            !wanted.containsKey(name)
                && !found.failures().containsKey(name)
                && !promoted.contains(name))
        .forEach(name ->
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
    givenUp = refusals.keySet().stream().filter(refused::contains).collect(Collectors.toSet());
    refused = refusals.keySet();
    found.unknownConfigs().forEach(each -> report.notice(each.text()));
    metrics.refusedTopics = refusals.size();
    awaitsTopics = !refusals.keySet().stream().allMatch(targetTopics::isOrdinary);
    if (!followed.keySet().equals(wanted.keySet())) {
      report.line("Following " + count(wanted.size(), "topic") + ".");
    }
    assign(wanted);
  }

  private void assign(Map<String, TopicSpec> topics) {
    // A cursor must not speak for a later topic of the same name.
    Map<String, TopicSpec> same = new TreeMap<>(followed);
    same.entrySet()
        .removeIf(each ->
            !each.getValue()
                .hasOrigin(topics.getOrDefault(each.getKey(), each.getValue()).origin()));
    if (same.size() < followed.size()) {
      copier.assign(TopicSpec.partitionsOf(same));
    }
    followed = topics;
    copier.assign(TopicSpec.partitionsOf(followed));
  }
}
