package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles DeleteRecords for one partition (KIP-107). It advances the log start offset and responds
 * once all live replicas have done the same, because until then a new leader could expose the
 * records again. Owned by the partition's lane.
 */
final class DelayedDeleteRecords {
  private static final Logger LOG = LoggerFactory.getLogger(DelayedDeleteRecords.class);
  private static final long NO_LOW_WATERMARK = -1;

  /** The special offset in a DeleteRecords request that stands for the high watermark. */
  private static final long HIGH_WATERMARK = -1;

  /** A DeleteRecords request that waits until the low watermark reaches the requested offset. */
  private record PendingRequest(long targetOffset, BiConsumer<ErrorCode, Long> callback) {}

  private final Partition partition;
  private final List<PendingRequest> pending = new ArrayList<>();

  DelayedDeleteRecords(Partition partition) {
    this.partition = partition;
  }

  /**
   * Deletes the records before an offset.
   *
   * @param beforeOffset the new log start offset, or -1 for the high watermark
   * @param timeoutMs how long to wait for the other replicas; after that the result is {@code
   *     REQUEST_TIMED_OUT}, although the leader has deleted the records
   * @param callback receives the low watermark, or -1 with {@code OFFSET_OUT_OF_RANGE}, {@code
   *     POLICY_VIOLATION} or an error such as {@code NOT_LEADER_OR_FOLLOWER}
   */
  void deleteRecords(long beforeOffset, int timeoutMs, BiConsumer<ErrorCode, Long> callback) {
    partition.commitAppends();
    PartitionLog log = partition.log();
    long targetOffset = beforeOffset == HIGH_WATERMARK ? log.highWatermark() : beforeOffset;
    ErrorCode error = partition.role().error();
    if (error == ErrorCode.NONE) {
      error = validate(log, targetOffset);
    }
    if (error == ErrorCode.NONE) {
      try {
        if (targetOffset > log.logStartOffset() && targetOffset <= log.highWatermark()) {
          partition
              .logger()
              .logDeletion(
                  LOG,
                  "Deleting records on a DeleteRecords request",
                  partition.topicPartition(),
                  "fromOffset={} untilOffset={}",
                  log.logStartOffset(),
                  targetOffset);
        }
        error = log.advanceLogStartOffset(targetOffset, partition.lane().clock().wallClockMs());
        // Scheduling a high watermark update also wakes the caught-up followers, so that they learn
        // the new log start offset.
        partition.scheduleHighWatermarkUpdate();
      } catch (StorageException e) {
        partition.onFailure(e);
        error = ErrorCode.KAFKA_STORAGE_ERROR;
      }
    }
    if (error != ErrorCode.NONE) {
      callback.accept(error, NO_LOW_WATERMARK);
    } else if (partition.lowWatermark() >= targetOffset) {
      callback.accept(error, partition.lowWatermark());
    } else {
      PendingRequest request = new PendingRequest(targetOffset, callback);
      pending.add(request);
      ScheduledTaskHandle _ = partition.executor().schedule(timeoutMs, () -> expire(request));
    }
  }

  private static ErrorCode validate(PartitionLog log, long targetOffset) {
    if (log.config().compact() && !log.config().delete()) {
      return ErrorCode.POLICY_VIOLATION;
    }
    return targetOffset < 0 ? ErrorCode.OFFSET_OUT_OF_RANGE : ErrorCode.NONE;
  }

  /** Completes the DeleteRecords requests whose offset the low watermark has reached. */
  void onProgress() {
    if (!pending.isEmpty()) {
      long lowWatermark = partition.lowWatermark();
      completeUpTo(ErrorCode.NONE, lowWatermark, lowWatermark);
    }
  }

  /** Fails all pending requests, after a loss of leadership or a storage failure. */
  void failAll(ErrorCode error) {
    completeUpTo(error, NO_LOW_WATERMARK, Long.MAX_VALUE);
  }

  private void expire(PendingRequest request) {
    if (pending.remove(request)) {
      request.callback.accept(ErrorCode.REQUEST_TIMED_OUT, partition.lowWatermark());
    }
  }

  private void completeUpTo(ErrorCode error, long lowWatermark, long upTo) {
    for (PendingRequest request : List.copyOf(pending)) {
      if (request.targetOffset <= upTo && pending.remove(request)) {
        request.callback.accept(error, lowWatermark);
      }
    }
  }
}
