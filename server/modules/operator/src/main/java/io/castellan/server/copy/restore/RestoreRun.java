package io.castellan.server.copy.restore;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.Acceptance;
import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.ClusterSink;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyCursor;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.TargetTopics;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.TopicMarks;
import io.castellan.server.copy.backup.DefinitionsApi;
import io.castellan.server.copy.backup.ZnodeCopier;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.ClusterState;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.state.Inventory;
import io.castellan.server.copy.state.InventoryComparison;
import io.castellan.server.copy.state.StateReader;
import io.castellan.server.copy.state.StateWriter;
import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Carries out a plan. Each step looks at the target first, so a run can be killed and repeated.
 *
 * <p>Invariant: a topic loses its mark only when its records, config and groups have been read back
 * without a difference that is not accepted. So no later run needs to write to it or move a group.
 */
final class RestoreRun {
  /** How long a broker may take to show a change. */
  private static final long PROPAGATION_MS = 3_000;

  private final RestoreTool options;
  private final BackupStore store;
  private final RestorePlan plan;
  private final Acceptance acceptance;
  private final CopyContext context;
  private final CopyReport report;
  private final ClusterClient client;
  private final TargetTopics targetTopics;
  private final Map<String, String> segments;
  private final StateWriter writer;
  private final List<Difference> differences = new ArrayList<>();

  /** The topics that no earlier run has finished. */
  private final Map<String, TopicSpec> due;

  /** Those that keep their marks. No option accepts a copy that has merely stalled. */
  private final Set<String> closed = new TreeSet<>();

  private @Nullable AmqpRestore amqp;

  RestoreRun(RestoreTool options, BackupStore store, RestorePlan plan, CopyContext context)
      throws IOException {
    this.options = options;
    this.store = store;
    this.plan = plan;
    this.context = context;
    acceptance = options.acceptance;
    report = context.report();
    client = options.servers.kafka("Target", context);
    targetTopics = new TargetTopics(client, options.target, true, report);
    segments = targetTopics.segmentDefaults();
    writer = new StateWriter(client, report, options.servers.patienceMs());
    due = new TreeMap<>(plan.topics);
  }

  boolean run() throws IOException, InterruptedException {
    List<Difference> doubts = new ArrayList<>(plan.doubts);
    doubts.addAll(checkTopics());
    doubts.addAll(plan.expiring(due, segments));
    doubts.addAll(checkAmqp());
    AclRestore acls = new AclRestore(store, plan, client);
    doubts.addAll(acls.doubts);
    if (options.isDryRun) {
      return preview(doubts, acls);
    }
    if (acceptance.unaccepted(doubts).isEmpty()) {
      writer.acls(acls.protective);
      doubts.addAll(compare(ClusterState.of(acls.protective)));
    }
    if (!acceptance.settle(doubts, report)) {
      report.line(
          "Nothing was restored."
              + (doubts.stream().anyMatch(each -> each.is(Kind.TOPIC))
                  ? " --as gives a topic another name."
                  : ""));
      return false;
    }

    long copiedBytes = copyRecords();
    restoreGroups();
    restoreSchemas(); // Before a producer can take their ids.

    TopicMarks.release(client, sound(due).keySet());
    report.line(
        "Restored %s, %s, with the offsets of %s."
            .formatted(
                count(sound(plan.topics).size(), "topic"),
                bytes(copiedBytes),
                count(
                    plan.groups().inTopics(name -> !closed.contains(name)).offsets().size(),
                    "group")));
    writer.acls(acls.all);
    writer.quotas(plan.quotas());
    writer.users(plan.users());
    differences.addAll(
        compare(new ClusterState(GroupSnapshot.NONE, acls.all, plan.quotas(), plan.users())));
    restoreOtherServers();
    return conclude();
  }

  private List<Difference> checkTopics() throws IOException {
    Map<String, String> refusals = new TreeMap<>(targetTopics.check(plan.topics));
    List<Difference> found = new ArrayList<>();
    Set<String> finished = finishedEarlier(refusals.keySet());
    refusals.forEach((name, refusal) -> {
      due.remove(name);
      if (finished.contains(name)) {
        report.line("Topic " + name + " has been restored already.");
      } else {
        found.add(Kind.TOPIC.of(name, refusal));
        plan.leaveOut(name);
      }
    });
    return found;
  }

