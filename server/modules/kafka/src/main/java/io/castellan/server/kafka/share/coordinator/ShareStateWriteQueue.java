package io.castellan.server.kafka.share.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareStateRecord;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A share partition's entry in the share coordinator. One record is written at a time, and requests
 * that arrive in the meantime wait. Owned by its shard.
 */
final class ShareStateWriteQueue {
  /**
   * The maximum number of queued requests for one share partition. Only a faulty caller reaches it,
   * because callers wait for each response before they send the next request.
   */
  private static final int MAX_WAITING = 100;

  private static final int BASE_BYTES = 500;
  private static final int RANGE_BYTES = 120;

  final SharePartitionKey key;
  private final Account account;
  private final Consumer<ShareStateWriteQueue> onUnused;
  private long countedBytes;

  /**
   * The share partition's state as committed to {@code __share_group_state}, or null if that log
   * has no state for it.
   */
  @Nullable ShareCoordinatorStateEntry state;

  private final ArrayDeque<QueuedOperation> waiting = new ArrayDeque<>(0);
  private boolean writing;

  /**
   * Whether an append that was reported as failed may still have reached the log. If so, the next
   * record must be a full ShareSnapshot rather than a ShareUpdate.
   */
  private boolean logMayDiverge;

  /**
   * A share coordinator request that is deferred until no write for its share partition is in
   * flight.
   */
  interface Operation {
    void run(long nowMs, CoordinatorResult out);
  }

  private record QueuedOperation(Operation request, Consumer<ErrorCode> onError) {}

  ShareStateWriteQueue(
      SharePartitionKey key, Account account, Consumer<ShareStateWriteQueue> onUnused) {
    this.onUnused = onUnused;
    this.key = key;
    this.account = account;
    count();
  }

  /** Returns the heap of an entry without record states. */
  static long emptyBytes(SharePartitionKey key) {
    // Pruning the log copies all group ids into new snapshots at once.
    return BASE_BYTES + 2 * HeapSize.ofString(key.groupId());
  }

  /** Counts the entry's current size. */
  void count() {
    setCounted(emptyBytes(key) + (state == null ? 0 : (long) RANGE_BYTES * state.rangeCount()));
  }

  /** Returns the entry's bytes to the budget. */
  void release() {
    setCounted(0);
  }

  private void setCounted(long bytes) {
    account.add(bytes - countedBytes);
    countedBytes = bytes;
  }

  /**
   * Runs a share coordinator request now, or queues it if a write for this share partition is in
   * flight.
   *
   * @param onError called instead if the request cannot run
   */
  void submit(Operation request, Consumer<ErrorCode> onError, long nowMs, CoordinatorResult out) {
    if (!writing) {
      request.run(nowMs, out);
    } else if (waiting.size() < MAX_WAITING) {
      waiting.add(new QueuedOperation(request, onError));
    } else {
      out.respond(onError, ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }

  /**
   * Writes a state change, as an update record or a new snapshot.
   *
   * @param updatesPerSnapshot the maximum number of updates after a snapshot
   * @param callback receives {@code NONE} once the record is committed, or the error
   */
  void update(
      ShareCoordinatorStateEntry before,
      ShareStateRecord.Update update,
      int updatesPerSnapshot,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    if (before.updatesSinceSnapshot() < updatesPerSnapshot && !logMayDiverge) {
      append(
          ShareGroupStateRecordSerde.update(key, update),
          () -> before.apply(update),
          callback,
          out);
      return;
    }
    ShareCoordinatorStateEntry after =
        new ShareCoordinatorStateEntry(before.snapshot(before.snapshotEpoch(), nowMs));
    after.apply(update);
    snapshot(after.snapshot(before.snapshotEpoch() + 1, nowMs), callback, out);
  }

  /** Writes a snapshot of the share partition's state to {@code __share_group_state}. */
  void snapshot(
      ShareStateRecord.Snapshot snapshot, Consumer<ErrorCode> callback, CoordinatorResult out) {
    append(
        ShareGroupStateRecordSerde.snapshot(key, snapshot),
        () -> {
          state = new ShareCoordinatorStateEntry(snapshot);
          logMayDiverge = false;
        },
        callback,
        out);
  }

  /** Deletes the share partition's state by writing a tombstone record. */
  void delete(Consumer<ErrorCode> callback, CoordinatorResult out) {
    append(ShareGroupStateRecordSerde.tombstone(key), () -> state = null, callback, out);
  }

  private void append(
      CoordinatorRecord record,
      Runnable whenWritten,
      Consumer<ErrorCode> callback,
      CoordinatorResult out) {
    writing = true;
    out.append(
        List.of(record),
        (error, nowMs, next) -> {
          writing = false;
          if (error == ErrorCode.NONE) {
            whenWritten.run();
            count();
          } else {
            logMayDiverge = true;
          }
          next.respond(callback, toCoordinatorError(error));
          while (!writing && !waiting.isEmpty()) {
            waiting.remove().request.run(nowMs, next);
          }
          if (isUnused()) {
            onUnused.accept(this);
          }
        });
  }

  /**
   * Returns whether the share partition has no stored state and no pending work, so that the
   * coordinator can drop its entry.
   */
  boolean isUnused() {
    return state == null && !writing && waiting.isEmpty();
  }

  /** Fails the queued requests because the coordinator has moved. */
  void close(CoordinatorResult out) {
    waiting.forEach(queued -> out.respond(queued.onError, ErrorCode.NOT_COORDINATOR));
    waiting.clear();
  }

  /**
   * Converts the error from appending to the share state log into the error that the share
   * coordinator returns.
   */
  private static ErrorCode toCoordinatorError(ErrorCode appendError) {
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
