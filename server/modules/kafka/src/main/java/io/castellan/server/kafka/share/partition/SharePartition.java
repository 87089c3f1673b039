package io.castellan.server.kafka.share.partition;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The partition leader's state of one share partition: which member has acquired which record, and
 * the outcome of earlier deliveries. Owned by one lane.
 *
 * <p>A record is held by one member at a time, until the member acknowledges it, its lock expires,
 * or the member leaves. An acknowledgement takes effect once it is written to the share
 * coordinator; until then the record can be neither acquired nor acknowledged.
 */
public final class SharePartition {
  private final Supplier<SharePartitionConfig> config;
  private final InFlightRecords window;
  private final SharePartitionStateWriteQueue stateWriteQueue;
  private final DeadLetterWriteTracker deadLetters;
  private long nextLockExpiryMs = Long.MAX_VALUE;
  private boolean fenced;
  private long expiredLocks;

  /**
   * What the metrics report.
   *
   * @param expiredLocks the records whose acquisition lock has expired since the state was loaded
   */
  public record Stats(long inFlightRecords, int inFlightBatches, long expiredLocks) {}

  /**
   * Restores a share partition from its persisted state.
   *
   * @param config supplies the group's current config
   * @param leaderEpoch this broker's leader epoch
   * @param state the state read from the share coordinator, with a start offset
   * @param writer sends state changes to the share coordinator
   */
  public SharePartition(
      SharePartitionKey key,
      Supplier<SharePartitionConfig> config,
      int leaderEpoch,
      PersistedSharePartitionState state,
      SharePartitionStateWriter writer) {
    this.config = config;
    this.window = new InFlightRecords(state.startOffset(), state.batches());
    this.stateWriteQueue =
        new SharePartitionStateWriteQueue(key, state.stateEpoch(), leaderEpoch, window, writer);
    this.deadLetters = new DeadLetterWriteTracker(window);
  }

  /**
   * Persists a start offset that this leader has just chosen. Otherwise the next leader would
   * choose another one and skip the records in between.
   */
  public void persistStartOffset(long nowMs) {
    stateWriteQueue.enqueueStartOffset();
    stateWriteQueue.send(nowMs);
  }

  /** Returns the share-partition start offset: the first record whose delivery is not complete. */
  public long startOffset() {
    return window.start();
  }

  /** Returns the offset from which the next fetch reads the log. */
  public long fetchOffset() {
    return window.firstAvailable();
  }

  /** Returns the offset up to which, exclusively, a fetch of this many records reads the log. */
  public long fetchEndOffset(int maxRecords) {
    return window.offsetAfter(maxRecords);
  }

  /**
   * Returns whether a member could acquire records: either an in-flight record is available for
   * delivery, or there are fewer in-flight records than {@code share.partition.max.record.locks}.
   */
  public boolean canAcquire() {
    return window.firstAvailable() < window.end() || window.size() < config.get().maxLocks();
  }

  /** Returns how many records could be acquired now, given the log end offset. */
  public long availableRecords(long logEndOffset) {
    boolean isFull = window.size() >= config.get().maxLocks();
    return window.availableCount() + (isFull ? 0 : Math.max(0, logEndOffset - window.end()));
  }

  /** Advances the share-partition start offset if the log start offset has moved past it. */
  public void onLogStartOffset(long logStartOffset) {
    window.onLogStartOffset(logStartOffset);
  }

  /**
   * Acquires records for a member.
   *
   * @param fetchOffset the offset from which the log was read
   * @param batches the batches read from that offset, in order
   * @return the acquired ranges; may be empty even if batches were read, for example aborted
   *     batches
   */
  public List<AcquiredRecords> acquire(
      ShareFetchAcquireParams request,
      long fetchOffset,
      List<RecordBatchOffsetRange> batches,
      long nowMs) {
    SharePartitionConfig currentConfig = config.get();
    List<AcquiredRecords> acquired =
        new ShareFetchRecordAcquirer(window, request, currentConfig, nowMs)
            .acquire(fetchOffset, batches);
    if (!acquired.isEmpty()) {
      nextLockExpiryMs = Math.min(nextLockExpiryMs, nowMs + currentConfig.lockDurationMs());
    }
    return acquired;
  }

