package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * Commits and aborts transactions in two phases (KIP-98). First the irrevocable PrepareCommit or
 * PrepareAbort record is written, and the client gets its response. Then markers are sent to all
 * partitions, with unlimited retries, and the CompleteCommit or CompleteAbort record is written.
 * Owned by its coordinator shard.
 */
final class EndTxnProcessor {
  /**
   * The backoff before retrying a failed write of transaction markers or of a CompleteCommit or
   * CompleteAbort record. It is short, so that the retry follows soon after a leader change. The
   * backoff grows with each failure, to cover longer outages such as a broker restart.
   */
  private static final RetryBackoff BACKOFF = new RetryBackoff(50, 5_000);

  private final TxnMarkerWriter markerWriter;
  private final IntSupplier transactionVersion;
  private int coordinatorEpoch;

  /**
   * The time of the next check for failed writes that are due for a retry. It is never later than
   * the earliest pending retry of a transaction marker, CompleteCommit record or CompleteAbort
   * record.
   */
  private long wakeAtMs = Long.MAX_VALUE;

  EndTxnProcessor(TxnMarkerWriter markerWriter, IntSupplier transactionVersion) {
    this.transactionVersion = transactionVersion;
    this.markerWriter = markerWriter;
  }

  /** Sets the coordinator epoch, which fences earlier coordinators. */
  void setCoordinatorEpoch(int epoch) {
    coordinatorEpoch = epoch;
  }

  /** Handles a new or retried EndTxn request from a producer that has not been fenced. */
  void end(
      TxnCacheEntry entry,
      TransactionMetadata current,
      EndTxnParams request,
      Consumer<ProducerIdAndEpochResult> callback,
      long nowMs,
      CoordinatorResult out) {
    switch (current.state()) {
      case ONGOING -> prepare(entry, current, request, callback, nowMs, out);
      case PREPARE_COMMIT, PREPARE_ABORT ->
          out.respond(
              callback, ProducerIdAndEpochResult.forError(ErrorCode.CONCURRENT_TRANSACTIONS));
      case EMPTY, COMPLETE_COMMIT, COMPLETE_ABORT -> {
        if (request.bumpsEpoch() && !request.committed()) {
          // KIP-890: the producer aborts although no partition was added to the transaction. A
          // Produce request may still be in flight, so bump the epoch to fence it.
          prepare(entry, current, request, callback, nowMs, out);
        } else if (current.state().isComplete()
            && !request.bumpsEpoch()
            && current.state().isCommit() == request.committed()) {
          out.respond(
              // the client is retrying EndTxn after a lost response
              callback, ProducerIdAndEpochResult.of(current));
        } else {
          out.respond(callback, ProducerIdAndEpochResult.forError(ErrorCode.INVALID_TXN_STATE));
        }
      }
      case DEAD, PREPARE_EPOCH_FENCE ->
          out.respond(callback, ProducerIdAndEpochResult.forError(ErrorCode.INVALID_TXN_STATE));
    }
  }

  private void prepare(
      TxnCacheEntry entry,
      TransactionMetadata current,
      EndTxnParams request,
      Consumer<ProducerIdAndEpochResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (request.bumpsEpoch()
        && TransactionMetadata.isEpochExhausted(current.epoch())
        && request.spareProducerId() == RecordBatch.NO_PRODUCER_ID) {
      out.respond(callback, ProducerIdAndEpochResult.NEEDS_PRODUCER_ID);
      return;
    }
    TransactionMetadata prepared =
        request.bumpsEpoch()
            ? current.prepareEndWithEpochBump(request.committed(), request.spareProducerId(), nowMs)
            : current.prepareEnd(request.committed(), nowMs);
    prepare(
        entry,
        prepared,
        (error, laterMs, next) -> {
          if (error == ErrorCode.NONE && request.bumpsEpoch()) {
            entry.lastEpoch = request.producer().epoch();
          }
          next.respond(
              callback,
              error == ErrorCode.NONE
                  ? ProducerIdAndEpochResult.of(prepared)
                  : ProducerIdAndEpochResult.forError(error));
        },
        out);
  }

  /** Returns whether {@link #abort} needs a spare producer id for this transaction. */
  boolean needsProducerId(TransactionMetadata open) {
    return abortsWithV2(open) && TransactionMetadata.isEpochExhausted(open.epoch());
  }

  private boolean abortsWithV2(TransactionMetadata open) {
    return open.epochBump().bumpsEpoch()
        || transactionVersion.getAsInt() >= TxnMarkers.TRANSACTION_V2;
  }

  /**
   * Aborts an open transaction that has timed out, or whose id another producer claims.
   *
   * <p>With transaction V2 this is the abort that the producer would have made (KIP-890). Its
   * writes and its commit fail, but its own abort counts as a retry and returns the next epoch. A
   * successor bumps the epoch once more, which fences it for good. With V1 it is fenced at once.
   */
  void abort(
      TxnCacheEntry entry,
      TransactionMetadata open,
      long spareProducerId,
      TxnCacheEntry.WriteCallback onPrepared,
      long nowMs,
      CoordinatorResult out) {
    if (!abortsWithV2(open)) {
      fence(entry, open, onPrepared, nowMs, out);
      return;
    }
    TransactionMetadata prepared = open.prepareEndWithEpochBump(false, spareProducerId, nowMs);
    prepare(entry, prepared, settingLastEpoch(entry, open.epoch(), onPrepared), out);
  }

