package io.castellan.server.copy.store;

import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupManifest.StoredLog;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The contents of some data objects, in the order in which they were written. It is stored as JSON,
 * so the components' names must not change.
 */
public record BackupIndex(List<Extent> extents, @Nullable Checkpoint checkpoint) {
  /** The batches of a partition from one offset up to another; see {@link Chunk}. */
  public record Extent(
      String topic,
      int partition,
      long generation,
      long from,
      long to,
      long minTimestamp,
      long maxTimestamp,
      long records,
      long firstHole,
      Blob blob) {
    public PartitionId id() {
      return new PartitionId(topic, partition);
    }

    public boolean belongsTo(StoredLog log) {
      return generation == log.base().generation()
          && Math.max(from, log.start()) < Math.min(to, log.end());
    }
  }

  /**
   * What a run has changed since its last checkpoint, so that the next run can resume.
   *
   * @param parent the key of the manifest that the run continues
   * @param previous the id of the index with the last checkpoint
   */
  public record Checkpoint(
      @Nullable String parent,
      @Nullable String previous,
      List<Advance> logs,
      List<Difference> gaps) {}

  /** A partition's new state, with what identifies its topic. */
  public record Advance(PartitionId id, String origin, int since, StoredLog log) {}

  /** Groups extents by their object, and keeps their order. */
  public static Collection<List<Extent>> byObject(Stream<Extent> extents) {
    return extents
        .collect(
            Collectors.groupingBy(
                extent -> extent.blob.key(), LinkedHashMap::new, Collectors.toList()))
        .values();
  }
}
