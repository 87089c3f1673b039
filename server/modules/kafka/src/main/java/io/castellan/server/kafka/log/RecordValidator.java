package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.LogAppendResult.RecordError;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the records of one append in any message format: a compacted topic requires keys, and
 * timestamps must be within the configured bounds. Also tracks the largest timestamp.
 *
 * <p>Not thread-safe.
 */
final class RecordValidator {
  /** The maximum number of record errors in one response. */
  private static final int MAX_RECORD_ERRORS = 100;

  private final TopicConfig config;
  private final long nowMs;
  private final boolean requireKey;
  private final boolean validateTimestamps;
  private List<RecordError> errors = List.of();
  private ErrorCode error = ErrorCode.NONE;
  private int missingKeys;
  private long recordBytes;
  private long maxTimestamp = RecordBatch.NO_TIMESTAMP;

  /**
   * Creates a validator for one append.
   *
   * @param validateTimestamps whether the timestamps come from a producer and will be kept
   * @param requireKey whether every record must have a key
   */
  RecordValidator(TopicConfig config, boolean validateTimestamps, boolean requireKey, long nowMs) {
    this.config = config;
    this.validateTimestamps = validateTimestamps;
    this.requireKey = requireKey;
    this.nowMs = nowMs;
  }

  /**
   * Validates the next record.
   *
   * @param index the record's zero-based index in the append
   * @param timestampType the timestamp type set by the producer
   */
  void validate(int index, Record record, TimestampType timestampType) {
    maxTimestamp = Math.max(maxTimestamp, record.timestamp());
    recordBytes += record.sizeInBytes();
    String message = null;
    if (requireKey && record.keySize() < 0) {
      missingKeys++;
      message = "A compacted topic cannot accept a record without a key";
      error = error == ErrorCode.NONE ? ErrorCode.INVALID_RECORD : error;
    } else if (validateTimestamps
        && (timestampType != TimestampType.CREATE_TIME || isOutOfBounds(record.timestamp()))) {
      message =
          timestampType != TimestampType.CREATE_TIME
              ? "timestamp type: LogAppendTime (expected: CreateTime from a producer)"
              : "timestamp: "
                  + record.timestamp()
                  + " (expected: within "
                  + config.timestampBeforeMaxMs()
                  + " ms before and "
                  + config.timestampAfterMaxMs()
                  + " ms after "
                  + nowMs
                  + ")";
      // INVALID_TIMESTAMP takes precedence over a missing key, as in Apache Kafka.
      error = ErrorCode.INVALID_TIMESTAMP;
    }
    if (message != null && errors.size() < MAX_RECORD_ERRORS) {
      errors = errors.isEmpty() ? new ArrayList<>() : errors;
      errors.add(new RecordError(index, message));
    }
  }

  private boolean isOutOfBounds(long timestamp) {
    return timestamp != RecordBatch.NO_TIMESTAMP
        && (nowMs - timestamp > config.timestampBeforeMaxMs()
            || timestamp - nowMs > config.timestampAfterMaxMs());
  }

  /** Returns the largest timestamp seen, or -1 if there is none. */
  long maxTimestamp() {
    return maxTimestamp;
  }

  /** Returns the cost of valid records that arrived with this codec. */
  ValidationStats stats(Compression codec) {
    return ValidationStats.NONE.plus(codec == Compression.NONE ? 0 : recordBytes, 0);
  }

  /** Returns the rejection for the whole append, or null if every record is valid. */
  RecordBatchValidator.@Nullable Result rejection() {
    return error == ErrorCode.NONE
        ? null
        : new RecordBatchValidator.Result(
            error,
            "One or more records have been rejected due to "
                + (error == ErrorCode.INVALID_TIMESTAMP ? "invalid timestamp" : "a missing key"),
            errors,
            0,
            1,
            maxTimestamp,
            null,
            ValidationStats.of(ValidationStats.Defect.NO_KEY, missingKeys));
  }
}
