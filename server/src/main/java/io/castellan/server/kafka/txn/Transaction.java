package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.TopicPartition;
import java.util.Collection;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * The persistent state of a transactional id. Immutable; every change is a new log record.
 *
 * @param id the transactional id
 * @param producerId the current producer id; while a transaction completes, the id that wrote it
 * @param epoch the producer epoch; lower epochs are fenced
 * @param timeoutMs the transaction timeout
 * @param partitions the partitions of the open transaction, sorted; empty if there is none
 * @param startMs the start time of the last transaction; -1 before the first
 * @param updatedMs the time of this state change
 * @param succession the transaction V2 state
 */
public record Transaction(
    String id,
    long producerId,
    short epoch,
    int timeoutMs,
    TxnState state,
    Set<TopicPartition> partitions,
    long startMs,
    long updatedMs,
    Succession succession) {
  /** The start time before a producer's first transaction. */
  static final long NEVER = -1;

  /**
   * The highest epoch given to a producer. One more is reserved, so that fencing is always
   * possible.
   */
  static final short LAST_EPOCH = Short.MAX_VALUE - 1;

  /** Wraps the set without copying it, so the caller must not modify it afterwards. */
  public Transaction {
    partitions = Collections.unmodifiableSet(partitions);
  }

  /** Returns the state of a producer that has not started a transaction. */
  static Transaction none(String id, long producerId, short epoch, int timeoutMs, long nowMs) {
    return new Transaction(
        id, producerId, epoch, timeoutMs, TxnState.EMPTY, Set.of(), NEVER, nowMs, Succession.NONE);
  }

  /** Returns whether the epoch cannot be bumped for the same producer id. */
  static boolean isExhausted(short epoch) {
    return epoch >= LAST_EPOCH;
  }

  /**
   * Adds partitions, starting a transaction if none is open.
   *
   * @param raising whether the transaction uses V2 and bumps the epoch when it ends
   */
  Transaction with(Collection<TopicPartition> added, boolean raising, long nowMs) {
    TreeSet<TopicPartition> all = new TreeSet<>(partitions);
    all.addAll(added);
    long start = state == TxnState.ONGOING ? startMs : nowMs;
    return to(TxnState.ONGOING, producerId, epoch, all, start, nowMs, Succession.of(raising));
  }

  /** Prepares a commit or abort that keeps the producer epoch (transaction V1). */
  Transaction ending(boolean committed, long nowMs) {
    return ending(committed, epoch, Succession.NONE, nowMs);
  }

  /**
   * Prepares a commit or abort that bumps the producer epoch (transaction V2). The markers carry
   * the new epoch, which fences any delayed requests of this transaction. No transaction needs to
   * be open.
   *
   * @param spareId the next producer id, used if the epoch is exhausted
   */
  Transaction raising(boolean committed, long spareId, long nowMs) {
    Succession next = isExhausted(epoch) ? Succession.by(spareId) : Succession.RAISING;
    return ending(committed, (short) (epoch + 1), next, nowMs);
  }

  /**
   * Prepares an abort by the coordinator. The markers carry a higher epoch, so that partitions
   * reject further writes from the producer.
   *
   * <p>In transaction V2, the producer's own EndTxn would bump the epoch by one, and it may retry
   * that at any time. Fencing therefore bumps by two, to an epoch that no producer is given. At the
   * limit it uses the maximum epoch, which an EndTxn reaches only together with a new producer id.
   */
  Transaction fenced(long nowMs) {
    int later = epoch + (succession.raising() ? 2 : 1);
    return ending(
        false,
        (short) Math.min(later, Short.MAX_VALUE),
        Succession.of(succession.raising()),
        nowMs);
  }

  private Transaction ending(boolean committed, short markerEpoch, Succession next, long nowMs) {
    return to(
        committed ? TxnState.PREPARE_COMMIT : TxnState.PREPARE_ABORT,
        producerId,
        markerEpoch,
        partitions,
        state == TxnState.ONGOING ? startMs : nowMs,
        nowMs,
        next);
  }

  /** Returns the completed state, once all markers are written. */
  Transaction ended(long nowMs) {
    return to(
        state == TxnState.PREPARE_COMMIT ? TxnState.COMPLETE_COMMIT : TxnState.COMPLETE_ABORT,
        holderId(),
        holderEpoch(),
        Set.of(),
        startMs,
        nowMs,
        succession.hasNextId()
            ? new Succession(true, producerId, RecordBatch.NO_PRODUCER_ID)
            : succession);
  }

  private Transaction to(
      TxnState nextState,
      long nextProducerId,
      short nextEpoch,
      Set<TopicPartition> nextPartitions,
      long nextStartMs,
      long nowMs,
      Succession next) {
    return new Transaction(
        id,
        nextProducerId,
        nextEpoch,
        timeoutMs,
        nextState,
        nextPartitions,
        nextStartMs,
        nowMs,
        next);
  }

  /**
   * Returns the producer id that clients must use. After a rotating EndTxn, that is already the
   * next id.
   */
  long holderId() {
    return succession.hasNextId() ? succession.nextId() : producerId;
  }

  /** Returns the epoch that belongs to {@link #holderId}. */
  short holderEpoch() {
    return succession.hasNextId() ? 0 : epoch;
  }

  /**
   * Returns whether the producer's own EndTxn caused the current state and epoch, so that its
   * request is a retry after a lost response. False for a fenced producer (see {@link #fenced}),
   * and if a successor with the next epoch ended a V1 transaction.
   */
  boolean wasEndedBy(TxnProducer producer) {
    if (!succession.raising() || !(state.isEnding() || state.hasEnded())) {
      return false;
    }
    if (producer.epoch() == LAST_EPOCH) {
      long replaced = succession.hasNextId() ? producerId : succession.previousId();
      return producer.producerId() == replaced;
    }
    return producer.producerId() == producerId && producer.epoch() + 1 == epoch;
  }
}
