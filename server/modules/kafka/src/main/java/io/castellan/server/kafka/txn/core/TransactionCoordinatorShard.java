package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorShard;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The transaction coordinator state of one {@code __transaction_state} partition (KIP-98). Owned by
 * its lane.
 *
 * <p>Every change is written as a log record and takes effect once that record is committed. Each
 * transactional id has at most one change in flight. A new coordinator therefore needs only the
 * latest record of each id. It completes every transaction that it finds in PrepareCommit or
 * PrepareAbort.
 */
public final class TransactionCoordinatorShard implements CoordinatorShard {
  private final Map<String, TxnCacheEntry> entries = new HashMap<>();
  private final ConcurrentTxnRequestQueue waiters = new ConcurrentTxnRequestQueue();
  private final EndTxnProcessor endTxnProcessor;
  private final InitProducerIdProcessor initProcessor;
  private final TxnExpirationManager expiration;
  private final BooleanSupplier useV1Records;
  private final Account account;
  private final LoadGuard loadGuard;

  /**
   * Creates a transaction coordinator shard with no transactional ids.
   *
   * @param producerIdRequests gets a transactional id whose timeout needs a new producer id, and
   *     passes one to {@link #onProducerId}. If it does not, the next check asks again
   * @param transactionVersion the finalized level of {@code transaction.version}, or 0
   */
  public TransactionCoordinatorShard(
      TxnCoordinatorOptions options,
      TxnMarkerWriter markerWriter,
      Consumer<String> producerIdRequests,
      IntSupplier transactionVersion,
      Scope scope,
      LoadGuard loadGuard) {
    this.account = scope.open(StateKind.TRANSACTIONAL_IDS);
    this.loadGuard = loadGuard;
    this.useV1Records = () -> transactionVersion.getAsInt() > 0;
    this.endTxnProcessor = new EndTxnProcessor(markerWriter, transactionVersion);
    this.initProcessor =
        new InitProducerIdProcessor(entries, endTxnProcessor, waiters, this::newEntry, account);
    this.expiration =
        new TxnExpirationManager(entries, endTxnProcessor, waiters, options, producerIdRequests);
  }

  /** Creates a shard without a limit on its memory. */
  public TransactionCoordinatorShard(
      TxnCoordinatorOptions options,
      TxnMarkerWriter markerWriter,
      Consumer<String> producerIdRequests,
      IntSupplier transactionVersion) {
    this(
        options,
        markerWriter,
        producerIdRequests,
        transactionVersion,
        StateBudget.unlimited(),
        LoadGuard.NONE);
  }

  private TxnCacheEntry newEntry(String id) {
    return new TxnCacheEntry(id, waiters, useV1Records, account);
  }

  // ---- request handling ----

  /** Handles an InitProducerId request. */
  public void initProducerId(
      InitProducerIdParams request,
      Consumer<ProducerIdAndEpochResult> callback,
      long nowMs,
      CoordinatorResult out) {
    initProcessor.init(
        request, callback, ConcurrentTxnRequestQueue.deadlineFrom(nowMs), nowMs, out);
    expiration.scheduleChecks(nowMs);
  }

  /**
   * Adds partitions to a producer's transaction, starting the transaction if necessary.
   *
   * @param bumpsEpoch whether the transaction bumps the producer epoch when it ends (KIP-890)
   */
  public void addPartitions(
      TxnProducer producer,
      Collection<TopicPartition> partitions,
      boolean bumpsEpoch,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    add(
        producer,
        partitions,
        bumpsEpoch,
        callback,
        ConcurrentTxnRequestQueue.deadlineFrom(nowMs),
        nowMs,
        out);
  }

