package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Tracks, per producer, the batches that would start a transaction on a partition and await
 * verification by the transaction coordinator (KIP-890). Owned by the partition's lane.
 */
final class TxnGuards {
  private static final class Waiting {
    final short epoch;
    final long sinceMs;

    /**
     * The lowest sequence number awaiting verification. No later batch may be appended before it.
     */
    int lowestSequence;

    /** One guard per in-flight batch of the producer. */
    final ArrayDeque<TxnGuard> guards = new ArrayDeque<>(ProducerState.KEPT_BATCHES);

    Waiting(short epoch, int sequence, long nowMs) {
      this.epoch = epoch;
      this.lowestSequence = sequence;
      this.sinceMs = nowMs;
    }

    ProducerStates.Refusal add(TxnGuard guard) {
      if (guards.size() == ProducerState.KEPT_BATCHES) {
        guards.remove();
      }
      guards.add(guard);
      guard.raise();
      return new ProducerStates.Refusal(
          ErrorCode.INVALID_TXN_STATE,
          "The transaction must be verified with the transaction coordinator");
    }
  }

  private final LongObjectMap<Waiting> waiting = new LongObjectHashMap<>(4);

  /** Checks whether a batch may start a transaction. Returns the rejection, or null if it may. */
  ProducerStates.@Nullable Refusal check(RecordBatch batch, TxnGuard guard, long nowMs) {
    Waiting known = waiting.get(batch.producerId());
    if (guard.isRaised()) {
      if (known == null || !known.guards.contains(guard)) {
        return new ProducerStates.Refusal(
            ErrorCode.INVALID_TXN_STATE,
            "The transaction ended before this batch could be appended");
      }
      return batch.baseSequence() <= known.lowestSequence
          ? null
          : new ProducerStates.Refusal(
              ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
              "sequence number of producer "
                  + batch.producerId()
                  + ": "
                  + batch.baseSequence()
                  + " (expected: <= "
                  + known.lowestSequence
                  + ", the sequence number of an earlier batch that awaits verification)");
    }
    if (known != null && known.epoch > batch.producerEpoch()) {
      return new ProducerStates.Refusal(
          ErrorCode.INVALID_PRODUCER_EPOCH,
          "epoch of producer "
              + batch.producerId()
              + ": "
              + batch.producerEpoch()
              + " (expected: >= "
              + known.epoch
              + ", the epoch of a transaction that awaits verification)");
    }
    if (known == null || known.epoch < batch.producerEpoch()) {
      known = new Waiting(batch.producerEpoch(), batch.baseSequence(), nowMs);
      waiting.put(batch.producerId(), known);
    }
    known.lowestSequence = Math.min(known.lowestSequence, batch.baseSequence());
    return known.add(guard);
  }

  /**
   * Sends an out-of-order batch through verification if earlier batches of its producer are still
   * being verified, so that all are retried in order. A producer has up to five batches in flight.
   *
   * <p>Without this, the following could happen: batches 0 and 1 await verification; 0 is retried
   * and starts the transaction; 2 arrives and is rejected; 1 is retried and accepted. The producer
   * then sees 0 and 1 succeed and 2 fail with OUT_OF_ORDER_SEQUENCE_NUMBER, which is fatal.
   */
  ProducerStates.Refusal tooEarly(
      RecordBatch batch, @Nullable TxnGuard guard, ProducerStates.Refusal refusal) {
    Waiting known = waiting.get(batch.producerId());
    return refusal.error() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER
            && guard != null
            && !guard.isRaised()
            && known != null
            && known.epoch == batch.producerEpoch()
        ? known.add(guard)
        : refusal;
  }

  /** Removes the guard of a batch that has been accepted into a transaction. */
  void taken(long producerId, @Nullable TxnGuard guard) {
    if (guard != null && guard.isRaised()) {
      Waiting known = waiting.get(producerId);
      if (known != null) {
        known.guards.remove(guard);
        if (known.guards.isEmpty()) {
          waiting.remove(producerId);
        }
      }
    }
  }

  /**
   * Invalidates the producer's pending guards when a marker ends its transaction on this partition.
   *
   * <p>The producer learns that a transaction has ended before the partitions do, so its next
   * transaction may already be awaiting verification. If markers bump the epoch, that transaction
   * has the marker's epoch and is kept.
   */
  void onMarker(RecordBatch marker, AppendOrigin origin) {
    Waiting known = waiting.get(marker.producerId());
    if (known != null
        && (origin != AppendOrigin.RAISING_COORDINATOR || known.epoch < marker.producerEpoch())) {
      waiting.remove(marker.producerId());
    }
  }

  /**
   * Invalidates all guards on becoming leader, because another leader may have ended any
   * transaction.
   */
  void clear() {
    waiting.clear();
  }

  /** Removes pending verifications whose batches were never retried. */
  void expire(long nowMs, long expirationMs) {
    waiting.values().removeIf(each -> nowMs - each.sinceMs >= expirationMs);
  }
}
