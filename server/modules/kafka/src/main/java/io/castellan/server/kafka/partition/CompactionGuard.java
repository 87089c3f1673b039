package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.dir.TruncatedRecords;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Protects a follower's log from which records are removed because later ones replace them: by
 * compaction, or by copying them forward and deleting the start of the log, as the AMQP server and
 * the share coordinator do. A prefix of such a log may have neither a record nor its replacement.
 *
 * <p>Invariant: an in-sync replica lacks a record only if it has fsynced the replacement. The
 * cleaner fsyncs what it compacts against. This class covers the other ways: the follower copies a
 * log that lacks the record already, deletes the start of its log, or truncates the replacement.
 *
 * <p>Owned by the partition's lane.
 */
final class CompactionGuard {
  /** The leader's high watermark for a follower that is paused, and so does not fetch. */
  static final long UNKNOWN = -1;

  private static final long NONE = -1;

  private final Partition partition;

  /** The offset below which the replacements are that have yet to be fetched and fsynced. */
  private long neededOffset = NONE;

  /** The leader epoch in which the leader had the records below {@link #neededOffset}. */
  private int neededEpoch;

  private boolean deletedWhilePaused;
  private boolean refetchDue;

  /** The glob of the files that hold the old log while it is fetched again. */
  private @Nullable Path copy;

  CompactionGuard(Partition partition) {
    this.partition = partition;
  }

  /** Returns whether a Fetch response with this high watermark may cause an fsync. */
  boolean mayFlush(long highWatermark) {
    return neededOffset != NONE
        || copy != null
        || (highWatermark > log().logEndOffset() && replacesRecords());
  }

  /**
   * Notes whether appended batches lack records. No leader removes one for a replacement above its
   * high watermark, so a follower that is in sync never sees that.
   */
  void onAppended(ByteBuf batches, long fromOffset, long highWatermark, int leaderEpoch) {
    if (fromOffset >= highWatermark || !replacesRecords()) {
      return;
    }
    boolean lacksRecords =
        (copiesForward() && fromOffset > 0 && fromOffset == log().logStartOffset())
            || (log().config().compact()
                && countRecords(batches) < log().logEndOffset() - fromOffset);
    // A crash may have interrupted an earlier copy.
    if (lacksRecords || deletedWhilePaused || partition.dataLossHandler().isTailInDoubt()) {
      deletedWhilePaused = false;
      need(highWatermark, leaderEpoch);
    }
  }

  /** Returns whether the log may start at an offset, as the leader's does. */
  boolean prepareToDelete(long offset, long highWatermark, int leaderEpoch) {
    if (!copiesForward()) {
      return true;
    }
    if (log().config().compact()
        && highWatermark != UNKNOWN
        && log().view().latestLeaderEpoch() < leaderEpoch) {
      // The leader may have lost its first segment. The writer of the AMQP definitions checks that
      // before it appends.
      return false;
    }
    if (log().recoveryPoint() < log().logEndOffset()) {
      if (LogCluster.isDense(partition.topicPartition().topic())
          && log().view().floorIndex(offset) == 0) {
        return false; // Waiting for a whole segment keeps the fsyncs rare.
      }
      try {
        log().flush();
      } catch (StorageException e) {
        // On a full disk, the deletion is the only way out.
        if (!e.isFull()) {
          throw e;
        }
      }
    }
    deletedWhilePaused |= highWatermark == UNKNOWN;
    if (log().logEndOffset() < highWatermark) {
      need(highWatermark, leaderEpoch);
    }
    return true;
  }

  /** Returns whether replacements that this log needs were lost in an unclean election. */
  boolean isMissingReplacements(long highWatermark) {
    return neededOffset != NONE
        && (log().view().leaderEpochForOffset(neededOffset - 1) > neededEpoch
            || (log().logEndOffset() >= highWatermark && log().logEndOffset() < neededOffset));
  }

