package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import org.jspecify.annotations.Nullable;

/**
 * The result of validating the batches that a follower fetched: CRCs must match, and offsets must
 * ascend from the log end offset.
 *
 * <p>There is one exception: the first batch of an empty replica may start below its log end
 * offset. This happens if DeleteRecords moved the leader's log start offset into the middle of that
 * batch. The replica stores the whole batch, and later advances its log start offset to the
 * leader's.
 *
 * @param error the validation error, or null if the batches are valid
 * @param validBytes the number of bytes in complete batches
 * @param firstOffset the base offset of the first batch, or -1 if there is none
 * @param nextOffset the offset after the last batch
 */
record FollowerBatchValidationResult(
    @Nullable String error, int validBytes, long firstOffset, long nextOffset) {

  static FollowerBatchValidationResult validate(
      Records records, long logStartOffset, long logEndOffset) {
    boolean logIsEmpty = logStartOffset == logEndOffset;
    long firstOffset = -1;
    long nextOffset = logEndOffset;
    try {
      while (records.next()) {
        records.ensureValid();
        long base = records.baseOffset();
        long last = records.lastOffset();
        boolean spansStart = logIsEmpty && firstOffset < 0 && last >= nextOffset;
        if ((base < nextOffset && !spansStart) || last < base) {
          return new FollowerBatchValidationResult(
              "batch offsets: "
                  + base
                  + " to "
                  + last
                  + " (expected: >= "
                  + nextOffset
                  + ", ascending)",
              0,
              -1,
              nextOffset);
        }
        firstOffset = firstOffset < 0 ? base : firstOffset;
        nextOffset = last + 1;
      }
    } catch (InvalidRecordException e) {
      return new FollowerBatchValidationResult(String.valueOf(e.getMessage()), 0, -1, nextOffset);
    }
    return new FollowerBatchValidationResult(null, records.position(), firstOffset, nextOffset);
  }
}
