package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.RecordBatchSummary;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.kafka.share.partition.AcquiredRecords;
import io.castellan.server.kafka.share.partition.RecordBatchOffsetRange;
import io.castellan.server.kafka.share.partition.ShareFetchAcquireParams;
import io.castellan.server.kafka.share.partition.SharePartition;
import io.castellan.server.kafka.share.partition.SharePartitionConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads a partition's log for share fetches. Stateless. */
final class ShareFetchReader {
  /**
   * The maximum number of log reads per share fetch, so that a long run of aborted batches does not
   * block the lane.
   */
  private static final int MAX_READS = 20;

  /**
   * The most bytes that one share fetch reads from disk. A request's byte limit is usually far more
   * than its record limit lets it acquire.
   */
  private static final int MAX_DISK_READ_BYTES = 1 << 20;

  private ShareFetchReader() {}

  /**
   * Loads the records from an offset on into the page cache. May block on disk.
   *
   * @return a future that is incomplete while the records are being downloaded
   */
  static CompletableFuture<?> loadIntoPageCache(
      LogView view, SharePartitionConfig config, long offset) {
    LogReadResult read = view.read(offset, MAX_DISK_READ_BYTES, isolation(config), true);
    LogSegmentSlice slice = read.slice();
    if (slice != null) {
      try {
        slice.loadIntoPageCache();
      } finally {
        slice.release();
      }
    }
    return read.pending() == null
        ? CompletableFuture.completedFuture(null)
        : read.pending().retry();
  }

  /**
   * Reads records for a share fetch. Returns null if they may not be in the page cache, unless they
   * were just loaded for this request.
   */
  private static @Nullable LogReadResult readCached(
      LogView view, SharePartitionConfig config, long offset, int maxBytes, boolean justLoaded) {
    LogReadResult read = view.read(offset, maxBytes, isolation(config), true, false);
    if (read != null && read.pending() == null) {
      LogSegmentSlice slice = read.slice();
      if (slice == null || slice.isLikelyCached()) {
        return read;
      }
      slice.release();
    }
    return justLoaded
        ? view.read(offset, Math.min(maxBytes, MAX_DISK_READ_BYTES), isolation(config), true)
        : null;
  }

  static FetchIsolation isolation(SharePartitionConfig config) {
    return config.readCommitted() ? FetchIsolation.TXN_COMMITTED : FetchIsolation.HIGH_WATERMARK;
  }

  /** Searches tiered storage for the start offset of a share partition that starts by duration. */
  static CompletableFuture<@Nullable TimestampAndOffset> remoteStartOffset(
      LogView view, SharePartitionConfig config, long wallClockMs) {
    RemoteLog remote = view.remote();
    return remote != null
            && config.autoOffsetReset()
                instanceof SharePartitionConfig.AutoOffsetReset.ByDuration byDuration
        ? remote.offsetForTimestamp(view, wallClockMs - byDuration.age().toMillis(), 0)
        : CompletableFuture.completedFuture(null);
  }

  /**
   * Returns the start offset of a new share partition, according to the auto offset reset config.
   */
  static long initialStartOffset(LogView view, SharePartitionConfig config, long wallClockMs) {
    SharePartitionConfig.AutoOffsetReset reset = config.autoOffsetReset();
    if (reset instanceof SharePartitionConfig.AutoOffsetReset.Earliest) {
      return view.logStartOffset();
    }
    if (reset instanceof SharePartitionConfig.AutoOffsetReset.ByDuration byDuration) {
      TimestampAndOffset found = view.offsetForTimestamp(wallClockMs - byDuration.age().toMillis());
      if (found != null) {
        return found.offset();
      }
    }
    return view.maxReadOffset(isolation(config));
  }

  /**
   * Returns how many bytes a member could fetch now, capped at {@code wantedBytes}. No records are
   * acquired. If waiting for new records could not increase that number, returns {@code
   * wantedBytes} so that the share fetch completes at once.
   *
   * @param justLoaded whether {@link #loadIntoPageCache} was called for this request
   * @return empty if the records must be loaded first
   */
  static OptionalInt readyBytes(
      SharePartition sharePartition,
      LogView view,
      SharePartitionConfig config,
      int wantedBytes,
      boolean justLoaded) {
    sharePartition.onLogStartOffset(view.logStartOffset());
    if (!sharePartition.canAcquire()) {
      return OptionalInt.of(wantedBytes);
    }
    LogReadResult read =
        view.read(sharePartition.fetchOffset(), wantedBytes, isolation(config), true, justLoaded);
    if (read == null || (read.pending() != null && !justLoaded)) {
      return OptionalInt.empty();
    }
    LogSegmentSlice slice = read.slice();
    if (slice == null) {
      return OptionalInt.of(
          read.error() == ErrorCode.NONE && read.pending() == null ? 0 : wantedBytes);
    }
    int ready = slice.hasLaterSegment(isolation(config)) ? wantedBytes : slice.sizeInBytes();
    slice.release();
    return OptionalInt.of(ready);
  }

