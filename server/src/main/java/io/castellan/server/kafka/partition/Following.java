package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.AppendOrigin;
import io.castellan.server.kafka.log.AppendResult;
import io.castellan.server.kafka.log.LeaderEpochs;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.replica.EpochEnd;
import io.castellan.server.kafka.replica.FollowedLog;
import io.castellan.server.kafka.replica.FollowerSync;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Replicates a partition from one leader in one leader epoch: truncates the diverging part of the
 * log and appends the fetched records. Owned by the partition's lane.
 */
final class Following implements FollowedLog {
  private static final Logger logger = LoggerFactory.getLogger(Following.class);
  private static final FollowerTurn REST = new FollowerTurn.Rest();

  private final Partition partition;
  private final StorageLane storage;
  private final int leader;
  private final int leaderEpoch;
  private final FollowerSync sync;
  private final ReplicationCounts counts;
  private final Followers fetchers;

  /** Whether the checkpoints may still cover records that have been truncated. */
  private boolean checkpointsAreOld;

  private volatile long leaderCommitted;
  private volatile boolean ended;

  Following(Partition partition, StorageLane storage, LeaderAndIsr decision, ReplicaTerms terms) {
    this.partition = partition;
    this.storage = storage;
    this.leader = decision.leader();
    this.leaderEpoch = decision.leaderEpoch();
    this.counts = terms.counts();
    this.fetchers = terms.fetchers();
    this.sync = new FollowerSync(fetchers.truncateOnFetch(), this);
  }

  /**
   * Stops following, because the partition became leader, got a new leader epoch or was stopped.
   */
  void end() {
    ended = true;
    fetchers.left(partition.topicPartition(), leader);
  }

  /** Returns true if the partition still follows this leader in this leader epoch. Thread-safe. */
  boolean isCurrent() {
    return !ended;
  }

  int leader() {
    return leader;
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  /** Returns the high watermark from the leader's last Fetch response. Thread-safe. */
  long leaderCommitted() {
    return leaderCommitted;
  }

  /**
   * Passes the next action to the fetcher. After a truncation, the checkpoints are rewritten first,
   * as in Apache Kafka. Otherwise crash recovery would treat the newly fetched records as already
   * flushed, skip them and miss the start of their leader epoch. If the disk is full, the partition
   * backs off instead, because the fetcher's other partitions wait for this callback.
   */
  void answer(FollowerTurn next, Consumer<FollowerTurn> then) {
    if (checkpointsAreOld) {
      storage.renewCheckpoints(
          partition.topicPartition(),
          () -> {
            checkpointsAreOld = false;
            then.accept(next);
          },
          () -> then.accept(REST));
    } else {
      then.accept(next);
    }
  }

  /** Performs any pending truncation and returns the next request to send to the leader. */
  FollowerTurn next() {
    while (true) {
      FollowerSync.Step step = sync.next();
      if (step instanceof FollowerSync.Truncate cut) {
        truncate(cut);
      } else if (step instanceof FollowerSync.RestartAt restart) {
        logger.warn(
            "Follower log ends below the leader's log start offset; deleting it and restarting"
                + " there partition={} logEndOffset={} leaderLogStartOffset={}",
            partition.topicPartition(),
            logEndOffset(),
            restart.offset());
        checkpointsAreOld = true;
        log().truncateFullyAndStartAt(restart.offset(), nowMs());
      } else {
        return new FollowerTurn.Ask(step, logStartOffset());
      }
      sync.onDone();
    }
  }

  private void truncate(FollowerSync.Truncate cut) {
    if (cut.committed() > 0) {
      counts.onCommittedLost(cut.committed());
      logger.error(
          "Truncating committed records that the new leader does not have, probably after an"
              + " unclean leader election partition={} leader={} leaderEpoch={} fromOffset={}"
              + " lostRecords={}",
          partition.topicPartition(),
          leader,
          leaderEpoch,
          cut.offset(),
          cut.committed());
    } else if (cut.offset() < logEndOffset()) {
      logger.info(
          "Truncating the follower log to match the leader partition={} leader={} leaderEpoch={}"
              + " from={} to={}",
          partition.topicPartition(),
          leader,
          leaderEpoch,
          logEndOffset(),
          cut.offset());
    }
    checkpointsAreOld |= cut.offset() < logEndOffset();
    log().truncateTo(cut.offset(), nowMs());
  }

  FollowerTurn onFetched(ByteBuf records, long highWatermark, long leaderStart) {
    if (records.isReadable()) {
      partition.identity().awaitFile();
      AppendResult result = log().append(records, leaderEpoch, nowMs(), AppendOrigin.REPLICATION);
      if (result.error() != ErrorCode.NONE) {
        logger.error(
            "Rejected invalid records fetched from the leader and will retry partition={} leader={}"
                + " reason={}",
            partition.topicPartition(),
            leader,
            result.message());
        return REST;
      }
      partition.onReplicated(records.readableBytes());
      counts.onReplicated(records.readableBytes());
    }
    leaderCommitted = highWatermark;
    if (highWatermark > highWatermark()) {
      // Never lower the high watermark: a new leader may report an older one than readers here have
      // already seen.
      log().updateHighWatermark(highWatermark);
    }
    long start = Math.min(leaderStart, highWatermark());
    if (start > logStartOffset()) {
      partition
          .logger()
          .log(
              logger,
              Level.INFO,
              "Deleting records that the leader has deleted",
              partition.topicPartition(),
              "leader={} fromOffset={} untilOffset={}",
              leader,
              logStartOffset(),
              start);
      log().advanceLogStart(start, nowMs());
    }
    return next();
  }

  FollowerTurn onDiverging(EpochEnd end) {
    if (!sync.onDiverging(end)) {
      logger.error(
          "Leader returned a diverging epoch that requires no truncation; will retry partition={}"
              + " leader={} divergingEpoch={} logEndOffset={}",
          partition.topicPartition(),
          leader,
          end,
          logEndOffset());
      return REST;
    }
    return next();
  }

  FollowerTurn onEpochEnd(EpochEnd end) {
    sync.onEpochEnd(end);
    return next();
  }

  FollowerTurn onOutOfRange(long leaderStart, long leaderEnd) {
    return sync.onOutOfRange(leaderStart, leaderEnd) ? next() : REST;
  }

  private PartitionLog log() {
    return partition.log();
  }

  private long nowMs() {
    return partition.lane().clock().wallClockMs();
  }

  @Override
  public long logStartOffset() {
    return log().logStartOffset();
  }

  @Override
  public long logEndOffset() {
    return log().logEndOffset();
  }

  @Override
  public long highWatermark() {
    return log().highWatermark();
  }

  @Override
  public int latestEpoch() {
    return log().view().latestLeaderEpoch();
  }

  @Override
  public EpochEnd endOf(int epoch) {
    LeaderEpochs.Entry end = log().view().endOffsetForEpoch(epoch);
    return new EpochEnd(end.epoch(), end.startOffset());
  }
}
