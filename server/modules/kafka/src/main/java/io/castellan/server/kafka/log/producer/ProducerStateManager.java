package io.castellan.server.kafka.log.producer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a partition's idempotent and transactional producers: sequence numbers, duplicate batches
 * and open transactions (KIP-98, KIP-360). It does no I/O. Both appends and log replay update it
 * through {@link #apply}.
 *
 * <p>Owned by the partition's lane.
 */
public final class ProducerStateManager {
  /** The error with which a batch is rejected. */
  public record Rejection(ErrorCode error, String message) {}

  /**
   * A completed transaction whose marker is not yet below the high watermark.
   *
   * @param firstOffset the offset of its first record
   * @param markerOffset the offset of its marker
   */
  private record UnreplicatedTxn(long firstOffset, long markerOffset) {}

  private LongObjectMap<ProducerStateEntry> producers = new LongObjectHashMap<>(4);
  private final TreeMap<Long, Long> openTxns = new TreeMap<>();
  private final TreeMap<Long, UnreplicatedTxn> unreplicatedTxns = new TreeMap<>();
  private final InheritedBatches inherited = new InheritedBatches();
  private final String partition;

  /** Creates a state manager with no producers for the named partition. */
  public ProducerStateManager(String partition) {
    this.partition = partition;
  }

  /** Returns a producer's state, or null if the producer is unknown. */
  public @Nullable ProducerStateEntry get(long producerId) {
    return producers.get(producerId);
  }

  /**
   * Returns true if the batch's producer has an open transaction on this partition with the same
   * epoch.
   */
  public boolean isInTransaction(RecordBatch batch) {
    ProducerStateEntry producer = producers.get(batch.producerId());
    return producer != null
        && producer.txnFirstOffset != ProducerStateEntry.NO_OFFSET
        && producer.epoch == batch.producerEpoch();
  }

  int size() {
    return producers.size();
  }

  /** Returns the number of producers for which the previous leader's batches are kept too. */
  int inheritedSize() {
    return inherited.size();
  }

  /** Returns all producers in no particular order. */
  public Collection<ProducerStateEntry> all() {
    return producers.values();
  }

  /**
   * Adds a producer's state that was loaded from a producer snapshot or from the active segment's
   * recovery checkpoint file.
   */
  public void restore(ProducerStateEntry producer) {
    producers.put(producer.producerId, producer);
    ProducerBudget.onLoaded(producers.size());
    if (producer.txnFirstOffset != ProducerStateEntry.NO_OFFSET) {
      openTxns.put(producer.txnFirstOffset, producer.producerId);
    }
  }

  /** Returns the appended batch with the same producer, epoch and sequence numbers, or null. */
  public ProducerStateEntry.@Nullable BatchMetadata findDuplicate(RecordBatch batch) {
    ProducerStateEntry producer = producers.get(batch.producerId());
    if (producer == null) {
      return null;
    }
    ProducerStateEntry.BatchMetadata recent =
        producer.findDuplicate(batch.producerEpoch(), batch.baseSequence(), batch.lastSequence());
    return recent != null ? recent : inherited.findDuplicate(producer, batch);
  }

  /** Call before the leader appends a client's batch; see {@link InheritedBatches}. */
  public void beforeClientAppend(RecordBatch batch, int leaderEpoch, long offset, long nowMs) {
    inherited.beforeAppend(producers.get(batch.producerId()), leaderEpoch, offset, nowMs);
  }

  /**
   * Checks the epoch, sequence number and transaction state of a batch that has a producer id.
   *
   * @param offset the offset that the batch would get, for error messages
   * @return the rejection, or null if the batch may be appended
   * @throws InvalidRecordException if a control batch has no marker record
   */
  public @Nullable Rejection check(RecordBatch batch, long offset, AppendOrigin origin)
      throws InvalidRecordException {
    if (!batch.isControl()) {
      return checkData(batch, offset, origin);
    }
    ControlRecord marker = ControlRecord.of(batch);
    if (marker == null) {
      throw new InvalidRecordException(
          InvalidRecordException.Kind.INVALID, batch.index(), "control batch has no marker record");
    }
    return checkMarker(batch, marker, offset, origin);
  }

  private @Nullable Rejection checkData(RecordBatch batch, long offset, AppendOrigin origin) {
    ProducerStateEntry producer = producers.get(batch.producerId());
    if (producer == null) {
      return null;
    }
    short epoch = batch.producerEpoch();
    Rejection fenced = checkEpoch(producer, epoch, offset);
    if (fenced != null) {
      return fenced;
    }
    if (origin == AppendOrigin.CLIENT) {
      Rejection outOfOrder = checkSequence(producer, epoch, batch.baseSequence(), offset);
      if (outOfOrder != null) {
        return outOfOrder;
      }
    }
    if (producer.txnFirstOffset != ProducerStateEntry.NO_OFFSET && !batch.isTransactional()) {
      return new Rejection(
          ErrorCode.INVALID_TXN_STATE,
          "Expected a transactional write from producer "
              + producer.producerId
              + " at offset "
              + offset
              + " in partition "
              + partition);
    }
    return null;
  }

  private @Nullable Rejection checkMarker(
      RecordBatch batch, ControlRecord marker, long offset, AppendOrigin origin) {
    ProducerStateEntry producer = producers.get(batch.producerId());
    if (producer == null) {
      return null;
    }
    Rejection fenced = checkEpoch(producer, batch.producerEpoch(), offset);
    if (fenced != null) {
      return fenced;
    }
    if (origin == AppendOrigin.EPOCH_BUMPING_COORDINATOR && isInTransaction(batch)) {
      // KIP-1228: this is a duplicate marker that arrived after the producer's next transaction
      // began.
      return new Rejection(
          ErrorCode.INVALID_PRODUCER_EPOCH,
          "transaction marker epoch of producer "
              + producer.producerId
              + ": "
              + batch.producerEpoch()
              + " (expected: greater than the epoch of the open transaction) at offset "
              + offset
              + " in partition "
              + partition);
    }
    if (marker.coordinatorEpoch() < producer.coordinatorEpoch) {
      return new Rejection(
          ErrorCode.TRANSACTION_COORDINATOR_FENCED,
          "coordinator epoch of producer "
              + producer.producerId
              + ": "
              + marker.coordinatorEpoch()
              + " (expected: >= "
              + producer.coordinatorEpoch
              + ") at offset "
              + offset
              + " in partition "
              + partition);
    }
    return null;
  }

  private @Nullable Rejection checkEpoch(ProducerStateEntry producer, short epoch, long offset) {
    if (epoch >= producer.epoch) {
      return null;
    }
    return new Rejection(
        ErrorCode.INVALID_PRODUCER_EPOCH,
        "epoch of producer "
            + producer.producerId
            + ": "
            + epoch
            + " (expected: >= "
            + producer.epoch
            + ") at offset "
            + offset
            + " in partition "
            + partition);
  }

  private @Nullable Rejection checkSequence(
      ProducerStateEntry producer, short epoch, int firstSequence, long offset) {
    boolean epochKnown = producer.epoch != RecordBatch.NO_PRODUCER_EPOCH;
    int expected;
    if (epoch != producer.epoch) {
      expected = 0;
    } else {
      int last = producer.lastSequence();
      expected = last == Integer.MAX_VALUE ? 0 : last + 1;
    }
    // KIP-360: accept any sequence number from a producer with no state.
    if (!epochKnown || firstSequence == expected) {
      return null;
    }
    return new Rejection(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
        "sequence number of producer "
            + producer.producerId
            + ": "
            + firstSequence
            + " (expected: "
            + expected
            + ") with epoch "
            + epoch
            + " at offset "
            + offset
            + " in partition "
            + partition);
  }

  /**
   * Updates the producer state from an appended batch that has a producer id.
   *
   * @param marker the record of a control batch; null for a data batch or a control batch emptied
   *     by compaction
   * @return the transaction that the batch aborts, or null if it aborts none that has records
   */
  public @Nullable AbortedTxn apply(RecordBatch batch, @Nullable ControlRecord marker) {
    if (!batch.isControl()) {
      applyData(batch);
      return null;
    }
    return marker == null || marker.type() == ControlRecord.Type.OTHER
        ? null
        : applyMarker(batch, marker);
  }

  private void applyData(RecordBatch batch) {
    ProducerStateEntry producer = getOrCreate(batch.producerId());
    producer.updateEpoch(batch.producerEpoch());
    long lastOffset = batch.lastOffset();
    producer.add(
        new ProducerStateEntry.BatchMetadata(
            batch.lastSequence(), lastOffset, batch.lastOffsetDelta(), batch.maxTimestamp()));
    if (batch.isTransactional() && producer.txnFirstOffset == ProducerStateEntry.NO_OFFSET) {
      producer.txnFirstOffset = batch.baseOffset();
      openTxns.put(batch.baseOffset(), producer.producerId);
    }
  }

  private @Nullable AbortedTxn applyMarker(RecordBatch batch, ControlRecord marker) {
    ProducerStateEntry producer = getOrCreate(batch.producerId());
    producer.updateEpoch(batch.producerEpoch());
    producer.coordinatorEpoch = marker.coordinatorEpoch();
    producer.lastTimestamp = batch.maxTimestamp();
    long txnFirstOffset = producer.txnFirstOffset;
    if (txnFirstOffset == ProducerStateEntry.NO_OFFSET) {
      return null;
    }
    long markerOffset = batch.baseOffset();
    producer.txnFirstOffset = ProducerStateEntry.NO_OFFSET;
    openTxns.remove(txnFirstOffset);
    // Compute what the last stable offset will be once this marker is replicated. It is the start
    // of the next open transaction or, if there is none, the offset after the marker.
    long lastStableOffset = openTxns.isEmpty() ? markerOffset + 1 : openTxns.firstKey();
    unreplicatedTxns.put(txnFirstOffset, new UnreplicatedTxn(txnFirstOffset, markerOffset));
    return marker.type() == ControlRecord.Type.ABORT
        ? new AbortedTxn(producer.producerId, txnFirstOffset, markerOffset, lastStableOffset)
        : null;
  }

  private ProducerStateEntry getOrCreate(long producerId) {
    ProducerStateEntry producer = producers.get(producerId);
    if (producer == null) {
      producer = new ProducerStateEntry(producerId);
      producers.put(producerId, producer);
    }
    return producer;
  }

  /** Drops the completed transactions whose markers are now below the high watermark. */
  public void onHighWatermark(long highWatermark) {
    if (!unreplicatedTxns.isEmpty()) {
      unreplicatedTxns.values().removeIf(txn -> txn.markerOffset < highWatermark);
    }
  }

  /**
   * Returns the first offset of the earliest open or unreplicated transaction, or -1 if there is
   * none.
   */
  public long firstUnstableOffset() {
    long open = openTxns.isEmpty() ? Long.MAX_VALUE : openTxns.firstKey();
    long unreplicated = unreplicatedTxns.isEmpty() ? Long.MAX_VALUE : unreplicatedTxns.firstKey();
    long first = Math.min(open, unreplicated);
    return first == Long.MAX_VALUE ? ProducerStateEntry.NO_OFFSET : first;
  }

  /**
   * Removes producers that are idle and have no open transaction.
   *
   * @return the number of producers removed
   */
  public int expire(long nowMs, long expirationMs) {
    List<Long> expired = new ArrayList<>();
    for (ProducerStateEntry producer : producers.values()) {
      if (producer.txnFirstOffset == ProducerStateEntry.NO_OFFSET
          && nowMs - producer.lastTimestamp >= expirationMs) {
        expired.add(producer.producerId);
      }
    }
    for (long producerId : expired) {
      producers.remove(producerId);
      inherited.remove(producerId);
    }
    inherited.expire(nowMs);
    if (expired.size() > producers.size()) {
      // The table never shrinks by itself.
      LongObjectMap<ProducerStateEntry> remaining = new LongObjectHashMap<>(4);
      remaining.putAll(producers);
      producers = remaining;
    }
    return expired.size();
  }

  /** Removes all producers and transactions. */
  public void clear() {
    producers.clear();
    inherited.clear();
    openTxns.clear();
    unreplicatedTxns.clear();
  }

  /** Replaces this producer state with that of {@code other}, which must not be used afterwards. */
  public void replaceWith(ProducerStateManager other) {
    clear();
    producers.putAll(other.producers);
    openTxns.putAll(other.openTxns);
    unreplicatedTxns.putAll(other.unreplicatedTxns);
  }

  /** Returns the last record of each producer, by producer id. */
  public Map<Long, ProducerLastOffsetAndEpoch> lastRecords() {
    Map<Long, ProducerLastOffsetAndEpoch> last = new HashMap<>();
    for (ProducerStateEntry producer : all()) {
      last.put(producer.producerId, producer.lastRecord());
    }
    return last;
  }
}
