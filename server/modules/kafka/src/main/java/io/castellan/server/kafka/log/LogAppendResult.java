package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of an append, with the fields of a Produce response.
 *
 * @param error {@code NONE} if the records are in the log, from this or an earlier attempt
 * @param message the error message, or null on success
 * @param recordErrors the errors of individual records (KIP-467)
 * @param firstOffset the first record's offset, or -1 if rejected
 * @param lastOffset the last record's offset, or -1 if rejected
 * @param logAppendTimeMs the append time, or -1 unless the topic uses LogAppendTime
 * @param logStartOffset the log start offset at the time of the append
 * @param duplicate whether the batch was a duplicate (KIP-98), in which case the offsets are those
 *     of the original
 */
public record LogAppendResult(
    ErrorCode error,
    @Nullable String message,
    List<RecordError> recordErrors,
    long firstOffset,
    long lastOffset,
    long logAppendTimeMs,
    long logStartOffset,
    boolean duplicate,
    ValidationStats stats) {

  /**
   * An invalid record and its error message.
   *
   * @param batchIndex the record's zero-based index in the batch
   */
  public record RecordError(int batchIndex, String message) {}

  public LogAppendResult(
      ErrorCode error,
      @Nullable String message,
      List<RecordError> recordErrors,
      long firstOffset,
      long lastOffset,
      long logAppendTimeMs,
      long logStartOffset,
      boolean duplicate) {
    this(
        error,
        message,
        recordErrors,
        firstOffset,
        lastOffset,
        logAppendTimeMs,
        logStartOffset,
        duplicate,
        ValidationStats.NONE);
  }

  LogAppendResult with(ValidationStats newStats) {
    return newStats.isEmpty()
        ? this
        : new LogAppendResult(
            error,
            message,
            recordErrors,
            firstOffset,
            lastOffset,
            logAppendTimeMs,
            logStartOffset,
            duplicate,
            newStats);
  }

  /** Returns true if the records are in the log. */
  public boolean isAppended() {
    return error == ErrorCode.NONE;
  }

  /**
   * Returns a result for records that were appended locally but not confirmed by the ISR. As in
   * Apache Kafka, an acks=all producer gets both the error and the offsets.
   */
  public LogAppendResult withReplicationError(ErrorCode replicationError, String text) {
    return new LogAppendResult(
        replicationError,
        text,
        recordErrors,
        firstOffset,
        lastOffset,
        logAppendTimeMs,
        logStartOffset,
        duplicate,
        stats);
  }

  static LogAppendResult appended(
      long firstOffset, long lastOffset, long logAppendTimeMs, long logStartOffset) {
    return new LogAppendResult(
        ErrorCode.NONE,
        null,
        List.of(),
        firstOffset,
        lastOffset,
        logAppendTimeMs,
        logStartOffset,
        false);
  }

  static LogAppendResult duplicate(
      long firstOffset, long lastOffset, long logAppendTimeMs, long logStartOffset) {
    return new LogAppendResult(
        ErrorCode.NONE,
        null,
        List.of(),
        firstOffset,
        lastOffset,
        logAppendTimeMs,
        logStartOffset,
        true);
  }

  static LogAppendResult rejected(
      ErrorCode error, String message, List<RecordError> recordErrors, long logStartOffset) {
    return new LogAppendResult(
        error, message, recordErrors, -1, -1, RecordBatch.NO_TIMESTAMP, logStartOffset, false);
  }

  /** Returns a result that rejects the whole append. Nothing was written. */
  public static LogAppendResult rejected(ErrorCode error, String message, long logStartOffset) {
    return rejected(error, message, List.of(), logStartOffset);
  }
}
