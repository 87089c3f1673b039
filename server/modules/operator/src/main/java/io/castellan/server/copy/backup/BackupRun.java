package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.BatchSink;
import io.castellan.server.copy.BatchSource;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyCursor;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.LiveKeys;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.Inventory;
import io.castellan.server.copy.state.InventoryComparison;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Takes one backup of a source's records, and compares the result with what was asked for. */
final class BackupRun {
  private static final String REMEDY =
      "Add --forget with its name to back it up from its start. The earlier backups keep the old one.";

  /**
   * What the operator has asked for.
   *
   * @param isFull whether every partition gets a new base
   */
  record Request(
      Predicate<String> chosen,
      List<String> forgotten,
      Predicate<Difference> accepts,
      boolean isFull,
      long bytesPerSecond,
      long patienceMs) {}

  /**
   * The order of the topics. What records an application's progress must end before its output
   * does, or the restored application would skip the output in between.
   */
  private enum Stage {
    /** Connect's source offsets, by their customary name. Its output may be compacted too. */
    OFFSETS,
    /** Compacted topics, whose ends move with each pass, and repartition topics. */
    STATE,
    RECORDS,
    /** Last, so that every record has its schema. */
    SCHEMAS
  }

  private final BackupWriter writer;
  private final Request request;
  private final Clock clock;
  private final CopyReport report;
  private final Map<String, TopicSpec> copied = new TreeMap<>();
  private final Map<PartitionId, PartitionBackup> partitions = new HashMap<>();
  private final Map<PartitionId, OffsetRange> asked = new HashMap<>();
  private final Map<PartitionId, Difference> refusedGaps = new HashMap<>();
  private final List<Difference> differences = new ArrayList<>();
  private @Nullable Copier copier;

  BackupRun(
      BackupWriter writer, ClusterTopics found, Request request, Clock clock, CopyReport report) {
    this.writer = writer;
    this.request = request;
    this.clock = clock;
    this.report = report;
    request.forgotten.forEach(writer::forget);
    found.failures().forEach((name, text) -> differences.add(Kind.TOPIC.of(name, text)));
    for (String name : writer.topics().keySet()) {
      if (!found.topics().containsKey(name) && !found.failures().containsKey(name)) {
        boolean isGone = request.chosen.test(name);
        if (isGone) {
          writer.retire(name);
        }
        report.notice(
            "Topic %s is %s. It stays in the backup as it was, until --forget names it."
                .formatted(name, isGone ? "gone" : "not chosen"));
      }
    }
    found
        .topics()
        .forEach(
            (name, spec) -> {
              if (writer.define(name, spec)) {
                copied.put(name, spec);
              } else {
                differences.add(Kind.TOPIC.of(name, "Topic " + name + " was recreated. " + REMEDY));
              }
            });
  }

  /** Returns the topics that it reads. */
  Map<String, TopicSpec> copied() {
    return copied;
  }

  /** Copies the records. {@code describe} gives the present state of some topics. */
  void copy(BatchSource source, Function<Set<String>, Map<String, TopicSpec>> describe)
      throws IOException, InterruptedException {
    plan();
    copier =
        new Copier(
            new PassSource(source),
            new PassSink(),
            new Copier.Policy(false, true, request.bytesPerSecond, REMEDY),
            report);
    for (Stage stage : Stage.values()) {
      List<PartitionId> due =
          partitions.keySet().stream().filter(id -> stageOf(id.topic()) == stage).sorted().toList();
      while (!due.isEmpty()) {
        loadKeys(due);
        var waits =
            due.stream().collect(Collectors.partitioningBy(id -> partition(id).awaitsKeys()));
        due = pass(requireNonNull(waits.get(false)), copier, describe);
        due.addAll(requireNonNull(waits.get(true)));
      }
    }
  }

