package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogPrefix;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.log.dir.TruncatedRecords;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine;
import io.castellan.server.kafka.replication.core.FollowerLogOffsetsProvider;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Replicates a partition from one leader in one leader epoch: truncates the diverging part of the
 * log and appends the fetched records. During an {@link UncleanRecovery}, a follower stands in for
 * the leader. Owned by the partition's lane.
 */
final class FollowerPartitionReplicator implements FollowerLogOffsetsProvider {
  private static final Logger logger = LoggerFactory.getLogger(FollowerPartitionReplicator.class);
  private static final NextReplicaFetcherStep BACK_OFF = new NextReplicaFetcherStep.BackOff();
  private static final NextReplicaFetcherStep STOP = new NextReplicaFetcherStep.Stop();
  private static final NextReplicaFetcherStep ASK_LOG_START =
      new NextReplicaFetcherStep.SendRequest(new FollowerFetchStateMachine.FetchLogStart(), -1);
  private static final long ASK_INTERVAL_MS = 2_000;

  private final Partition partition;
  private final int leader;
  private final int leaderEpoch;
  private final FollowerFetchStateMachine stateMachine;
  private final PartitionReplicationStats stats;
  private final ReplicaFetcherService fetchers;
  private final boolean hasTieredStorage;
  private final long maxLagMs;
  private final @Nullable UncleanRecovery recovery;
  private final CompactionGuard compaction;

  /**
   * Whether the checkpoint files may still hold offsets from before a truncation, or from before
   * the copy of a compacted log.
   */
  private boolean checkpointsStale;

  /** The download for a restart after a remote segment, while it is running. */
  private @Nullable CompletableFuture<LogPrefix> prefix;

  /** The leader's log start offset when it said that the next records are remote. */
  private long remoteStartOffset;

  /** Whether the log has lost records, and must be truncated there before the first fetch. */
  private boolean damaged;

  private boolean hasRestarted;
  private boolean verificationScheduled;
  private long nextAskMs = Long.MIN_VALUE;

  private volatile long leaderHighWatermark;
  private volatile boolean stopped;
  private volatile boolean failed;

  FollowerPartitionReplicator(
      Partition partition, int leader, int leaderEpoch, ReplicationContext context) {
    this.partition = partition;
    this.leader = leader;
    this.leaderEpoch = leaderEpoch;
    this.recovery = partition.recovery();
    this.compaction = partition.compactionGuard();
    this.stats = context.stats();
    this.maxLagMs = Math.min(context.maxLagMs(), Integer.MAX_VALUE);
    this.fetchers = context.fetchers();
    this.hasTieredStorage = context.remoteLogs() != null;
    this.stateMachine = new FollowerFetchStateMachine(fetchers.truncateOnFetch(), this);
    this.damaged = recovery == null && partition.dataLossHandler().isIncomplete();
    if (damaged) {
      stateMachine.truncateBeforeFetching();
    }
  }

  /**
   * Stops following, because the partition became leader, got a new leader epoch or was stopped.
   */
  void stop() {
    stopped = true;
    fetchers.onPartitionRemoved(partition.topicPartition(), leader);
  }

  /** Returns true if the partition still follows this leader in this leader epoch. Thread-safe. */
  boolean isCurrent() {
    return !stopped;
  }

  /** Records that a replication step failed, and returns the action that retries it later. */
  NextReplicaFetcherStep onFailure() {
    failed = true;
    return BACK_OFF;
  }

  /**
   * Returns true if replication from the leader has failed and no fetch has succeeded since.
   * Thread-safe.
   */
  boolean hasFailed() {
    return failed;
  }

