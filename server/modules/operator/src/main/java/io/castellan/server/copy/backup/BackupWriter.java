package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupIndex;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.ExtentPacker;
import io.castellan.server.copy.store.ExtentScan;
import io.castellan.server.copy.store.NewestBackup;
import io.castellan.server.kafkaclient.PartitionId;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Writes the objects of one backup, which continues the newest readable manifest of its store. */
final class BackupWriter implements AutoCloseable {
  private static final int CHECKPOINT_EXTENTS = 50_000;

  /** After this time a run counts as killed. If it is not, it fails. */
  private static final long ABANDONED_MS = TimeUnit.DAYS.toMillis(7);

  /** The size of a data object, and about the most that an interrupted backup copies again. */
  record Sizes(int objectBytes, long checkpointBytes) {
    static final Sizes DEFAULT = new Sizes(BackupStore.OBJECT_BYTES, 1L << 30);
  }

  /**
   * What a run has found out.
   *
   * @param elapsedMs how long after its start it had read all records
   */
  record Outcome(
      long elapsedMs,
      List<Difference> differences,
      List<Difference> accepted,
      List<String> witnesses,
      Set<String> unchanged) {}

  private record Marker(UUID run, long timeMs, Set<String> topics) {}

  private final BackupStore store;
  private final String clusterId;
  private final Predicate<String> chosen;
  private final long startMs;
  private final Sizes sizes;
  private final CopyReport report;
  private final String marker;
  private final int number;
  private final Map<String, StoredTopic> topics = new TreeMap<>();
  private final Set<String> retired = new TreeSet<>();
  private final Set<String> endedRuns = new TreeSet<>();
  private final Set<String> coveredRuns = new TreeSet<>();
  private final List<String> inheritedIndexes = new ArrayList<>();
  private final List<String> ownIndexes = new ArrayList<>();
  private final Set<PartitionId> changed = new TreeSet<>();
  private final List<Difference> gaps = new ArrayList<>();
  private final List<Integer> earlierNumbers;
  private long timeMs;
  private int checkpointedGaps;
  private long addedBytes;
  private @Nullable String parentKey;
  private @Nullable BackupManifest parent;
  private @Nullable ExtentPacker packer;

  /** Announces a backup of the topics that were found for a choice. */
  BackupWriter(
      BackupStore store,
      ClusterTopics found,
      Predicate<String> chosen,
      long timeMs,
      Sizes sizes,
      CopyReport report)
      throws IOException {
    this.store = store;
    this.clusterId = found.clusterId();
    this.chosen = chosen;
    this.startMs = timeMs;
    this.timeMs = timeMs;
    this.sizes = sizes;
    this.report = report;
    List<String> manifests = store.manifests();
    int horizon = findParent(manifests);
    findOtherRuns();
    marker =
        store.putMetadata(
            BackupKeys.stem(BackupKeys.RUNS, horizon),
            new Marker(UUID.randomUUID(), timeMs, found.topics().keySet()));
    // A prune that has not seen the marker keeps only what is the newest now.
    List<String> current = store.manifests();
    if (!current.equals(manifests)) {
      findParent(current);
    }
    earlierNumbers = current.stream().map(BackupKeys::numberOf).toList();
    number = current.isEmpty() ? 1 : earlierNumbers.get(0) + 1;
    if (parent != null) {
      retired.addAll(parent.retired());
      topics.putAll(parent.carriedTopics());
      inheritedIndexes.addAll(parent.indexes());
    }
  }

  /** Returns the number of the oldest manifest that it builds on, or 0. */
  private int findParent(List<String> manifests) throws IOException {
    for (String key : manifests) {
      BackupManifest found =
          store.manifest(
              key, damage -> report.notice(damage + ". This backup does not build on it."));
      if (found != null) {
        requireSameCluster(found);
        NewestBackup newest = NewestBackup.of(store, key, found);
        parent = newest.manifest();
        parentKey = key;
        return newest.oldestNumber();
      }
    }
    // Nothing would show that this is another cluster, or one that has lost its data.
    if (!store.archived().isEmpty()) {
      throw new IOException(store.archiveAdvice() + " Nothing was backed up");
    }
    return 0;
  }

