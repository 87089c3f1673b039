package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.share.partition.AcquiredRecords;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a share fetch for one partition.
 *
 * @param slice the batches that contain the records, owned by the holder of this result; null if
 *     there are none
 * @param acquired the acquired ranges; the member must ignore other records in the batches
 * @param lockDurationMs the acquisition lock duration
 */
public record SharePartitionFetchResult(
    ErrorCode error,
    @Nullable LogSegmentSlice slice,
    List<AcquiredRecords> acquired,
    int lockDurationMs) {

  /**
   * The result of a share fetch that must be repeated because its records were not in the page
   * cache.
   */
  static final SharePartitionFetchResult RETRY = empty(ErrorCode.REQUEST_TIMED_OUT);

  /** Returns whether the caller must repeat the fetch; see {@link SharePartitionManager#fetch}. */
  public boolean needsRetry() {
    return equals(RETRY);
  }

  /** Returns a share fetch result with the given error code and no records. */
  public static SharePartitionFetchResult empty(ErrorCode error) {
    return new SharePartitionFetchResult(error, null, List.of(), 0);
  }

  /** Returns the number of acquired records. */
  public long count() {
    return acquired.stream().mapToLong(AcquiredRecords::count).sum();
  }
}
