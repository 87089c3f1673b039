package io.castellan.server.copy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.copy.BatchSink;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.backup.BackupSource.Bound;
import io.castellan.server.copy.backup.SimulatedTopic.Entry;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.restore.BackupReader;
import io.castellan.server.copy.state.ClusterState;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.store.BackupCodec;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.ManualClock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Runs the real backup, prune and reader on simulated topics, a store in memory and a manual clock.
 */
final class BackupRig implements BackupSource {
  static final long DAY_MS = 86_400_000;

  final MemoryObjects memory = new MemoryObjects();
  final ManualClock clock = new ManualClock();
  final Map<String, SimulatedTopic> topics = new TreeMap<>();
  final ByteArrayOutputStream output = new ByteArrayOutputStream();
  final List<String> forgotten = new ArrayList<>();
  BackupWriter.Sizes sizes = new BackupWriter.Sizes(24_000, 60_000);
  BackupCodec codec = BackupCodec.PLAIN;
  Predicate<Difference> accepts = difference -> false;
  Predicate<String> hasPositions = TopicChoice::suggestsPositions;
  Runnable afterFetch = () -> {};

  /** Runs between any two of a backup's looks at the cluster that are no fetch. */
  Runnable afterLook = () -> {};

  Runnable afterPause = () -> {};

  /** By group and topic, the committed offsets. */
  final Map<String, Map<String, Long>> groups = new TreeMap<>();

  private GroupSnapshot readGroups = GroupSnapshot.NONE;

  /** How far the commands' clock is ahead of the cluster's. */
  long skewMs;

  /** Whether the next fetch fails. */
  boolean disconnects;

  private int created;

  record Restored(
      Map<String, List<Entry>> entries,
      Map<String, OffsetRange> ranges,
      List<Difference> differences) {
    List<Entry> of(String topic) {
      return entries.getOrDefault(topic, List.of());
    }

    OffsetRange range(String topic) {
      return requireNonNull(ranges.get(topic));
    }
  }

  SimulatedTopic create(String name, String policy) {
    SimulatedTopic topic = new SimulatedTopic(name, ++created, policy, clock);
    topics.put(name, topic);
    return topic;
  }

  SimulatedTopic restoreTopic(String name, SimulatedTopic old, OffsetRange range) {
    SimulatedTopic topic = create(name, "");
    topic.fill(old, range.from(), range.to());
    return topic;
  }

  SimulatedTopic topic(String name) {
    return requireNonNull(topics.get(name));
  }

  BackupStore store() {
    return new BackupStore(memory, "", codec);
  }

  private CopyReport report() {
    return new CopyReport(new PrintStream(output, false, UTF_8));
  }

  List<Integer> numbers() throws IOException {
    return store().manifests().stream().map(BackupKeys::numberOf).sorted().toList();
  }

  /** Backs up these topics, or all. */
  BackupManifest backup(String... names) throws IOException, InterruptedException {
    Predicate<String> chosen = name -> names.length == 0 || List.of(names).contains(name);
    var found = new ClusterTopics("c", 1, describe(chosen), new TreeMap<>(), new TreeSet<>());
    try (var writer =
        new BackupWriter(store(), found, chosen, clock.wallClockMs() + skewMs, sizes, report())) {
      BackupManifest last = writer.parent();
      if (last != null) {
        var identity = new ClusterIdentity(last, forgotten);
        if (identity.isRebuilt(listTopics(), List::of)
            ? !identity.isRestored(listTopics(), this)
            : identity.isEmptied(listTopics(), this)) {
          throw new IOException(identity.difference().text());
        }
      }
      var request =
          new BackupRun.Request(
              chosen, hasPositions, forgotten, accepts, false, Long.MAX_VALUE, 60_000, 600_000);
      var run = new BackupRun(writer, this, request, clock, report());
      Blob znodes = writer.add(Unpooled.copiedBuffer("znodes", UTF_8));
      run.begin(found);
      run.copy();
      GroupSnapshot offsets =
          readGroups
              .inTopics(writer::isReading)
              .plusOffsets(
                  writer.earlier().state().groups().inTopics(name -> !writer.isReading(name)));
      return run.finish(
          BackupExtras.of(
              ClusterState.of(offsets),
              null,
              List.of(znodes),
              List.copyOf(run.deletedTopics()),
              List.of()),
          List.of());
    }
  }