  private void add(
      TxnProducer producer,
      Collection<TopicPartition> partitions,
      boolean bumpsEpoch,
      Consumer<ErrorCode> callback,
      long deadlineMs,
      long nowMs,
      CoordinatorResult out) {
    TxnCacheEntry entry = entries.get(producer.transactionalId());
    ErrorCode rejection = validateProducer(entry, producer);
    TransactionMetadata current = entry == null ? null : entry.current;
    if (entry != null && entry.isBusy()) {
      // The producer is judged afterwards, because its id and epoch may be about to change.
      ConcurrentTxnRequestQueue.RetriableRequest retry =
          (retryDeadlineMs, laterMs, next) ->
              add(producer, partitions, bumpsEpoch, callback, retryDeadlineMs, laterMs, next);
      waiters.defer(
          entry,
          new ConcurrentTxnRequestQueue.DeferredRequest(deadlineMs, retry, callback),
          nowMs,
          out);
    } else if (rejection != ErrorCode.NONE || entry == null || current == null) {
      out.respond(callback, rejection);
    } else if (current.state() == KafkaTransactionState.ONGOING
        && current.partitions().containsAll(partitions)) {
      out.respond(callback, ErrorCode.NONE);
    } else if (!account.admitsGrowth(TxnCacheEntry.heapBytes(partitions))) {
      out.respond(callback, ErrorCode.POLICY_VIOLATION);
    } else {
      entry.write(
          current.addPartitions(partitions, bumpsEpoch, nowMs),
          out,
          (error, laterMs, next) -> {
            next.respond(callback, error);
            expiration.scheduleChecks(laterMs);
          });
    }
  }

  /**
   * Handles an EndTxn request. Responds once the prepare record is committed, before the markers
   * are written.
   */
  public void endTransaction(
      EndTxnParams request,
      Consumer<ProducerIdAndEpochResult> callback,
      long nowMs,
      CoordinatorResult out) {
    TxnProducer producer = request.producer();
    TxnCacheEntry entry = entries.get(producer.transactionalId());
    TransactionMetadata current = entry == null ? null : entry.current;
    if (entry != null && request.bumpsEpoch() && entry.isBusy()) {
      out.respond(callback, ProducerIdAndEpochResult.forError(ErrorCode.CONCURRENT_TRANSACTIONS));
      return;
    }
    if (current != null && request.bumpsEpoch() && current.isEndTxnRetry(producer)) {
      out.respond(
          callback,
          current.state().isCommit() == request.committed()
              ? ProducerIdAndEpochResult.of(current)
              : ProducerIdAndEpochResult.forError(ErrorCode.INVALID_TXN_STATE));
      return;
    }
    ErrorCode rejection =
        current != null && request.bumpsEpoch() && current.hasReplaced(producer)
            ? ErrorCode.PRODUCER_FENCED
            : validateProducer(entry, producer);
    if (rejection != ErrorCode.NONE || entry == null || current == null) {
      out.respond(callback, ProducerIdAndEpochResult.forError(rejection));
    } else if (entry.writing) {
      out.respond(callback, ProducerIdAndEpochResult.forError(ErrorCode.CONCURRENT_TRANSACTIONS));
    } else {
      endTxnProcessor.end(entry, current, request, callback, nowMs, out);
    }
  }

  /**
   * Verifies that a partition is part of a producer's open transaction (KIP-890).
   *
   * @return {@code NONE} if it is, {@code TRANSACTION_ABORTABLE} if it is not, or another error if
   *     the producer is invalid or its transaction is completing
   */
  public ErrorCode verify(TxnProducer producer, TopicPartition partition) {
    TxnCacheEntry entry = entries.get(producer.transactionalId());
    ErrorCode rejection = validateProducer(entry, producer);
    TransactionMetadata current = entry == null ? null : entry.current;
    if (rejection != ErrorCode.NONE || current == null) {
      return rejection;
    }
    if (current.state().isPrepared()) {
      return ErrorCode.CONCURRENT_TRANSACTIONS;
    }
    return current.partitions().contains(partition)
        ? ErrorCode.NONE
        : ErrorCode.TRANSACTION_ABORTABLE;
  }

  private static ErrorCode validateProducer(@Nullable TxnCacheEntry entry, TxnProducer producer) {
    TransactionMetadata current = entry == null ? null : entry.current;
    if (current == null || producer.producerId() != current.producerId()) {
      return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
    }
    return producer.epoch() == current.epoch() ? ErrorCode.NONE : ErrorCode.PRODUCER_FENCED;
  }

  /** Returns the metadata of a transactional id, or null if it is unknown. */
  public @Nullable TransactionMetadata transaction(String transactionalId) {
    TxnCacheEntry entry = entries.get(transactionalId);
    return entry == null ? null : entry.current;
  }

