package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The result of reading from a log.
 *
 * @param error {@code NONE}, {@code OFFSET_OUT_OF_RANGE}, {@code NOT_LEADER_OR_FOLLOWER} if the log
 *     is closed, {@code OFFSET_MOVED_TO_TIERED_STORAGE} if a replica asks for records that are only
 *     remote, or {@link RemoteLog#errorOf} if the remote store has failed
 * @param slice the batches, which the caller must release, or null if there are no visible records
 *     at the offset
 * @param pending set if the batches are still being downloaded
 */
public record LogReadResult(
    ErrorCode error, @Nullable LogSegmentSlice slice, @Nullable Pending pending) {
  public static final LogReadResult EMPTY = new LogReadResult(ErrorCode.NONE, null);
  static final LogReadResult OUT_OF_RANGE = new LogReadResult(ErrorCode.OFFSET_OUT_OF_RANGE, null);
  static final LogReadResult CLOSED = new LogReadResult(ErrorCode.NOT_LEADER_OR_FOLLOWER, null);
  static final LogReadResult MOVED =
      new LogReadResult(ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE, null);

  /**
   * A download from tiered storage. It continues if the reader gives up.
   *
   * @param retry completes when the read should be repeated, after {@code maxWaitMs} at the latest
   */
  public record Pending(CompletableFuture<?> retry, int maxWaitMs) {}

  public LogReadResult(ErrorCode error, @Nullable LogSegmentSlice slice) {
    this(error, slice, null);
  }

  public int sizeInBytes() {
    return slice == null ? 0 : slice.sizeInBytes();
  }
}