  private void requireSameCluster(BackupManifest other) throws IOException {
    if (!other.clusterId().equals(clusterId)) {
      throw new IOException(
          "%s has the backups of cluster %s, but this is %s. Use another directory or prefix"
              .formatted(store, other.clusterId(), clusterId));
    }
  }

  private void findOtherRuns() throws IOException {
    for (String key : store.list(BackupKeys.RUNS)) {
      try {
        Marker other =
            parent != null && parent.endedRuns().contains(key)
                ? null
                : store.open(key).as(Marker.class);
        if (other == null || Math.abs(timeMs - other.timeMs) > ABANDONED_MS) {
          endedRuns.add(key);
        } else if (other.topics.stream().allMatch(chosen)) {
          coveredRuns.add(key);
        }
      } catch (BackupDamageException e) {
        endedRuns.add(key);
      }
    }
  }

  @Nullable BackupManifest parent() {
    return parent;
  }

  /** Returns the previous backup's. */
  BackupExtras earlier() {
    return parent == null ? BackupExtras.NONE : parent.extras();
  }

  long timeMs() {
    return timeMs;
  }

  Map<String, StoredTopic> topics() {
    return Collections.unmodifiableMap(topics);
  }

  /** Returns the topics that this backup reads. */
  Map<String, TopicSpec> readTopics() {
    Map<String, TopicSpec> specs = new TreeMap<>();
    topics.keySet().stream().filter(this::isReading).forEach(name -> specs.put(name, spec(name)));
    return specs;
  }

  boolean isReading(String name) {
    StoredTopic topic = topics.get(name);
    return topic != null && !topic.carried();
  }

  TopicSpec spec(String name) {
    return requireNonNull(topics.get(name)).spec();
  }

  /** Returns whether an earlier backup has, or has had, a topic of that name. */
  boolean knows(String name) {
    return topics.containsKey(name) || retired.contains(name);
  }

  boolean isRetired(String name) {
    return retired.contains(name);
  }

  /** Dates the backup by a cut that has read the groups so long after its start. */
  void onCut(long elapsedMs) {
    timeMs = startMs + elapsedMs;
    topics.replaceAll(
        (name, topic) -> topic.carried() ? topic : topic.read(topic.spec(), number, timeMs));
  }

  /** Leaves a topic to the earlier backups. */
  void forget(String name) {
    topics.remove(name);
    retire(name);
  }

  /** Records that the cluster no longer has a topic, and returns whether that is news. */
  boolean retire(String name) {
    return retired.add(name);
  }

  /**
   * Stops carrying the deleted topics whose own backups have all been pruned. Those that a release
   * before 0.6 read last stay until they are forgotten, as it promised.
   */
  void dropExpired() {
    for (String name : earlier().deletedTopics()) {
      StoredTopic topic = topics.get(name);
      if (topic != null
          && topic.readIn() > 0
          && retired.contains(name)
          && earlierNumbers.stream()
              .noneMatch(each -> topic.since() <= each && each <= topic.readIn())) {
        topics.remove(name);
      }
    }
  }

  /** Keeps what it has read of a topic that was deleted during this backup. */
  void abandon(String name) {
    StoredTopic topic = requireNonNull(topics.get(name));
    StoredTopic old = parent == null ? null : parent.carriedTopics().get(name);
    topics.put(
        name,
        old != null && old.since() == topic.since()
            ? topic.read(topic.spec(), number, old.timeMs()).carry(old.lacks())
            : topic.carry(
                List.of(
                    Kind.RECORDS.of(
                        name, "Topic " + name + " was deleted during its first backup."))));
    changed.removeIf(id -> id.topic().equals(name));
    retire(name);
  }

