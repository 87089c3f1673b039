package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.kafka.log.AppendResult.RecordError;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the records of one append in any message format: a compacted topic requires keys, and
 * timestamps must be within the configured bounds. Also tracks the largest timestamp.
 *
 * <p>Not thread-safe.
 */
final class RecordChecks {
  /** The maximum number of record errors in one response. */
  private static final int MAX_RECORD_ERRORS = 100;

  private final LogConfig config;
  private final long nowMs;
  private final boolean needsKey;
  private final boolean boundTime;
  private List<RecordError> errors = List.of();
  private ErrorCode error = ErrorCode.NONE;
  private long maxTimestamp = RecordBatch.NO_TIMESTAMP;

  /**
   * Creates a validator for one append.
   *
   * @param validateTimestamps whether the timestamps come from a producer and will be kept
   * @param requireKey whether every record must have a key
   */
  RecordChecks(LogConfig config, boolean boundTime, boolean needsKey, long nowMs) {
    this.config = config;
    this.boundTime = boundTime;
    this.needsKey = needsKey;
    this.nowMs = nowMs;
  }

  /**
   * Validates the next record.
   *
   * @param index the record's zero-based index in the append
   * @param timestampType the timestamp type set by the producer
   */
  void check(int index, Record record, TimestampType claimed) {
    maxTimestamp = Math.max(maxTimestamp, record.timestamp());
    String wrong = null;
    if (needsKey && record.keySize() < 0) {
      wrong = "A compacted topic cannot accept a record without a key";
      error = error == ErrorCode.NONE ? ErrorCode.INVALID_RECORD : error;
    } else if (boundTime
        && (claimed != TimestampType.CREATE_TIME || isOutOfBounds(record.timestamp()))) {
      wrong =
          claimed != TimestampType.CREATE_TIME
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
    if (wrong != null && errors.size() < MAX_RECORD_ERRORS) {
      errors = errors.isEmpty() ? new ArrayList<>() : errors;
      errors.add(new RecordError(index, wrong));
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

  /** Returns the rejection for the whole append, or null if every record is valid. */
  BatchValidator.@Nullable Verdict refusal() {
    return error == ErrorCode.NONE
        ? null
        : new BatchValidator.Verdict(
            error, "one or more records have been rejected", errors, 0, 1, maxTimestamp, null);
  }
}
