package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.segment.RecordTimestampAndOffset;
import io.castellan.server.kafkaclient.CopyAppend;
import io.castellan.server.storage.NativeLibraryException;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Appends to the leader's log of a topic that is a copy; see {@link CopyAppend}. As on a follower,
 * the topic's limits on sizes, timestamps and keys do not apply, because the source has accepted
 * the records. Runs on the partition's lane.
 */
final class CopyLogAppender {
  /** Small batches are staged together up to this size. Each such run gets one index entry. */
  private static final int RUN_BYTES = 32 << 10;

  /** Leaves room for any number of later records. */
  private static final long MAX_OFFSET = 1L << 62;

  private final PartitionLog log;
  private final LeaderLogAppender.Writer writer;
  private final Records records = new Records();

  CopyLogAppender(PartitionLog log, LeaderLogAppender.Writer writer) {
    this.log = log;
    this.writer = writer;
  }

  /**
   * Keeps other writers from taking an offset. Returns their result, or null if they may append.
   */
  static @Nullable LogAppendResult intercept(
      PartitionLog log, ByteBuf buffer, AppendOrigin origin) {
    if (origin == AppendOrigin.CLIENT || origin == AppendOrigin.RECORD_LOG) {
      return LogAppendResult.rejected(
          ErrorCode.POLICY_VIOLATION,
          "Topic "
              + log.topicPartition().topic()
              + " is read-only until castellan mirror promote has run, or its restore is complete",
          log.logStartOffset());
    }
    // A transactional producer that was refused still aborts, and its coordinator retries until the
    // marker is acknowledged.
    RecordBatch batch = new RecordBatch().wrap(buffer, buffer.readerIndex());
    long last = log.logEndOffset() - 1;
    return batch.isControl() && log.openTransaction(batch.producerId()) == null
        ? LogAppendResult.duplicate(last, last, RecordBatch.NO_TIMESTAMP, log.logStartOffset())
        : null;
  }

  LogAppendResult append(ByteBuf buffer, int leaderEpoch, long nowMs) {
    long expected = CopyAppend.expectedEnd(buffer);
    if (!CopyAppend.isCopyOf(buffer, log.config().copyOf())) {
      return reject(ErrorCode.POLICY_VIOLATION, "the topic is not marked as a copy of this source");
    } else if (expected != log.logEndOffset()) {
      return reject(
          ErrorCode.OFFSET_OUT_OF_RANGE,
          "log end offset: %d (expected: %d)".formatted(log.logEndOffset(), expected));
    }
    ByteBuf batches = CopyAppend.batches(buffer);
    try {
      long first = CopyAppend.from(buffer);
      validate(batches, first);
      if (first > expected) {
        log.truncateFullyAndStartAt(first, nowMs);
      }
      stage(batches, leaderEpoch, nowMs);
      return LogAppendResult.appended(
          first, log.logEndOffset() - 1, RecordBatch.NO_TIMESTAMP, log.logStartOffset());
    } catch (InvalidRecordException e) {
      return reject(ErrorCode.INVALID_RECORD, String.valueOf(e.getMessage()));
    } catch (NativeLibraryException e) {
      return reject(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, String.valueOf(e.getMessage()));
    }
  }

  private void validate(ByteBuf batches, long first) throws InvalidRecordException {
    require(records.wrap(batches).next(), "is missing");

    long next = first;
    try (var reader =
        new RecordReader(
            RecordReader.Depth.SHAPE, 0, RecordBatchValidator.threadLocal().decompressor())) {
      reader.maxExpandedBytes(log.config().conversion().maxDecompressedBytes());
      do {
        require(records.magic() == RecordBatch.MAGIC, "has an old format");
        RecordBatch batch = records.batch();
        batch.ensureValid();
        require(
            next >= 0
                && batch.baseOffset() >= next
                && batch.baseOffset() < MAX_OFFSET
                && batch.lastOffsetDelta() >= 0
                && batch.lastOffset() - next <= Integer.MAX_VALUE,
            "does not continue the log");
        require(!batch.hasProducerId() && !batch.isTransactional(), "has a producer");
        require(
            !batch.isControl() || CopyAppend.MARKER.equals(ControlRecord.of(batch)),
            "is not a commit marker");
        int previous = -1;
        for (reader.open(batch); reader.next(); ) {
          int delta = reader.record().offsetDelta();
          require(delta > previous && delta <= batch.lastOffsetDelta(), "has offsets out of order");
          previous = delta;
        }
        next = batch.nextOffset();
      } while (records.next());
    }
    require(records.trailingBytes() == 0, "is incomplete");
  }

  private void require(boolean condition, String problem) throws InvalidRecordException {
    if (!condition) {
      throw new InvalidRecordException(
          InvalidRecordException.Kind.INVALID, records.position(), "a copied batch " + problem);
    }
  }

  private void stage(ByteBuf batches, int leaderEpoch, long nowMs) throws InvalidRecordException {
    int maxBytes = Math.min(RUN_BYTES, log.config().segmentBytes());
    int bytes = 0;
    long next = log.logEndOffset();
    RecordTimestampAndOffset largest = RecordTimestampAndOffset.NONE;
    for (records.wrap(batches.slice()); records.next(); ) {
      RecordBatch batch = records.batch();
      if (bytes > 0
          && (bytes + batch.sizeInBytes() > maxBytes
              || batch.nextOffset() - log.logEndOffset() > CopyAppend.MAX_GAP)) {
        writer.stage(batches.readSlice(bytes), next, largest, nowMs);
        bytes = 0;
        largest = RecordTimestampAndOffset.NONE;
      }
      batch.setPartitionLeaderEpoch(leaderEpoch);
      bytes += batch.sizeInBytes();
      next = batch.nextOffset();
      if (batch.maxTimestamp() > largest.timestamp()) {
        largest = new RecordTimestampAndOffset(batch.maxTimestamp(), next - 1);
      }
    }
    writer.stage(batches.readSlice(bytes), next, largest, nowMs);
  }

  private LogAppendResult reject(ErrorCode error, String message) {
    return LogAppendResult.rejected(error, message, log.logStartOffset());
  }
}
