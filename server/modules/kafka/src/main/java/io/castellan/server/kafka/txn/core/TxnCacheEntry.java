package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The transaction coordinator's in-memory state of one transactional id. Owned by its shard. */
final class TxnCacheEntry {
  private static final int BASE_BYTES = 400;

  /** A partition in the transaction, in the set that awaits markers, and in a marker request. */
  private static final int PARTITION_BYTES = 180;

  final String id;

  /**
   * The transaction metadata as last committed to the transaction log. It is null while the first
   * record for this transactional id is being written.
   */
  @Nullable TransactionMetadata current;

  /**
   * Whether a state transition is being written. Until it completes, other requests wait briefly or
   * get {@code CONCURRENT_TRANSACTIONS}.
   */
  boolean writing;

  /**
   * The epoch that the producer had before the last bump, with which InitProducerId returns the
   * current one. As in Apache Kafka it is not persisted, so a new coordinator fences that request.
   */
  short lastEpoch = RecordBatch.NO_PRODUCER_EPOCH;

  /** The partitions that have not yet acknowledged the transaction marker. */
  final Set<TopicPartition> partitionsAwaitingMarker = new HashSet<>();

  /** When the markers were first sent. As in Apache Kafka, the id expires from that time on. */
  long completingSinceMs;

  /** The number of failed attempts to complete the transaction. */
  int failures;

  /**
   * The time of the next attempt to complete the transaction; {@link Long#MAX_VALUE} if none is
   * scheduled.
   */
  long retryAtMs = Long.MAX_VALUE;

  /** The deferred requests, in deadline order; see {@link ConcurrentTxnRequestQueue}. */
  final ArrayDeque<ConcurrentTxnRequestQueue.DeferredRequest> waiting = new ArrayDeque<>(0);

  private final ConcurrentTxnRequestQueue waiters;
  private final BooleanSupplier useV1Records;
  private final Account account;
  private long countedBytes;

  /**
   * Creates the coordinator's cache entry for a transactional id.
   *
   * @param useV1Records whether to write version 1 of the transaction log record format; see {@link
   *     TransactionStateRecordSerde#of}
   */
  TxnCacheEntry(
      String id, ConcurrentTxnRequestQueue waiters, BooleanSupplier useV1Records, Account account) {
    this.account = account;
    this.id = id;
    this.waiters = waiters;
    this.useV1Records = useV1Records;
  }

  /** Returns whether a state transition is being written, or a transaction is completing. */
  boolean isBusy() {
    return writing || (current != null && current.state().isPrepared());
  }

  static long heapBytes(String id) {
    return BASE_BYTES + HeapSize.ofListedName(id);
  }

  static long heapBytes(Collection<TopicPartition> partitions) {
    long bytes = 0;
    for (TopicPartition partition : partitions) {
      bytes += PARTITION_BYTES + partition.topic().length();
    }
    return bytes;
  }

  /** Counts the entry with this metadata, or returns its bytes to the budget for null. */
  void count(@Nullable TransactionMetadata metadata) {
    long bytes = metadata == null ? 0 : heapBytes(id) + heapBytes(metadata.partitions());
    account.add(bytes - countedBytes);
    countedBytes = bytes;
  }

  /**
   * The callback that runs when a state transition has been written to the transaction log or has
   * failed.
   */
  interface WriteCallback {
    /**
     * Handles the result of writing a state transition to the transaction log.
     *
     * @param error {@link ErrorCode#NONE} if the transition is committed and applied; otherwise the
     *     error for the client
     */
    void onWritten(ErrorCode error, long nowMs, CoordinatorResult next);
  }

  /**
   * Writes new transaction metadata to the transaction log, and applies it in memory once the
   * record is committed.
   */
  void write(TransactionMetadata next, CoordinatorResult out, WriteCallback callback) {
    writing = true;
    count(next);
    out.append(
        List.of(TransactionStateRecordSerde.of(next, useV1Records.getAsBoolean())),
        (error, nowMs, effects) -> {
          writing = false;
          if (error == ErrorCode.NONE) {
            current = next;
          } else {
            count(current);
          }
          callback.onWritten(toCoordinatorError(error), nowMs, effects);
          waiters.onChange(this, nowMs, effects);
        });
  }

  /**
   * Converts the error from appending to the transaction log into the error that the coordinator
   * returns to the producer.
   */
  static ErrorCode toCoordinatorError(ErrorCode appendError) {
    return switch (appendError) {
      case UNKNOWN_TOPIC_OR_PARTITION,
          NOT_ENOUGH_REPLICAS,
          NOT_ENOUGH_REPLICAS_AFTER_APPEND,
          REQUEST_TIMED_OUT ->
          ErrorCode.COORDINATOR_NOT_AVAILABLE;
      case NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR -> ErrorCode.NOT_COORDINATOR;
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE -> ErrorCode.UNKNOWN_SERVER_ERROR;
      default -> appendError;
    };
  }
}
