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
 * Moves the start of a partition's log forward, as DeleteRecords asks (KIP-107), and answers when
 * all live replicas have done the same: until then one of them could lead and show the records
 * again. Owned by the partition's lane.
 */
final class RecordDeletion {
  private static final Logger LOG = LoggerFactory.getLogger(RecordDeletion.class);
  private static final long NOT_MOVED = -1;

  /** Stands for the high watermark. */
  private static final long ALL = -1;

  /** Who waits for the replicas. */
  private record Waiting(long start, BiConsumer<ErrorCode, Long> whenDone) {}

  private final Partition partition;
  private final List<Waiting> waiting = new ArrayList<>();

  RecordDeletion(Partition partition) {
    this.partition = partition;
  }

  /**
   * Delete what comes before an offset.
   *
   * @param beforeOffset the first offset to keep; -1 for the high watermark
   * @param timeoutMs how long the other replicas may take; then {@code REQUEST_TIMED_OUT}, though
   *     the records are gone here
   * @param whenDone told the start that all have, or -1 with {@code OFFSET_OUT_OF_RANGE}, {@code
   *     POLICY_VIOLATION} or what the role says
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
        partition.onReport(); // followers that rest are told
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

  /** Replicas have said where their logs begin. */
  void onProgress() {
    if (!waiting.isEmpty()) {
      long low = partition.lowWatermark();
      end(ErrorCode.NONE, low, low);
    }
  }

  /** This broker does not lead any more, or cannot reach the log. */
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