  /** Aborts an open transaction, so that its producer cannot continue. */
  void fence(
      TxnCacheEntry entry,
      TransactionMetadata open,
      TxnCacheEntry.WriteCallback onPrepared,
      long nowMs,
      CoordinatorResult out) {
    prepare(
        entry,
        open.prepareFence(nowMs),
        settingLastEpoch(entry, RecordBatch.NO_PRODUCER_EPOCH, onPrepared),
        out);
  }

  private static TxnCacheEntry.WriteCallback settingLastEpoch(
      TxnCacheEntry entry, short epoch, TxnCacheEntry.WriteCallback then) {
    return (error, nowMs, next) -> {
      if (error == ErrorCode.NONE) {
        entry.lastEpoch = epoch;
      }
      then.onWritten(error, nowMs, next);
    };
  }

  private void prepare(
      TxnCacheEntry entry,
      TransactionMetadata prepared,
      TxnCacheEntry.WriteCallback onPrepared,
      CoordinatorResult out) {
    entry.write(
        prepared,
        out,
        (error, nowMs, next) -> {
          onPrepared.onWritten(error, nowMs, next);
          if (error == ErrorCode.NONE) {
            resume(entry, prepared, nowMs, next);
          }
        });
  }

  /**
   * Sends the markers for a prepared transaction, or completes it immediately if it has no
   * partitions.
   */
  void resume(
      TxnCacheEntry entry, TransactionMetadata prepared, long nowMs, CoordinatorResult out) {
    entry.partitionsAwaitingMarker.clear();
    entry.partitionsAwaitingMarker.addAll(prepared.partitions());
    entry.failures = 0;
    entry.completingSinceMs = nowMs;
    if (entry.partitionsAwaitingMarker.isEmpty()) {
      complete(entry, prepared, out);
    } else {
      sendMarkers(entry, prepared, out);
    }
  }

  private void sendMarkers(
      TxnCacheEntry entry, TransactionMetadata prepared, CoordinatorResult out) {
    entry.retryAtMs = Long.MAX_VALUE;
    out.respond(
        markerWriter::write,
        new TxnMarkers(
            entry.id,
            prepared.producerId(),
            prepared.epoch(),
            prepared.state().isCommit(),
            prepared.epochBump().bumpsEpoch(),
            coordinatorEpoch,
            entry.partitionsAwaitingMarker));
  }

  /**
   * Handles the results of writing transaction markers to partitions. Completes the transaction if
   * all markers are written, and schedules a retry for those that failed.
   */
  void onMarkers(
      TxnCacheEntry entry,
      TxnMarkers sent,
      Map<TopicPartition, TxnMarkerOutcome> outcomes,
      long nowMs,
      CoordinatorResult out) {
    TransactionMetadata current = entry.current;
    if (current == null
        || !current.state().isPrepared()
        || entry.writing
        || sent.coordinatorEpoch() != coordinatorEpoch
        || sent.producerId() != current.producerId()
        || sent.epoch() != current.epoch()) {
      // Ignore these marker results. They belong to an earlier transaction or coordinator epoch, or
      // the CompleteCommit or CompleteAbort record is already being written.
      return;
    }
    boolean failed = false;
    for (var outcome : outcomes.entrySet()) {
      if (outcome.getValue() == TxnMarkerOutcome.DONE) {
        entry.partitionsAwaitingMarker.remove(outcome.getKey());
      } else {
        failed = true;
      }
    }
    if (entry.partitionsAwaitingMarker.isEmpty()) {
      complete(entry, current, out);
    } else if (failed) {
      scheduleRetry(entry, nowMs);
    }
  }

  private void complete(TxnCacheEntry entry, TransactionMetadata prepared, CoordinatorResult out) {
    entry.retryAtMs = Long.MAX_VALUE;
    entry.write(
        prepared.complete(entry.completingSinceMs),
        out,
        (error, laterMs, next) -> {
          if (error != ErrorCode.NONE) {
            scheduleRetry(entry, laterMs);
          }
        });
  }

  private void scheduleRetry(TxnCacheEntry entry, long nowMs) {
    if (entry.retryAtMs == Long.MAX_VALUE) {
      entry.retryAtMs = nowMs + BACKOFF.delayMs(++entry.failures);
      wakeAtMs = Math.min(wakeAtMs, entry.retryAtMs);
    }
  }

  long wakeAtMs() {
    return wakeAtMs;
  }

  /**
   * Retries failed writes once their retry backoff has elapsed. This covers transaction markers as
   * well as CompleteCommit and CompleteAbort records.
   */
  void onTime(Iterable<TxnCacheEntry> entries, long nowMs, CoordinatorResult out) {
    if (nowMs < wakeAtMs) {
      return;
    }
    wakeAtMs = Long.MAX_VALUE;
    for (TxnCacheEntry entry : entries) {
      TransactionMetadata prepared = entry.current;
      if (entry.retryAtMs <= nowMs && prepared != null && !entry.writing) {
        if (entry.partitionsAwaitingMarker.isEmpty()) {
          complete(entry, prepared, out);
        } else {
          sendMarkers(entry, prepared, out);
        }
      } else {
        wakeAtMs = Math.min(wakeAtMs, entry.retryAtMs);
      }
    }
  }
}
