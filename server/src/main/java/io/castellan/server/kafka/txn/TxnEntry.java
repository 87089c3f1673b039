package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.shard.Effects;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The transaction coordinator's in-memory state of one transactional id. Owned by its shard. */
final class TxnEntry {
  final String id;

  /** The committed metadata; null while the first record is being written. */
  @Nullable Transaction current;

  /**
   * Whether a state transition is being written. Until it completes, other requests wait briefly or
   * get {@code CONCURRENT_TRANSACTIONS}.
   */
  boolean writing;

  /**
   * The producer id before the last epoch bump by {@link InitRequest} or EndTxn, used to recognize
   * retries. As in Apache Kafka it is not persisted, so a retry that reaches a new coordinator is
   * fenced.
   */
  long lastProducerId = RecordBatch.NO_PRODUCER_ID;

  /** The epoch that belongs to {@link #lastProducerId}. */
  short lastEpoch = RecordBatch.NO_PRODUCER_EPOCH;

  /** The partitions that have not yet acknowledged the transaction marker. */
  final Set<TopicPartition> unmarked = new HashSet<>();

  /** The number of failed attempts to complete the transaction. */
  int failures;

  /** The time of the next attempt; {@link Long#MAX_VALUE} if none is scheduled. */
  long retryAtMs = Long.MAX_VALUE;

  /** The deferred requests, in deadline order; see {@link TxnWaiters}. */
  final ArrayDeque<TxnWaiters.Waiting> waiting = new ArrayDeque<>(0);

  private final TxnWaiters waiters;
  private final BooleanSupplier extended;

  /**
   * Creates an entry.
   *
   * @param extended whether to write version 1 records; see {@link TxnRecords#of}
   */
  TxnEntry(String id, TxnWaiters waiters, BooleanSupplier extended) {
    this.id = id;
    this.waiters = waiters;
    this.extended = extended;
  }

  /** The continuation of a state transition. */
  interface Written {
    /**
     * Handles the result of the write.
     *
     * @param error {@link ErrorCode#NONE} if the transition is committed and applied; otherwise the
     *     error for the client
     */
    void then(ErrorCode error, long nowMs, Effects next);
  }

  /** Writes a state transition and applies it once it is committed. */
  void write(Transaction next, Effects out, Written written) {
    writing = true;
    out.append(
        List.of(TxnRecords.of(next, extended.getAsBoolean())),
        (error, nowMs, later) -> {
          writing = false;
          if (error == ErrorCode.NONE) {
            current = next;
          }
          written.then(answerTo(error), nowMs, later);
          waiters.onChange(this, nowMs, later);
        });
  }

  /** Maps an append error to the coordinator error for a producer. */
  static ErrorCode answerTo(ErrorCode append) {
    return switch (append) {
      case UNKNOWN_TOPIC_OR_PARTITION,
          NOT_ENOUGH_REPLICAS,
          NOT_ENOUGH_REPLICAS_AFTER_APPEND,
          REQUEST_TIMED_OUT ->
          ErrorCode.COORDINATOR_NOT_AVAILABLE;
      case NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR -> ErrorCode.NOT_COORDINATOR;
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE -> ErrorCode.UNKNOWN_SERVER_ERROR;
      default -> append;
    };
  }
}