  @Override
  public Map<PartitionId, Long> offsets(
      Collection<PartitionId> ids, Bound bound, PartitionFailures failures) {
    Map<PartitionId, Long> offsets = new HashMap<>();
    // Each has another leader, and the applications go on between their responses.
    for (PartitionId id : ids.stream().sorted().toList()) {
      SimulatedTopic topic = topics.get(id.topic());
      if (topic == null) {
        failures.onFailure(id, ClusterException.unavailable("There is no such topic."));
      } else {
        offsets.put(
            id,
            switch (bound) {
              case START -> topic.start;
              case LAST_STABLE -> topic.stable();
              case HIGH_WATERMARK -> topic.end();
            });
      }
      afterLook.run();
    }
    return offsets;
  }

  @Override
  public void readState() {
    Map<String, List<Commit>> commits = new TreeMap<>();
    groups.forEach((group, own) ->
        commits.put(
            group,
            own.entrySet().stream()
                .map(each -> new Commit(each.getKey(), 0, each.getValue(), ""))
                .toList()));
    readGroups = new GroupSnapshot(commits, Map.of(), Map.of());
    afterLook.run();
  }

  @Override
  public Map<String, TopicSpec> listTopics() {
    return describe(name -> true);
  }

  @Override
  public ClusterTopics describe(Set<String> names) {
    return new ClusterTopics("c", 1, describe(names::contains), new TreeMap<>(), new TreeSet<>());
  }

  @Override
  public Set<String> deleted(Map<String, TopicSpec> known) {
    Set<String> deleted = new TreeSet<>(known.keySet());
    deleted.removeIf(name -> exists(name, requireNonNull(known.get(name))));
    return deleted;
  }

  private boolean exists(String name, TopicSpec spec) {
    return topics.containsKey(name) && topic(name).spec().hasOrigin(spec.origin());
  }

  @Override
  public void pause() {
    clock.advanceMs(200);
    afterPause.run();
    afterLook.run();
  }

  private SortedMap<String, TopicSpec> describe(Predicate<String> chosen) {
    SortedMap<String, TopicSpec> specs = new TreeMap<>();
    topics.keySet().stream().filter(chosen).forEach(name -> specs.put(name, topic(name).spec()));
    return specs;
  }

  boolean prune(int last, int days) throws IOException {
    return prune(last, days, false);
  }

  boolean prune(int last, int days, boolean isDryRun) throws IOException {
    return new BackupPruner(store(), sizes.objectBytes(), report())
        .prune(new KeepPolicy(last, days * DAY_MS), clock.wallClockMs() + skewMs, isDryRun);
  }

  boolean verify() throws IOException {
    return new BackupVerifier(store(), report()).verify(store().manifests(), List.of());
  }

  Restored restore() throws IOException, InterruptedException {
    return restore(store().manifests().get(0), Long.MAX_VALUE);
  }

  Restored restore(String key, long untilMs) throws IOException, InterruptedException {
    BackupStore store = store();
    BackupManifest backup = store.manifest(key);
    for (Blob blob : backup.extras().znodes()) {
      assertEquals("znodes", store.read(blob).toString(UTF_8));
    }
    var reader =
        new BackupReader(
            store,
            key,
            backup,
            backup.topics().keySet().stream().collect(Collectors.toMap(name -> name, name -> name)),
            untilMs,
            false);
    return read(reader);
  }

