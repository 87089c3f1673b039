package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Handles InitProducerId for transactional ids. A new producer fences all earlier ones, after their
 * open transaction is aborted (KIP-98). An existing producer may bump its own epoch after an error,
 * unless it has been fenced (KIP-360). Owned by its shard.
 */
final class InitProducerIdProcessor {
  private final Map<String, TxnCacheEntry> entries;
  private final EndTxnProcessor endTxnProcessor;
  private final ConcurrentTxnRequestQueue waiters;
  private final Account account;
  private final Function<String, TxnCacheEntry> newEntry;

  InitProducerIdProcessor(
      Map<String, TxnCacheEntry> entries,
      EndTxnProcessor endTxnProcessor,
      ConcurrentTxnRequestQueue waiters,
      Function<String, TxnCacheEntry> newEntry,
      Account account) {
    this.account = account;
    this.entries = entries;
    this.endTxnProcessor = endTxnProcessor;
    this.waiters = waiters;
    this.newEntry = newEntry;
  }

  /**
   * Handles an InitProducerId request by assigning a producer id and epoch.
   *
   * @param deadlineMs the time until which the request may wait for the previous transaction to
   *     finish committing or aborting
   */
  void init(
      InitProducerIdParams request,
      Consumer<ProducerIdAndEpochResult> callback,
      long deadlineMs,
      long nowMs,
      CoordinatorResult out) {
    TxnCacheEntry entry = entries.get(request.transactionalId());
    if (entry == null) {
      create(request, callback, nowMs, out);
      return;
    }
    TransactionMetadata current = entry.current;
    if (entry.isBusy() || current == null) {
      defer(request, entry, callback, deadlineMs, nowMs, out);
    } else if (request.hasProducerId() && !isValidProducerId(request, current)) {
      out.respond(callback, ProducerIdAndEpochResult.forError(ErrorCode.PRODUCER_FENCED));
    } else if (current.state() == KafkaTransactionState.ONGOING) {
      if (request.hasProducerId() && request.epoch() != current.epoch()) {
        // Reject the request, because its epoch is stale. Unlike Apache Kafka, do not abort the
        // current producer's open transaction before returning PRODUCER_FENCED.
        out.respond(callback, ProducerIdAndEpochResult.forError(ErrorCode.PRODUCER_FENCED));
        return;
      }
      if (endTxnProcessor.needsProducerId(current) && request.spareProducerId() < 0) {
        out.respond(callback, ProducerIdAndEpochResult.NEEDS_PRODUCER_ID);
        return;
      }
      // Abort the open transaction with a bumped epoch, which fences the old producer. After the
      // abort, the epoch is bumped a second time for the producer that sent this InitProducerId
      // request.
      endTxnProcessor.abort(
          entry,
          current,
          request.spareProducerId(),
          (error, laterMs, next) -> {
            if (error == ErrorCode.NONE) {
              // The abort may have used the spare id.
              defer(
                  request.withSpareProducerId(RecordBatch.NO_PRODUCER_ID),
                  entry,
                  callback,
                  deadlineMs,
                  laterMs,
                  next);
            } else {
              next.respond(callback, ProducerIdAndEpochResult.forError(error));
            }
          },
          nowMs,
          out);
    } else {
      bumpEpoch(request, entry, current, callback, nowMs, out);
    }
  }

  private void defer(
      InitProducerIdParams request,
      TxnCacheEntry entry,
      Consumer<ProducerIdAndEpochResult> callback,
      long deadlineMs,
      long nowMs,
      CoordinatorResult out) {
    waiters.defer(
        entry,
        new ConcurrentTxnRequestQueue.DeferredRequest(
            deadlineMs,
            (retryDeadlineMs, laterMs, next) ->
                init(request, callback, retryDeadlineMs, laterMs, next),
            error -> callback.accept(ProducerIdAndEpochResult.forError(error))),
        nowMs,
        out);
  }

  private void create(
      InitProducerIdParams request,
      Consumer<ProducerIdAndEpochResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (!account.admitsNew(TxnCacheEntry.heapBytes(request.transactionalId()))) {
      out.respond(callback, ProducerIdAndEpochResult.forError(ErrorCode.POLICY_VIOLATION));
      return;
    }
    if (request.spareProducerId() < 0) {
      out.respond(callback, ProducerIdAndEpochResult.NEEDS_PRODUCER_ID);
      return;
    }
    TxnCacheEntry entry = newEntry.apply(request.transactionalId());
    entries.put(entry.id, entry);
    TransactionMetadata first =
        TransactionMetadata.empty(
            entry.id, request.spareProducerId(), (short) 0, request.timeoutMs(), nowMs);
    entry.write(
        first,
        out,
        (error, laterMs, next) -> {
          if (error != ErrorCode.NONE) {
            entries.remove(entry.id, entry);
          }
          next.respond(callback, resultOf(error, first));
        });
  }

  /**
   * Returns whether the producer id in an InitProducerId request is valid. The current producer id
   * is always valid. The previous producer id is valid only if the request's epoch is exhausted.
   * Such a request is a retry of the one that was given the current id.
   */
  private static boolean isValidProducerId(
      InitProducerIdParams request, TransactionMetadata current) {
    return request.producerId() == current.producerId()
        || (request.producerId() == current.epochBump().previousProducerId()
            && TransactionMetadata.isEpochExhausted(request.epoch()));
  }

  private void bumpEpoch(
      InitProducerIdParams request,
      TxnCacheEntry entry,
      TransactionMetadata current,
      Consumer<ProducerIdAndEpochResult> callback,
      long nowMs,
      CoordinatorResult out) {
    boolean isCurrent = !request.hasProducerId() || request.epoch() == current.epoch();
    // The previous epoch comes with a retry after a lost response, or after an abort by the
    // coordinator. It gets the current epoch.
    if (!isCurrent && request.epoch() != entry.lastEpoch) {
      out.respond(callback, ProducerIdAndEpochResult.forError(ErrorCode.PRODUCER_FENCED));
      return;
    }
    boolean exhausted = isCurrent && TransactionMetadata.isEpochExhausted(current.epoch());
    if (exhausted && request.spareProducerId() < 0) {
      out.respond(callback, ProducerIdAndEpochResult.NEEDS_PRODUCER_ID);
      return;
    }
    TransactionMetadata next =
        current.initialize(
            exhausted ? request.spareProducerId() : current.producerId(),
            exhausted ? 0 : (short) (current.epoch() + (isCurrent ? 1 : 0)),
            request.timeoutMs(),
            nowMs);
    entry.write(
        next,
        out,
        (error, laterMs, later) -> {
          if (error == ErrorCode.NONE) {
            entry.lastEpoch = request.epoch();
          }
          later.respond(callback, resultOf(error, next));
        });
  }

  private static ProducerIdAndEpochResult resultOf(ErrorCode error, TransactionMetadata metadata) {
    return error == ErrorCode.NONE
        ? ProducerIdAndEpochResult.of(metadata)
        : ProducerIdAndEpochResult.forError(error);
  }
}