  /** Returns the metadata of all transactional ids. */
  public Collection<TransactionMetadata> transactions() {
    return entries.values().stream().map(entry -> entry.current).filter(Objects::nonNull).toList();
  }

  /**
   * Handles the per-partition results of writing a transaction's commit or abort markers; see
   * {@link TxnMarkerWriter}.
   */
  public void onMarkers(
      TxnMarkers sent,
      Map<TopicPartition, TxnMarkerOutcome> outcomes,
      long nowMs,
      CoordinatorResult out) {
    TxnCacheEntry entry = entries.get(sent.transactionalId());
    if (entry != null) {
      endTxnProcessor.onMarkers(entry, sent, outcomes, nowMs, out);
    }
  }

  /** Takes the unused producer id that was requested for a transactional id. */
  public void onProducerId(
      String transactionalId, long producerId, long nowMs, CoordinatorResult out) {
    TxnCacheEntry entry = entries.get(transactionalId);
    if (entry != null) {
      expiration.abortIfTimedOut(entry, producerId, nowMs, out);
    }
  }

  // ---- loading state from the log ----

  @Override
  public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    loadGuard.onRecord(key.remaining() + (value == null ? 0 : value.remaining()));
    String id = TransactionStateRecordSerde.readKey(key);
    TxnCacheEntry replaced;
    if (value == null) {
      replaced = entries.remove(id);
    } else {
      TxnCacheEntry entry = newEntry(id);
      entry.current = TransactionStateRecordSerde.readValue(id, value);
      entry.count(entry.current);
      replaced = entries.put(id, entry);
    }
    if (replaced != null) {
      replaced.count(null);
    }
  }

  /**
   * Returns true, so that the coordinator does not become active until the transaction log records
   * that it loaded are replicated to the whole ISR. Otherwise it could write markers for a commit
   * or abort decision that is then lost in a failover.
   */
  @Override
  public boolean waitsForReplicas() {
    return true;
  }

  /**
   * Returns false, so that the shard is not reloaded when the wall clock jumps. Reloading is
   * unsafe: a transaction marker sent before the reload could arrive late and end the producer's
   * next transaction. Reloading is also unnecessary, because clock jumps do not affect the timeouts
   * of transactions started on this shard.
   */
  @Override
  public boolean reloadsOnClockJump() {
    return false;
  }

  @Override
  public void onLoaded(int leaderEpoch, OpenTxnKeys pending, long nowMs, CoordinatorResult out) {
    endTxnProcessor.setCoordinatorEpoch(leaderEpoch);
    for (TxnCacheEntry entry : entries.values()) {
      TransactionMetadata current = entry.current;
      if (current != null && current.state().isPrepared()) {
        endTxnProcessor.resume(entry, current, nowMs, out);
      }
    }
    expiration.scheduleChecks(nowMs);
  }

  /**
   * Aborts the open transactions. A lost record may have aborted one already, and its producer's
   * next commit would then include the aborted records.
   */
  @Override
  public void onTailLost(long nowMs, CoordinatorResult out) {
    expiration.abortAll(nowMs, out);
  }

  /**
   * Called when a transactional write to {@code __transaction_state} commits, and schedules the
   * checks for expired transactional ids. Coordinators never make such writes, but a client with
   * write access can. Any transactional ids that the client added must expire like all others.
   */
  @Override
  public void onTransactionCommitted(long nowMs) {
    expiration.scheduleChecks(nowMs);
  }

  @Override
  public void onUnloaded(long nowMs, CoordinatorResult out) {
    // Requests that are waiting for a transaction log write need no response here. That write will
    // fail, and its callback then responds to them.
    entries.clear();
    account.close();
    waiters.onUnloaded(out);
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return Math.min(
        waiters.wakeAtMs(), Math.min(endTxnProcessor.wakeAtMs(), expiration.wakeAtMs()));
  }

  @Override
  public void onTime(long nowMs, CoordinatorResult out) {
    waiters.onTime(nowMs, out);
    endTxnProcessor.onTime(entries.values(), nowMs, out);
    expiration.onTime(nowMs, out);
  }
}
