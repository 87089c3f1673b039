package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.lane.Timer;
import io.castellan.server.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Handles DeleteRecords for one partition (KIP-107). It advances the log start offset and responds
 * once all live replicas have done the same, because until then a new leader could expose the
 * records again. Owned by the partition's lane.
 */
final class RecordDeletion {
  private static final Logger LOG = LoggerFactory.getLogger(RecordDeletion.class);
  private static final long NOT_MOVED = -1;

  /** The offset in a request that means the high watermark. */
  private static final long ALL = -1;

  /** A request that waits for the low watermark to reach its offset. */
  private record Waiting(long start, BiConsumer<ErrorCode, Long> whenDone) {}

  private final Partition partition;
  private final List<Waiting> waiting = new ArrayList<>();

  RecordDeletion(Partition partition) {
    this.partition = partition;
  }

  /**
   * Deletes the records before an offset.
   *
   * @param beforeOffset the new log start offset, or -1 for the high watermark
   * @param timeoutMs how long to wait for the other replicas; after that the result is {@code
   *     REQUEST_TIMED_OUT}, although the leader has deleted the records
   * @param callback receives the low watermark, or -1 with {@code OFFSET_OUT_OF_RANGE}, {@code
   *     POLICY_VIOLATION} or the role's error
   */
  void run(long beforeOffset, int timeoutMs, BiConsumer<ErrorCode, Long> whenDone) {
    partition.commitAppends();
    PartitionLog log = partition.log();
    long start = beforeOffset == ALL ? log.highWatermark() : beforeOffset;
    ErrorCode error = partition.role().error();
    if (error == ErrorCode.NONE) {
      error = judge(log, start);
    }
    if (error == ErrorCode.NONE) {
      try {
        if (start > log.logStartOffset() && start <= log.highWatermark()) {
          partition
              .logger()
              .log(
                  LOG,
                  Level.INFO,
                  "Deleting records on a DeleteRecords request",
                  partition.topicPartition(),
                  "fromOffset={} untilOffset={}",
                  log.logStartOffset(),
                  start);
        }
        error = log.advanceLogStart(start, partition.lane().clock().wallClockMs());
        // wakes parked followers so that they see the new log start offset
        partition.onReport();
      } catch (StorageException failed) {
        partition.onFailure(failed);
        error = ErrorCode.KAFKA_STORAGE_ERROR;
      }
    }
    if (error != ErrorCode.NONE) {
      whenDone.accept(error, NOT_MOVED);
    } else if (partition.lowWatermark() >= start) {
      whenDone.accept(error, partition.lowWatermark());
    } else {
      Waiting one = new Waiting(start, whenDone);
      waiting.add(one);
      Timer unused = partition.lane().schedule(timeoutMs, () -> expire(one));
    }
  }

  private static ErrorCode judge(PartitionLog log, long start) {
    if (!log.config().cleanupDelete()) {
      return ErrorCode.POLICY_VIOLATION;
    }
    return start < 0 ? ErrorCode.OFFSET_OUT_OF_RANGE : ErrorCode.NONE;
  }

  /** Completes the requests that the low watermark has reached. */
  void onProgress() {
    if (!waiting.isEmpty()) {
      long low = partition.lowWatermark();
      end(ErrorCode.NONE, low, low);
    }
  }

  /** Fails all pending requests, after a loss of leadership or a storage failure. */
  void failAll(ErrorCode error) {
    end(error, NOT_MOVED, Long.MAX_VALUE);
  }

  private void expire(Waiting one) {
    if (waiting.remove(one)) {
      one.whenDone.accept(ErrorCode.REQUEST_TIMED_OUT, partition.lowWatermark());
    }
  }

  private void end(ErrorCode error, long answer, long upTo) {
    for (Waiting one : List.copyOf(waiting)) {
      if (one.start <= upTo && waiting.remove(one)) {
        one.whenDone.accept(error, answer);
      }
    }
  }
}
