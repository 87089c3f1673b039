package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.shard.Effects;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Handles InitProducerId for transactional ids. A new producer fences all earlier ones, after their
 * open transaction is aborted (KIP-98). An existing producer may bump its own epoch after an error,
 * unless it has been fenced (KIP-360). Owned by its shard.
 */
final class ProducerInits {
  private final Map<String, TxnEntry> entries;
  private final TxnEndings endings;
  private final TxnWaiters waiters;
  private final Function<String, TxnEntry> newEntry;

  ProducerInits(
      Map<String, TxnEntry> entries,
      TxnEndings endings,
      TxnWaiters waiters,
      Function<String, TxnEntry> newEntry) {
    this.entries = entries;
    this.endings = endings;
    this.waiters = waiters;
    this.newEntry = newEntry;
  }

  /**
   * Assigns a producer id and epoch.
   *
   * @param untilMs the deadline for waiting on a transaction that is completing
   */
  void init(
      InitRequest request, Consumer<EpochGrant> answer, long untilMs, long nowMs, Effects out) {
    TxnEntry entry = entries.get(request.transactionalId());
    if (entry == null) {
      create(request, answer, nowMs, out);
      return;
    }
    Transaction current = entry.current;
    if (entry.writing || current == null || current.state().isEnding()) {
      park(request, entry, answer, untilMs, nowMs, out);
    } else if (request.goesOn() && !isKnown(request, entry, current)) {
      out.answer(answer, EpochGrant.refused(ErrorCode.PRODUCER_FENCED));
    } else if (current.state() == TxnState.ONGOING) {
      if (request.goesOn() && request.epoch() != current.epoch()) {
        // Apache Kafka aborts the other producer's transaction before returning this error.
        out.answer(answer, EpochGrant.refused(ErrorCode.PRODUCER_FENCED));
        return;
      }
      // The fencing epoch is given to no producer. The client gets the next one after the abort.
      endings.fence(
          entry,
          (error, laterMs, next) -> {
            if (error == ErrorCode.NONE) {
              park(request, entry, answer, untilMs, laterMs, next);
            } else {
              next.answer(answer, EpochGrant.refused(error));
            }
          },
          nowMs,
          out);
    } else {
      next(request, entry, current, answer, nowMs, out);
    }
  }

  private void park(
      InitRequest request,
      TxnEntry entry,
      Consumer<EpochGrant> answer,
      long untilMs,
      long nowMs,
      Effects out) {
    waiters.park(
        entry,
        new TxnWaiters.Waiting(
            untilMs,
            (until, later, next) -> init(request, answer, until, later, next),
            error -> answer.accept(EpochGrant.refused(error))),
        nowMs,
        out);
  }

  private void create(InitRequest request, Consumer<EpochGrant> answer, long nowMs, Effects out) {
    if (request.spareId() < 0) {
      out.answer(answer, EpochGrant.WANTS_ID);
      return;
    }
    TxnEntry entry = newEntry.apply(request.transactionalId());
    entries.put(entry.id, entry);
    Transaction first =
        Transaction.none(entry.id, request.spareId(), (short) 0, request.timeoutMs(), nowMs);
    entry.write(
        first,
        out,
        (error, laterMs, later) -> {
          if (error != ErrorCode.NONE) {
            entries.remove(entry.id, entry);
          }
          later.answer(answer, resultOf(error, first));
        });
  }

  /**
   * Returns whether the request has the current producer id, or is a retry with the previous,
   * exhausted one.
   */
  private static boolean isKnown(InitRequest request, TxnEntry entry, Transaction current) {
    return request.producerId() == current.producerId()
        || (request.producerId() == entry.lastProducerId
            && Transaction.isExhausted(request.epoch()));
  }

  private void next(
      InitRequest request,
      TxnEntry entry,
      Transaction current,
      Consumer<EpochGrant> answer,
      long nowMs,
      Effects out) {
    boolean isCurrent = !request.goesOn() || request.epoch() == current.epoch();
    if (!isCurrent) {
      // This may be a retry of a request whose response was lost.
      out.answer(
          answer,
          request.epoch() == entry.lastEpoch
              ? EpochGrant.of(current)
              : EpochGrant.refused(ErrorCode.PRODUCER_FENCED));
      return;
    }
    boolean exhausted = Transaction.isExhausted(current.epoch());
    if (exhausted && request.spareId() < 0) {
      out.answer(answer, EpochGrant.WANTS_ID);
      return;
    }
    Transaction next =
        Transaction.none(
            entry.id,
            exhausted ? request.spareId() : current.producerId(),
            exhausted ? 0 : (short) (current.epoch() + 1),
            request.timeoutMs(),
            nowMs);
    entry.write(
        next,
        out,
        (error, laterMs, later) -> {
          if (error == ErrorCode.NONE) {
            entry.lastProducerId = current.producerId();
            entry.lastEpoch = request.goesOn() ? current.epoch() : RecordBatch.NO_PRODUCER_EPOCH;
          }
          later.answer(answer, resultOf(error, next));
        });
  }

  private static EpochGrant resultOf(ErrorCode error, Transaction decided) {
    return error == ErrorCode.NONE ? EpochGrant.of(decided) : EpochGrant.refused(error);
  }
}
