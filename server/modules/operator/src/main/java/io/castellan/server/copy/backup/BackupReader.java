package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.copy.BatchSource;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.backup.BackupManifest.Extent;
import io.castellan.server.copy.backup.BackupManifest.StoredLog;
import io.castellan.server.copy.backup.BackupManifest.StoredTopic;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.kafkaclient.PartitionId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads chosen topics of a backup, under their names in the target. It goes through the objects in
 * the order in which they were written, and through them again for the partitions that were not
 * ready. Only one manifest's extents are in memory.
 */
final class BackupReader implements BatchSource {
  private final BackupStore store;
  private final BackupManifest backup;

  /** From the name in the backup to that in the target. */
  private final Map<String, String> names;

  private final Map<PartitionId, OffsetRange> ranges = new HashMap<>();

  /** The manifests that have wanted records, the oldest first. */
  private final List<String> chain = new ArrayList<>();

  private final Deque<List<Extent>> objects = new ArrayDeque<>();
  private final Set<PartitionId> begun = new HashSet<>();
  private int nextManifest;

  /**
   * Finds the records to restore.
   *
   * @param untilMs each partition ends before its first record that is later, and starts where the
   *     last backup before that time does
   */
  BackupReader(
      BackupStore store, String key, BackupManifest backup, Map<String, String> names, long untilMs)
      throws IOException {
    this.store = store;
    this.backup = backup;
    this.names = names;
    BackupManifest before = backup;
    while (before != null && (before.timeMs() > untilMs || !before.finished())) {
      before = before.parent() == null ? null : store.manifest(before.parent());
    }
    for (var name : names.entrySet()) {
      StoredTopic topic = requireNonNull(backup.topics().get(name.getKey()));
      StoredTopic earlier = before == null ? null : before.topics().get(name.getKey());
      for (int index = 0; index < topic.spec().partitions(); index++) {
        StoredLog log = topic.log(index);
        StoredLog first =
            earlier == null || earlier.since() != topic.since()
                ? log
                : earlier.logs().getOrDefault(index, log);
        ranges.put(
            new PartitionId(name.getValue(), index), new OffsetRange(first.start(), log.end()));
      }
    }
    findChain(key);
    if (untilMs < Long.MAX_VALUE) {
      cut(untilMs);
    }
  }

  /** Goes back until every range is covered, so older manifests may be damaged. */
  private void findChain(String newest) throws IOException {
    Map<PartitionId, OffsetRange> uncovered = new HashMap<>(ranges);
    uncovered.values().removeIf(range -> range.from() == range.to());
    for (String key = newest; !uncovered.isEmpty(); ) {
      if (key == null) {
        throw new IOException(
            backup.title() + " lacks the start of " + uncovered.keySet().iterator().next());
      }
      BackupManifest manifest = store.manifest(key);
      List<Extent> extents = wanted(manifest);
      extents.forEach(
          extent ->
              uncovered.computeIfPresent(
                  extent.id(), (id, range) -> extent.from() <= range.from() ? null : range));
      if (!extents.isEmpty()) {
        chain.add(key);
      }
      key = manifest.parent();
    }
    Collections.reverse(chain);
  }

  private List<Extent> wanted(BackupManifest manifest) {
    return manifest.extents().stream()
        .filter(
            extent ->
                names.containsKey(extent.topic())
                    && manifest.number()
                        >= requireNonNull(backup.topics().get(extent.topic())).since())
        .map(
            extent ->
                new Extent(
                    requireNonNull(names.get(extent.topic())),
                    extent.partition(),
                    extent.from(),
                    extent.to(),
                    extent.maxTimestamp(),
                    extent.blob()))
        .filter(
            extent ->
                extent.to() > rangeOf(extent.id()).from()
                    && extent.from() < rangeOf(extent.id()).to())
        .toList();
  }

  private OffsetRange rangeOf(PartitionId id) {
    return requireNonNull(ranges.get(id));
  }

