package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import io.castellan.server.kafka.shard.Shard;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The transaction coordinator state of one {@code __transaction_state} partition (KIP-98). Owned by
 * its lane.
 *
 * <p>Every change is a record that takes effect once committed, and each transactional id has at
 * most one change in flight. The latest record of an id is therefore all that a new coordinator
 * needs; it completes any transaction that it loads in a prepare state.
 */
public final class TxnShard implements Shard {
  private final Map<String, TxnEntry> entries = new HashMap<>();
  private final TxnWaiters waiters = new TxnWaiters();
  private final TxnEndings endings;
  private final ProducerInits inits;
  private final TxnUpkeep upkeep;
  private final BooleanSupplier extendedRecords;

  /**
   * Creates an empty shard.
   *
   * @param extendedRecords whether all brokers can read the version 1 records that {@code
   *     transaction.version} enables
   */
  public TxnShard(TxnSettings settings, MarkerWriter markers, BooleanSupplier extendedRecords) {
    this.extendedRecords = extendedRecords;
    this.endings = new TxnEndings(markers);
    this.inits = new ProducerInits(entries, endings, waiters, this::newEntry);
    this.upkeep = new TxnUpkeep(entries, endings, settings);
  }

  private TxnEntry newEntry(String id) {
    return new TxnEntry(id, waiters, extendedRecords);
  }

  // ---- requests ----

  /** Handles an InitProducerId request. */
  public void init(InitRequest request, Consumer<EpochGrant> answer, long nowMs, Effects out) {
    inits.init(request, answer, TxnWaiters.patience(nowMs), nowMs, out);
    upkeep.arm(nowMs);
  }

  /**
   * Adds partitions to a producer's transaction, starting the transaction if necessary.
   *
   * @param raising whether the transaction bumps the producer epoch when it ends (KIP-890)
   */
  public void addPartitions(
      TxnProducer producer,
      Collection<TopicPartition> partitions,
      boolean raising,
      Consumer<ErrorCode> answer,
      long nowMs,
      Effects out) {
    add(producer, partitions, raising, answer, TxnWaiters.patience(nowMs), nowMs, out);
  }

  private void add(
      TxnProducer producer,
      Collection<TopicPartition> partitions,
      boolean raising,
      Consumer<ErrorCode> answer,
      long untilMs,
      long nowMs,
      Effects out) {
    TxnEntry entry = entries.get(producer.transactionalId());
    ErrorCode refusal = check(entry, producer);
    Transaction current = entry == null ? null : entry.current;
    if (refusal != ErrorCode.NONE || entry == null || current == null) {
      out.answer(answer, refusal);
    } else if (entry.writing || current.state().isEnding()) {
      TxnWaiters.Request again =
          (until, later, next) -> add(producer, partitions, raising, answer, until, later, next);
      waiters.park(entry, new TxnWaiters.Waiting(untilMs, again, answer), nowMs, out);
    } else if (current.state() == TxnState.ONGOING
        && current.partitions().containsAll(partitions)) {
      out.answer(answer, ErrorCode.NONE);
    } else {
      entry.write(
          current.with(partitions, raising, nowMs),
          out,
          (error, laterMs, next) -> {
            next.answer(answer, error);
            upkeep.arm(laterMs);
          });
    }
  }

  /**
   * Handles an EndTxn request. Responds once the prepare record is committed, before the markers
   * are written.
   */
  public void end(EndRequest request, Consumer<EpochGrant> answer, long nowMs, Effects out) {
    TxnProducer producer = request.producer();
    TxnEntry entry = entries.get(producer.transactionalId());
    Transaction current = entry == null ? null : entry.current;
    if (current != null && request.raising() && current.wasEndedBy(producer)) {
      out.answer(
          answer,
          current.state().isCommit() == request.committed()
              ? EpochGrant.of(current)
              : EpochGrant.refused(ErrorCode.INVALID_TXN_STATE));
      return;
    }
    ErrorCode refusal = check(entry, producer);
    if (refusal != ErrorCode.NONE || entry == null || current == null) {
      out.answer(answer, EpochGrant.refused(refusal));
    } else if (entry.writing) {
      out.answer(answer, EpochGrant.refused(ErrorCode.CONCURRENT_TRANSACTIONS));
    } else {
      endings.end(entry, current, request, answer, nowMs, out);
    }
  }

