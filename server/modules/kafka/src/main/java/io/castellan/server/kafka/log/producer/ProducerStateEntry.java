package io.castellan.server.kafka.log.producer;

import io.castellan.kafka.protocol.record.RecordBatch;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of one idempotent producer on a partition: its epoch, last five batches and open
 * transaction (KIP-98). Owned by the partition's lane.
 */
public final class ProducerStateEntry {
  /**
   * The number of batches kept per producer to detect duplicates. It equals the maximum number of
   * in-flight requests of an idempotent producer.
   */
  static final int NUM_BATCHES_TO_RETAIN = 5;

  static final long NO_OFFSET = -1;

  /**
   * The metadata of an appended batch.
   *
   * @param lastSequence the sequence number of its last record
   * @param lastOffset the offset of its last record
   * @param offsetDelta the last offset minus the first offset
   * @param timestamp its largest timestamp
   */
  public record BatchMetadata(int lastSequence, long lastOffset, int offsetDelta, long timestamp) {
    int firstSequence() {
      // The inverse of RecordBatch.incrementSequence: sequence numbers wrap from 2147483647 to 0.
      return lastSequence >= offsetDelta
          ? lastSequence - offsetDelta
          : Integer.MAX_VALUE - (offsetDelta - lastSequence) + 1;
    }

    boolean hasSequences(int first, int last) {
      return lastSequence == last && firstSequence() == first;
    }

    public long firstOffset() {
      return lastOffset - offsetDelta;
    }
  }

  public final long producerId;
  public short epoch = RecordBatch.NO_PRODUCER_EPOCH;
  public int coordinatorEpoch = -1;
  public long lastTimestamp = RecordBatch.NO_TIMESTAMP;
  public long txnFirstOffset = NO_OFFSET;
  private final @Nullable BatchMetadata[] batches =
      new @Nullable BatchMetadata[NUM_BATCHES_TO_RETAIN];
  private int count;

  public ProducerStateEntry(long producerId) {
    this.producerId = producerId;
  }

  /** Returns the last batch of the current epoch, or null if there is none. */
  @Nullable BatchMetadata lastBatch() {
    return count == 0 ? null : batches[count - 1];
  }

  /** Returns the producer's recent batches that are kept for duplicate detection, oldest first. */
  public List<BatchMetadata> batches() {
    return Arrays.stream(batches).limit(count).map(Objects::requireNonNull).toList();
  }

  /** Returns this producer's state in the form that DescribeProducers reports. */
  public ActiveProducer toActiveProducer() {
    return new ActiveProducer(
        producerId, epoch, lastSequence(), lastTimestamp, coordinatorEpoch, txnFirstOffset);
  }

  /**
   * Returns the producer's last offset and epoch, which identify the batch that compaction must
   * preserve.
   */
  ProducerLastOffsetAndEpoch lastRecord() {
    BatchMetadata last = lastBatch();
    return new ProducerLastOffsetAndEpoch(last == null ? NO_OFFSET : last.lastOffset, epoch);
  }

  /** Returns the last sequence number, or -1 if there is none. */
  int lastSequence() {
    BatchMetadata last = lastBatch();
    return last == null ? RecordBatch.NO_SEQUENCE : last.lastSequence;
  }

  /**
   * Returns the producer's recent batch with exactly this epoch and sequence range, or null if
   * there is none.
   */
  @Nullable BatchMetadata findDuplicate(short batchEpoch, int firstSequence, int lastSequence) {
    if (batchEpoch != epoch) {
      return null;
    }
    for (int i = 0; i < count; i++) {
      BatchMetadata cached = batches[i];
      if (cached != null && cached.hasSequences(firstSequence, lastSequence)) {
        return cached;
      }
    }
    return null;
  }

  /** Returns whether there is room for an earlier batch, and one could be at or above an offset. */
  public boolean mayLackBatchesFrom(long offset) {
    return count > 0
        && count < NUM_BATCHES_TO_RETAIN
        && Objects.requireNonNull(batches[0]).firstOffset() > offset;
  }

  /** Takes the batches of a replay of this producer, if they are more and end with the same one. */
  public void addEarlierBatches(ProducerStateEntry replayed) {
    if (replayed.count > count && replayed.lastRecord().equals(lastRecord())) {
      System.arraycopy(replayed.batches, 0, batches, 0, replayed.count);
      count = replayed.count;
    }
  }

  /** Sets the producer epoch. A new epoch clears the cached batches. */
  void updateEpoch(short newEpoch) {
    if (newEpoch != epoch) {
      epoch = newEpoch;
      count = 0;
    }
  }

  /**
   * Remembers one of the producer's recent batches for duplicate detection. Drops the oldest if the
   * limit is reached.
   */
  public void add(BatchMetadata batch) {
    if (count == NUM_BATCHES_TO_RETAIN) {
      System.arraycopy(batches, 1, batches, 0, NUM_BATCHES_TO_RETAIN - 1);
      count--;
    }
    batches[count++] = batch;
    lastTimestamp = batch.timestamp;
  }
}
