package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.BatchDecompressor;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.LogAppendResult.RecordError;
import io.castellan.server.kafka.log.ValidationStats.Defect;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the batches from a producer or coordinator before they are appended. It does not modify
 * them; the {@link Result} says what the caller must do.
 *
 * <p>A batch is appended as received if it already uses the topic's codec and its offset deltas are
 * consecutive from 0. Otherwise the caller rewrites it, as it does for message sets of magic 0 and
 * 1, which {@link LegacyMessageValidator} validates. In both cases the caller assigns offsets,
 * leader epoch and timestamp in place.
 *
 * <p>There is one instance per thread, because it reuses a record reader and a decompressor. Lanes
 * and event loops remove their {@link FastThreadLocal}s when they stop, which frees the
 * decompressor's native memory.
 */
final class RecordBatchValidator {
  /**
   * The result of validating an append.
   *
   * @param error {@code NONE} if the records may be appended
   * @param message the error message, or null if they are valid
   * @param recordErrors the errors of individual records
   * @param validBytes the number of bytes in complete batches
   * @param batchCount the number of complete batches
   * @param maxTimestamp the largest record timestamp, if the leader has to compute it
   * @param rewriteTo the codec to rewrite the batch with, or null to append it as received
   */
  record Result(
      ErrorCode error,
      @Nullable String message,
      List<RecordError> recordErrors,
      int validBytes,
      int batchCount,
      long maxTimestamp,
      @Nullable Compression rewriteTo,
      ValidationStats stats) {

    static Result reject(ErrorCode error, String message) {
      return new Result(
          error, message, List.of(), 0, 0, RecordBatch.NO_TIMESTAMP, null, ValidationStats.NONE);
    }

    static Result reject(Defect defect, String message) {
      return new Result(
          ErrorCode.INVALID_RECORD,
          message,
          List.of(),
          0,
          0,
          RecordBatch.NO_TIMESTAMP,
          null,
          ValidationStats.of(defect, 1));
    }
  }

  private static final FastThreadLocal<RecordBatchValidator> THREAD_LOCAL =
      new FastThreadLocal<>() {
        @Override
        protected RecordBatchValidator initialValue() {
          return new RecordBatchValidator();
        }

        @Override
        protected void onRemoval(RecordBatchValidator validator) {
          validator.decompressor.close();
        }
      };

  private final Records records = new Records();
  private final BatchDecompressor decompressor = new BatchDecompressor();
  private final RecordReader reader = new RecordReader(RecordReader.Depth.SHAPE, 0, decompressor);

  static RecordBatchValidator threadLocal() {
    return THREAD_LOCAL.get();
  }

  /** Returns this thread's decompressor, which other readers may use between validations. */
  BatchDecompressor decompressor() {
    return decompressor;
  }

  /** Validates the record batches in a buffer's readable bytes. */
  Result validate(ByteBuf buf, AppendOrigin origin, TopicConfig config, long nowMs) {
    records.wrap(buf);
    Result result = null;
    int batches = 0;
    try {
      while (records.next()) {
        batches++;
        if (origin == AppendOrigin.CLIENT && batches > 1) {
          return Result.reject(
              ErrorCode.INVALID_RECORD,
              "A produce request must contain exactly one record batch per partition, but has"
                  + " more");
        }
        if (records.magic() != RecordBatch.MAGIC) {
          if (origin == AppendOrigin.CLIENT) {
            int maxRecordBytes = RecordBatchRewriter.maxRecordBytes(buf.readableBytes(), config);
            return LegacyMessageValidator.validate(
                records.wrap(buf), maxRecordBytes, config, nowMs);
          }
          return Result.reject(Defect.MAGIC, "magic: " + records.magic() + " (expected: 2)");
        }
        RecordBatch batch = records.batch();
        Result rejection = validateHeader(batch, origin, config);
        if (rejection != null) {
          return rejection;
        }
        result = validateRecords(batch, origin, config, nowMs);
        if (result.error != ErrorCode.NONE) {
          return result;
        }
      }
    } catch (InvalidRecordException e) {
      ErrorCode error =
          e.kind() == InvalidRecordException.Kind.CORRUPT
              ? ErrorCode.CORRUPT_MESSAGE
              : ErrorCode.INVALID_RECORD;
      return Result.reject(error, String.valueOf(e.getMessage()));
    }
    if (result == null) {
      return Result.reject(
          ErrorCode.INVALID_RECORD,
          "A produce request must contain exactly one record batch per partition, but has none");
    }
    return new Result(
        ErrorCode.NONE,
        null,
        List.of(),
        records.position(),
        batches,
        result.maxTimestamp,
        result.rewriteTo,
        result.stats);
  }

