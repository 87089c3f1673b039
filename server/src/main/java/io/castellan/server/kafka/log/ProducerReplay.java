package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rebuilds a log's producer state from the newest valid snapshot and the batches after it. */
final class ProducerReplay {
  private static final Logger LOG = LoggerFactory.getLogger(ProducerReplay.class);

  private final Path directory;
  private final Segment[] segments;

  ProducerReplay(Path directory, Segment[] segments) {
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
  void rebuild(ProducerStates producers, long logStartOffset, long until) {
    long from = Math.max(logStartOffset, loadSnapshot(producers, until));
    for (int i = 0; i < segments.length; i++) {
      boolean before = i + 1 < segments.length && segments[i + 1].baseOffset() <= from;
      if (!before && segments[i].baseOffset() < until) {
        replay(segments[i], producers, from, until);
      }
    }
  }

  /**
   * Loads the newest valid snapshot at or below an offset and returns its offset, or 0 if there is
   * none. Deletes corrupt snapshots.
   */
  private long loadSnapshot(ProducerStates producers, long until) {
    NavigableMap<Long, Path> candidates = ProducerSnapshot.list(directory).headMap(until, true);
    for (Map.Entry<Long, Path> snapshot : candidates.descendingMap().entrySet()) {
      producers.clear();
      String problem = ProducerSnapshot.read(snapshot.getValue(), producers);
      if (problem == null) {
        return snapshot.getKey();
      }
      LOG.warn(
          "Deleting a corrupt producer snapshot; the state will be rebuilt from the log file={}"
              + " problem=\"{}\"",
          snapshot.getValue(),
          problem);
      ProducerSnapshot.delete(snapshot.getValue());
    }
    producers.clear();
    return 0;
  }

  private static void replay(Segment segment, ProducerStates producers, long from, long until) {
    BatchCursor cursor = segment.find(from, segment.sizeInBytes());
    if (cursor == null) {
      return;
    }
    try {
      do {
        if (cursor.baseOffset() >= until) {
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
  static @Nullable AbortedTxn apply(BatchCursor cursor, ProducerStates producers)
      throws InvalidRecordException {
    if (cursor.magic() < RecordBatch.MAGIC || !cursor.batch().hasProducerId()) {
      return null;
    }
    RecordBatch batch = cursor.batch();
    if (!batch.isControl()) {
      return producers.apply(batch, null);
    }
    RecordBatch whole = new RecordBatch().wrap(cursor.readWhole(), 0);
    return producers.apply(whole, ControlRecord.of(whole));
  }
}
