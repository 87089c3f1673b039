package io.castellan.server.kafka.log.cleaner;

import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Tracks transactions while a compaction reads a log in offset order, to identify aborted batches
 * and markers whose transaction has no records left.
 *
 * <p>Only offsets below the last stable offset are compacted, so every transaction encountered has
 * a marker later in the log. Not thread-safe.
 */
final class CleanedTransactionMetadata {
  /**
   * An aborted transaction whose first record the compaction has read, but not yet its abort
   * marker.
   */
  private static final class OngoingAbortedTxn {
    final AbortedTxn txn;
    boolean hasRecords;

    OngoingAbortedTxn(AbortedTxn txn) {
      this.txn = txn;
    }
  }

  private final PriorityQueue<AbortedTxn> upcomingAborted =
      new PriorityQueue<>(Comparator.comparingLong(AbortedTxn::firstOffset));
  private final Map<Long, OngoingAbortedTxn> ongoingAborted = new HashMap<>();
  private final Set<Long> ongoingCommitted = new HashSet<>();
  private final Consumer<AbortedTxn> onRetainedAbort;

  /**
   * Creates an empty tracker of the transactions seen during compaction.
   *
   * @param onRetainedAbort called at each abort marker whose transaction still had data batches in
   *     the log
   */
  CleanedTransactionMetadata(Consumer<AbortedTxn> onRetainedAbort) {
    this.onRetainedAbort = onRetainedAbort;
  }

  /**
   * Registers aborted transactions before compaction reads their batches. Adding a transaction
   * twice is harmless.
   */
  void addAbortedTransactions(List<AbortedTxn> aborted) {
    upcomingAborted.addAll(aborted);
  }

  /**
   * Notes that compaction has read a data batch, and returns true if the batch belongs to an
   * aborted transaction.
   */
  boolean onDataBatch(RecordBatch batch) {
    advanceTo(batch.lastOffset());
    if (!batch.isTransactional()) {
      return false;
    }
    OngoingAbortedTxn txn = ongoingAborted.get(batch.producerId());
    if (txn == null) {
      ongoingCommitted.add(batch.producerId());
      return false;
    }
    txn.hasRecords = true;
    return true;
  }

  /**
   * Notes that compaction has read a control batch. Returns true if its transaction marker can be
   * discarded, because this scan saw no records of that transaction.
   */
  boolean onControlBatch(RecordBatch batch) throws InvalidRecordException {
    advanceTo(batch.lastOffset());
    ControlRecord marker = ControlRecord.of(batch);
    if (marker == null) {
      // The control batch is empty, because an earlier compaction already removed its transaction
      // marker.
      return true;
    }
    return switch (marker.type()) {
      case ABORT -> {
        OngoingAbortedTxn txn = ongoingAborted.remove(batch.producerId());
        if (txn == null || !txn.hasRecords) {
          yield true;
        }
        onRetainedAbort.accept(txn.txn);
        yield false;
      }
      case COMMIT -> !ongoingCommitted.remove(batch.producerId());
      case OTHER -> false;
    };
  }

  private void advanceTo(long offset) {
    for (AbortedTxn next = upcomingAborted.peek();
        next != null && next.firstOffset() <= offset;
        next = upcomingAborted.peek()) {
      upcomingAborted.remove();
      ongoingAborted.putIfAbsent(next.producerId(), new OngoingAbortedTxn(next));
    }
  }
}