  /** Fsyncs the replacements once they are all here, and returns whether it did. */
  boolean flushReplacements(long nowMs) {
    if (neededOffset == NONE || log().logEndOffset() < neededOffset) {
      return false;
    }
    if (log().config().compact()) {
      log().roll(nowMs);
    }
    log().flush();
    partition.dataLossHandler().endRepair();
    neededOffset = NONE;
    return true;
  }

  /** Returns whether a truncation may remove the replacement of a record before the offset. */
  boolean losesReplacements(long offset) {
    if (offset == 0 || offset >= log().logEndOffset()) {
      return false;
    }
    boolean committed = offset < log().highWatermark();
    boolean crashed = partition.dataLossHandler().isTailInDoubt();
    // The high watermark is checkpointed before a compaction, but not before a deletion.
    if (copiesForward()
        && log().logStartOffset() > 0
        && (committed || (crashed && log().config().flushMessages() > 1))) {
      return true;
    } else if (copiesForward() && !log().config().compact()) {
      return false;
    }
    // Replacements are in closed segments, unless a copy has been interrupted.
    LogView view = log().view();
    boolean closed = view.floorIndex(offset) < view.segments().length - 1;
    return offset < Math.max(view.cleanerOffset(), neededOffset)
        || (log().config().compact() && committed && (closed || crashed));
  }

  /**
   * Keeps the log's records for the time of a {@link #refetch}, because all followers may start one
   * at once. Returns where they are.
   */
  String keepCopy() {
    try {
      if (copy == null) {
        copy = TruncatedRecords.keep(log(), log().view().segments()[0].baseOffset());
      }
      return copy.toString();
    } catch (IOException | StorageException e) {
      return "none (" + e.getMessage() + ")";
    }
  }

  void onCaughtUp() {
    if (copy != null) {
      log().flush();
      deleteCopy();
    }
  }

  void deleteCopy() {
    if (copy != null) {
      TruncatedRecords.delete(copy);
      copy = null;
    }
  }

  /** Takes the replica out of the ISR, after which it fetches the whole log again. */
  void refetch() {
    neededOffset = NONE;
    refetchDue = true;
    partition.dataLossHandler().onRecordsLost(0);
  }

  /** Ends a repair, because a leader has no replica to fetch from. */
  void onLeading() {
    refetchDue = false;
    partition.dataLossHandler().endRepair();
  }

  /** Returns whether the log has yet to be truncated for a {@link #refetch}. */
  boolean isRefetchDue() {
    return refetchDue;
  }

  /**
   * Notes that a damaged log is about to be truncated, and returns whether what stays then lacks
   * replacements. The leader has them, but may not have fsynced them.
   */
  boolean prepareToRepair(long offset, int leaderEpoch) {
    refetchDue = false;
    if (offset == 0) {
      neededOffset = NONE;
    } else if (losesReplacements(offset) && neededOffset < log().logEndOffset()) {
      neededOffset = log().logEndOffset();
      neededEpoch = leaderEpoch;
    }
    return neededOffset != NONE;
  }

  private void need(long highWatermark, int leaderEpoch) {
    if (highWatermark > neededOffset && !isMissingReplacements(highWatermark)) {
      neededOffset = highWatermark;
      neededEpoch = leaderEpoch;
    }
  }

  private boolean replacesRecords() {
    return log().config().compact() || copiesForward();
  }

  private boolean copiesForward() {
    String topic = partition.topicPartition().topic();
    return LogCluster.isPrivate(topic) || topic.equals("__share_group_state");
  }

  private static long countRecords(ByteBuf batches) {
    long count = 0;
    try {
      for (Records records = new Records().wrap(batches); records.next(); ) {
        count += records.magic() < RecordBatch.MAGIC ? 1 : records.batch().recordsCount();
      }
    } catch (InvalidRecordException e) {
      throw new IllegalStateException("An appended batch is invalid", e);
    }
    return count;
  }

  private PartitionLog log() {
    return partition.log();
  }
}
