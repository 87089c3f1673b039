package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.AbortedTxn;
import io.castellan.server.kafka.log.FoundOffset;
import io.castellan.server.kafka.log.Isolation;
import io.castellan.server.kafka.log.LogRead;
import io.castellan.server.kafka.log.LogSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.SlicedBatch;
import io.castellan.server.kafka.share.AcquireWish;
import io.castellan.server.kafka.share.AcquiredRecords;
import io.castellan.server.kafka.share.FetchedBatch;
import io.castellan.server.kafka.share.SharePartition;
import io.castellan.server.kafka.share.ShareSettings;
import java.util.ArrayList;
import java.util.List;

/** Reads a partition's log for share fetches. Stateless. */
final class ShareReader {
  /**
   * Limits the reads per fetch, so that a long run of undeliverable batches does not block the
   * lane.
   */
  private static final int MAX_READS = 20;

  private ShareReader() {}

  static Isolation isolation(ShareSettings settings) {
    return settings.committedOnly() ? Isolation.COMMITTED : Isolation.HIGH_WATERMARK;
  }

  /**
   * Returns the start offset of a new share partition, according to the auto offset reset config.
   */
  static long firstOffset(LogView view, ShareSettings settings, long wallClockMs) {
    ShareSettings.Reset reset = settings.reset();
    if (reset instanceof ShareSettings.Reset.Earliest) {
      return view.logStartOffset();
    }
    if (reset instanceof ShareSettings.Reset.Since since) {
      FoundOffset found = view.offsetForTimestamp(wallClockMs - since.age().toMillis());
      if (found != null) {
        return found.offset();
      }
    }
    return view.limit(isolation(settings));
  }

  /**
   * Returns how many bytes a member could fetch now, up to {@code wantedBytes}, without acquiring
   * them. Returns {@code wantedBytes} if waiting for appends would not help.
   */
  static int readyBytes(
      SharePartition core, LogView view, ShareSettings settings, int wantedBytes) {
    core.onLogStart(view.logStartOffset());
    if (!core.hasRoom()) {
      return wantedBytes;
    }
    LogRead read = view.read(core.fetchOffset(), wantedBytes, isolation(settings), true);
    LogSlice slice = read.slice();
    if (slice == null) {
      return read.error() == ErrorCode.NONE ? 0 : wantedBytes;
    }
    int ready = slice.isBeforeSegmentOf(isolation(settings)) ? wantedBytes : slice.sizeInBytes();
    slice.release();
    return ready;
  }

  /** Acquires records for a member and returns them with the batches that contain them. */
  static ShareReading read(
      SharePartition core,
      LogView view,
      ShareSettings settings,
      AcquireWish wish,
      int maxBytes,
      long nowMs) {
    core.onLogStart(view.logStartOffset());
    for (int reads = 0; reads < MAX_READS && core.hasRoom(); reads++) {
      long offset = core.fetchOffset();
      LogRead read = view.read(offset, maxBytes, isolation(settings), true);
      LogSlice slice = read.slice();
      if (slice == null) {
        // An offset beyond the log end means that the log lost records; wait until it grows back.
        return ShareReading.nothing(
            read.error() == ErrorCode.OFFSET_OUT_OF_RANGE ? ErrorCode.NONE : read.error());
      }
      boolean taken = false;
      try {
        List<SlicedBatch> batches = slice.batches(offset + wish.maxRecords());
        List<AcquiredRecords> acquired =
            core.acquire(wish, offset, judged(batches, view, settings, offset, slice), nowMs);
        if (!acquired.isEmpty()) {
          taken = true;
          return new ShareReading(
              ErrorCode.NONE, part(slice, batches, acquired), acquired, settings.lockMs());
        }
      } finally {
        if (!taken) {
          slice.release();
        }
      }
      if (core.fetchOffset() == offset) {
        break;
      }
    }
    return ShareReading.nothing(ErrorCode.NONE);
  }

  /** Converts the batches, marking control batches and those of aborted transactions as skipped. */
  private static List<FetchedBatch> judged(
      List<SlicedBatch> batches,
      LogView view,
      ShareSettings settings,
      long offset,
      LogSlice slice) {
    List<AbortedTxn> aborted =
        settings.committedOnly() ? view.abortedTxns(offset, slice) : List.of();
    List<FetchedBatch> judged = new ArrayList<>(batches.size());
    for (SlicedBatch batch : batches) {
      boolean skipped =
          batch.isControl()
              || (batch.transactionOf() != RecordBatch.NO_PRODUCER_ID
                  && aborted.stream().anyMatch(txn -> isOf(txn, batch)));
      judged.add(new FetchedBatch(batch.firstOffset(), batch.lastOffset(), skipped));
    }
    return judged;
  }

  private static boolean isOf(AbortedTxn txn, SlicedBatch batch) {
    return txn.producerId() == batch.transactionOf()
        && txn.firstOffset() <= batch.firstOffset()
        && txn.lastOffset() >= batch.lastOffset();
  }

  /** Trims the slice to the batches that span the acquired records. */
  private static LogSlice part(
      LogSlice slice, List<SlicedBatch> batches, List<AcquiredRecords> acquired) {
    long first = acquired.get(0).firstOffset();
    long last = acquired.get(acquired.size() - 1).lastOffset();
    int from = -1;
    int until = 0;
    for (SlicedBatch batch : batches) {
      if (batch.lastOffset() >= first && batch.firstOffset() <= last) {
        from = from < 0 ? batch.position() : from;
        until = batch.position() + batch.sizeInBytes();
      }
    }
    return slice.part(from, until - from);
  }
}
