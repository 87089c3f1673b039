package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * The result of reading from a log.
 *
 * @param error {@code NONE}, {@code OFFSET_OUT_OF_RANGE}, or {@code NOT_LEADER_OR_FOLLOWER} if the
 *     log is closed
 * @param slice the batches, which the caller must release, or null if there are no visible records
 *     at the offset
 */
public record LogReadResult(ErrorCode error, @Nullable LogSegmentSlice slice) {
  static final LogReadResult EMPTY = new LogReadResult(ErrorCode.NONE, null);
  static final LogReadResult OUT_OF_RANGE = new LogReadResult(ErrorCode.OFFSET_OUT_OF_RANGE, null);
  static final LogReadResult CLOSED = new LogReadResult(ErrorCode.NOT_LEADER_OR_FOLLOWER, null);

  public int sizeInBytes() {
    return slice == null ? 0 : slice.sizeInBytes();
  }
}