  private Stage stageOf(String topic) {
    if (topic.equals(TopicChoice.SCHEMAS)) {
      return Stage.SCHEMAS;
    } else if (requireNonNull(copied.get(topic)).compacts()) {
      return topic.contains("offset") ? Stage.OFFSETS : Stage.STATE;
    }
    return TopicChoice.isRepartition(topic) ? Stage.STATE : Stage.RECORDS;
  }

  private void plan() throws IOException {
    writer.resume();
    ExtentScan stored = writer.scan();
    for (PartitionId id : TopicSpec.partitionsOf(copied)) {
      StoredTopic topic = requireNonNull(writer.topics().get(id.topic()));
      partitions.put(
          id,
          new PartitionBackup(
              id,
              topic.spec(),
              topic.logs().containsKey(id.partition()) ? stored.found(id) : null,
              request.isFull,
              writer,
              clock));
    }
    stored.losses().stream()
        .filter(loss -> partitions.containsKey(loss.id()))
        .forEach(
            loss ->
                report.notice(
                    "In the earlier backup, "
                        + loss.difference().text()
                        + " What the source still has is copied again."));
  }

  /** Prepares as many audits as fit into memory. The others wait for a later pass. */
  private void loadKeys(List<PartitionId> due) throws IOException {
    long free =
        PartitionBackup.MAX_AUDITED_RECORDS
            - due.stream()
                .map(this::partition)
                .filter(each -> !each.awaitsKeys())
                .mapToLong(PartitionBackup::auditedRecords)
                .sum();
    Map<PartitionId, LiveKeys> keys = new HashMap<>();
    Map<PartitionId, StoredLog> logs = new HashMap<>();
    for (PartitionId id : due) {
      PartitionBackup partition = partition(id);
      if (partition.awaitsKeys() && partition.auditedRecords() <= free) {
        free -= partition.auditedRecords();
        keys.put(id, new LiveKeys(partition.auditedRecords()));
        logs.put(id, partition.auditedLog());
      }
    }
    if (!keys.isEmpty()) {
      ExtentScan stored =
          writer.scan(
              logs,
              (extent, range, batches) ->
                  requireNonNull(keys.get(extent.id())).add(requireNonNull(batches), range.from()));
      keys.forEach((id, live) -> partition(id).onKeys(live, stored.found(id)));
    }
  }

  /** Returns the partitions that need another pass. */
  private List<PartitionId> pass(
      List<PartitionId> due, Copier copier, Function<Set<String>, Map<String, TopicSpec>> describe)
      throws IOException, InterruptedException {
    long generation = UUID.randomUUID().getLeastSignificantBits(); // Negative, unlike format 1's.
    due.forEach(id -> partition(id).beginPass(generation));
    copier.assign(List.of());
    copier.assign(due);
    Set<CopyCursor> done = new HashSet<>(copier.cursors());
    for (CopyCursor failed : copier.finish(request.patienceMs)) {
      done.remove(failed);
      asked.remove(failed.id);
      partitions.remove(failed.id);
      differences.add(
          refusedGaps.getOrDefault(
              failed.id, Kind.RECORDS.of(failed.id.topic(), failed.toString())));
    }
    Set<String> cleaned =
        done.stream()
            .map(cursor -> cursor.id)
            .filter(id -> partition(id).hasHoles())
            .map(PartitionId::topic)
            .collect(Collectors.toSet());
    Map<String, TopicSpec> present = cleaned.isEmpty() ? Map.of() : describe.apply(cleaned);
    List<PartitionId> again = new ArrayList<>();
    for (CopyCursor cursor : done.stream().sorted(Comparator.comparing(each -> each.id)).toList()) {
      PartitionBackup partition = partition(cursor.id);
      if (partition.hasHoles()) {
        partition.onConfig(present.get(cursor.id.topic()));
      }
      if (!partition.isRecounting()) {
        asked.put(
            cursor.id,
            new OffsetRange(partition.start(), Math.max(cursor.sourceStart(), cursor.limit())));
      }
      if (partition.endPass()) {
        again.add(cursor.id);
      } else {
        Optional.ofNullable(partition.inexactness()).ifPresent(differences::add);
      }
    }
    return again;
  }