  /** Recognizes such topics by their last records. Clients may have continued the latest state. */
  private Set<String> finishedEarlier(Set<String> refused) throws IOException {
    Map<String, TopicSpec> candidates = new TreeMap<>();
    ClusterTopics.describe(client, refused::contains)
        .topics()
        .forEach((name, topic) -> {
          TopicSpec wanted = requireNonNull(plan.topics.get(name));
          if (topic.copyOf() == null
              && !wanted.hasOrigin(TopicSpec.RESTORE_MARK + topic.origin())) {
            candidates.put(name, wanted);
          }
        });
    PartitionFailures unknown = (id, e) -> candidates.remove(id.topic());
    ClusterLogs logs = new ClusterLogs(client, "target");
    Map<PartitionId, Long> ends = plan.ends(candidates);
    Set<String> unproven = new HashSet<>();
    logs.ranges(ends.keySet(), unknown)
        .forEach((id, log) -> {
          long end = requireNonNull(ends.get(id));
          if (log.to() > end && plan.point.isLatest()) {
            unproven.add(id.topic());
          } else if (log.to() != end) {
            candidates.remove(id.topic());
          }
        });
    ends.entrySet()
        .removeIf(end -> end.getValue() == 0 || !candidates.containsKey(end.getKey().topic()));
    Map<PartitionId, SourceLog> stored = plan.reader.open(ends, unknown);
    logs.fingerprints(ends, unknown)
        .forEach((id, fingerprint) -> {
          SourceLog log = requireNonNull(stored.get(id));
          CopyTail tail = new CopyTail(log.end(), fingerprint, false);
          if (tail.conflict(log) != null) {
            candidates.remove(id.topic());
          } else if (tail.isComparable(log)) {
            unproven.remove(id.topic());
          }
        });
    candidates.keySet().removeAll(unproven);
    return candidates.keySet();
  }

  private List<Difference> checkAmqp() throws IOException {
    DefinitionsApi api = options.servers.amqp();
    try {
      amqp = api == null ? null : new AmqpRestore(api, store, plan, report);
    } catch (BackupDamageException e) {
      differences.add(Kind.AMQP.of(e.getMessage() + "."));
    }
    return amqp == null ? List.of() : amqp.check(due::containsKey);
  }

  private boolean preview(List<Difference> doubts, AclRestore acls) {
    if (amqp != null) {
      amqp.print();
    }
    restoreSchemas();
    differences.addAll(doubts);
    differences.addAll(plan.losses());
    var listed = plan.users().stream().filter(login -> login.credential() == null).toList();
    differences.addAll(compare(new ClusterState(GroupSnapshot.NONE, List.of(), List.of(), listed)));
    boolean accepted = acceptance.settle(differences, report);
    report.line(
        "Would restore %s, %s, %s, %s and %s. Nothing was changed."
            .formatted(
                count(due.size(), "topic"),
                count(plan.groups().offsets().size(), "group"),
                count(acls.all.size(), "ACL"),
                count(plan.quotas().size(), "quota"),
                count((long) plan.users().size() - listed.size(), "SCRAM credential")));
    return accepted;
  }

  /** Returns the bytes that it has copied. */
  private long copyRecords() throws IOException, InterruptedException {
    var policy =
        new Copier.Policy(
            false,
            false,
            options.rate.bytesPerSecond(),
            "It holds a part of another restore. Delete the topic.");
    plan.reader.skipLosses(acceptance::accepts);
    Copier copier =
        new Copier(plan.reader, new ClusterSink(client, targetTopics::mark), policy, report);
    Map<String, TopicSpec> streams = new TreeMap<>(due);
    streams.keySet().retainAll(amqp == null ? Set.of() : Set.copyOf(amqp.streamTopics));
    Map<String, TopicSpec> others = new TreeMap<>(due);
    others.keySet().removeAll(streams.keySet());
    fill(others, copier);
    if (amqp != null && !streams.isEmpty()) {
      amqp.createStreams();
      CopyContext.retry(
          options.servers.patienceMs(), () -> List.copyOf(targetTopics.check(streams).values()));
      fill(streams, copier);
    }
    differences.addAll(plan.losses());
    acceptance
        .unaccepted(plan.losses())
        .forEach(loss -> close(requireNonNull(plan.names.get(loss.subject()))));
    List<Difference> found =
        CopyContext.retryUntil(
            PROPAGATION_MS, this::compareTopics, each -> acceptance.unaccepted(each).isEmpty());
    differences.addAll(found);
    acceptance.unaccepted(found).forEach(each -> close(each.subject()));
    return copier.copiedBytes();
  }

  private void fill(Map<String, TopicSpec> topics, Copier copier)
      throws IOException, InterruptedException {
    targetTopics
        .apply(topics)
        .forEach((name, refusal) -> {
          if (topics.containsKey(name)) {
            report.notice(refusal);
            close(name);
          }
        });
    copier.assign(TopicSpec.partitionsOf(sound(topics)));
    for (CopyCursor cursor : copier.finish(options.servers.patienceMs())) {
      report.notice(cursor.toString());
      close(cursor.id.topic());
    }
  }

  private void close(String topic) {
    if (due.containsKey(topic)) {
      closed.add(topic);
    }
  }

  private Map<String, TopicSpec> sound(Map<String, TopicSpec> topics) {
    Map<String, TopicSpec> sound = new TreeMap<>(topics);
    sound.keySet().removeAll(closed);
    return sound;
  }

