package io.castellan.server.copy.mirror;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.TopicMarks;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.state.StateReader;
import io.castellan.server.copy.state.StateWriter;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Copies the progress of the source's consumers: their groups' offsets, and the deletion of what
 * Kafka Streams has consumed. One thread at a time runs it, beside the copier's.
 */
final class GroupFollower {
  private final ClusterClient source;
  private final ClusterClient target;
  private final Copier copier;
  private final CopyReport report;
  private final GroupOffsetCopier offsets;

  /** Takes clients of its own, because a broker answers a connection's requests in order. */
  GroupFollower(ClusterClient source, ClusterClient target, Copier copier, CopyReport report) {
    this.source = source;
    this.target = target;
    this.copier = copier;
    this.report = report;
    offsets = new GroupOffsetCopier(target, report);
  }

  /** Returns the failures. */
  List<String> update(Map<String, TopicSpec> topics, boolean withAllConfigs) {
    // Before the groups, so that no copied offset is below a start.
    Map<PartitionId, Long> starts = repartitionStarts(topics);
    StateReader reader = new StateReader(source, "source");
    GroupSnapshot groups = reader.groups(topics::containsKey);
    Map<PartitionId, Long> ends = new HashMap<>(copier.ends());
    // The copier may not have noticed a promotion yet.
    Set<String> marked = TopicMarks.marked(target, topics.keySet());
    ends.keySet().removeIf(id -> !marked.contains(id.topic()));
    List<String> failures = new ArrayList<>();
    reader.unread().forEach(each -> failures.add(each.text()));
    offsets.write(groups.commits(), ends, false).forEach(each -> failures.add(each.getMessage()));
    new StateWriter(target, report, 0)
        .sharesAndConfigs((withAllConfigs ? groups : groups.withReadersConfigs()).within(ends));
    starts.keySet().retainAll(ends.keySet());
    starts.replaceAll((id, start) -> Math.min(start, requireNonNull(ends.get(id))));
    if (!starts.isEmpty()) {
      trim(starts, failures);
    }
    return failures;
  }

  /** Streams turns retention off for these topics. One that has a retention is left to it. */
  private Map<PartitionId, Long> repartitionStarts(Map<String, TopicSpec> topics) {
    Map<String, TopicSpec> purged = new HashMap<>(topics);
    purged.keySet().removeIf(name -> !TopicChoice.isRepartition(name));
    purged
        .values()
        .removeIf(
            topic ->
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
        .forEach(
            (broker, led) -> {
              Map<PartitionId, Long> own = new HashMap<>(starts);
              own.keySet().retainAll(Set.copyOf(led));
              target
                  .send(broker, PartitionCalls.deleteRecords(own, ClusterClient.ADMIN_TIMEOUT_MS))
                  .forEach(
                      (id, error) -> {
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