  Restored read(BackupReader reader) throws IOException, InterruptedException {
    reader.skipLosses(loss -> true);
    var target = new Target();
    var copier =
        new Copier(reader, target, new Copier.Policy(false, false, Long.MAX_VALUE, ""), report());
    copier.assign(reader.parts().keySet());
    assertEquals(List.of(), copier.finish(60_000));
    Map<PartitionId, Long> ends = copier.ends();
    Map<String, OffsetRange> ranges = new TreeMap<>();
    reader
        .parts()
        .forEach((id, part) -> {
          assertEquals(part.range().to(), ends.get(id));
          ranges.put(id.topic(), part.range());
        });
    return new Restored(target.entries, ranges, reader.differences());
  }

  private static final class Target implements BatchSink {
    final Map<String, List<Entry>> entries = new TreeMap<>();

    @Override
    public Map<PartitionId, CopyTail> open(
        Collection<PartitionId> ids, PartitionFailures failures) {
      return ids.stream().collect(Collectors.toMap(id -> id, id -> CopyTail.NEW));
    }

    @Override
    public CompletableFuture<Map<PartitionId, ClusterException>> write(
        Map<PartitionId, Append> appends) {
      appends.forEach((id, append) -> {
        assertTrue(append.expectedEnd() == 0 || append.expectedEnd() == append.chunk().from());
        assertDoesNotThrow(() ->
            decode(
                append.chunk().batches(),
                entries.computeIfAbsent(id.topic(), any -> new ArrayList<>())));
      });
      return CompletableFuture.completedFuture(Map.of());
    }

    private static void decode(ByteBuf batches, List<Entry> into) throws InvalidRecordException {
      try (EntryReader reader = new EntryReader(1 << 20)) {
        for (Records all = new Records().wrap(batches); all.next(); ) {
          for (reader.open(all); !all.batch().isControl() && reader.next(); ) {
            var record = reader.record();
            ByteBuffer value = record.nioValue();
            assertTrue(into.isEmpty() || into.get(into.size() - 1).offset() < record.offset());
            into.add(
                new Entry(
                    record.offset(),
                    record.timestamp(),
                    requireNonNull(record.nioKey()).getInt(),
                    value == null ? 0 : value.getLong()));
          }
        }
      }
    }
  }

  @Override
  public Map<PartitionId, SourceLog> open(
      Map<PartitionId, Long> copyEnds, PartitionFailures failures) {
    Map<PartitionId, SourceLog> logs = new HashMap<>();
    copyEnds.forEach((id, end) -> {
      SimulatedTopic topic = topics.get(id.topic());
      if (topic == null) {
        failures.onFailure(id, ClusterException.unavailable("There is no such topic."));
        return;
      }
      long fingerprint =
          topic.present.containsKey(end - 1)
              ? assertDoesNotThrow(() ->
                  CopyTail.fingerprintOf(
                      topic.fetch(new OffsetRange(end - 1, end)).batches(), end - 1))
              : CopyTail.UNKNOWN;
      logs.put(id, new SourceLog(topic.start, topic.stable(), topic.end(), fingerprint));
    });
    return logs;
  }

  @Override
  public Map<PartitionId, Chunk> read(
      Map<PartitionId, OffsetRange> wanted, PartitionFailures failures) {
    Map<PartitionId, Chunk> chunks = new HashMap<>();
    wanted.forEach((id, range) -> {
      if (disconnects || !topics.containsKey(id.topic())) {
        failures.onFailure(id, ClusterException.unavailable("The connection was closed."));
      } else if (range.from() < topic(id.topic()).start) {
        failures.onFailure(id, ClusterException.unavailable("The offset is out of range."));
      } else if (range.from() < topic(id.topic()).stable()) {
        chunks.put(id, topic(id.topic()).fetch(range));
      }
    });
    // The copier would wait for them in real time.
    assertTrue(
        chunks.values().stream().allMatch(chunk -> chunk.from() < chunk.to()), wanted::toString);
    if (chunks.isEmpty() && !disconnects) {
      pause(); // The fetch waits.
      return chunks;
    }
    disconnects = false;
    clock.advanceMs(1_000);
    afterFetch.run();
    return chunks;
  }

  /** Acts once, after the next fetch. */
  void duringBackup(Runnable action) {
    afterFetch =
        () -> {
          afterFetch = () -> {};
          action.run();
        };
  }
}
