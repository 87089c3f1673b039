package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.RecordBatch;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of one idempotent producer on a partition: its epoch, last five batches and open
 * transaction (KIP-98). Owned by the partition's lane.
 */
final class ProducerState {
  /** Equals the maximum number of in-flight requests of an idempotent producer. */
  static final int KEPT_BATCHES = 5;

  static final long NO_OFFSET = -1;

  /**
   * The metadata of an appended batch.
   *
   * @param lastSequence the sequence number of its last record
   * @param lastOffset the offset of its last record
   * @param offsetDelta the last offset minus the first offset
   * @param timestamp its largest timestamp
   */
  record Batch(int lastSequence, long lastOffset, int offsetDelta, long timestamp) {
    int firstSequence() {
      // The inverse of RecordBatch.incrementSequence: sequence numbers wrap from 2147483647 to 0.
      return lastSequence >= offsetDelta
          ? lastSequence - offsetDelta
          : Integer.MAX_VALUE - (offsetDelta - lastSequence) + 1;
    }

    long firstOffset() {
      return lastOffset - offsetDelta;
    }
  }

  final long producerId;
  short epoch = RecordBatch.NO_PRODUCER_EPOCH;
  int coordinatorEpoch = -1;
  long lastTimestamp = RecordBatch.NO_TIMESTAMP;
  long txnFirstOffset = NO_OFFSET;
  private final @Nullable Batch[] batches = new @Nullable Batch[KEPT_BATCHES];
  private int count;

  ProducerState(long producerId) {
    this.producerId = producerId;
  }

  /** Returns the last batch of the current epoch, or null if there is none. */
  @Nullable Batch last() {
    return count == 0 ? null : batches[count - 1];
  }

  /** Returns the cached batches, oldest first. */
  List<Batch> batches() {
    return Arrays.stream(batches).limit(count).map(Objects::requireNonNull).toList();
  }

  /** Returns this state as reported by DescribeProducers. */
  ActiveProducer description() {
    return new ActiveProducer(
        producerId, epoch, lastSequence(), lastTimestamp, coordinatorEpoch, txnFirstOffset);
  }

  /** Returns the last record, which compaction must preserve. */
  LastRecord lastRecord() {
    Batch last = last();
    return new LastRecord(last == null ? NO_OFFSET : last.lastOffset, epoch);
  }

  /** Returns the last sequence number, or -1 if there is none. */
  int lastSequence() {
    Batch last = last();
    return last == null ? RecordBatch.NO_SEQUENCE : last.lastSequence;
  }

  /** Returns the cached batch with exactly this epoch and sequence range, or null. */
  @Nullable Batch duplicateOf(short batchEpoch, int firstSequence, int lastSequence) {
    if (batchEpoch != epoch) {
      return null;
    }
    for (int i = 0; i < count; i++) {
      Batch kept = batches[i];
      if (kept != null
          && kept.lastSequence == lastSequence
          && kept.firstSequence() == firstSequence) {
        return kept;
      }
    }
    return null;
  }

  /** Sets the producer epoch. A new epoch clears the cached batches. */
  void takeEpoch(short newEpoch) {
    if (newEpoch != epoch) {
      epoch = newEpoch;
      count = 0;
    }
  }

  /** Caches a batch, evicting the oldest if the cache is full. */
  void add(Batch batch) {
    if (count == KEPT_BATCHES) {
      System.arraycopy(batches, 1, batches, 0, KEPT_BATCHES - 1);
      count--;
    }
    batches[count++] = batch;
    lastTimestamp = batch.timestamp;
  }
}