  int leader() {
    return leader;
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  /** Returns the high watermark from the leader's last Fetch response. Thread-safe. */
  long leaderHighWatermark() {
    return leaderHighWatermark;
  }

  /**
   * Passes the partition's next action to the replica fetcher.
   *
   * <p>If the log was truncated, the checkpoint files are rewritten first, as in Apache Kafka.
   * Otherwise the checkpointed recovery point would be too high, and crash recovery would skip the
   * newly fetched records and miss the start of their leader epoch.
   *
   * <p>If the disk is too full to write the checkpoints, the fetcher is told to back off for this
   * partition. Waiting for space would stall its other partitions too.
   */
  void reportNextAction(NextReplicaFetcherStep next, Consumer<NextReplicaFetcherStep> callback) {
    if (checkpointsStale && !next.equals(ASK_LOG_START)) {
      partition
          .storage()
          .refreshCheckpoints(
              partition.topicPartition(),
              () -> {
                checkpointsStale = false;
                callback.accept(next);
              },
              () -> callback.accept(BACK_OFF));
    } else {
      callback.accept(next);
    }
  }

  /** Performs any pending truncation and returns the next request to send to the leader. */
  NextReplicaFetcherStep nextAction() {
    while (true) {
      FollowerFetchStateMachine.Step step = stateMachine.next();
      if (step instanceof FollowerFetchStateMachine.Truncate truncation) {
        if (recovery != null && !recovery.mayTruncateTo(truncation.offset())) {
          recovery.fetchNext();
          return STOP;
        }
        reportTruncation(truncation);
        if (recovery == null && compaction.losesReplacements(truncation.offset())) {
          return refetch();
        }
        checkpointsStale |= truncation.offset() < logEndOffset();
        log().truncateTo(truncation.offset(), nowMs());
      } else if (step instanceof FollowerFetchStateMachine.TruncateFullyAndStartAt restart) {
        logger.warn(
            "Follower log ends below the leader's log start offset; deleting it and restarting"
                + " there partition={} logEndOffset={} leaderLogStartOffset={}",
            partition.topicPartition(),
            logEndOffset(),
            restart.offset());
        checkpointsStale = true;
        log().truncateFullyAndStartAt(restart.offset(), nowMs());
      } else if (step instanceof FollowerFetchStateMachine.RestartAfter after) {
        if (!restartAfter(after)) {
          return prefix == null ? BACK_OFF : new NextReplicaFetcherStep.Await(prefix);
        }
      } else if (damaged && step instanceof FollowerFetchStateMachine.Fetch) {
        // Invariant: the leader serves, and has all that is truncated here.
        checkpointsStale = true;
        partition.dataLossHandler().truncate(leader, leaderEpoch);
        damaged = partition.dataLossHandler().isIncomplete();
        return damaged ? STOP : nextAction();
      } else if (recovery != null && recovery.hasReachedTarget()) {
        checkpointsStale |= compaction.flushReplacements(nowMs());
        log().flush();
        recovery.fetchNext();
        return STOP;
      } else {
        checkpointsStale |= compaction.flushReplacements(nowMs());
        log().flushIfPromised();
        return new NextReplicaFetcherStep.SendRequest(step, logStartOffset());
      }
      stateMachine.onTruncated();
    }
  }

  private void reportTruncation(FollowerFetchStateMachine.Truncate truncation) {
    if (truncation.committedRecords() > 0) {
      stats.onCommittedRecordsLost(truncation.committedRecords());
      logger.error(
          "Truncating committed records that the new leader does not have, probably after an"
              + " unclean leader election partition={} leader={} leaderEpoch={} fromOffset={}"
              + " lostRecords={} copy={}",
          partition.topicPartition(),
          leader,
          leaderEpoch,
          truncation.offset(),
          truncation.committedRecords(),
          keepTail(truncation.offset()));
    } else if (truncation.offset() < logEndOffset()) {
      // A follower learns of a commit late, and a clean shutdown seldom leaves uncommitted records.
      // After a power cut, the high watermark is that of the last checkpoint.
      boolean mayBeCommitted =
          partition.dataLossHandler().isTailInDoubt()
              || (partition.storage().directory().hadCleanShutdown()
                  && partition.appendedBytes() == 0);
      logger.info(
          "Truncating the follower log to match the leader partition={} leader={} leaderEpoch={}"
              + " from={} to={}{}",
          partition.topicPartition(),
          leader,
          leaderEpoch,
          logEndOffset(),
          truncation.offset(),
          mayBeCommitted ? " copy=" + keepTail(truncation.offset()) : "");
    }
  }

  private NextReplicaFetcherStep refetch() {
    partition
        .logger()
        .log(
            logger,
            Level.WARN,
            "This replica has dropped older records for newer ones that the leader lacks; fetching the whole log again",
            partition.topicPartition(),
            "leader={} copy={}",
            leader,
            compaction.keepCopy());
    compaction.refetch();
    return STOP;
  }

  /**
   * That the leader lacks records does not show that anyone has given them up, and this may be
   * their last copy.
   */
  private String keepTail(long offset) {
    try {
      return TruncatedRecords.keep(log(), offset).toString();
    } catch (IOException | StorageException e) {
      return "none (" + e.getMessage() + ")";
    }
  }

  NextReplicaFetcherStep onFetched(ByteBuf records, long highWatermark, long leaderLogStartOffset) {
    if (records.isReadable()) {
      partition.topicIdState().awaitPersisted();
      long fromOffset = logEndOffset();
      LogAppendResult result =
          log().append(records, leaderEpoch, nowMs(), AppendOrigin.REPLICATION);
      if (result.error() != ErrorCode.NONE) {
        logger.error(
            "Rejected invalid records fetched from the leader and will retry. If this repeats, the leader's segment that has this offset is damaged; see SEGMENT_DAMAGED in the manual partition={} leader={} offset={} reason={}",
            partition.topicPartition(),
            leader,
            fromOffset,
            result.message());
        return onFailure();
      }
      partition.onReplicated(records.readableBytes());
      compaction.onAppended(records, fromOffset, highWatermark, leaderEpoch);
    }
    if (recovery == null && compaction.isMissingReplacements(highWatermark)) {
      return refetch();
    }
    // A new leader's high watermark may be old, so passing it does not show that nothing is
    // missing.
    if (recovery == null
        && (logEndOffset() == highWatermark
            || (logEndOffset() > highWatermark && latestEpoch() == leaderEpoch))) {
      onCaughtUp();
    }
    if (failed) {
      failed = false;
    }
    leaderHighWatermark = highWatermark;
    partition.dataLossHandler().onFetched(logEndOffset() >= highWatermark);
    if (highWatermark > highWatermark()) {
      // Never lower the high watermark. A new leader may report a lower one than consumers of this
      // replica have already seen.
      log().updateHighWatermark(highWatermark);
    }
    deleteBelow(leaderLogStartOffset, highWatermark);
    return nextAction();
  }

  /**
   * An ISR member holds the high watermark at its own end, however much more the leader has
   * recovered. It is complete once it has a record of this epoch. On an idle partition it waits
   * until the leader would have removed it for lagging.
   */
  private void onCaughtUp() {
    compaction.onCaughtUp();
    ReplicaDataLossHandler loss = partition.dataLossHandler();
    if (!loss.isTailInDoubt()) {
      return;
    }
    if (latestEpoch() == leaderEpoch || !partition.isInIsr()) {
      loss.onTailVerified();
    } else if (!verificationScheduled) {
      verificationScheduled = true;
      partition
          .executor()
          .schedule(
              2 * maxLagMs,
              () -> {
                if (isCurrent()) {
                  loss.onTailVerified();
                }
              });
    }
  }

  /** A paused replica still deletes what the leader deletes, which may be what frees its disk. */
  NextReplicaFetcherStep whilePaused() {
    failed = true;
    compaction.deleteCopy();
    long nowMs = partition.lane().clock().monotonicMs();
    if (nowMs < nextAskMs) {
      return BACK_OFF;
    }
    nextAskMs = nowMs + ASK_INTERVAL_MS;
    return ASK_LOG_START;
  }

  void onLogStart(long leaderLogStartOffset) {
    deleteBelow(leaderLogStartOffset, CompactionGuard.UNKNOWN);
    if (stateMachine.next() instanceof FollowerFetchStateMachine.Fetch
        && stateMachine.onOutOfRange(leaderLogStartOffset, Long.MAX_VALUE)) {
      nextAction();
    }
  }

  private void deleteBelow(long leaderLogStartOffset, long highWatermark) {
    long newLogStartOffset = Math.min(leaderLogStartOffset, highWatermark());
    if (newLogStartOffset > logStartOffset()
        && compaction.prepareToDelete(newLogStartOffset, highWatermark, leaderEpoch)) {
      partition
          .logger()
          .logDeletion(
              logger,
              "Deleting records that the leader has deleted",
              partition.topicPartition(),
              "leader={} fromOffset={} untilOffset={}",
              leader,
              logStartOffset(),
              newLogStartOffset);
      log().advanceLogStartOffset(newLogStartOffset, nowMs());
    }
  }

  NextReplicaFetcherStep onDiverging(LeaderEpochEndOffset end) {
    if (!stateMachine.onDiverging(end)) {
      logger.error(
          "Leader returned a diverging epoch that requires no truncation; will retry partition={}"
              + " leader={} divergingEpoch={} logEndOffset={}",
          partition.topicPartition(),
          leader,
          end,
          logEndOffset());
      return onFailure();
    }
    return nextAction();
  }

  NextReplicaFetcherStep onEpochEnd(LeaderEpochEndOffset end) {
    stateMachine.onEpochEnd(end);
    return nextAction();
  }

  NextReplicaFetcherStep onOutOfRange(long leaderLogStartOffset, long leaderLogEndOffset) {
    return stateMachine.onOutOfRange(leaderLogStartOffset, leaderLogEndOffset)
        ? nextAction()
        : BACK_OFF;
  }

  NextReplicaFetcherStep onMovedToTieredStorage(long leaderLogStartOffset) {
    RemoteLog remote = log().view().remote();
    if (remote != null) {
      remoteStartOffset = Math.max(0, leaderLogStartOffset);
      // A second restart means that the segment before the leader's local start diverges from its
      // log. The leader's latest upload does not.
      stateMachine.onMovedToTieredStorage(
          hasRestarted || (remote.skipsUploaded() && logEndOffset() == logStartOffset()));
      return nextAction();
    }
    if (hasTieredStorage) {
      return BACK_OFF; // The topic's new config has not arrived yet.
    }
    // To continue, the replica would need the leader epochs and producer state from the store.
    partition.refuse(
        "broker "
            + leader
            + " has moved the next records to tiered storage, which is off on this broker. Turn it on, or keep the topic's replicas on brokers that have it");
    return STOP;
  }

  NextReplicaFetcherStep onLocalStart(long offset, int epoch) {
    return stateMachine.onLocalStart(offset, epoch) ? nextAction() : BACK_OFF;
  }

  /**
   * Restarts the log after a remote segment. The download does not hold up the fetcher's other
   * partitions. If it fails, the follower fetches again, since the leader's offsets may have
   * changed.
   *
   * @return false if the download is still running, or has failed
   */
  private boolean restartAfter(FollowerFetchStateMachine.RestartAfter step) {
    RemoteLog remote = log().view().remote();
    if (remote == null) {
      return true;
    }
    if (prefix == null) {
      prefix = remote.prefixThrough(step.offset(), step.epoch());
    }
    CompletableFuture<LogPrefix> download = prefix;
    if (!download.isDone()) {
      return false;
    }
    prefix = null;
    if (download.isCompletedExceptionally()) {
      failed = true;
      stateMachine.onTruncated();
      return false;
    }
    logger.info(
        "The follower's next records are in tiered storage; restarting its log after them partition={} logEndOffset={} offset={}",
        partition.topicPartition(),
        logEndOffset(),
        download.join().endOffset());
    hasRestarted = true;
    checkpointsStale = true;
    log().restartAfter(download.join(), remoteStartOffset, nowMs());
    return true;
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
  public LeaderEpochEndOffset endOffsetForEpoch(int epoch) {
    LeaderEpochFileCache.Entry end = log().view().endOffsetForEpoch(epoch);
    return new LeaderEpochEndOffset(end.epoch(), end.startOffset());
  }
}
