package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.shard.Effects;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Commits and aborts transactions in two phases (KIP-98). First the irrevocable prepare record is
 * written, and the client gets its response. Then markers are sent to all partitions, with
 * unlimited retries, and the complete record is written. Owned by its shard.
 */
final class TxnEndings {
  /** The backoff starts short for leader changes and grows for broker restarts. */
  private static final int FIRST_RETRY_MS = 50;

  private static final int LAST_RETRY_MS = 5_000;

  private final MarkerWriter markers;
  private int coordinatorEpoch;

  /** A time no later than the earliest pending retry. */
  private long wakeAtMs = Long.MAX_VALUE;

  TxnEndings(MarkerWriter markers) {
    this.markers = markers;
  }

  /** Sets the coordinator epoch, which fences earlier coordinators. */
  void begin(int epoch) {
    coordinatorEpoch = epoch;
  }

  /** Handles an EndTxn request, or its retry, from the current producer. */
  void end(
      TxnEntry entry,
      Transaction current,
      EndRequest request,
      Consumer<EpochGrant> answer,
      long nowMs,
      Effects out) {
    switch (current.state()) {
      case ONGOING -> decide(entry, current, request, answer, nowMs, out);
      case PREPARE_COMMIT, PREPARE_ABORT ->
          out.answer(answer, EpochGrant.refused(ErrorCode.CONCURRENT_TRANSACTIONS));
      case EMPTY, COMPLETE_COMMIT, COMPLETE_ABORT -> {
        if (request.raising() && !request.committed()) {
          // KIP-890: no partition was added, but a produce request may be in flight. The epoch bump
          // fences it.
          decide(entry, current, request, answer, nowMs, out);
        } else if (current.state().hasEnded()
            && !request.raising()
            && current.state().isCommit() == request.committed()) {
          out.answer(answer, EpochGrant.of(current)); // a retry after a lost response
        } else {
          out.answer(answer, EpochGrant.refused(ErrorCode.INVALID_TXN_STATE));
        }
      }
      case DEAD, PREPARE_EPOCH_FENCE ->
          out.answer(answer, EpochGrant.refused(ErrorCode.INVALID_TXN_STATE));
    }
  }

  private void decide(
      TxnEntry entry,
      Transaction current,
      EndRequest request,
      Consumer<EpochGrant> answer,
      long nowMs,
      Effects out) {
    if (request.raising()
        && Transaction.isExhausted(current.epoch())
        && request.spareId() == RecordBatch.NO_PRODUCER_ID) {
      out.answer(answer, EpochGrant.WANTS_ID);
      return;
    }
    Transaction ending =
        request.raising()
            ? current.raising(request.committed(), request.spareId(), nowMs)
            : current.ending(request.committed(), nowMs);
    decide(
        entry,
        ending,
        (error, laterMs, next) -> {
          if (error == ErrorCode.NONE && request.raising()) {
            entry.lastProducerId = request.producer().producerId();
            entry.lastEpoch = request.producer().epoch();
          }
          next.answer(
              answer, error == ErrorCode.NONE ? EpochGrant.of(ending) : EpochGrant.refused(error));
        },
        out);
  }

  /** Aborts an open transaction and fences its producer. */
  void fence(TxnEntry entry, TxnEntry.Written decided, long nowMs, Effects out) {
    Transaction current = entry.current;
    if (current == null || current.state() != TxnState.ONGOING) {
      throw new IllegalStateException(
          "Cannot fence transactional id " + entry.id + " because it has no ongoing transaction");
    }
    decide(
        entry,
        current.fenced(nowMs),
        (error, laterMs, next) -> {
          if (error == ErrorCode.NONE) {
            entry.lastEpoch = RecordBatch.NO_PRODUCER_EPOCH;
          }
          decided.then(error, laterMs, next);
        },
        out);
  }

  private void decide(TxnEntry entry, Transaction ending, TxnEntry.Written decided, Effects out) {
    entry.write(
        ending,
        out,
        (error, nowMs, next) -> {
          decided.then(error, nowMs, next);
          if (error == ErrorCode.NONE) {
            resume(entry, ending, nowMs, next);
          }
        });
  }

  /**
   * Sends the markers for a prepared transaction, or completes it immediately if it has no
   * partitions.
   */
  void resume(TxnEntry entry, Transaction ending, long nowMs, Effects out) {
    entry.unmarked.clear();
    entry.unmarked.addAll(ending.partitions());
    entry.failures = 0;
    if (entry.unmarked.isEmpty()) {
      complete(entry, ending, nowMs, out);
    } else {
      tell(entry, ending, out);
    }
  }

  private void tell(TxnEntry entry, Transaction ending, Effects out) {
    entry.retryAtMs = Long.MAX_VALUE;
    out.answer(
        markers::write,
        new TxnMarkers(
            entry.id,
            ending.producerId(),
            ending.epoch(),
            ending.state().isCommit(),
            ending.succession().raising(),
            coordinatorEpoch,
            entry.unmarked));
  }

  /** Handles marker results: completes the transaction or schedules a retry. */
  void onMarkers(
      TxnEntry entry,
      TxnMarkers sent,
      Map<TopicPartition, MarkerOutcome> outcomes,
      long nowMs,
      Effects out) {
    Transaction current = entry.current;
    if (current == null
        || !current.state().isEnding()
        || entry.writing
        || sent.coordinatorEpoch() != coordinatorEpoch
        || sent.producerId() != current.producerId()
        || sent.epoch() != current.epoch()) {
      return; // a stale result
    }
    boolean failed = false;
    for (var outcome : outcomes.entrySet()) {
      if (outcome.getValue() == MarkerOutcome.DONE) {
        entry.unmarked.remove(outcome.getKey());
      } else {
        failed = true;
      }
    }
    if (entry.unmarked.isEmpty()) {
      complete(entry, current, nowMs, out);
    } else if (failed) {
      retryLater(entry, nowMs);
    }
  }

  private void complete(TxnEntry entry, Transaction ending, long nowMs, Effects out) {
    entry.retryAtMs = Long.MAX_VALUE;
    entry.write(
        ending.ended(nowMs),
        out,
        (error, laterMs, next) -> {
          if (error != ErrorCode.NONE) {
            retryLater(entry, laterMs);
          }
        });
  }

  private void retryLater(TxnEntry entry, long nowMs) {
    if (entry.retryAtMs == Long.MAX_VALUE) {
      int waitMs = Math.min(LAST_RETRY_MS, FIRST_RETRY_MS << Math.min(entry.failures++, 10));
      entry.retryAtMs = nowMs + waitMs;
      wakeAtMs = Math.min(wakeAtMs, entry.retryAtMs);
    }
  }

  long wakeAtMs() {
    return wakeAtMs;
  }

  /** Retries the marker writes and complete records that are due. */
  void onTime(Iterable<TxnEntry> entries, long nowMs, Effects out) {
    if (nowMs < wakeAtMs) {
      return;
    }
    wakeAtMs = Long.MAX_VALUE;
    for (TxnEntry entry : entries) {
      Transaction ending = entry.current;
      if (entry.retryAtMs <= nowMs && ending != null && !entry.writing) {
        if (entry.unmarked.isEmpty()) {
          complete(entry, ending, nowMs, out);
        } else {
          tell(entry, ending, out);
        }
      } else {
        wakeAtMs = Math.min(wakeAtMs, entry.retryAtMs);
      }
    }
  }
}