  /**
   * Applies a member's acknowledgements atomically. None is applied unless the member holds all the
   * records.
   *
   * @param batches {@linkplain AcknowledgementBatch#areValid valid} batches, in order
   * @param callback receives {@code NONE} once the change is persisted, {@code
   *     INVALID_RECORD_STATE}, or the write error
   */
  public void acknowledge(
      String memberId,
      List<AcknowledgementBatch> batches,
      Consumer<ErrorCode> callback,
      long nowMs) {
    SharePartitionConfig currentConfig = config.get();
    for (AcknowledgementBatch batch : batches) {
      if (!isAcquiredBy(memberId, batch)) {
        callback.accept(ErrorCode.INVALID_RECORD_STATE);
        return;
      }
    }
    List<SharePartitionStateBatch> stateBatches = new ArrayList<>();
    for (AcknowledgementBatch batch : batches) {
      long next = Math.max(batch.firstOffset(), window.start());
      while (next <= batch.lastOffset()) {
        long last = batch.lastOffsetWithSameType(next);
        apply(batch.typeAt(next), next, last, currentConfig, nowMs, stateBatches);
        next = last + 1;
      }
    }
    if (stateBatches.isEmpty()) {
      callback.accept(ErrorCode.NONE);
      return;
    }
    stateWriteQueue.enqueueAcknowledged(stateBatches, callback);
    stateWriteQueue.send(nowMs);
  }

  /**
   * Returns whether the member has acquired all records that it is acknowledging. Offsets below the
   * share-partition start offset are already complete, and acknowledging them again is harmless.
   */
  private boolean isAcquiredBy(String memberId, AcknowledgementBatch batch) {
    if (batch.lastOffset() >= window.end()) {
      return false;
    }
    return window
        .between(Math.max(batch.firstOffset(), window.start()), batch.lastOffset())
        .stream()
        .allMatch(range -> range.value().isAcquiredBy(memberId));
  }

  private void apply(
      byte type,
      long first,
      long last,
      SharePartitionConfig currentConfig,
      long nowMs,
      List<SharePartitionStateBatch> stateBatches) {
    if (type == AcknowledgementBatch.RENEW) {
      window.update(
          first, last, before -> before.lockedUntil(nowMs + currentConfig.lockDurationMs()));
      return;
    }
    if (currentConfig.deadLettersEnabled()) {
      deadLetters.onAcknowledged(first, last, type == AcknowledgementBatch.REJECT);
    }
    for (OffsetRangeMap.Range<InFlightState> range : window.between(first, last)) {
      RecordState next =
          switch (type) {
            case AcknowledgementBatch.ACCEPT -> RecordState.ACKNOWLEDGED;
            case AcknowledgementBatch.RELEASE -> stateAfterRelease(range.value(), currentConfig);
            // A GAP acknowledgement means that the offset has no record, so there is nothing to
            // send to the dead-letter topic.
            case AcknowledgementBatch.GAP -> RecordState.ARCHIVED;
            default -> archiveState(currentConfig);
          };
      stateBatches.add(startTransition(range, next));
    }
  }

  /**
   * Returns the state of a released record: available, unless it has reached the delivery limit.
   */
  private static RecordState stateAfterRelease(
      InFlightState delivery, SharePartitionConfig currentConfig) {
    return delivery.deliveryCount() >= currentConfig.deliveryLimit()
        ? archiveState(currentConfig)
        : RecordState.AVAILABLE;
  }

  private static RecordState archiveState(SharePartitionConfig currentConfig) {
    return currentConfig.deadLettersEnabled() ? RecordState.ARCHIVING : RecordState.ARCHIVED;
  }

  /**
   * Returns the records that must be written to the dead-letter topic and that no earlier call has
   * returned. Call this after the share partition's state is loaded and after each state write.
   */
  public List<DeadLetterOffsetRange> pollDeadLetters() {
    return deadLetters.pollNew();
  }

