package io.castellan.server.kafka.partition.move;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogPrefix;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.partition.LogDirMove;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;

/**
 * Copies a log into its future log, one chunk at a time. Runs on the lane that currently owns the
 * future log, and only reads the source.
 */
public final class FutureLogCopier {
  /** The result of a copy step when the future log has caught up with the source log. */
  public static final int CAUGHT_UP = -1;

  private static final int CHUNK_BYTES = 1 << 20;

  /**
   * The maximum number of chunks to copy in the final step of a move, during which appends to the
   * partition are blocked.
   */
  private static final int MAX_FINAL_CHUNKS = 4;

  /**
   * Truncates the future log to where it diverges from the source (KIP-101). They can diverge if
   * the future log is from an earlier process or the source was truncated during the move.
   */
  public void truncateToSource(LogDirMove move) {
    PartitionLog future = future(move);
    LogView source = move.partition().view();
    move.setSourceTruncationCount(source.truncationCount());
    long end = future.logEndOffset();
    long start = future.view().localStartOffset();
    if (end == start) {
      return;
    }
    long commonEndOffset = findCommonEndOffset(source, future.view());
    if (commonEndOffset <= start) {
      future.truncateFullyAndStartAt(source.logStartOffset(), 0);
    } else if (commonEndOffset < end) {
      future.truncateTo(commonEndOffset, 0);
    }
    move.deletions().deleteDue(Long.MAX_VALUE);
  }

  /** Returns the end offset of the last leader epoch that both logs have in common (KIP-279). */
  private static long findCommonEndOffset(LogView source, LogView future) {
    int epoch = Math.min(source.latestLeaderEpoch(), future.latestLeaderEpoch());
    while (true) {
      LeaderEpochFileCache.Entry sourceEnd = source.endOffsetForEpoch(epoch);
      LeaderEpochFileCache.Entry futureEnd = future.endOffsetForEpoch(sourceEnd.epoch());
      if (sourceEnd.epoch() == futureEnd.epoch()) {
        return Math.min(sourceEnd.startOffset(), futureEnd.startOffset());
      }
      epoch = futureEnd.epoch();
    }
  }

  /**
   * Copies the next chunk of records from the source log to the future log.
   *
   * @return the number of bytes copied, or {@link #CAUGHT_UP}
   */
  public int copyChunk(LogDirMove move, long nowMs) {
    PartitionLog future = future(move);
    LogView source = move.partition().view();
    if (source.truncationCount() != move.sourceTruncationCount()) {
      truncateToSource(move);
      // The source log was truncated. Copy nothing now; the next call reads from a fresh snapshot
      // of the source log.
      return 0;
    }
    long offset = future.logEndOffset();
    if (offset < source.localStartOffset()) {
      // The source log no longer has the next records, so the future log restarts where it begins.
      if (!restart(future, move.partition().log(), source, nowMs)) {
        return 0;
      }
      move.deletions().deleteDue(Long.MAX_VALUE);
      offset = future.logEndOffset();
    }
    LogReadResult read = source.read(offset, CHUNK_BYTES, FetchIsolation.LOG_END, true);
    LogSegmentSlice slice = read.slice();
    if (read.error() == ErrorCode.NOT_LEADER_OR_FOLLOWER && !move.partition().log().isClosed()) {
      throw StorageException.invalidState(
          move.partition().log().directory(),
          "a file was deleted during the move; start the move again");
    }
    if (slice == null) {
      // An error means that the records were deleted from the source log during this
      // read, so the caller should try again.
      return read.error() == ErrorCode.OFFSET_OUT_OF_RANGE
              || read.error() == ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE
          ? 0
          : CAUGHT_UP;
    }
    ByteBuf bytes = PooledByteBufAllocator.DEFAULT.directBuffer(slice.sizeInBytes());
    try {
      read(slice, bytes);
      LogAppendResult result = future.append(bytes, -1, nowMs, AppendOrigin.REPLICATION);
      if (result.error() != ErrorCode.NONE) {
        throw StorageException.corrupt(
            slice.path(),
            slice.position(),
            "cannot copy the batch to the future log: " + result.message());
      }
      return slice.sizeInBytes();
    } finally {
      bytes.release();
      slice.release();
    }
  }

  /**
   * Copies the last records of the source log to the future log while appends to the source are
   * blocked.
   *
   * @return false if too much remains, so that the future log must keep catching up
   */
  boolean copyRemainder(LogDirMove move, long nowMs) {
    for (int i = 0; i < MAX_FINAL_CHUNKS; i++) {
      if (copyChunk(move, nowMs) == CAUGHT_UP) {
        future(move).skipTo(move.partition().view().logEndOffset(), nowMs);
        return true;
      }
    }
    return false;
  }

  /** Returns false if the source's first segment has been deleted since the view was taken. */
  private static boolean restart(
      PartitionLog future, PartitionLog log, LogView source, long nowMs) {
    long start = source.localStartOffset();
    if (start == source.logStartOffset()) {
      future.truncateFullyAndStartAt(start, nowMs);
      return true;
    }
    byte[] snapshot = ProducerStateSnapshotFile.content(log.directory(), start);
    if (snapshot == null && log.view().localStartOffset() != start) {
      return false;
    }
    future.restartAfter(
        new LogPrefix(
            start,
            source.leaderEpochs(),
            snapshot == null ? ProducerStateSnapshotFile.empty() : snapshot),
        source.logStartOffset(),
        nowMs);
    return true;
  }

  static PartitionLog future(LogDirMove move) {
    PartitionLog future = move.future();
    if (future == null) {
      throw new IllegalStateException(
          "The future log of " + move.topicPartition() + " is not open");
    }
    return future;
  }

  private static void read(LogSegmentSlice slice, ByteBuf into) {
    try {
      slice.readInto(into, 0, slice.sizeInBytes());
    } catch (IOException e) {
      throw StorageException.failed("read at position " + slice.position(), slice.path(), e);
    }
  }
}
