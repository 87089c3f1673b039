package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.log.segment.RecordTimestampAndOffset;
import io.netty.buffer.ByteBuf;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Appends batches fetched from the leader, keeping their offsets and leader epochs and ignoring a
 * trailing partial batch. Owned by the partition's lane.
 */
final class FollowerLogAppender {
  private static final Logger LOG = LoggerFactory.getLogger(FollowerLogAppender.class);

  private final PartitionLog log;
  private final LeaderLogAppender.Writer writer;
  private final Records records = new Records();

  FollowerLogAppender(PartitionLog log, LeaderLogAppender.Writer writer) {
    this.log = log;
    this.writer = writer;
  }

  /** Validates the batches in a buffer and queues the complete ones for writing. */
  LogAppendResult append(
      ByteBuf buffer, int segmentBytes, long logStartOffset, long logEndOffset, long nowMs) {
    int index = buffer.readerIndex();
    FollowerBatchValidationResult fetched =
        FollowerBatchValidationResult.validate(records.wrap(buffer), logStartOffset, logEndOffset);
    if (fetched.error() != null) {
      return LogAppendResult.rejected(ErrorCode.CORRUPT_MESSAGE, fetched.error(), logStartOffset);
    }
    if (fetched.firstOffset() >= 0 && fetched.firstOffset() < logEndOffset) {
      log.logger()
          .log(
              LOG,
              Level.INFO,
              "Truncating the whole log because the leader's first batch starts below the local log"
                  + " start offset",
              log.topicPartition(),
              "fromOffset={} untilOffset={} newStartOffset={}",
              logStartOffset,
              logEndOffset,
              fetched.firstOffset());
      log.truncateFullyAndStartAt(fetched.firstOffset(), nowMs);
    }
    try {
      if (fetched.validBytes() <= segmentBytes) {
        stageBatches(buffer, index, fetched.validBytes(), logEndOffset, nowMs);
      } else {
        // The data exceeds segment.bytes, so queue one batch at a time and let the log roll between
        // batches.
        long next = logEndOffset;
        Records batches = new Records().wrap(buffer, index, fetched.validBytes());
        while (batches.next()) {
          next = stageBatches(buffer, batches.index(), batches.sizeInBytes(), next, nowMs);
        }
      }
    } catch (InvalidRecordException e) {
      throw new IllegalStateException(
          "A validated batch became invalid while it was being appended to " + log.topicPartition(),
          e);
    }
    return LogAppendResult.appended(
        fetched.firstOffset(), fetched.nextOffset() - 1, RecordBatch.NO_TIMESTAMP, logStartOffset);
  }

  /** Queues consecutive batches for writing and returns the offset after the last one. */
  private long stageBatches(ByteBuf buffer, int index, int length, long startOffset, long nowMs)
      throws InvalidRecordException {
    long nextOffset = startOffset;
    RecordTimestampAndOffset largest = RecordTimestampAndOffset.NONE;
    for (records.wrap(buffer, index, length); records.next(); ) {
      nextOffset = records.lastOffset() + 1;
      if (records.maxTimestamp() > largest.timestamp()) {
        largest = new RecordTimestampAndOffset(records.maxTimestamp(), nextOffset - 1);
      }
    }
    if (length > 0) {
      writer.stage(buffer.slice(index, length), nextOffset, largest, nowMs);
    }
    return nextOffset;
  }
}