  private void cut(long untilMs) throws IOException {
    for (String key : chain) {
      for (Extent extent : wanted(store.manifest(key))) {
        OffsetRange range = rangeOf(extent.id());
        if (extent.maxTimestamp() > untilMs && extent.from() < range.to()) {
          try {
            long later = ChunkBuilder.firstAfter(store.read(extent.blob()), range.from(), untilMs);
            ranges.put(extent.id(), later < 0 ? range : new OffsetRange(range.from(), later));
          } catch (InvalidRecordException e) {
            throw invalid(extent, e);
          }
        }
      }
    }
  }

  @Override
  public Map<PartitionId, SourceLog> open(
      Map<PartitionId, Long> copyEnds, PartitionFailures failures) throws IOException {
    Map<PartitionId, Long> fingerprints = new HashMap<>();
    // An interrupted restore may have used a backup in which the topic had other records.
    Map<PartitionId, Long> resumed = new HashMap<>(copyEnds);
    resumed.entrySet().removeIf(each -> each.getValue() == 0 || begun.contains(each.getKey()));
    for (String key : resumed.isEmpty() ? List.<String>of() : chain) {
      for (Extent extent : wanted(store.manifest(key))) {
        long end = resumed.getOrDefault(extent.id(), -1L);
        if (extent.from() < end && end <= extent.to()) {
          try {
            fingerprints.put(
                extent.id(), CopyTail.fingerprintOf(store.read(extent.blob()), end - 1));
          } catch (InvalidRecordException e) {
            throw invalid(extent, e);
          }
        }
      }
    }
    Map<PartitionId, SourceLog> logs = new HashMap<>();
    copyEnds
        .keySet()
        .forEach(
            id ->
                logs.put(
                    id,
                    new SourceLog(
                        rangeOf(id).from(),
                        rangeOf(id).to(),
                        rangeOf(id).to(),
                        fingerprints.getOrDefault(id, CopyTail.UNKNOWN))));
    return logs;
  }

  @Override
  public Map<PartitionId, Chunk> read(
      Map<PartitionId, OffsetRange> wanted, PartitionFailures failures) throws IOException {
    if (objects.isEmpty()) {
      objects.addAll(
          wanted(store.manifest(chain.get(nextManifest))).stream()
              .collect(
                  Collectors.groupingBy(
                      extent -> extent.blob().key(), LinkedHashMap::new, Collectors.toList()))
              .values());
      nextManifest = (nextManifest + 1) % chain.size();
    }
    List<Extent> due = new ArrayList<>();
    while (due.isEmpty() && !objects.isEmpty()) {
      Map<PartitionId, Long> reached = new HashMap<>();
      for (Extent extent : objects.remove()) {
        OffsetRange range = wanted.get(extent.id());
        long next = range == null ? -1 : reached.getOrDefault(extent.id(), range.from());
        if (extent.from() <= next && next < extent.to()) {
          due.add(extent);
          reached.put(extent.id(), extent.to());
        }
      }
    }
    return due.isEmpty() ? Map.of() : load(due, wanted);
  }

  private Map<PartitionId, Chunk> load(List<Extent> due, Map<PartitionId, OffsetRange> wanted)
      throws IOException {
    Iterator<ByteBuf> contents = store.read(due.stream().map(Extent::blob).toList()).iterator();
    Map<PartitionId, List<ByteBuf>> parts = new HashMap<>();
    due.forEach(
        extent -> parts.computeIfAbsent(extent.id(), id -> new ArrayList<>()).add(contents.next()));
    Map<PartitionId, Chunk> chunks = new HashMap<>();
    for (var each : parts.entrySet()) {
      try {
        chunks.put(
            each.getKey(),
            ChunkBuilder.build(
                Unpooled.copiedBuffer(each.getValue().toArray(ByteBuf[]::new)),
                List.of(),
                requireNonNull(wanted.get(each.getKey()))));
      } catch (InvalidRecordException e) {
        throw invalid(due.get(0), e);
      }
    }
    begun.addAll(chunks.keySet());
    return chunks;
  }

  private IOException invalid(Extent extent, InvalidRecordException e) {
    return new IOException(
        extent.blob().key() + " in " + store + " has an invalid batch: " + e.getMessage(), e);
  }
}
