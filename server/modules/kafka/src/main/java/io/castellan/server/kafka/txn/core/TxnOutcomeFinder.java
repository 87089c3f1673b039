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
 *
 * <p>A transaction in progress at the coordinator is taken to be the open one, unless the log shows
 * otherwise. A marker written in error would split it, and its producer would not be told.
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

  /**
   * Whether the log has the transaction of the producer's last marker, or the start of an epoch if
   * there is no marker. Compaction or a wrong clock make it false.
   */
  private boolean anchored;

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
      // Compaction may overtake the read, and remove the end of the previous transaction.
      if (first == null || first.startMs() != record.startMs()) {
        begin(record, timestampMs);
      }
      includesPartition = record.partitions().contains(open.partition);
      prepareMs = state.isPrepared() ? timestampMs : Long.MAX_VALUE;
      markerEpoch = record.epoch();
      preparedCommit = state.isCommit();
      return;
    }
    if (!state.isComplete()) {
      anchored |= open.lastMarkerMs == Long.MIN_VALUE;
    } else if (isFirstRecord) {
      // Compaction has removed the partitions, and the time of the decision.
      begin(record, record.startMs());
      includesPartition = true;
      prepareMs = startMs;
      markerEpoch = record.epoch();
      onComplete(state);
    } else if (first != null && includesPartition) {
      prepareMs = Math.min(prepareMs, timestampMs);
      onComplete(state);
      anchored |=
          open.lastMarkerMs >= prepareMs - skewMs && open.lastMarkerMs <= timestampMs + skewMs;
      previousPrepareMs = prepareMs;
    }
    first = null;
  }

  private void onComplete(KafkaTransactionState state) {
    if (isCandidate() && (outcome == null || (outcome.committed && !state.isCommit()))) {
      outcome = new Outcome(state.isCommit(), markerEpoch);
    }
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
    if (first.state() == KafkaTransactionState.ONGOING) {
      return bump == 0;
    }
    // In transaction V2, a decision with the open transaction's epoch ended the one before it.
    int ownBump = first.epochBump().bumpsEpoch() ? 1 : 0;
    return bump >= ownBump && bump <= (first.state().isCommit() ? ownBump : MAX_EPOCH_BUMP);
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
    if (matches() && !isLaterTransaction()) {
      // The coordinator may be waiting only for other partitions, and not send this marker again.
      return open.mayHaveLostTail && prepareMs != Long.MAX_VALUE
          ? new Outcome(preparedCommit, markerEpoch)
          : null;
    }
    return outcome != null
        ? outcome
        : new Outcome(false, (short) Math.min(open.epoch + 1, Short.MAX_VALUE));
  }

  /** Returns true if the coordinator's transaction in progress began after the open one ended. */
  private boolean isLaterTransaction() {
    if (skewMs == 0 && open.mayHaveLostTail && startMs > open.sinceMs) {
      return true;
    }
    if (!anchored || outcome == null || isCandidate()) {
      return false;
    }
    // Two clocks may differ by more than is assumed, so they never commit a producer's records
    // early, and abort them only after a sign of loss.
    return skewMs == 0
        ? open.mayHaveLostTail || open.lastMarkerMs >= 0
        : open.mayHaveLostTail && !outcome.committed;
  }
}
