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
 * A partition's way along its leader's log under one epoch: cuts what the leader does not have,
 * appends what it sends. Owned by the partition's lane.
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

  /** Whether the checkpoints may still speak of records that have been cut off. */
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

  /** The partition leads now, follows under another epoch, or has stopped. */
  void end() {
    ended = true;
    fetchers.left(partition.topicPartition(), leader);
  }

  /** Whether the partition still follows like this. Any thread. */
  boolean isCurrent() {
    return !ended;
  }

  int leader() {
    return leader;
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  /** The leader's high watermark as it was last told. Any thread. */
  long leaderCommitted() {
    return leaderCommitted;
  }

  /**
   * Hands on what is needed next. Where records have been cut off, the checkpoints say so first, as
   * in stock: after a crash, those that come in their place would count as read and forced long
   * ago, and so their leader's epoch would seem to begin later than it did. On a full disk that is
   * put off, and with it what comes next: the other partitions wait for this one's answer.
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

  /** Does what concerns this log alone, and says what the leader is to be asked then. */
  FollowerTurn next() {
    while (true) {
      FollowerSync.Step step = sync.next();
      if (step instanceof FollowerSync.Truncate cut) {
        truncate(cut);
      } else if (step instanceof FollowerSync.RestartAt restart) {
        logger.warn(
            "log begun anew, the leader has deleted all that it had partition={} end={} start={}",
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
          "records lost that were committed: the leader was elected out of sync partition={}"
              + " leader={} leaderEpoch={} from={} count={}",
          partition.topicPartition(),
          leader,
          leaderEpoch,
          cut.offset(),
          cut.committed());
    } else if (cut.offset() < logEndOffset()) {
      logger.info(
          "log cut to its leader's partition={} leader={} leaderEpoch={} from={} to={}",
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
            "records of the leader refused partition={} leader={} reason={}",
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
      // A new leader begins with what it has heard itself; what readers here have seen still holds.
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
          "leader contradicts itself partition={} leader={} answer={} end={}",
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