  private PartitionBackup partition(PartitionId id) {
    return requireNonNull(partitions.get(id));
  }

  /** Writes the manifest, with the given differences and those that the comparison finds. */
  BackupManifest finish(BackupExtras extras, List<Difference> others) throws IOException {
    differences.addAll(others);
    ExtentScan stored = writer.scan();
    stored.losses().forEach(loss -> differences.add(loss.difference()));
    Map<String, TopicSpec> specs = new HashMap<>();
    Map<PartitionId, OffsetRange> logs = new HashMap<>();
    writer.topics().forEach((name, topic) -> specs.put(name, topic.spec()));
    BackupManifest.logsOf(writer.topics())
        .forEach((id, log) -> logs.put(id, new OffsetRange(log.start(), log.end())));
    BackupExtras readBack =
        BackupStore.parse(JsonMappers.DEFAULT.writeValueAsBytes(extras), BackupExtras.class);
    differences.addAll(
        InventoryComparison.compare(
            new Inventory(copied, asked, extras.state()),
            new Inventory(specs, logs, readBack.state()),
            "backup"));
    return writer.finish(
        stored,
        extras,
        differences.stream().filter(request.accepts.negate()).distinct().toList(),
        differences.stream().filter(request.accepts).toList());
  }

  /** Shows the copier the part of each partition that this pass reads. */
  private final class PassSource implements BatchSource {
    private final BatchSource source;

    PassSource(BatchSource source) {
      this.source = source;
    }

    @Override
    public Map<PartitionId, SourceLog> open(
        Map<PartitionId, Long> copyEnds, PartitionFailures failures) throws IOException {
      Map<PartitionId, SourceLog> logs = new HashMap<>();
      source
          .open(copyEnds, failures)
          .forEach(
              (id, log) -> {
                String missed = partition(id).gap(log);
                if (missed != null) {
                  Difference gap = Kind.GAP.of(id.topic(), id + " has a gap: " + missed + ".");
                  if (!request.accepts.test(gap)) {
                    refusedGaps.put(id, gap);
                    failures.onFailure(
                        id,
                        new ClusterException(
                            ErrorCode.OFFSET_OUT_OF_RANGE,
                            "Cannot continue: "
                                + missed
                                + ". To go on without them, add --skip-gaps."));
                    return;
                  }
                  writer.recordGap(gap);
                }
                logs.put(id, partition(id).onOpened(log));
              });
      return logs;
    }

    @Override
    public Map<PartitionId, Chunk> read(
        Map<PartitionId, OffsetRange> wanted, PartitionFailures failures)
        throws IOException, InterruptedException {
      Map<PartitionId, OffsetRange> ranges = new HashMap<>(wanted);
      ranges.replaceAll((id, range) -> partition(id).nextRead(range));
      return source.read(ranges, failures);
    }
  }

  private final class PassSink implements BatchSink {
    @Override
    public Map<PartitionId, CopyTail> open(
        Collection<PartitionId> ids, PartitionFailures failures) {
      return ids.stream().collect(Collectors.toMap(id -> id, id -> partition(id).tail()));
    }

    @Override
    public CompletableFuture<Map<PartitionId, ClusterException>> write(
        Map<PartitionId, Append> appends) throws IOException {
      Map<PartitionId, ClusterException> failures = new HashMap<>();
      for (var each : new TreeMap<>(appends).entrySet()) {
        try {
          if (!partition(each.getKey()).onChunk(each.getValue().chunk())) {
            requireNonNull(copier).endEarly(each.getKey());
          }
        } catch (InvalidRecordException e) {
          failures.put(
              each.getKey(),
              new ClusterException(
                  ErrorCode.INVALID_RECORD, "The source has an invalid batch: " + e.getMessage()));
        }
      }
      return CompletableFuture.completedFuture(failures);
    }
  }
}
