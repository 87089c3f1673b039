package io.castellan.server.kafka.handler.fetch;

import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Finds the offset for a ListOffsets timestamp in a log, over both tiers. */
final class OffsetLookup {
  static final long LATEST = -1;
  static final long EARLIEST = -2;
  static final long MAX_TIMESTAMP = -3;
  static final long EARLIEST_LOCAL = -4;
  static final long LATEST_TIERED = -5;
  static final long EARLIEST_PENDING_UPLOAD = -6;

  private static final TimestampAndOffset NONE = new TimestampAndOffset(-1, -1, -1);

  private OffsetLookup() {}

  static boolean isSupported(int version, long timestamp) {
    return timestamp >= EARLIEST
        || (timestamp == MAX_TIMESTAMP && version >= 7)
        || (timestamp == EARLIEST_LOCAL && version >= 8)
        || (timestamp == LATEST_TIERED && version >= 9)
        || (timestamp == EARLIEST_PENDING_UPLOAD && version >= 11);
  }

  /** Returns true if the lookup reads files. The ends of the log and of its tiers are in memory. */
  static boolean isSearch(long timestamp) {
    return timestamp >= 0 || timestamp == MAX_TIMESTAMP;
  }

  /**
   * Looks up a timestamp. The future is incomplete only while the remote store is searched.
   *
   * @param timeoutMs the deadline for that search, or 0 for the broker's default
   * @return a result whose offset is -1 if there is none
   */
  static CompletableFuture<TimestampAndOffset> find(
      LogView view, long timestamp, FetchIsolation isolation, int leaderEpoch, int timeoutMs) {
    if (timestamp == LATEST) {
      return CompletableFuture.completedFuture(
          new TimestampAndOffset(-1, view.maxReadOffset(isolation), leaderEpoch));
    }
    if (!isSearch(timestamp)) {
      long offset = boundary(view, timestamp);
      return CompletableFuture.completedFuture(
          offset < 0
              ? NONE
              : new TimestampAndOffset(-1, offset, view.leaderEpochForOffset(offset)));
    }
    TimestampAndOffset local =
        timestamp == MAX_TIMESTAMP
            ? view.offsetOfMaxTimestamp()
            : view.offsetForTimestamp(timestamp);
    RemoteLog remote = view.remote();
    if (remote == null) {
      return CompletableFuture.completedFuture(visible(local, view, isolation));
    }
    // The remote records come first, so a match among them wins. A tiered log does not report a
    // deleted record as the one with the largest timestamp.
    TimestampAndOffset kept =
        local != null && local.offset() >= view.logStartOffset() ? local : null;
    return (timestamp == MAX_TIMESTAMP
            ? remote.offsetOfMaxTimestamp(view, kept == null ? 0 : kept.timestamp(), timeoutMs)
            : remote.offsetForTimestamp(view, timestamp, timeoutMs))
        .thenApply(found -> visible(found != null ? found : kept, view, isolation));
  }

  private static long boundary(LogView view, long timestamp) {
    if (timestamp == EARLIEST) {
      return view.logStartOffset();
    }
    if (timestamp == EARLIEST_LOCAL) {
      return view.localStartOffset();
    }
    RemoteLog remote = view.remote();
    if (remote == null) {
      return -1;
    }
    if (timestamp == LATEST_TIERED) {
      return remote.lastUploadedOffset(view);
    }
    long pending = remote.firstPendingOffset(view);
    return pending < view.logEndOffset() ? pending : -1;
  }

  private static TimestampAndOffset visible(
      @Nullable TimestampAndOffset found, LogView view, FetchIsolation isolation) {
    return found != null && found.offset() < view.maxReadOffset(isolation) ? found : NONE;
  }
}