  /** Archives records whose dead-letter write has succeeded or has been abandoned. */
  public void onDeadLettersWritten(DeadLetterOffsetRange records, long nowMs) {
    deadLetters.onFinished(records);
    List<SharePartitionStateBatch> archived = new ArrayList<>();
    for (OffsetRangeMap.Range<InFlightState> range :
        window.between(records.firstOffset(), records.lastOffset())) {
      if (range.value().isArchiving()) {
        archived.add(startTransition(range, RecordState.ARCHIVED));
      }
    }
    stateWriteQueue.enqueueUnconditional(archived);
    stateWriteQueue.send(nowMs);
  }

  private SharePartitionStateBatch startTransition(
      OffsetRangeMap.Range<InFlightState> range, RecordState next) {
    window.update(range.first(), range.last(), before -> before.withPendingState(next));
    return new SharePartitionStateBatch(
        range.first(), range.last(), next, range.value().deliveryCount());
  }

  /** Releases all records acquired by a member that has left. */
  public void release(String memberId, long nowMs) {
    releaseMatching(delivery -> delivery.isAcquiredBy(memberId), nowMs);
  }

  /** Returns the number of records that it released. */
  private long releaseMatching(java.util.function.Predicate<InFlightState> filter, long nowMs) {
    SharePartitionConfig currentConfig = config.get();
    List<SharePartitionStateBatch> released = new ArrayList<>();
    long records = 0;
    for (OffsetRangeMap.Range<InFlightState> range : List.copyOf(window.all())) {
      if (filter.test(range.value())) {
        records += range.size();
        released.add(startTransition(range, stateAfterRelease(range.value(), currentConfig)));
      }
    }
    stateWriteQueue.enqueueUnconditional(released);
    stateWriteQueue.send(nowMs);
    return records;
  }

  /**
   * Handles the result of a {@linkplain SharePartitionStateWriter state write}.
   *
   * @return true if the write is complete, false if it will be retried
   */
  public boolean onWritten(ErrorCode error, long nowMs) {
    boolean completed = stateWriteQueue.onWritten(error, nowMs);
    if (completed) {
      fenced |=
          error == ErrorCode.FENCED_LEADER_EPOCH
              || error == ErrorCode.FENCED_STATE_EPOCH
              || error == ErrorCode.INVALID_REQUEST
              || error == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      // Recompute the earliest acquisition lock expiry, because a failed state write returns the
      // records to the member that held them.
      nextLockExpiryMs = window.earliestLockExpiryMs();
      stateWriteQueue.send(nowMs);
    }
    return completed;
  }

  /**
   * Returns whether this in-memory share partition state is stale and must be reloaded. That is the
   * case if an admin has reset or deleted the state, or if another broker now leads the partition.
   */
  public boolean isFenced() {
    return fenced;
  }

  /** Returns whether no record is acquired and no state write or dead-letter write is pending. */
  public boolean isIdle() {
    return stateWriteQueue.isIdle()
        && deadLetters.isIdle()
        && window.earliestLockExpiryMs() == Long.MAX_VALUE;
  }

  /**
   * Fails all acknowledgements that still wait for a state write. Called when the share partition
   * is unloaded.
   */
  public void close(ErrorCode error) {
    stateWriteQueue.close(error);
  }

  /**
   * Returns the time at which {@link #onTime} must next be called; {@link Long#MAX_VALUE} for
   * never.
   */
  public long wakeAtMs() {
    return Math.min(nextLockExpiryMs, stateWriteQueue.wakeAtMs());
  }

  /** Expires acquisition locks and retries failed state writes. */
  public void onTime(long nowMs) {
    stateWriteQueue.onTime(nowMs);
    if (nextLockExpiryMs <= nowMs) {
      expiredLocks +=
          releaseMatching(
              delivery -> delivery.isAcquired() && delivery.lockedUntilMs() <= nowMs, nowMs);
      nextLockExpiryMs = window.earliestLockExpiryMs();
    }
  }

  public Stats stats() {
    return new Stats(window.size(), window.batchCount(), expiredLocks);
  }
}