  /**
   * Verifies that a partition is part of a producer's open transaction (KIP-890).
   *
   * @return {@code NONE} if it is, {@code TRANSACTION_ABORTABLE} if it is not, or another error if
   *     the producer is invalid or its transaction is completing
   */
  public ErrorCode verify(TxnProducer producer, TopicPartition partition) {
    TxnEntry entry = entries.get(producer.transactionalId());
    ErrorCode refusal = check(entry, producer);
    Transaction current = entry == null ? null : entry.current;
    if (refusal != ErrorCode.NONE || current == null) {
      return refusal;
    }
    if (current.state().isEnding()) {
      return ErrorCode.CONCURRENT_TRANSACTIONS;
    }
    return current.partitions().contains(partition)
        ? ErrorCode.NONE
        : ErrorCode.TRANSACTION_ABORTABLE;
  }

  private static ErrorCode check(@Nullable TxnEntry entry, TxnProducer producer) {
    Transaction current = entry == null ? null : entry.current;
    if (current == null || producer.producerId() != current.holderId()) {
      return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
    }
    return producer.epoch() == current.holderEpoch() ? ErrorCode.NONE : ErrorCode.PRODUCER_FENCED;
  }

  /** Returns the metadata of a transactional id, or null if it is unknown. */
  public @Nullable Transaction transaction(String transactionalId) {
    TxnEntry entry = entries.get(transactionalId);
    return entry == null ? null : entry.current;
  }

  /** Returns the metadata of all transactional ids. */
  public Collection<Transaction> transactions() {
    return entries.values().stream().map(entry -> entry.current).filter(Objects::nonNull).toList();
  }

  /** Handles marker results; see {@link MarkerWriter}. */
  public void onMarkers(
      TxnMarkers sent, Map<TopicPartition, MarkerOutcome> outcomes, long nowMs, Effects out) {
    TxnEntry entry = entries.get(sent.transactionalId());
    if (entry != null) {
      endings.onMarkers(entry, sent, outcomes, nowMs, out);
    }
  }

  // ---- loading ----

  @Override
  public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    String id = TxnRecords.readKey(key);
    if (value == null) {
      entries.remove(id);
    } else {
      TxnEntry entry = newEntry(id);
      entry.current = TxnRecords.readValue(id, value);
      entries.put(id, entry);
    }
  }

  /**
   * Returns true. Otherwise markers could be written for an outcome that the next coordinator
   * decides differently.
   */
  @Override
  public boolean waitsForReplicas() {
    return true;
  }

  /**
   * Returns false, because an in-flight marker from before a reload could end the next transaction.
   * Timeouts of transactions started on this shard are unaffected by clock jumps anyway.
   */
  @Override
  public boolean startsOverWhenClockIsSet() {
    return false;
  }

  @Override
  public void onLoaded(int leaderEpoch, PendingRecords pending, long nowMs, Effects out) {
    endings.begin(leaderEpoch);
    for (TxnEntry entry : entries.values()) {
      Transaction current = entry.current;
      if (current != null && current.state().isEnding()) {
        endings.resume(entry, current, nowMs, out);
      }
    }
    upkeep.arm(nowMs);
  }

  /**
   * Schedules the expiration checks. No coordinator writes transactionally to this topic, but a
   * client with write access can; its records have been replayed like any others.
   */
  @Override
  public void onTransactionCommitted(long nowMs) {
    upkeep.arm(nowMs);
  }

  @Override
  public void onUnloaded(long nowMs, Effects out) {
    // requests that wait for an append are completed when that append fails
    entries.clear();
    waiters.onUnloaded(out);
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return Math.min(waiters.wakeAtMs(), Math.min(endings.wakeAtMs(), upkeep.wakeAtMs()));
  }

  @Override
  public void onTime(long nowMs, Effects out) {
    waiters.onTime(nowMs, out);
    endings.onTime(entries.values(), nowMs, out);
    upkeep.onTime(nowMs, out);
  }
}
