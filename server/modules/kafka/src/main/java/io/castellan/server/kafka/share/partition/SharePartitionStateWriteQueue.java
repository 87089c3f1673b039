package io.castellan.server.kafka.share.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.RetryBackoff;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends a share partition's state changes to the share coordinator. One write is in flight at a
 * time, and changes made in the meantime are batched into the next. Acknowledgements take effect,
 * and complete, only once they are written. Owned by its share partition.
 */
final class SharePartitionStateWriteQueue {
  /** How long a failed state write is retried. Share consumers time out after 30 seconds. */
  private static final int WRITE_TIMEOUT_MS = 15_000;

  private static final RetryBackoff BACKOFF = new RetryBackoff(100, 2_000);

  private final SharePartitionKey key;
  private final int stateEpoch;
  private final int leaderEpoch;
  private final InFlightRecords window;
  private final SharePartitionStateWriter writer;
  private PendingWrite queued = new PendingWrite();
  private @Nullable PendingWrite sent;
  private boolean awaitingResponse;
  private int failures;
  private long deadlineMs;
  private long retryAtMs = Long.MAX_VALUE;

  /** The share partition state changes that are sent to the share coordinator in one write. */
  private static final class PendingWrite {
    /**
     * The state changes caused by acknowledgements. They are rolled back if the write fails, so the
     * members keep the records that they acquired.
     */
    final List<SharePartitionStateBatch> acknowledged = new ArrayList<>();

    /**
     * The record state changes caused by lock expiry, members leaving or dead-lettering. They are
     * not rolled back if the write to the share coordinator fails.
     */
    final List<SharePartitionStateBatch> unconditional = new ArrayList<>();

    final List<Consumer<ErrorCode>> callbacks = new ArrayList<>();

    /**
     * Whether the share-partition start offset must be persisted even if no record state has
     * changed.
     */
    boolean startOffsetChanged;

    boolean isEmpty() {
      return acknowledged.isEmpty() && unconditional.isEmpty() && !startOffsetChanged;
    }
  }

  SharePartitionStateWriteQueue(
      SharePartitionKey key,
      int stateEpoch,
      int leaderEpoch,
      InFlightRecords window,
      SharePartitionStateWriter writer) {
    this.key = key;
    this.stateEpoch = stateEpoch;
    this.leaderEpoch = leaderEpoch;
    this.window = window;
    this.writer = writer;
  }

  /**
   * Queues the record state changes that a share consumer's acknowledgement caused, to be written
   * to the share coordinator.
   *
   * @param callback receives {@code NONE} once they are persisted, or the error
   */
  void enqueueAcknowledged(List<SharePartitionStateBatch> batches, Consumer<ErrorCode> callback) {
    queued.acknowledged.addAll(batches);
    queued.callbacks.add(callback);
  }

  /**
   * Queues record state changes that are not rolled back if the write to the share coordinator
   * fails.
   */
  void enqueueUnconditional(List<SharePartitionStateBatch> batches) {
    queued.unconditional.addAll(batches);
  }

  /**
   * Queues a write of the share-partition start offset that this leader has just chosen, so that
   * the next leader does not choose a different one.
   */
  void enqueueStartOffset() {
    queued.startOffsetChanged = true;
  }

  /**
   * Sends the queued state changes to the share coordinator, unless an earlier write is still in
   * flight.
   */
  void send(long nowMs) {
    if (sent == null && !queued.isEmpty()) {
      sent = queued;
      queued = new PendingWrite();
      failures = 0;
      deadlineMs = nowMs + WRITE_TIMEOUT_MS;
      write(sent);
    }
  }

  private void write(PendingWrite pending) {
    awaitingResponse = true;
    retryAtMs = Long.MAX_VALUE;
    List<SharePartitionStateBatch> batches = new ArrayList<>(pending.acknowledged);
    batches.addAll(pending.unconditional);
    writer.write(
        new SharePartitionStateUpdate(
            key, stateEpoch, leaderEpoch, window.start(), window.completeCount(), batches));
  }

  /**
   * Handles the share coordinator's response to a state write.
   *
   * @return true if the write is complete, false if it will be retried
   */
  boolean onWritten(ErrorCode error, long nowMs) {
    PendingWrite pending = sent;
    if (pending == null || !awaitingResponse) {
      return false;
    }
    awaitingResponse = false;
    if (isRetriable(error) && nowMs < deadlineMs) {
      retryAtMs = nowMs + BACKOFF.delayMs(++failures);
      return false;
    }
    sent = null;
    for (SharePartitionStateBatch batch : pending.acknowledged) {
      window.update(
          batch.firstOffset(),
          batch.lastOffset(),
          error == ErrorCode.NONE ? InFlightState::committed : InFlightState::rolledBack);
    }
    for (SharePartitionStateBatch batch : pending.unconditional) {
      window.update(batch.firstOffset(), batch.lastOffset(), InFlightState::committed);
    }
    window.advance();
    pending.callbacks.forEach(callback -> callback.accept(toClientError(error)));
    return true;
  }

  /** Returns whether a state write that failed with this share coordinator error can be retried. */
  private static boolean isRetriable(ErrorCode error) {
    return switch (error) {
      case NOT_COORDINATOR,
          COORDINATOR_NOT_AVAILABLE,
          COORDINATOR_LOAD_IN_PROGRESS,
          REQUEST_TIMED_OUT,
          NETWORK_EXCEPTION ->
          true;
      default -> false;
    };
  }

  /** Maps a share coordinator error to the error for a share consumer. */
  static ErrorCode toClientError(ErrorCode error) {
    return switch (error) {
      case NONE, UNKNOWN_TOPIC_OR_PARTITION, GROUP_ID_NOT_FOUND -> error;
      case FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH -> ErrorCode.NOT_LEADER_OR_FOLLOWER;
      default ->
          isRetriable(error) ? ErrorCode.COORDINATOR_NOT_AVAILABLE : ErrorCode.UNKNOWN_SERVER_ERROR;
    };
  }

  /** Returns the time at which {@link #onTime} must next be called. */
  long wakeAtMs() {
    return retryAtMs;
  }

  /** Retries the failed write if its backoff has elapsed. */
  void onTime(long nowMs) {
    PendingWrite pending = sent;
    if (pending != null && retryAtMs <= nowMs) {
      write(pending);
    }
  }

  /**
   * Returns whether no share partition state change is queued or being written to the share
   * coordinator.
   */
  boolean isIdle() {
    return sent == null && queued.isEmpty();
  }

  /**
   * Drops all state changes that have not yet been confirmed by the share coordinator, and passes
   * the given error to their callbacks.
   */
  void close(ErrorCode error) {
    List<Consumer<ErrorCode>> callbacks = new ArrayList<>(queued.callbacks);
    if (sent != null) {
      callbacks.addAll(0, sent.callbacks);
    }
    sent = null;
    queued = new PendingWrite();
    retryAtMs = Long.MAX_VALUE;
    callbacks.forEach(callback -> callback.accept(error));
  }
}
