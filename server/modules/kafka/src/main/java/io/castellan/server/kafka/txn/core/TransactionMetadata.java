package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.Collection;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * The persistent state of a transactional id. Immutable; every change is a new log record.
 *
 * @param id the transactional id
 * @param producerId the current producer id; while a transaction is completing, the producer id
 *     that the transaction used
 * @param epoch the producer epoch; lower epochs are fenced
 * @param timeoutMs the transaction timeout
 * @param partitions the partitions of the open transaction, sorted; empty if there is none
 * @param startMs the start time of the last transaction; -1 before the first
 * @param updatedMs the time of this state change
 * @param epochBump whether the producer uses transaction V2, and its previous or next producer id
 *     if the id is being replaced
 */
public record TransactionMetadata(
    String id,
    long producerId,
    short epoch,
    int timeoutMs,
    KafkaTransactionState state,
    Set<TopicPartition> partitions,
    long startMs,
    long updatedMs,
    TransactionV2ProducerIdState epochBump) {
  /**
   * The placeholder for the transaction start time of a producer that has not started any
   * transaction.
   */
  static final long NO_TIMESTAMP = -1;

  /**
   * The highest epoch that a producer can be given. The epoch above it is reserved, so that the
   * coordinator can always fence the producer.
   */
  static final short MAX_PRODUCER_EPOCH = Short.MAX_VALUE - 1;

  /** Wraps the partition set without copying it, so the caller must not modify it afterwards. */
  public TransactionMetadata {
    partitions = Collections.unmodifiableSet(partitions);
  }

  /** Returns the state of a producer that has not started a transaction. */
  static TransactionMetadata empty(
      String id, long producerId, short epoch, int timeoutMs, long nowMs) {
    return new TransactionMetadata(
        id,
        producerId,
        epoch,
        timeoutMs,
        KafkaTransactionState.EMPTY,
        Set.of(),
        NO_TIMESTAMP,
        nowMs,
        TransactionV2ProducerIdState.NONE);
  }

  /** Returns the state after InitProducerId. */
  TransactionMetadata initialize(
      long nextProducerId, short nextEpoch, int nextTimeoutMs, long nowMs) {
    return new TransactionMetadata(
        id,
        nextProducerId,
        nextEpoch,
        nextTimeoutMs,
        KafkaTransactionState.EMPTY,
        Set.of(),
        NO_TIMESTAMP,
        nowMs,
        new TransactionV2ProducerIdState(
            epochBump.bumpsEpoch(),
            nextProducerId == producerId ? RecordBatch.NO_PRODUCER_ID : producerId,
            RecordBatch.NO_PRODUCER_ID));
  }

  /**
   * Returns whether the producer epoch has reached its maximum, so that the next bump needs a new
   * producer id.
   */
  static boolean isEpochExhausted(short epoch) {
    return epoch >= MAX_PRODUCER_EPOCH;
  }

  /**
   * Adds partitions, starting a transaction if none is open.
   *
   * @param bumpsEpoch whether the transaction uses V2 and bumps the epoch when it ends
   */
  TransactionMetadata addPartitions(
      Collection<TopicPartition> added, boolean bumpsEpoch, long nowMs) {
    TreeSet<TopicPartition> all = new TreeSet<>(partitions);
    all.addAll(added);
    long start = state == KafkaTransactionState.ONGOING ? startMs : nowMs;
    return transitionTo(
        KafkaTransactionState.ONGOING,
        producerId,
        epoch,
        all,
        start,
        nowMs,
        TransactionV2ProducerIdState.of(bumpsEpoch));
  }

  /** Prepares a commit or abort that keeps the producer epoch (transaction V1). */
  TransactionMetadata prepareEnd(boolean committed, long nowMs) {
    return prepareEnd(committed, epoch, TransactionV2ProducerIdState.NONE, nowMs);
  }

  /**
   * Prepares a commit or abort that bumps the producer epoch (transaction V2). The markers carry
   * the new epoch, which fences any delayed requests of this transaction. This may be called even
   * if no transaction is open.
   *
   * @param spareProducerId an unused producer id, which replaces the current one if the epoch is
   *     exhausted
   */
  TransactionMetadata prepareEndWithEpochBump(boolean committed, long spareProducerId, long nowMs) {
    TransactionV2ProducerIdState nextEpochBump =
        isEpochExhausted(epoch)
            ? TransactionV2ProducerIdState.withNextProducerId(spareProducerId)
            : TransactionV2ProducerIdState.BUMP;
    return prepareEnd(committed, bumpedEpoch(1), nextEpochBump, nowMs);
  }

  /**
   * Prepares an abort from which the producer cannot recover. The markers carry a higher epoch, so
   * that partitions reject its further writes.
   *
   * <p>In transaction V2 this bumps the epoch by two, so that it does not pass for the producer's
   * own abort. Where the epoch is capped, the difference is that the producer id stays.
   */
  TransactionMetadata prepareFence(long nowMs) {
    return prepareEnd(
        false,
        bumpedEpoch(epochBump.bumpsEpoch() ? 2 : 1),
        TransactionV2ProducerIdState.of(epochBump.bumpsEpoch()),
        nowMs);
  }

  private short bumpedEpoch(int by) {
    return (short) Math.min(epoch + by, Short.MAX_VALUE);
  }

  private TransactionMetadata prepareEnd(
      boolean committed,
      short markerEpoch,
      TransactionV2ProducerIdState nextEpochBump,
      long nowMs) {
    return transitionTo(
        committed ? KafkaTransactionState.PREPARE_COMMIT : KafkaTransactionState.PREPARE_ABORT,
        producerId,
        markerEpoch,
        partitions,
        state == KafkaTransactionState.ONGOING ? startMs : nowMs,
        nowMs,
        nextEpochBump);
  }

  /**
   * Returns a copy in the CompleteCommit or CompleteAbort state. Called once all transaction
   * markers are written.
   */
  TransactionMetadata complete(long nowMs) {
    return transitionTo(
        state == KafkaTransactionState.PREPARE_COMMIT
            ? KafkaTransactionState.COMPLETE_COMMIT
            : KafkaTransactionState.COMPLETE_ABORT,
        clientProducerId(),
        clientProducerEpoch(),
        Set.of(),
        startMs,
        nowMs,
        epochBump.hasNextProducerId()
            ? new TransactionV2ProducerIdState(true, producerId, RecordBatch.NO_PRODUCER_ID)
            : epochBump);
  }

  private TransactionMetadata transitionTo(
      KafkaTransactionState nextState,
      long nextProducerId,
      short nextEpoch,
      Set<TopicPartition> nextPartitions,
      long nextStartMs,
      long nowMs,
      TransactionV2ProducerIdState nextEpochBump) {
    return new TransactionMetadata(
        id,
        nextProducerId,
        nextEpoch,
        timeoutMs,
        nextState,
        nextPartitions,
        nextStartMs,
        nowMs,
        nextEpochBump);
  }

  /**
   * Returns the producer id to return to the client. If an EndTxn has exhausted the producer epoch,
   * this is the replacement producer id, even before the transaction has completed.
   */
  long clientProducerId() {
    return epochBump.hasNextProducerId() ? epochBump.nextProducerId() : producerId;
  }

  /** Returns the producer epoch that clients must use together with {@link #clientProducerId}. */
  short clientProducerEpoch() {
    return epochBump.hasNextProducerId() ? 0 : epoch;
  }

  /**
   * Returns whether a V2 EndTxn request is for the transaction that has just completed, whether the
   * producer or the coordinator ended it.
   *
   * <p>A V1 transaction keeps its epoch, so the epoch before it is that of a fenced producer.
   * Apache Kafka takes that for a retry, and gives the fenced producer its successor's epoch.
   */
  boolean isEndTxnRetry(TxnProducer producer) {
    if (!epochBump.bumpsEpoch() || !state.isComplete()) {
      return false;
    }
    if (producer.epoch() == MAX_PRODUCER_EPOCH) {
      return hasReplaced(producer);
    }
    return producer.producerId() == producerId && producer.epoch() + 1 == epoch;
  }

  /**
   * Returns whether the last state change gave a new id to this producer, whose epoch was
   * exhausted.
   */
  boolean hasReplaced(TxnProducer producer) {
    return epochBump.hasPreviousProducerId()
        && producer.producerId() == epochBump.previousProducerId()
        && producer.epoch() == MAX_PRODUCER_EPOCH;
  }
}
