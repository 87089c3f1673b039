package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.producer.ProducerBudget;
import io.castellan.server.kafka.log.producer.ProducerStateEntry;
import io.castellan.server.kafka.log.producer.ProducerStateManager;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rebuilds a log's producer state from the newest valid snapshot and the batches after it. */
final class ProducerStateRebuilder {
  private static final Logger LOG = LoggerFactory.getLogger(ProducerStateRebuilder.class);

  /** Limits the search for uncommitted batches if the high watermark has long stood still. */
  private static final int MAX_UNCOMMITTED_OFFSETS = 100_000;

  private final Path directory;
  private final LogSegment[] segments;

  ProducerStateRebuilder(Path directory, LogSegment[] segments) {
    this.directory = directory;
    this.segments = segments;
  }

  /**
   * Rebuilds the producer state as of an offset.
   *
   * @param producers the state to fill, which is cleared first
   * @param logStartOffset batches below this offset are not replayed
   * @param endOffset the offset at which to stop, exclusive
   */
  void rebuild(ProducerStateManager producers, long logStartOffset, long endOffset) {
    replay(producers, Math.max(logStartOffset, loadSnapshot(producers, endOffset)), endOffset);
  }

  /**
   * Adds the producers' uncommitted batches to a state that may come from a snapshot, which has
   * only each producer's last batch. Up to five can await their responses. If this replica became
   * the leader and took the retry of one as out of order, the producer would write them all again
   * under a new epoch.
   */
  void addUncommittedBatches(ProducerStateManager producers, long highWatermark, long endOffset) {
    long from = Math.max(highWatermark, endOffset - MAX_UNCOMMITTED_OFFSETS);
    if (producers.all().stream().noneMatch(producer -> producer.mayLackBatchesFrom(from))) {
      return;
    }
    ProducerStateManager uncommitted = new ProducerStateManager(directory.toString());
    try {
      replay(uncommitted, from, endOffset);
    } catch (StorageException e) {
      // The state is valid without them, and a read of these batches reports the damage.
      LOG.debug("Cannot read the uncommitted batches directory={}", directory, e);
      return;
    }
    for (ProducerStateEntry replayed : uncommitted.all()) {
      ProducerStateEntry producer = producers.get(replayed.producerId);
      if (producer != null) {
        producer.addEarlierBatches(replayed);
      }
    }
  }

  private void replay(ProducerStateManager producers, long from, long endOffset) {
    for (int i = 0; i < segments.length; i++) {
      boolean isEarlier = i + 1 < segments.length && segments[i + 1].baseOffset() <= from;
      if (!isEarlier && segments[i].baseOffset() < endOffset) {
        replay(segments[i], producers, from, endOffset);
      }
    }
  }

  /**
   * Loads the newest valid snapshot at or below an offset and returns its offset, or 0 if there is
   * none. Deletes corrupt snapshots.
   */
  private long loadSnapshot(ProducerStateManager producers, long endOffset) {
    NavigableMap<Long, Path> candidates =
        ProducerStateSnapshotFile.list(directory).headMap(endOffset, true);
    for (Map.Entry<Long, Path> snapshot : candidates.descendingMap().entrySet()) {
      producers.clear();
      String problem = ProducerStateSnapshotFile.read(snapshot.getValue(), producers);
      if (problem == null) {
        return snapshot.getKey();
      }
      LOG.warn(
          "Deleting a corrupt producer snapshot; the state will be rebuilt from the log file={}"
              + " problem=\"{}\"",
          snapshot.getValue(),
          problem);
      ProducerStateSnapshotFile.delete(snapshot.getValue());
    }
    producers.clear();
    return 0;
  }

  private static void replay(
      LogSegment segment, ProducerStateManager producers, long from, long endOffset) {
    SegmentBatchHeaderCursor cursor = segment.find(from, segment.sizeInBytes());
    if (cursor == null) {
      return;
    }
    try {
      do {
        if (cursor.baseOffset() >= endOffset) {
          return;
        }
        apply(cursor, producers);
      } while (cursor.next());
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(segment.path(), e.position(), String.valueOf(e.getMessage()));
    }
  }

  /**
   * Applies the cursor's current batch to the producer state. Returns the transaction that it
   * aborts, if any.
   */
  static @Nullable AbortedTxn apply(SegmentBatchHeaderCursor cursor, ProducerStateManager producers)
      throws InvalidRecordException {
    if (cursor.magic() < RecordBatch.MAGIC || !cursor.batch().hasProducerId()) {
      return null;
    }
    RecordBatch batch = cursor.batch();
    if (producers.get(batch.producerId()) == null) {
      ProducerBudget.onLoaded(producers.all().size());
    }
    if (!batch.isControl()) {
      return producers.apply(batch, null);
    }
    RecordBatch fullBatch = new RecordBatch().wrap(cursor.readBatch(), 0);
    return producers.apply(fullBatch, ControlRecord.of(fullBatch));
  }
}
