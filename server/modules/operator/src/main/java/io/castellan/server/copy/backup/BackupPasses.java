package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.BatchSink;
import io.castellan.server.copy.BatchSource;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyCursor;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.backup.PartitionBackup.Need;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.LiveKeys;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the copier for the passes that partitions need to reach their ends. */
final class BackupPasses {
  private static final String REMEDY =
      "Add --forget with the topic's name once, to back it up from its start. The earlier backups keep the old records.";

  private final BackupSource source;
  private final CutTaker.Partitions partitions;
  private final BackupWriter writer;
  private final BackupRun.Request request;
  private final Consumer<Difference> onDifference;
  private final Copier copier;
  private final Map<PartitionId, Difference> refusedGaps = new HashMap<>();

  /** The partitions of a pass that has no end yet. */
  private Set<PartitionId> followed = Set.of();

  BackupPasses(
      BackupSource source,
      CutTaker.Partitions partitions,
      BackupWriter writer,
      BackupRun.Request request,
      Consumer<Difference> onDifference,
      CopyReport report) {
    this.source = source;
    this.partitions = partitions;
    this.writer = writer;
    this.request = request;
    this.onDifference = onDifference;
    copier =
        new Copier(
            new PassSource(),
            new PassSink(),
            new Copier.Policy(false, true, request.bytesPerSecond(), REMEDY),
            report);
  }

  /** Returns when each partition has failed, has reached its end, or can go on only after a cut. */
  void copy(Collection<PartitionId> ids) throws IOException, InterruptedException {
    while (true) {
      loadKeys(needing(ids, Need.KEYS));
      List<PartitionId> due = needing(ids, Need.PASS);
      if (due.isEmpty()) {
        return;
      }
      copier.assign(List.of());
      copier.assign(due);
      finish(due);
    }
  }

  /** Begins a pass that reads on until {@link #endFollowing}. No other runs meanwhile. */
  void beginFollowing(Collection<PartitionId> ids) throws IOException, InterruptedException {
    followed = new TreeSet<>(needing(ids, Need.NOTHING));
    copier.assign(List.of());
    copier.assign(followed);
    follow();
  }

  /** Reads what has arrived, or waits briefly for it. Returns false if it has not asked for any. */
  boolean follow() throws IOException, InterruptedException {
    copier.retain(this::isLeft);
    if (followed.isEmpty() || copier.cursors().stream().allMatch(CopyCursor::isOver)) {
      return false;
    }
    copier.step();
    return true;
  }

  /** Limits that pass, if the partition is in it. */
  void followTo(PartitionId id, long end) {
    if (followed.contains(id)) {
      copier.endAt(id, end);
    }
  }

  /** Ends that pass where the partitions have been told to read to. */
  void endFollowing() throws IOException, InterruptedException {
    List<PartitionId> due = followed.stream().filter(this::isLeft).toList();
    due.forEach(id -> copier.endAt(id, partition(id).wanted().to()));
    followed = Set.of();
    copier.retain(Set.copyOf(due)::contains);
    finish(due);
  }

  private List<PartitionId> needing(Collection<PartitionId> ids, Need need) {
    return ids.stream().filter(id -> isLeft(id) && partition(id).need() == need).sorted().toList();
  }

  private boolean isLeft(PartitionId id) {
    return partitions.all().containsKey(id);
  }

  private PartitionBackup partition(PartitionId id) {
    return requireNonNull(partitions.all().get(id));
  }

