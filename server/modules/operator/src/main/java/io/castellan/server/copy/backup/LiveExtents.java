package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.store.BackupDamageException;
import io.castellan.server.copy.store.BackupIndex;
import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Marks what some backups need. It takes their logs in batches, so its memory does not grow with
 * their number. The marks belong to the indexes' versions in one listing.
 */
final class LiveExtents {
  private static final int BATCH_GENERATIONS = 400_000;

  private record Generation(PartitionId id, long generation) {}

  private final BackupStore store;
  private final Map<String, String> listing;
  private final Map<Generation, List<StoredLog>> batch = new HashMap<>();
  private final Set<String> batchIndexes = new TreeSet<>();
  private final Map<String, BitSet> marks = new TreeMap<>();

  /** The first needed offset of each extent whose start has expired in all the backups. */
  private final Map<Blob, Long> starts = new HashMap<>();

  private final Map<String, String> unreadable = new TreeMap<>();
  private final Set<Blob> attachments = new LinkedHashSet<>();

  /** Throws a {@link BackupDamageException} if one of the manifests cannot be read. */
  LiveExtents(BackupStore store, Collection<String> manifests) throws IOException {
    this.store = store;
    listing = store.listIndexes();
    for (String key : manifests) {
      BackupManifest manifest = store.manifest(key);
      manifest.extras().blobs().forEach(attachments::add);
      batchIndexes.addAll(manifest.indexes());
      BackupManifest.logsOf(manifest.topics()).forEach(this::add);
      if (batch.size() >= BATCH_GENERATIONS) {
        mark();
      }
    }
    mark();
  }

  private void add(PartitionId id, StoredLog log) {
    List<StoredLog> logs =
        batch.computeIfAbsent(
            new Generation(id, log.base().generation()), key -> new ArrayList<>(1));
    StoredLog last = logs.isEmpty() ? null : logs.get(logs.size() - 1);
    if (last != null && last.start() <= log.end() && log.start() <= last.end()) {
      logs.set(
          logs.size() - 1,
          log.between(Math.min(last.start(), log.start()), Math.max(last.end(), log.end())));
    } else if (log.start() < log.end()) {
      logs.add(log);
    }
  }

  private void mark() throws IOException {
    for (String id : batchIndexes) {
      try {
        List<Extent> extents = index(id).content().extents();
        for (int i = 0; i < extents.size(); i++) {
          Extent extent = extents.get(i);
          for (StoredLog log :
              batch.getOrDefault(new Generation(extent.id(), extent.generation()), List.of())) {
            if (extent.belongsTo(log)) {
              BitSet marked = marks.computeIfAbsent(id, key -> new BitSet());
              long start = marked.get(i) ? Math.min(log.start(), startOf(extent)) : log.start();
              starts.compute(extent.blob(), (blob, old) -> start > extent.from() ? start : null);
              marked.set(i);
            }
          }
        }
      } catch (BackupDamageException e) {
        unreadable.put(id, String.valueOf(e.getMessage()));
      }
    }
    marks.keySet().removeAll(unreadable.keySet());
    batch.clear();
    batchIndexes.clear();
  }

  long startOf(Extent extent) {
    return starts.getOrDefault(extent.blob(), extent.from());
  }

  /** Estimates the needed bytes of needed extents. */
  long sizeOf(List<Extent> extents) {
    return (long)
        extents.stream()
            .mapToDouble(each ->
                (double) each.blob().length()
                    * (each.to() - startOf(each))
                    / (each.to() - each.from()))
            .sum();
  }

  /** Returns the ids of the readable indexes that have a needed extent. */
  Set<String> indexes() {
    return marks.keySet();
  }

  BackupStore.OpenIndex index(String id) throws IOException {
    return store.index(id, listing);
  }

  /** Returns the needed extents of each object that has some. */
  Collection<List<Extent>> objects(BackupStore.OpenIndex index) {
    return BackupIndex.byObject(
        requireNonNull(marks.get(index.version().id())).stream()
            .mapToObj(index.content().extents()::get));
  }

  /** Returns, by id, why indexes that may be needed cannot be read. */
  Map<String, String> unreadable() {
    return unreadable;
  }

  Set<Blob> attachments() {
    return attachments;
  }
}