  /** Adds or updates a topic. Returns whether it replaces another of that name. */
  boolean define(String name, TopicSpec spec, boolean hasPositions) {
    retired.remove(name);
    StoredTopic stored = topics.get(name);
    // Before Kafka 2.8, a topic has no id, and only fewer partitions show a new one.
    boolean replaces =
        stored != null
            && (!spec.hasOrigin(stored.spec().origin())
                || spec.partitions() < stored.spec().partitions());
    if (stored == null || replaces) {
      int last = replaces && parent != null ? parent.number() : 0;
      stored =
          new StoredTopic(
              spec, number, timeMs, false, new TreeMap<>(), List.of(), number, last, false);
      changed.removeIf(id -> id.topic().equals(name));
    }
    topics.put(name, (hasPositions ? stored.withPositions() : stored).read(spec, number, timeMs));
    return replaces;
  }

  /** Takes over what an interrupted run with the same parent has stored of the defined topics. */
  void resume() throws IOException {
    for (String last : store.listIndexes().descendingKeySet()) {
      if (BackupKeys.numberOf(last) == number && adopt(last)) {
        return;
      }
    }
  }

  private boolean adopt(String last) throws IOException {
    Deque<String> chain = new ArrayDeque<>();
    Map<PartitionId, StoredLog> logs = new HashMap<>();
    List<Difference> skipped = new ArrayList<>();
    for (String id = last; id != null; ) {
      BackupIndex.Checkpoint checkpoint;
      try {
        checkpoint = store.index(id).content().checkpoint();
      } catch (BackupDamageException e) {
        return false;
      }
      if (checkpoint == null || !Objects.equals(checkpoint.parent(), parentKey)) {
        return false;
      }
      for (BackupIndex.Advance each : checkpoint.logs()) {
        StoredTopic topic = topics.get(each.id().topic());
        if (topic != null && topic.carried() && !retired.contains(each.id().topic())) {
          return false; // Its extents would reach beyond the log that this backup takes over.
        }
        if (topic != null
            && !topic.carried()
            && topic.since() == each.since()
            && topic.spec().hasOrigin(each.origin())) {
          logs.putIfAbsent(each.id(), each.log());
        }
      }
      skipped.addAll(checkpoint.gaps());
      chain.addFirst(id);
      id = checkpoint.previous();
    }
    ownIndexes.addAll(chain);
    logs.forEach((id, log) -> topicOf(id).logs().put(id.partition(), log));
    gaps.addAll(skipped);
    checkpointedGaps = gaps.size();
    return true;
  }

  private StoredTopic topicOf(PartitionId id) {
    return requireNonNull(topics.get(id.topic()));
  }

  /** Sets what a restore gives of a partition. All its records must have been appended. */
  void setLog(PartitionId id, StoredLog log) {
    if (!log.equals(topicOf(id).logs().put(id.partition(), log))) {
      changed.add(id);
    }
  }

  void recordGap(Difference gap) {
    gaps.add(gap);
  }

  /** Returns the bytes that the chunk takes in the store. */
  long append(PartitionId id, long generation, Chunk chunk) throws IOException {
    if (packer != null
        && (packer.size() >= sizes.checkpointBytes || packer.extents() >= CHECKPOINT_EXTENTS)) {
      closeIndex(checkpoint());
    }
    if (packer == null) {
      packer =
          new ExtentPacker(
              store,
              BackupKeys.Version.first(BackupKeys.newIndexId(number, ownIndexes.size() + 1)),
              sizes.objectBytes);
    }
    long before = packer.size();
    packer.add(id, generation, chunk);
    addedBytes += packer.size() - before;
    return packer.size() - before;
  }

  long addedBytes() {
    return addedBytes;
  }

  /** Stores an attachment. */
  Blob add(ByteBuf content) throws IOException {
    return store.putAttachment(number, content);
  }