  private static @Nullable Result validateHeader(
      RecordBatch batch, AppendOrigin origin, TopicConfig config) throws InvalidRecordException {
    if (origin == AppendOrigin.CLIENT && batch.baseOffset() != 0) {
      return Result.reject(
          Defect.OFFSET_OR_SEQUENCE, "base offset: " + batch.baseOffset() + " (expected: 0)");
    }
    if (batch.sizeInBytes() > config.maxMessageBytes()) {
      return Result.reject(
          ErrorCode.MESSAGE_TOO_LARGE,
          "batch size: "
              + batch.sizeInBytes()
              + " (expected: <= "
              + config.maxMessageBytes()
              + ")");
    }
    batch.ensureValid();
    if (batch.sizeInBytes() > config.segmentBytes() && origin != AppendOrigin.RECORD_LOG) {
      return Result.reject(
          ErrorCode.RECORD_LIST_TOO_LARGE,
          "batch size: "
              + batch.sizeInBytes()
              + " (expected: <= segment.bytes "
              + config.segmentBytes()
              + ")");
    }
    int count = batch.recordsCount();
    int delta = batch.lastOffsetDelta();
    if (count <= 0) {
      return Result.reject(
          Defect.OFFSET_OR_SEQUENCE, "records count: " + count + " (expected: > 0)");
    }
    if (delta != count - 1) {
      return Result.reject(
          Defect.OFFSET_OR_SEQUENCE,
          "last offset delta: " + delta + " (expected: " + (count - 1) + ")");
    }
    if (origin == AppendOrigin.CLIENT && batch.isControl()) {
      return Result.reject(
          Defect.OFFSET_OR_SEQUENCE, "Clients are not allowed to write control batches");
    }
    if (origin == AppendOrigin.CLIENT && batch.hasProducerId() && batch.baseSequence() < 0) {
      return Result.reject(
          Defect.OFFSET_OR_SEQUENCE,
          "base sequence: "
              + batch.baseSequence()
              + " (expected: >= 0 with producer id "
              + batch.producerId()
              + ")");
    }
    return null;
  }

  private Result validateRecords(
      RecordBatch batch, AppendOrigin origin, TopicConfig config, long nowMs)
      throws InvalidRecordException {
    Compression codec = codecOf(batch);
    RecordValidator recordValidator =
        new RecordValidator(
            config,
            origin == AppendOrigin.CLIENT && !config.logAppendTime(),
            config.compact() && !batch.isControl(),
            nowMs);
    TimestampType timestampType = batch.timestampType();
    boolean inPlace = true;
    try {
      reader.maxExpandedBytes(config.conversion().maxDecompressedBytes());
      reader.open(batch);
      for (int i = 0; reader.next(); i++) {
        Record record = reader.record();
        inPlace &= record.offsetDelta() == i;
        recordValidator.validate(i, record, timestampType);
      }
    } finally {
      reader.close();
    }
    Result rejection = recordValidator.rejection();
    if (rejection != null) {
      return rejection;
    }
    Compression targetCodec = CompressionPolicy.targetCodec(config, codec);
    boolean keep = batch.isControl() || (inPlace && targetCodec == codec);
    return new Result(
        ErrorCode.NONE,
        null,
        List.of(),
        0,
        1,
        recordValidator.maxTimestamp(),
        keep ? null : targetCodec,
        recordValidator.stats(codec));
  }

  private static Compression codecOf(RecordBatch batch) throws InvalidRecordException {
    Compression codec = batch.compression();
    if (codec == null) {
      throw new InvalidRecordException(
          InvalidRecordException.Kind.INVALID, batch.index(), "unknown compression codec id");
    }
    return codec;
  }
}
