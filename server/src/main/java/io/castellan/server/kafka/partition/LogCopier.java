package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.AppendOrigin;
import io.castellan.server.kafka.log.AppendResult;
import io.castellan.server.kafka.log.Isolation;
import io.castellan.server.kafka.log.LeaderEpochs;
import io.castellan.server.kafka.log.LogRead;
import io.castellan.server.kafka.log.LogSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;

/**
 * Brings the copy of a log that is being moved up to what the log has, a piece at a time. Whoever
 * owns the copy calls; the log is only read.
 */
final class LogCopier {
  /** The copy has all that the log has. */
  static final int NOTHING_LEFT = -1;

  private static final int PIECE_BYTES = 1 << 20;

  /** How much is copied at most while the partition's lane holds still. */
  private static final int MOST_PIECES_WHILE_HELD = 4;

  /**
   * Cuts the copy to what the log still has: records of another leader's epoch may stand in their
   * place by now (KIP-101), whether the copy is an earlier process's or the log was cut under it.
   */
  void agree(LogMove move) {
    PartitionLog future = future(move);
    LogView source = move.partition().view();
    move.agreesSince(source.truncations());
    long end = future.logEndOffset();
    if (end == future.logStartOffset()) {
      return;
    }
    long shared = sharedEnd(source, future.view());
    if (shared <= future.logStartOffset()) {
      future.truncateFullyAndStartAt(source.logStartOffset(), 0);
    } else if (shared < end) {
      future.truncateTo(shared, 0);
    }
    move.deletions().run(Long.MAX_VALUE);
  }

  /** Up to where two logs are the same: the end of the last epoch that both know (KIP-279). */
  private static long sharedEnd(LogView one, LogView other) {
    int epoch = Math.min(one.latestLeaderEpoch(), other.latestLeaderEpoch());
    while (true) {
      LeaderEpochs.Entry end = one.endOffsetForEpoch(epoch);
      LeaderEpochs.Entry otherEnd = other.endOffsetForEpoch(end.epoch());
      if (end.epoch() == otherEnd.epoch()) {
        return Math.min(end.startOffset(), otherEnd.startOffset());
      }
      epoch = otherEnd.epoch();
    }
  }

  /**
   * Copies the next piece.
   *
   * @return its bytes, or {@link #NOTHING_LEFT}
   */
  int copySome(LogMove move, long nowMs) {
    PartitionLog future = future(move);
    LogView source = move.partition().view();
    if (source.truncations() != move.truncations()) {
      agree(move);
      return 0; // and a newer view from here on
    }
    long at = future.logEndOffset();
    if (at < source.logStartOffset()) {
      // Deleted faster than it is copied: what the copy has is of no use.
      future.truncateFullyAndStartAt(source.logStartOffset(), nowMs);
      move.deletions().run(Long.MAX_VALUE);
      at = future.logEndOffset();
    }
    LogRead read = source.read(at, PIECE_BYTES, Isolation.LOG_END, true);
    LogSlice slice = read.slice();
    if (read.error() == ErrorCode.NOT_LEADER_OR_FOLLOWER && !move.partition().log().isClosed()) {
      throw StorageException.refused(
          move.partition().log().directory(),
          "a file was deleted during the move; start the move again");
    }
    if (slice == null) { // Deleted since the view was sampled: the next one tells.
      return read.error() == ErrorCode.OFFSET_OUT_OF_RANGE ? 0 : NOTHING_LEFT;
    }
    ByteBuf bytes = PooledByteBufAllocator.DEFAULT.directBuffer(slice.sizeInBytes());
    try {
      read(slice, bytes);
      AppendResult result = future.append(bytes, -1, nowMs, AppendOrigin.REPLICATION);
      if (result.error() != ErrorCode.NONE) {
        throw StorageException.corrupt(
            slice.path(), slice.position(), "cannot be copied: " + result.message());
      }
      return slice.sizeInBytes();
    } finally {
      bytes.release();
      slice.release();
    }
  }

  /**
   * Copies what little there is left while nobody appends to the log.
   *
   * @return false if that was too much: the copy has to follow for longer
   */
  boolean copyRest(LogMove move, long nowMs) {
    for (int i = 0; i < MOST_PIECES_WHILE_HELD; i++) {
      if (copySome(move, nowMs) == NOTHING_LEFT) {
        future(move).skipTo(move.partition().view().logEndOffset(), nowMs);
        return true;
      }
    }
    return false;
  }

  private static PartitionLog future(LogMove move) {
    PartitionLog future = move.future();
    if (future == null) {
      throw new IllegalStateException("copy of " + move.topicPartition() + " is not open");
    }
    return future;
  }

  private static void read(LogSlice slice, ByteBuf into) {
    try {
      slice.readInto(into, 0, slice.sizeInBytes());
    } catch (IOException e) {
      throw StorageException.failed("read at position " + slice.position(), slice.path(), e);
    }
  }
}
