package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.backup.CutTaker.Stage;
import io.castellan.server.copy.backup.PartitionBackup.Need;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.Inventory;
import io.castellan.server.copy.state.InventoryComparison;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Takes one backup of a source's records, and compares the result with what was asked for.
 *
 * <p>It takes a {@linkplain CutTaker cut}, and copies up to it. If the source has deleted or
 * compacted records of that cut first, it takes a later cut, for which only the rest is left to
 * copy.
 */
final class BackupRun {
  /** How many cuts deletions and new topics may spoil. Compaction has limits of its own. */
  private static final int MAX_SPOILED_CUTS = 6;

  /**
   * What the operator has asked for.
   *
   * @param hasPositions whether applications keep their progress in a topic
   * @param isFull whether every partition gets a new base
   */
  record Request(
      Predicate<String> chosen,
      Predicate<String> hasPositions,
      List<String> forgotten,
      Predicate<Difference> accepts,
      boolean isFull,
      long bytesPerSecond,
      long patienceMs,
      long transactionWaitMs) {}

  private final BackupWriter writer;
  private final Request request;
  private final Clock clock;
  private final CopyReport report;
  private final long beganAtMs;
  private final Map<PartitionId, PartitionBackup> partitions = new HashMap<>();
  private final BackupTopics topics;
  private final CutTaker cuts;
  private final BackupPasses passes;
  private final List<Difference> differences = new ArrayList<>();

  BackupRun(
      BackupWriter writer, BackupSource source, Request request, Clock clock, CopyReport report) {
    this.writer = writer;
    this.request = request;
    this.clock = clock;
    this.report = report;
    beganAtMs = clock.monotonicMs();
    topics = new BackupTopics(writer, source, request, report);
    var shared = new RunPartitions();
    passes = new BackupPasses(source, shared, writer, request, differences::add, report);
    cuts = new CutTaker(source, shared, passes, request, clock, report);
  }

  /** Takes the chosen topics. */
  void begin(ClusterTopics found) throws IOException, InterruptedException {
    topics.begin(found);
    writer.resume();
    plan(TopicSpec.partitionsOf(writer.readTopics()));
  }

  /** Copies those topics, and any that turn up before its cut is complete. */
  void copy() throws IOException, InterruptedException {
    int spoiled = 0;
    for (boolean isDone = false; !isDone; ) {
      // A restore for any later time can then take these groups.
      cuts.take(() -> writer.onCut(clock.monotonicMs() - beganAtMs));
      List<Difference> flaws = addNewTopics();
      // What the source may soon compact comes first.
      passes.copy(select(topic -> stageOf(topic) != Stage.RECORDS));
      boolean isLast = spoiled + 1 >= MAX_SPOILED_CUTS;
      if (isSettled(topic -> stageOf(topic) != Stage.RECORDS)
          && (isLast || (flaws.isEmpty() && overtaken().isEmpty()))) {
        passes.copy(List.copyOf(partitions.keySet()));
      }
      flaws.addAll(overtaken());
      spoiled += flaws.isEmpty() ? 0 : 1;
      isDone = isSettled(topic -> true) && (isLast || flaws.isEmpty());
      differences.addAll(isDone ? flaws : List.of());
    }
    differences.addAll(cuts.differences());
    select(topic -> true)
        .forEach(
            id -> Optional.ofNullable(partition(id).inexactness()).ifPresent(differences::add));
  }

  private Stage stageOf(String topic) {
    if (topic.equals(TopicChoice.SCHEMAS)) {
      return Stage.SCHEMAS;
    } else if (request.hasPositions.test(topic)) {
      return Stage.POSITIONS;
    }
    return writer.spec(topic).compacts() ? Stage.STATE : Stage.RECORDS;
  }

  private List<PartitionId> select(Predicate<String> names) {
    return partitions.keySet().stream().filter(id -> names.test(id.topic())).sorted().toList();
  }

  private PartitionBackup partition(PartitionId id) {
    return requireNonNull(partitions.get(id));
  }

  private boolean isSettled(Predicate<String> names) {
    return partitions.entrySet().stream()
        .allMatch(
            each -> each.getValue().need() == Need.NOTHING || !names.test(each.getKey().topic()));
  }

  /** Reads what the store has of these partitions. */
  private void plan(List<PartitionId> ids) throws IOException {
    ExtentScan stored = writer.scan(ids);
    for (PartitionId id : ids) {
      StoredTopic topic = requireNonNull(writer.topics().get(id.topic()));
      ExtentScan.Found found = topic.logs().containsKey(id.partition()) ? stored.found(id) : null;
      partitions.put(
          id, new PartitionBackup(id, topic.spec(), found, request.isFull, writer, clock));
    }
    Set<String> reported = new HashSet<>();
    for (ExtentScan.Loss loss : stored.losses()) {
      if (reported.add(loss.id().topic())) {
        report.notice(
            "In the earlier backup, "
                + loss.difference().text()
                + " What the source still has is copied again.");
      }
    }
  }

