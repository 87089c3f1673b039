package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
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
final class CleanedTransactions {
  /** An aborted transaction whose first offset the scan has passed. */
  private static final class Aborting {
    final AbortedTxn txn;
    boolean hasRecords;

    Aborting(AbortedTxn txn) {
      this.txn = txn;
    }
  }

  private final PriorityQueue<AbortedTxn> ahead =
      new PriorityQueue<>(Comparator.comparingLong(AbortedTxn::firstOffset));
  private final Map<Long, Aborting> aborting = new HashMap<>();
  private final Set<Long> committing = new HashSet<>();
  private final Consumer<AbortedTxn> retained;

  /**
   * Creates an empty tracker.
   *
   * @param onRetainedAbort receives, in marker order, each aborted transaction that still had
   *     batches
   */
  CleanedTransactions(Consumer<AbortedTxn> retained) {
    this.retained = retained;
  }

  /** Adds aborted transactions before the scan reaches them. Duplicates are harmless. */
  void expect(List<AbortedTxn> aborted) {
    ahead.addAll(aborted);
  }

  /** Records a data batch and returns true if its transaction was aborted. */
  boolean onData(RecordBatch batch) {
    passTo(batch.lastOffset());
    if (!batch.isTransactional()) {
      return false;
    }
    Aborting txn = aborting.get(batch.producerId());
    if (txn == null) {
      committing.add(batch.producerId());
      return false;
    }
    txn.hasRecords = true;
    return true;
  }

  /**
   * Records a control batch and returns true if the marker can be discarded, because this scan saw
   * no records of its transaction.
   */
  boolean onControl(RecordBatch batch) throws InvalidRecordException {
    passTo(batch.lastOffset());
    ControlRecord marker = ControlRecord.of(batch);
    if (marker == null) {
      return true; // emptied by an earlier compaction
    }
    return switch (marker.type()) {
      case ABORT -> {
        Aborting txn = aborting.remove(batch.producerId());
        boolean alive = txn != null && txn.hasRecords;
        if (alive) {
          retained.accept(txn.txn);
        }
        yield !alive;
      }
      case COMMIT -> !committing.remove(batch.producerId());
      case OTHER -> false;
    };
  }

  private void passTo(long offset) {
    for (AbortedTxn next = ahead.peek();
        next != null && next.firstOffset() <= offset;
        next = ahead.peek()) {
      ahead.remove();
      aborting.putIfAbsent(next.producerId(), new Aborting(next));
    }
  }
}