  private BackupIndex.Checkpoint checkpoint() {
    List<BackupIndex.Advance> logs = new ArrayList<>();
    for (PartitionId id : changed) {
      StoredTopic topic = topicOf(id);
      logs.add(
          new BackupIndex.Advance(
              id, topic.spec().origin(), topic.since(), topic.log(id.partition())));
    }
    List<Difference> skipped = List.copyOf(gaps.subList(checkpointedGaps, gaps.size()));
    changed.clear();
    checkpointedGaps = gaps.size();
    return new BackupIndex.Checkpoint(
        parentKey,
        ownIndexes.isEmpty() ? null : ownIndexes.get(ownIndexes.size() - 1),
        logs,
        skipped);
  }

  private void closeIndex(BackupIndex.@Nullable Checkpoint checkpoint) throws IOException {
    if (packer != null) {
      ownIndexes.add(packer.finish(checkpoint));
      packer = null;
    }
  }

  /** Stores what is buffered, and reads back what the store has of this backup's logs. */
  ExtentScan scan() throws IOException {
    closeIndex(null);
    return new ExtentScan(store, indexes(), BackupManifest.logsOf(topics));
  }

  /** Writes a checkpoint, and reads the indexes of some logs. */
  ExtentScan scan(Collection<PartitionId> ids) throws IOException {
    if (packer != null) {
      closeIndex(checkpoint());
    }
    Map<PartitionId, StoredLog> logs = BackupManifest.logsOf(topics);
    logs.keySet().retainAll(Set.copyOf(ids));
    return new ExtentScan(store, indexes(), logs);
  }

  /** Writes a checkpoint, and reads all that the store has of some logs. */
  ExtentScan scan(Map<PartitionId, StoredLog> logs, ExtentScan.Visitor visitor) throws IOException {
    if (packer != null) {
      closeIndex(checkpoint());
    }
    var scan = new ExtentScan(store, Set.of(), indexes(), logs, visitor);
    scan.damagedObjects().forEach(store::noteDamage);
    return scan;
  }

  private List<String> indexes() {
    return Stream.concat(inheritedIndexes.stream(), ownIndexes.stream()).distinct().toList();
  }

  /**
   * Writes the manifest, with what backups of other topics have stored meanwhile. If two finish at
   * once, at least one sees the other's manifest after its own, and writes a further one with both.
   * If it is killed first, {@link NewestBackup} makes up for that.
   */
  BackupManifest finish(ExtentScan scan, BackupExtras extras, Outcome outcome) throws IOException {
    if (outcome.differences.isEmpty()) {
      endedRuns.addAll(coveredRuns);
    }
    Set<String> seen = new HashSet<>();
    List<String> needed = scan.neededIndexes();
    BackupExtras merged = extras;
    BackupManifest manifest = null;
    while (true) {
      boolean isOutdated = false;
      for (BackupManifest other : newestUnseen(seen)) {
        if (other.endedRuns().contains(marker)) {
          if (manifest == null) {
            throw overtaken(); // A prune may be deleting its objects.
          }
          return manifest;
        }
        Set<String> updated = updatedBy(other);
        Set<String> taken = takeOver(other, updated);
        if (!taken.isEmpty()) {
          merged = merged.withTopicsOf(other.extras(), taken);
          Blob schemas = other.extras().schemas();
          if (schemas != null && Objects.equals(merged.schemas(), earlier().schemas())) {
            merged = merged.withSchemas(schemas);
          }
          needed = scan().neededIndexes();
        }
        isOutdated |=
            !taken.isEmpty() || (manifest != null && !updated.containsAll(updatedBy(manifest)));
      }
      if (manifest != null && !isOutdated) {
        return manifest;
      }
      manifest =
          new BackupManifest(
              BackupManifest.FORMAT,
              seen.stream().mapToInt(key -> BackupKeys.numberOf(key) + 1).max().orElse(number),
              timeMs,
              true,
              clusterId,
              new TreeMap<>(topics),
              needed,
              merged,
              outcome.differences,
              Stream.concat(gaps.stream(), outcome.accepted.stream()).distinct().toList(),
              new TreeSet<>(retired),
              endedRuns,
              startMs + outcome.elapsedMs,
              outcome.witnesses,
              outcome.unchanged);
      seen.add(publish(manifest));
    }
  }