  /**
   * Adds the topics and partitions that were created before the cut was complete, since its
   * positions may cover their records. Returns why the cut must be taken again.
   */
  private List<Difference> addNewTopics() throws IOException, InterruptedException {
    BackupTopics.Changes changes = topics.update();
    partitions.keySet().removeIf(id -> !writer.isReading(id.topic()));
    List<Difference> flaws = new ArrayList<>();
    if (!changes.added().isEmpty()) {
      plan(changes.added());
      cuts.extend(changes.added());
    }
    changes.added().stream()
        .filter(id -> changes.recreated().contains(id.topic()) || hasLatePosition(id))
        .map(PartitionId::topic)
        .distinct()
        .forEach(name ->
            flaws.add(
                Kind.CUT.of(
                    name,
                    "Topic %s was created or extended while the backup fixed its ends, so a restored application may skip records. Repeat the command."
                        .formatted(name))));
    return flaws;
  }

  /** Takes a partition that was added after the others' ends. A raised start is a position. */
  private boolean hasLatePosition(PartitionId id) {
    return stageOf(id.topic()) != Stage.RECORDS
        || (partitions.containsKey(id) && partition(id).wanted().from() > 0);
  }

  /** An application deletes what it has processed, and the results may be later than the cut. */
  private List<Difference> overtaken() {
    return partitions.entrySet().stream()
        .filter(each -> each.getValue().wasOvertaken())
        .map(each -> each.getKey().topic())
        .distinct()
        .sorted()
        .map(name ->
            (TopicChoice.isRepartition(name) ? Kind.CUT : Kind.GAP)
                .of(
                    name,
                    "Records of topic %s were deleted faster than the backup read them, so a restored application may skip them. Raise --throttle, or delete them less often."
                        .formatted(name)))
        .toList();
  }

  /** Returns the topics that the backup keeps, and that the cluster no longer has. */
  Set<String> deletedTopics() {
    return topics.deleted();
  }

  /** Writes the manifest, with the given differences and those that the comparison finds. */
  BackupManifest finish(BackupExtras extras, List<Difference> others) throws IOException {
    differences.addAll(topics.differences());
    differences.addAll(others);
    ExtentScan stored = writer.scan();
    stored.losses().forEach(loss -> differences.add(loss.difference()));
    // No later backup could do better for a topic that is gone.
    differences.removeIf(
        each -> each.isAboutRecords() && topics.deleted().contains(each.subject()));

    Map<String, TopicSpec> specs = new HashMap<>();
    Map<PartitionId, OffsetRange> logs = new HashMap<>();
    Map<PartitionId, OffsetRange> asked = new HashMap<>();
    writer.topics().forEach((name, topic) -> specs.put(name, topic.spec()));
    BackupManifest.logsOf(writer.topics())
        .forEach((id, log) -> logs.put(id, new OffsetRange(log.start(), log.end())));
    partitions.forEach((id, partition) -> asked.put(id, partition.wanted()));
    BackupExtras readBack =
        BackupStore.parse(JsonMappers.DEFAULT.writeValueAsBytes(extras), BackupExtras.class);
    differences.addAll(
        InventoryComparison.compare(
            new Inventory(writer.readTopics(), asked, extras.state()),
            new Inventory(specs, logs, readBack.state()),
            "backup"));
    return writer.finish(
        stored,
        extras,
        new BackupWriter.Outcome(
            clock.monotonicMs() - beganAtMs,
            differences.stream().filter(request.accepts.negate()).distinct().toList(),
            differences.stream().filter(request.accepts).toList(),
            topics.witnesses(),
            topics.unchanged()));
  }

  private final class RunPartitions implements CutTaker.Partitions {
    @Override
    public Map<PartitionId, PartitionBackup> all() {
      return partitions;
    }

    @Override
    public Stage stageOf(String topic) {
      return BackupRun.this.stageOf(topic);
    }

    @Override
    public void dropDeleted(Set<String> names) {
      Set<String> deleted = topics.checkDeleted(names);
      partitions.keySet().removeIf(id -> deleted.contains(id.topic()));
    }

    @Override
    public void drop(PartitionId id, ClusterException cause) {
      if (partitions.remove(id) != null) {
        differences.add(Kind.RECORDS.of(id.topic(), id + " was not read. " + cause.getMessage()));
      }
    }
  }
}