  /**
   * Acquires records for a member and returns them with the batches that contain them.
   *
   * @param justLoaded whether {@link #loadIntoPageCache} was called for this request
   * @return {@link SharePartitionFetchResult#RETRY} if the records must be loaded first
   */
  static SharePartitionFetchResult read(
      SharePartition sharePartition,
      LogView view,
      SharePartitionConfig config,
      ShareFetchAcquireParams request,
      int maxBytes,
      boolean justLoaded,
      long nowMs) {
    sharePartition.onLogStartOffset(view.logStartOffset());
    for (int reads = 0; reads < MAX_READS && sharePartition.canAcquire(); reads++) {
      long offset = sharePartition.fetchOffset();
      LogReadResult read = readCached(view, config, offset, maxBytes, justLoaded);
      if (read == null) {
        return SharePartitionFetchResult.RETRY;
      }
      LogSegmentSlice slice = read.slice();
      if (slice == null) {
        // If the fetch offset is beyond the log end, the log has lost records. Return an empty
        // result until the log grows back to that offset.
        return SharePartitionFetchResult.empty(
            read.error() == ErrorCode.OFFSET_OUT_OF_RANGE ? ErrorCode.NONE : read.error());
      }
      boolean sliceHandedOff = false;
      try {
        List<RecordBatchSummary> batches =
            slice.batches(sharePartition.fetchEndOffset(request.maxRecords()));
        List<AbortedTxn> aborted = config.readCommitted() ? slice.abortedTxns(offset) : List.of();
        List<AcquiredRecords> acquired =
            sharePartition.acquire(
                request,
                offset,
                offsetRanges(batches, aborted, offset, view.logEndOffset()),
                nowMs);
        if (!acquired.isEmpty()) {
          sliceHandedOff = true;
          return new SharePartitionFetchResult(
              ErrorCode.NONE,
              trimToAcquired(slice, batches, acquired),
              acquired,
              config.lockDurationMs());
        }
      } finally {
        if (!sliceHandedOff) {
          slice.release();
        }
      }
      if (sharePartition.fetchOffset() == offset) {
        break;
      }
    }
    return SharePartitionFetchResult.empty(ErrorCode.NONE);
  }

  /**
   * Returns the offset range of each batch. The records of aborted transactions are marked as not
   * to be delivered. Transaction markers are acquired, and the client acknowledges them as gaps.
   * That persists the progress past them, without which the lag would never reach 0.
   */
  static List<RecordBatchOffsetRange> offsetRanges(
      List<RecordBatchSummary> batches,
      List<AbortedTxn> aborted,
      long fetchOffset,
      long logEndOffset) {
    long next = fetchOffset;
    List<RecordBatchOffsetRange> fetched = new ArrayList<>(batches.size());
    for (RecordBatchSummary batch : batches) {
      if (batch.lastOffset() < next || batch.lastOffset() >= logEndOffset) {
        // The header is damaged, which the next read reports. Its records must not count as a gap.
        break;
      }
      boolean skipped =
          !batch.isControl() && aborted.stream().anyMatch(txn -> belongsTo(txn, batch));
      // A compressed message set may hold any offsets before the one in its header.
      long first = batch.isLegacy() ? next : batch.firstOffset();
      fetched.add(new RecordBatchOffsetRange(first, batch.lastOffset(), skipped));
      next = batch.lastOffset() + 1;
    }
    return fetched;
  }

  private static boolean belongsTo(AbortedTxn txn, RecordBatchSummary batch) {
    return txn.producerId() == batch.txnProducerId()
        && txn.firstOffset() <= batch.firstOffset()
        && txn.lastOffset() >= batch.lastOffset();
  }

  /**
   * Trims the data read from the log so that it starts and ends with a batch that contains acquired
   * records.
   */
  private static LogSegmentSlice trimToAcquired(
      LogSegmentSlice slice, List<RecordBatchSummary> batches, List<AcquiredRecords> acquired) {
    long first = acquired.get(0).firstOffset();
    long last = acquired.get(acquired.size() - 1).lastOffset();
    int from = -1;
    int until = 0;
    for (RecordBatchSummary batch : batches) {
      if (from < 0 && batch.lastOffset() >= first) {
        from = batch.position();
      }
      until = batch.position() + batch.sizeInBytes();
      if (batch.lastOffset() >= last) {
        break;
      }
    }
    return slice.subSlice(from, until - from);
  }
}
