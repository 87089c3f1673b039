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

  /**
   * Validates the batches in a buffer and queues the complete ones for writing. CRCs must match,
   * and offsets must ascend from the log end offset.
   *
   * <p>There is one exception: the first batch of an empty replica may start below its log end
   * offset. This happens if DeleteRecords moved the leader's log start offset into the middle of
   * that batch. The replica stores the whole batch, and later advances its log start offset to the
   * leader's.
   */
  LogAppendResult append(
      ByteBuf buffer, int segmentBytes, long logStartOffset, long logEndOffset, long nowMs) {
    int index = buffer.readerIndex();
    boolean logIsEmpty = logStartOffset == logEndOffset;
    long firstOffset = -1;
    long nextOffset = logEndOffset;
    try {
      for (records.wrap(buffer); records.next(); ) {
        records.ensureValid();
        long base = records.baseOffset();
        long last = records.lastOffset();
        boolean spansStart = logIsEmpty && firstOffset < 0 && last >= nextOffset;
        if ((base < nextOffset && !spansStart) || last < base) {
          return LogAppendResult.rejected(
              ErrorCode.CORRUPT_MESSAGE,
              "batch offsets: "
                  + base
                  + " to "
                  + last
                  + " (expected: >= "
                  + nextOffset
                  + ", ascending)",
              logStartOffset);
        }
        firstOffset = firstOffset < 0 ? base : firstOffset;
        nextOffset = last + 1;
      }
    } catch (InvalidRecordException e) {
      return LogAppendResult.rejected(
          ErrorCode.CORRUPT_MESSAGE, String.valueOf(e.getMessage()), logStartOffset);
    }
    int validBytes = records.position();
    if (firstOffset >= 0 && firstOffset < logEndOffset) {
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
              firstOffset);
      log.truncateFullyAndStartAt(firstOffset, nowMs);
    }
    try {
      if (validBytes <= segmentBytes) {
        stageBatches(buffer, index, validBytes, logEndOffset, nowMs);
      } else {
        // The data exceeds segment.bytes, so queue one batch at a time and let the log roll between
        // batches.
        long next = logEndOffset;
        Records batches = new Records().wrap(buffer, index, validBytes);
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
        firstOffset, nextOffset - 1, RecordBatch.NO_TIMESTAMP, logStartOffset);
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