  private List<Difference> compareTopics() {
    Map<String, TopicSpec> wanted = sound(plan.topics);
    // Records may have expired during the copy.
    List<Difference> found = new ArrayList<>(plan.expiring(wanted, segments));
    Set<String> expiring = found.stream().map(Difference::subject).collect(Collectors.toSet());
    Map<String, TopicSpec> topics = ClusterTopics.describe(client, wanted::containsKey).topics();
    wanted.replaceAll((name, topic) ->
        CopiedConfig.expected(
            name,
            topic,
            options.target.overrides,
            topics.getOrDefault(name, topic).replicas(),
            found::add));
    Map<PartitionId, OffsetRange> ranges = plan.ranges(wanted);
    Map<PartitionId, OffsetRange> logs =
        new ClusterLogs(client, "target")
            .ranges(
                ranges.keySet(),
                (id, e) -> found.add(Kind.RECORDS.of(id.topic(), id + ": " + e.getMessage())));
    ranges.keySet().retainAll(logs.keySet());
    ranges.replaceAll((id, range) -> {
      OffsetRange log = requireNonNull(logs.get(id));
      boolean isInUse = !due.containsKey(id.topic());
      boolean mayShrink =
          expiring.contains(id.topic()) || (isInUse && TopicChoice.isRepartition(id.topic()));
      return new OffsetRange(
          mayShrink ? log.from() : range.from(), isInUse ? log.to() : range.to());
    });
    found.addAll(
        InventoryComparison.compare(
            new Inventory(wanted, ranges, ClusterState.NONE),
            new Inventory(topics, logs, ClusterState.NONE),
            "target"));
    return found;
  }

  /** A group that has a config in the target keeps it. */
  private void restoreGroups() throws InterruptedException {
    Set<String> configured = new StateReader(client, "target").groupConfigs().keySet();
    GroupSnapshot all = plan.groups().inTopics(name -> !closed.contains(name));
    GroupSnapshot added = all.withConfigsOf(group -> !configured.contains(group));
    writer.groups(added.inTopics(due::containsKey), plan.ends(sound(due)));
    List<Difference> found = compare(ClusterState.of(plan.isWhole ? all : added));
    differences.addAll(found);
    Map<String, List<Commit>> offsets = all.offsets();
    for (Difference each : acceptance.unaccepted(found)) {
      offsets.getOrDefault(each.subject(), List.of()).forEach(commit -> close(commit.topic()));
    }
  }

  /** Reads only what is asked for, so that nothing else needs a permission. */
  private List<Difference> compare(ClusterState asked) {
    StateReader reader = new StateReader(client, "target");
    var there =
        new ClusterState(
            asked.groups().equals(GroupSnapshot.NONE)
                ? GroupSnapshot.NONE
                : reader
                    .groups(Set.copyOf(plan.topics.keySet())::contains)
                    .withoutProgress(
                        asked.groups(), (group, commit) -> !due.containsKey(commit.topic())),
            asked.acls().isEmpty() ? List.of() : reader.acls(),
            asked.quotas().isEmpty() ? List.of() : reader.quotas(),
            asked.users().isEmpty() ? List.of() : reader.users());
    List<Difference> found = InventoryComparison.compare(asked, there, "target");
    if (!found.isEmpty()) {
      reader.unread().forEach(cause -> report.notice(cause.text()));
    }
    return found;
  }

  private void restoreSchemas() {
    differences.addAll(
        new SchemaRestore(store, plan, options.servers.registry(), client, report)
            .run(options.isDryRun));
  }

  private void restoreOtherServers() {
    try {
      differences.addAll(amqp == null ? List.of() : amqp.finish(closed));
    } catch (IOException e) {
      differences.add(Kind.AMQP.of(String.valueOf(e.getMessage())));
    }
    ZnodeCopier tree = options.servers.zooKeeper(context);
    try {
      differences.addAll(
          tree == null ? List.of() : tree.restore(store, plan.point.state().extras().znodes()));
    } catch (IOException | ClusterException e) {
      differences.add(Kind.ZNODES.of(String.valueOf(e.getMessage())));
    }
  }

  private boolean conclude() {
    List<Difference> open = acceptance.unaccepted(differences);
    if (!open.isEmpty() && !store.archived().isEmpty()) {
      // Accepting them would give up what is only archived.
      Acceptance.lines(open).forEach(report::line);
      report.line(store.archiveAdvice());
    } else if (acceptance.settle(differences, report) && closed.isEmpty()) {
      return true;
    }
    report.line(
        "The restore is incomplete"
            + (closed.isEmpty()
                ? ""
                : ", and these topics refuse producers: " + String.join(", ", closed))
            + ". Repeat the command to resume.");
    return false;
  }
}