  /** Returns those with the highest number among the manifests that are new since the last call. */
  private List<BackupManifest> newestUnseen(Set<String> seen) throws IOException {
    List<BackupManifest> newest = new ArrayList<>();
    for (String key : store.manifests()) {
      int own = BackupKeys.numberOf(key);
      if (own >= number && seen.add(key) && (newest.isEmpty() || newest.get(0).number() == own)) {
        BackupManifest other = store.manifest(key, report::notice);
        if (other != null) {
          requireSameCluster(other);
          newest.add(other);
        }
      }
    }
    return newest;
  }

  /**
   * Returns the topics that have been read, retired or forgotten between the parent and a backup.
   */
  private Set<String> updatedBy(BackupManifest later) {
    Map<String, StoredTopic> before = parent == null ? Map.of() : parent.carriedTopics();
    Set<String> retiredBefore = parent == null ? Set.of() : parent.retired();
    Map<String, StoredTopic> after = later.carriedTopics();
    return Stream.concat(before.keySet().stream(), after.keySet().stream())
        .filter(name ->
            !Objects.equals(before.get(name), after.get(name))
                || retiredBefore.contains(name) != later.retired().contains(name))
        .collect(Collectors.toSet());
  }

  /**
   * Carries the topics that another backup has updated and this one has not chosen, and returns
   * them.
   */
  private Set<String> takeOver(BackupManifest other, Set<String> updated) throws IOException {
    Map<String, StoredTopic> theirs = other.carriedTopics();
    Set<String> taken = new TreeSet<>(updated);
    taken.removeIf(
        chosen.or(name ->
            Objects.equals(topics.get(name), theirs.get(name))
                && retired.contains(name) == other.retired().contains(name)));
    if (taken.isEmpty()) {
      return taken;
    }
    // A restore could mix two readings of one generation, which compaction may have made different.
    for (String name : updated.stream().filter(chosen).toList()) {
      Map<Integer, StoredLog> logs = logsOf(theirs, name);
      if (!logs.equals(logsOf(topics, name))
          && !logs.equals(logsOf(parent == null ? Map.of() : parent.topics(), name))) {
        throw new IOException(
            "Backup %d ran at the same time. Both read topic %s, so this one cannot take over its other topics. Repeat the command"
                .formatted(other.number(), name));
      }
    }
    theirs.keySet().retainAll(taken);
    topics.keySet().removeAll(taken);
    topics.putAll(theirs);
    retired.removeAll(taken);
    taken.stream().filter(other.retired()::contains).forEach(retired::add);
    inheritedIndexes.addAll(0, other.indexes());
    return taken;
  }

  private static Map<Integer, StoredLog> logsOf(Map<String, StoredTopic> topics, String name) {
    StoredTopic topic = topics.get(name);
    return topic == null ? Map.of() : topic.logs();
  }

  /** Returns the manifest's key. */
  private String publish(BackupManifest manifest) throws IOException {
    if (store.list(marker).isEmpty()) {
      throw overtaken();
    }
    String key =
        store.putMetadata(BackupKeys.stem(BackupKeys.MANIFESTS, manifest.number()), manifest);
    // A prune deletes a marker before it lists the manifests, so one of the two sees the other.
    if (store.list(marker).isEmpty()) {
      store.delete(List.of(key));
      throw overtaken();
    }
    return key;
  }

  private IOException overtaken() {
    return new IOException(
        "A later backup to "
            + store
            + " finished first, and has discarded this one. The other backups are unharmed");
  }

  /** Ends the run. If it has failed, this frees what the next one could not resume from. */
  @Override
  public void close() {
    try {
      if (packer != null) {
        packer.close();
      }
      store.delete(List.of(marker));
    } catch (IOException e) {
      // A backup needs no permission to delete. The next one ends this run, like a killed one.
    }
  }
}
