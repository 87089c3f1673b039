package io.castellan.server.copy.mirror;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.state.StateReader;
import io.castellan.server.copy.state.StateWriter;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies the progress of the source's consumers: their groups' offsets, and the deletion of what
 * Kafka Streams has consumed. Both pass a {@link PositionGate}. One thread at a time runs it,
 * beside the copier's.
 */
final class GroupFollower {
  private static final long POLL_MS = 20;

  /**
   * The progress at one time.
   *
   * @param topics those that were followed then
   * @param starts those of the repartition topics
   * @param failures what could not be read
   */
  private record Progress(
      Map<String, TopicSpec> topics,
      Map<PartitionId, Long> starts,
      GroupSnapshot groups,
      List<String> failures) {}

  private final MirrorLogs mirror;
  private final ClusterClient source;
  private final ClusterClient target;
  private final Supplier<Set<String>> promoted;
  private final boolean withAllConfigs;
  private final CopyReport report;
  private final GroupOffsetCopier offsets;
  private final PositionGate<Progress> gate;
  private final OverdueNotice overdue;

  /**
   * Takes clients of its own, because a broker answers a connection's requests in order.
   *
   * @param promoted asks the target which topics have been promoted
   */
  GroupFollower(
      MirrorLogs mirror,
      ClusterClient target,
      Supplier<Set<String>> promoted,
      boolean withAllConfigs,
      CopyReport report) {
    this.mirror = mirror;
    this.source = mirror.source();
    this.target = target;
    this.promoted = promoted;
    this.withAllConfigs = withAllConfigs;
    this.report = report;
    offsets = new GroupOffsetCopier(target, report);
    gate = new PositionGate<>(mirror, topic -> true);
    overdue = new OverdueNotice("Groups' offsets", report);
  }

  /**
   * Returns the failures, or null if the offsets are overdue.
   *
   * @param waitMs how long the records may take to catch up, before the next run looks again
   */
  @Nullable List<String> update(long waitMs) throws InterruptedException {
    List<String> failures = new ArrayList<>();
    pass(failures);
    gate.refresh();
    pass(failures);
    if (gate.isHolding()) {
      if (!overdue.check(gate)) {
        return failures;
      }
      // A new group must not start at the end, and a reset must not wait.
      Progress now = read();
      failures.addAll(now.failures);
      GroupSnapshot held = HeldGroups.of(now.groups, now.topics.keySet(), target);
      write(new Progress(now.topics, Map.of(), held, List.of()), failures);
      return failures.isEmpty() ? null : failures;
    }
    overdue.reset();
    gate.begin(this::read);
    long deadlineMs = Clock.SYSTEM.monotonicMs() + waitMs;
    for (pass(failures);
        gate.isHolding() && Clock.SYSTEM.monotonicMs() < deadlineMs;
        pass(failures)) {
      TimeUnit.MILLISECONDS.sleep(POLL_MS);
    }
    return failures;
  }

  private Progress read() {
    Map<String, TopicSpec> topics = mirror.followed().get();
    // Before the groups, so that no copied offset is below a start.
    Map<PartitionId, Long> starts = repartitionStarts(topics);
    StateReader reader = new StateReader(source, "source");
    Set<String> moved = promoted.get();
    GroupSnapshot groups = reader.groups(name -> topics.containsKey(name) || moved.contains(name));
    return new Progress(
        topics, starts, groups, reader.unread().stream().map(Difference::text).toList());
  }

  private void pass(List<String> failures) {
    PositionGate.Passed<Progress> passed = gate.poll();
    if (passed != null) {
      Progress progress = passed.positions();
      // The offsets in a topic that has been recreated mean nothing in the old one's copy.
      Map<String, TopicSpec> same = new HashMap<>(progress.topics);
      same.entrySet()
          .removeIf(each -> !each.getValue().origin().equals(passed.origins().get(each.getKey())));
      failures.addAll(progress.failures);
      write(new Progress(same, progress.starts, progress.groups, List.of()), failures);
    }
  }

  private void write(Progress progress, List<String> failures) {
    // The copier may not have noticed a promotion yet.
    Set<String> moved = promoted.get();
    Map<String, TopicSpec> followed = mirror.followed().get();
    Map<PartitionId, Long> ends = new HashMap<>(mirror.copier().ends());
    ends.keySet()
        .removeIf(id -> {
          TopicSpec then = progress.topics.get(id.topic());
          TopicSpec now = followed.get(id.topic());
          return then == null
              || now == null
              || !now.hasOrigin(then.origin())
              || moved.contains(id.topic());
        });
    offsets
        .write(progress.groups.commits(), ends, false)
        .forEach(each -> failures.add(each.getMessage()));
    // The config of a group that has moved belongs to the target.
    Set<String> gone = progress.groups.inTopics(moved::contains).offsets().keySet();
    GroupSnapshot groups =
        progress.groups.within(ends).withConfigsOf(group -> !gone.contains(group));
    new StateWriter(target, report, 0)
        .sharesAndConfigs(withAllConfigs ? groups : groups.withReadersConfigs());
    Map<PartitionId, Long> starts = new HashMap<>(progress.starts);
    starts.keySet().retainAll(ends.keySet());
    starts.replaceAll((id, start) -> Math.min(start, requireNonNull(ends.get(id))));
    if (!starts.isEmpty()) {
      trim(starts, failures);
    }
  }

  /** Streams turns retention off for these topics. One that has a retention is left to it. */
  private Map<PartitionId, Long> repartitionStarts(Map<String, TopicSpec> topics) {
    Map<String, TopicSpec> purged = new HashMap<>(topics);
    purged.keySet().removeIf(name -> !TopicChoice.isRepartition(name));
    purged
        .values()
        .removeIf(topic ->
            CopiedConfig.retentionMs(topic.config()) < Long.MAX_VALUE
                || !"delete".equals(topic.config().get("cleanup.policy")));
    ClusterLogs logs = new ClusterLogs(source, "source");
    PartitionFailures leftToCopier = (id, e) -> {};
    return logs.offsets(
        logs.locate(TopicSpec.partitionsOf(purged), leftToCopier),
        TopicCalls.EARLIEST,
        false,
        leftToCopier);
  }

  private void trim(Map<PartitionId, Long> starts, List<String> failures) {
    ClusterLogs logs = new ClusterLogs(target, "target");
    PartitionFailures onFailure = (id, e) -> failures.add(id + ": " + e.getMessage());
    Map<PartitionId, Long> present =
        logs.offsets(
            logs.locate(starts.keySet(), onFailure), TopicCalls.EARLIEST, false, onFailure);
    starts
        .entrySet()
        .removeIf(
            start -> start.getValue() <= present.getOrDefault(start.getKey(), Long.MAX_VALUE));
    logs.byLeader(starts.keySet())
        .forEach((broker, led) -> {
          Map<PartitionId, Long> own = new HashMap<>(starts);
          own.keySet().retainAll(Set.copyOf(led));
          target
              .send(broker, PartitionCalls.deleteRecords(own, ClusterClient.ADMIN_TIMEOUT_MS))
              .forEach((id, error) -> {
                if (error.failed()) {
                  report.notice(
                      error.describe(
                          "delete the consumed records of "
                              + id.topic()
                              + " in the target, which needs Delete on the topic"));
                }
              });
        });
  }
}