  /** Prepares as many audits as fit into memory. The others wait until those have ended. */
  private void loadKeys(List<PartitionId> waiting) throws IOException {
    if (waiting.isEmpty()) {
      return;
    }
    long free =
        PartitionBackup.MAX_AUDITED_RECORDS
            - partitions.all().values().stream()
                .filter(each -> each.need() != Need.KEYS)
                .mapToLong(PartitionBackup::auditedRecords)
                .sum();
    Map<PartitionId, LiveKeys> keys = new HashMap<>();
    Map<PartitionId, StoredLog> logs = new HashMap<>();
    for (PartitionId id : waiting) {
      PartitionBackup partition = partition(id);
      if (partition.auditedRecords() <= free) {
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

  private void finish(List<PartitionId> due) throws IOException, InterruptedException {
    List<CopyCursor> failed = copier.finish(request.patienceMs());
    partitions.dropDeleted(topicsOf(failed.stream().map(cursor -> cursor.id)));
    for (CopyCursor cursor : failed) {
      if (partitions.all().remove(cursor.id) != null) {
        onDifference.accept(
            refusedGaps.getOrDefault(
                cursor.id, Kind.RECORDS.of(cursor.id.topic(), cursor.toString())));
      }
    }
    List<PartitionId> done = due.stream().filter(this::isLeft).toList();
    Map<String, TopicSpec> present =
        describe(topicsOf(done.stream().filter(id -> partition(id).needsConfig())));
    for (PartitionId id : done) {
      if (partition(id).needsConfig()) {
        partition(id).onConfig(present.get(id.topic()));
      }
      partition(id).endPass();
    }
  }

  private static Set<String> topicsOf(Stream<PartitionId> ids) {
    return ids.map(PartitionId::topic).collect(Collectors.toSet());
  }

  private Map<String, TopicSpec> describe(Set<String> names) {
    try {
      return names.isEmpty() ? Map.of() : source.describe(names).topics();
    } catch (ClusterException e) {
      return Map.of(); // The partitions assume the worst.
    }
  }

  /** Shows the copier the part of each partition that this pass reads. */
  private final class PassSource implements BatchSource {
    @Override
    public Map<PartitionId, SourceLog> open(
        Map<PartitionId, Long> copyEnds, PartitionFailures failures) throws IOException {
      Map<PartitionId, ClusterException> failed = new HashMap<>();
      Map<PartitionId, SourceLog> found = source.open(copyEnds, failed::put);
      if (!failed.isEmpty()) {
        partitions.dropDeleted(topicsOf(failed.keySet().stream()));
        copier.retain(BackupPasses.this::isLeft);
        failed.forEach(failures::onFailure);
      }
      Map<PartitionId, SourceLog> logs = new HashMap<>();
      found.forEach((id, log) -> {
        if (isLeft(id) && passesGap(id, log, failures)) {
          SourceLog part = partition(id).onOpened(log);
          long to = followed.contains(id) ? Long.MAX_VALUE : part.stable();
          logs.put(id, new SourceLog(part.start(), to, part.end(), part.fingerprint()));
        }
      });
      return logs;
    }

    /** Returns whether the source has no gap, or one that the operator accepts. */
    private boolean passesGap(PartitionId id, SourceLog log, PartitionFailures failures) {
      String missed = partition(id).gap(log);
      if (missed == null) {
        return true;
      }
      Difference gap = Kind.GAP.of(id.topic(), id + " has a gap: " + missed + ".");
      if (request.accepts().test(gap)) {
        writer.recordGap(gap);
        return true;
      }
      refusedGaps.put(id, gap);
      failures.onFailure(
          id,
          new ClusterException(
              ErrorCode.OFFSET_OUT_OF_RANGE,
              "Cannot continue: " + missed + ". To go on without them, add --skip-gaps."));
      return false;
    }

    @Override
    public Map<PartitionId, Chunk> read(
        Map<PartitionId, OffsetRange> wanted, PartitionFailures failures)
        throws IOException, InterruptedException {
      Map<PartitionId, OffsetRange> ranges = new HashMap<>(wanted);
      ranges.replaceAll((id, range) -> partition(id).nextRead(range));
      Map<PartitionId, Chunk> chunks = new HashMap<>(source.read(ranges, failures));
      chunks.replaceAll((id, chunk) -> within(chunk, requireNonNull(ranges.get(id))));
      return chunks;
    }

    /** A fetch may have been sent before its partition had an end. */
    private static Chunk within(Chunk chunk, OffsetRange range) {
      try {
        return chunk.to() <= range.to()
            ? chunk
            : ChunkBuilder.build(chunk.batches(), List.of(), range)
                .withFirstHole(chunk.firstHole() < range.to() ? chunk.firstHole() : -1);
      } catch (InvalidRecordException e) {
        throw new IllegalStateException("A batch that was just checked is invalid", e);
      }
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
            copier.endAt(each.getKey(), each.getValue().chunk().to());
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
