package io.castellan.server.kafka.txn.core;

import io.castellan.server.kafka.common.TopicPartition;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the outcome of a transaction that is open in a partition, from the records of its
 * coordinator's log.
 *
 * <p>The coordinator's current state is not enough, because the partition may have lost the markers
 * of several transactions, and in transaction V1 they all have one epoch. Every transaction that
 * includes a partition writes a marker there, so the open one is the first of them after the
 * producer's last marker. If the timestamps leave several candidates, an abort among them wins.
 */
public final class TxnOutcomeFinder {
  /** How far fencing raises the epoch of a marker above that of the transaction's records. */
  private static final int MAX_EPOCH_BUMP = 2;

  /**
   * What the partition knows of the transaction.
   *
   * @param lastMarkerMs the time of the producer's previous marker; -1 if unknown, and {@link
   *     Long#MIN_VALUE} if there has been none
   * @param mayHaveLostTail whether there is a sign that the partition lost records
   * @param sinceMs the time from which the partition has rejected the producer's records
   */
  public record OpenTransaction(
      TopicPartition partition,
      long producerId,
      short epoch,
      long lastMarkerMs,
      boolean mayHaveLostTail,
      long sinceMs) {}

  /** The marker that the partition lacks. */
  public record Outcome(boolean committed, short epoch) {}

  private final OpenTransaction open;
  private final long skewMs;
  private @Nullable String transactionalId;

  /** The first record of the transaction that is being read, or null between transactions. */
  private @Nullable TransactionMetadata first;

  private boolean includesPartition;
  private long startMs;
  private long prepareMs;
  private short markerEpoch;
  private boolean preparedCommit;

  /** When the last completed transaction that includes the partition was decided. */
  private long previousPrepareMs = Long.MIN_VALUE;

  private @Nullable Outcome outcome;

  /**
   * Creates a finder.
   *
   * @param skewMs how far the clocks of the coordinator and the partition's leader may differ; 0 if
   *     they have always been the same broker
   */
  public TxnOutcomeFinder(OpenTransaction open, long skewMs) {
    this.open = open;
    this.skewMs = skewMs;
  }

  /**
   * Decodes a record of the coordinator's log. Returns null for a tombstone or an unreadable one.
   */
  public static @Nullable TransactionMetadata decode(ByteBuffer key, @Nullable ByteBuffer value) {
    try {
      return value == null
          ? null
          : TransactionStateRecordSerde.readValue(TransactionStateRecordSerde.readKey(key), value);
    } catch (RuntimeException unreadable) {
      // The coordinator skips and logs it too.
      return null;
    }
  }

  /** Takes the next record of the coordinator's log, of any producer. */
  public void onRecord(TransactionMetadata record, long timestampMs) {
    boolean isFirstRecord = transactionalId == null;
    // The record that completes a producer id's last transaction already has the next id.
    if (record.producerId() != open.producerId
        && (first == null || !record.id().equals(transactionalId))) {
      return;
    }
    transactionalId = record.id();
    KafkaTransactionState state = record.state();
    if (state == KafkaTransactionState.ONGOING || state.isPrepared()) {
      if (first == null) {
        begin(record, timestampMs);
      }
      includesPartition = record.partitions().contains(open.partition);
      prepareMs = state.isPrepared() ? timestampMs : Long.MAX_VALUE;
      markerEpoch = record.epoch();
      preparedCommit = state.isCommit();
      return;
    }
    if (state.isComplete() && isFirstRecord) {
      // Compaction has removed the records that list the partitions.
      begin(record, record.startMs());
      includesPartition = true;
      markerEpoch = record.epoch();
    }
    if (state.isComplete() && first != null && includesPartition) {
      prepareMs = Math.min(prepareMs, timestampMs);
      if (isCandidate() && (outcome == null || (outcome.committed && !state.isCommit()))) {
        outcome = new Outcome(state.isCommit(), markerEpoch);
      }
      previousPrepareMs = prepareMs;
    }
    first = null;
  }

  private void begin(TransactionMetadata record, long timestampMs) {
    first = record;
    startMs = timestampMs;
    prepareMs = Long.MAX_VALUE;
  }

  private boolean matches() {
    if (first == null || !includesPartition) {
      return false;
    }
    int bump = first.epoch() - open.epoch;
    return bump >= 0
        && bump <= (first.state() == KafkaTransactionState.ONGOING ? 0 : MAX_EPOCH_BUMP);
  }

  private boolean isCandidate() {
    long markerMs = open.lastMarkerMs;
    if (markerMs == Long.MIN_VALUE) {
      return matches() && previousPrepareMs == Long.MIN_VALUE;
    }
    return matches()
        && (markerMs < 0
            || ((startMs >= markerMs - skewMs || prepareMs > markerMs + skewMs)
                && previousPrepareMs <= markerMs + skewMs));
  }

  /** Returns whether any record so far was of this producer. */
  public boolean knowsProducer() {
    return transactionalId != null;
  }

  /**
   * Returns the marker to write, or null if the transaction is still in progress. Call after the
   * last record. A transaction that the coordinator does not know is aborted, and its producer
   * fenced.
   */
  public @Nullable Outcome outcome() {
    boolean inProgress =
        isCandidate() && !(open.mayHaveLostTail && startMs > open.sinceMs + skewMs);
    // Without a sign of loss, only the timestamps of a single clock may end a transaction early.
    boolean exact = skewMs == 0 && open.lastMarkerMs >= 0;
    if (!open.mayHaveLostTail && (exact ? inProgress : matches())) {
      return null;
    }
    if (outcome != null && !(outcome.committed && inProgress)) {
      return outcome;
    }
    if (inProgress && prepareMs != Long.MAX_VALUE) {
      // The coordinator may be waiting only for other partitions, and not send this marker again.
      return new Outcome(preparedCommit, markerEpoch);
    }
    return inProgress
        ? null
        : new Outcome(false, (short) Math.min(open.epoch + 1, Short.MAX_VALUE));
  }
}
