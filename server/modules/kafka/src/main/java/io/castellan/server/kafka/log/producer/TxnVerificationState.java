package io.castellan.server.kafka.log.producer;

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
public final class TxnVerificationState {
  private final class PendingVerification {
    final short epoch;
    final long createdMs;

    /**
     * The lowest sequence number awaiting verification. No later batch may be appended before it.
     */
    int lowestSequence;

    /**
     * The verification guards of the producer's batches that are waiting for the transaction
     * coordinator, one guard per batch.
     */
    final ArrayDeque<VerificationGuard> guards =
        new ArrayDeque<>(ProducerStateEntry.NUM_BATCHES_TO_RETAIN);

    PendingVerification(short epoch, int sequence, long nowMs) {
      this.epoch = epoch;
      this.lowestSequence = sequence;
      this.createdMs = nowMs;
    }

    ProducerStateManager.Rejection add(VerificationGuard guard) {
      if (guards.size() == ProducerStateEntry.NUM_BATCHES_TO_RETAIN) {
        guards.remove();
      }
      guards.add(guard);
      guard.requireVerification(term);
      return new ProducerStateManager.Rejection(
          ErrorCode.INVALID_TXN_STATE,
          "The transaction must be verified with the transaction coordinator");
    }
  }

  private final LongObjectMap<PendingVerification> pending = new LongObjectHashMap<>(4);
  private Object term = new Object();

  /** Checks whether a batch may start a transaction. Returns the rejection, or null if it may. */
  public ProducerStateManager.@Nullable Rejection check(
      RecordBatch batch, VerificationGuard guard, long nowMs) {
    PendingVerification entry = pending.get(batch.producerId());
    if (guard.isVerificationRequired()) {
      if (!guard.isFrom(term)) {
        // The transaction is probably still open, so the error must be one that producers retry.
        return new ProducerStateManager.Rejection(
            ErrorCode.NOT_LEADER_OR_FOLLOWER,
            "The leader epoch or the log directory changed while the transaction was verified");
      }
      if (entry == null || !entry.guards.contains(guard)) {
        return new ProducerStateManager.Rejection(
            ErrorCode.INVALID_TXN_STATE,
            "The transaction ended before this batch could be appended");
      }
      return batch.baseSequence() <= entry.lowestSequence
          ? null
          : new ProducerStateManager.Rejection(
              ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
              "sequence number of producer "
                  + batch.producerId()
                  + ": "
                  + batch.baseSequence()
                  + " (expected: <= "
                  + entry.lowestSequence
                  + ", the sequence number of an earlier batch that awaits verification)");
    }
    if (entry != null && entry.epoch > batch.producerEpoch()) {
      return new ProducerStateManager.Rejection(
          ErrorCode.INVALID_PRODUCER_EPOCH,
          "epoch of producer "
              + batch.producerId()
              + ": "
              + batch.producerEpoch()
              + " (expected: >= "
              + entry.epoch
              + ", the epoch of a transaction that awaits verification)");
    }
    if (entry == null || entry.epoch < batch.producerEpoch()) {
      entry = new PendingVerification(batch.producerEpoch(), batch.baseSequence(), nowMs);
      pending.put(batch.producerId(), entry);
    }
    entry.lowestSequence = Math.min(entry.lowestSequence, batch.baseSequence());
    return entry.add(guard);
  }

  /**
   * Defers an out-of-order batch if earlier batches of its producer are still waiting for
   * transaction verification. The batch is then verified too, so that all of them are appended in
   * sequence order. A producer has up to five batches in flight.
   *
   * <p>Example of the failure that this prevents: batches 0 and 1 await verification. Batch 0 is
   * verified and starts the transaction. Batch 2 arrives, needs no verification, and is rejected
   * because batch 1 is missing. Batch 1 is then appended. The producer sees batch 2 fail with
   * OUT_OF_ORDER_SEQUENCE_NUMBER after batch 1 succeeded, which is fatal.
   */
  public ProducerStateManager.Rejection deferIfOutOfOrder(
      RecordBatch batch,
      @Nullable VerificationGuard guard,
      ProducerStateManager.Rejection rejection) {
    PendingVerification entry = pending.get(batch.producerId());
    return rejection.error() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER
            && guard != null
            && !guard.isVerificationRequired()
            && entry != null
            && entry.epoch == batch.producerEpoch()
        ? entry.add(guard)
        : rejection;
  }

  /**
   * Stops tracking a batch's verification with the transaction coordinator, because the batch has
   * been accepted into the transaction.
   */
  public void onBatchAccepted(long producerId, @Nullable VerificationGuard guard) {
    if (guard != null && guard.isVerificationRequired()) {
      PendingVerification entry = pending.get(producerId);
      if (entry != null) {
        entry.guards.remove(guard);
        if (entry.guards.isEmpty()) {
          pending.remove(producerId);
        }
      }
    }
  }

  /**
   * Cancels the producer's pending transaction verifications when a marker ends its transaction on
   * this partition.
   *
   * <p>A verification for the producer's next transaction may already be pending, because EndTxn
   * returns before the markers are written. Such a verification is kept if the marker bumps the
   * producer epoch and the waiting batch already has the new epoch.
   */
  public void onMarker(RecordBatch marker, AppendOrigin origin) {
    PendingVerification entry = pending.get(marker.producerId());
    if (entry != null
        && (origin != AppendOrigin.EPOCH_BUMPING_COORDINATOR
            || entry.epoch < marker.producerEpoch())) {
      pending.remove(marker.producerId());
    }
  }

  /**
   * Cancels all pending transaction verifications when this broker becomes leader, because another
   * leader may have ended any of the transactions.
   */
  public void clear() {
    pending.clear();
    term = new Object();
  }

  int size() {
    return pending.size();
  }

  /** Removes pending verifications whose batches were never retried. */
  public void expire(long nowMs, long expirationMs) {
    pending.values().removeIf(verification -> nowMs - verification.createdMs >= expirationMs);
  }
}
