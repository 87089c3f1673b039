package io.castellan.server.kafka.tier.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.tier.metadata.MetadataEvent.PartitionDeletion;
import io.castellan.server.kafka.tier.metadata.MetadataEvent.SegmentAdded;
import io.castellan.server.kafka.tier.metadata.MetadataEvent.SegmentUpdated;
import io.castellan.server.kafka.tier.metadata.RemoteSegment.State;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The segments that the records of one metadata partition describe. It follows the rules of Apache
 * Kafka's {@code RemoteLogMetadataCache}, so that all brokers agree: an invalid transition, and an
 * update of an unknown segment, have no effect. Both occur after a retried write, or when a deposed
 * leader finishes an upload that its successor has begun to delete.
 *
 * <p>One thread applies records. Any thread may call {@link #segments} and {@link #partitions}.
 */
final class SegmentMetadataCache {
  private static final class Entry {
    final RemotePartition partition;
    final Map<Uuid, RemoteSegment> byId = new HashMap<>();
    volatile RemoteSegments segments = RemoteSegments.EMPTY;

    Entry(RemotePartition partition) {
      this.partition = partition;
    }
  }

  /** A partition stays until its topic and all its segments have been deleted. */
  private final Map<RemotePartition, Entry> entries = new ConcurrentHashMap<>();

  RemoteSegments segments(RemotePartition partition) {
    Entry entry = entries.get(partition);
    return entry == null ? RemoteSegments.EMPTY : entry.segments;
  }

  /** Returns the partitions that have segments. */
  Set<RemotePartition> partitions() {
    return entries.values().stream()
        .filter(entry -> !entry.segments.all().isEmpty())
        .map(entry -> entry.partition)
        .collect(Collectors.toSet());
  }

  /** Returns a segment's state. An unknown segment cannot be told from a deleted one. */
  State state(MetadataEvent.SegmentId id) {
    RemoteSegment segment = find(id);
    return segment == null ? State.DELETE_FINISHED : segment.state();
  }

  private @Nullable RemoteSegment find(MetadataEvent.SegmentId id) {
    Entry entry = entries.get(id.partition());
    return entry == null ? null : entry.byId.get(id.id());
  }

  /**
   * Applies a record.
   *
   * @throws IllegalArgumentException if it has a value that no broker writes; nothing has changed
   */
  void apply(MetadataEvent event) {
    if (event instanceof SegmentAdded added) {
      Entry entry = entries.get(added.partition());
      RemoteSegment segment = added.toSegment(entry == null ? added.partition() : entry.partition);
      if (segment.state() != State.COPY_STARTED) {
        throw new IllegalArgumentException("a new segment has the state " + segment.state());
      }
      replace(find(added.segment()), segment);
    } else if (event instanceof SegmentUpdated update) {
      State next = State.forId(update.state());
      RemoteSegment old = find(update.segment());
      if (old != null) {
        replace(
            old,
            old.updated(update.brokerId(), update.eventTimeMs(), update.customMetadata(), next));
      }
    } else if (event instanceof PartitionDeletion deletion) {
      Entry entry = entries.get(deletion.partition());
      if (entry == null || entry.byId.isEmpty() || deletion.isFinished()) {
        entries.remove(deletion.partition());
      } else {
        entry.segments = entry.segments.withDeletions(entry.segments.deletions().withTopic());
      }
    }
  }

  private void replace(@Nullable RemoteSegment old, RemoteSegment next) {
    if (old != null && !old.state().canBecome(next.state())) {
      return;
    }
    Entry entry = entries.computeIfAbsent(next.partition(), Entry::new);
    RemoteSegments segments = entry.segments;
    if (old != null && old.state() != next.state() && next.state() == State.DELETE_STARTED) {
      segments = segments.withDeletions(segments.deletions().with(old, segments.without(old)));
    }
    if (next.state() == State.DELETE_FINISHED) {
      entry.byId.remove(next.id());
      entry.segments = segments.without(next);
      if (entry.byId.isEmpty() && segments.deletions().topicDeleted()) {
        entries.remove(next.partition());
      }
    } else {
      if (old != null && old.startOffset() != next.startOffset()) {
        segments = segments.without(old);
      }
      entry.byId.put(next.id(), next);
      entry.segments = segments.with(next);
    }
  }
}
