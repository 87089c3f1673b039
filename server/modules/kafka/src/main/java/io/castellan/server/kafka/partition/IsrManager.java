package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.replication.core.InitialLeaderPartitionState;
import io.castellan.server.kafka.replication.core.IsrChange;
import io.castellan.server.kafka.replication.core.IsrTracker;
import io.castellan.server.lane.MovableExecutor;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the ISR of a replicated partition on its leader. {@link IsrTracker} decides which changes
 * to propose; this class submits them and retries until they are committed or the controller sends
 * new state. Owned by the partition's lane.
 */
final class IsrManager {
  private static final Logger log = LoggerFactory.getLogger(IsrManager.class);

  /** The backoff before retrying an ISR change that failed or was rejected. */
  private static final long RETRY_MS = 500;

  private final TopicPartition topicPartition;
  private final int brokerId;
  private final MovableExecutor executor;
  private final ReplicationContext context;
  private final IsrTracker tracker;
  private final Runnable onIsrUpdate;
  private Uuid topicId = Uuid.ZERO;
  private long expandBackoffUntilMs = Long.MIN_VALUE;

  /**
   * Creates the ISR manager of one partition.
   *
   * @param onIsrUpdate called on the lane when an ISR change is committed or rejected
   */
  IsrManager(
      TopicPartition topicPartition,
      int brokerId,
      MovableExecutor executor,
      ReplicationContext context,
      Runnable onIsrUpdate) {
    this.topicPartition = topicPartition;
    this.brokerId = brokerId;
    this.executor = executor;
    this.context = context;
    this.tracker = new IsrTracker(brokerId, context.maxLagMs(), context.isrEligibility());
    this.onIsrUpdate = onIsrUpdate;
  }

  void becomeLeader(
      LeaderAndIsrPartitionState partitionState, long epochStartOffset, long logEndOffset) {
    topicId = partitionState.topicId();
    expandBackoffUntilMs = Long.MIN_VALUE;
    tracker.becomeLeader(
        new InitialLeaderPartitionState(
            partitionState.leaderEpoch(),
            partitionState.partitionEpoch(),
            partitionState.isr(),
            partitionState.replicas(),
            epochStartOffset),
        logEndOffset,
        nowMs());
  }

  /** Takes an ISR or replicas that the controller has changed within the leader epoch. */
  void amend(PartitionRole role, long logEndOffset) {
    List<Integer> before = tracker.isr();
    tracker.amend(role.replicas(), role.isr(), role.partitionEpoch(), logEndOffset, nowMs());
    if (!before.equals(tracker.isr())) {
      onCommitted(before, role.leaderEpoch());
    }
  }

  private void onCommitted(List<Integer> before, int leaderEpoch) {
    log.info(
        "ISR updated partition={} from={} to={} leaderEpoch={} partitionEpoch={}",
        topicPartition,
        before,
        tracker.isr(),
        leaderEpoch,
        tracker.partitionEpoch());
    context.stats().onIsrChange(before.size(), tracker.isr().size());
  }

  /** Gives up leadership. An in-flight ISR change is not retried. */
  void resign() {
    tracker.resign();
  }

  List<Integer> isr() {
    return tracker.isr();
  }

  int partitionEpoch() {
    return tracker.partitionEpoch();
  }

  /** Returns the new high watermark; see {@link IsrTracker#highWatermark}. */
  long highWatermark(long current, long logEndOffset, int minInsyncReplicas) {
    return tracker.highWatermark(current, logEndOffset, minInsyncReplicas, nowMs());
  }

  /** Returns the low watermark; see {@link IsrTracker#lowWatermark}. */
  long lowWatermark(long logStartOffset) {
    return tracker.lowWatermark(logStartOffset, nowMs());
  }

  /**
   * Returns the highest log start offset in the ISR; see {@link IsrTracker#maxIsrLogStartOffset}.
   */
  long maxIsrLogStartOffset(long logStartOffset) {
    return tracker.maxIsrLogStartOffset(logStartOffset);
  }

  /** Records a follower's fetch offset and expands the ISR if it has caught up. */
  void onFetch(FollowerFetchProgress fetch, long logEndOffset, long highWatermark) {
    long nowMs = nowMs();
    if (tracker.onFetch(
            fetch.brokerId(),
            fetch.fetchOffset(),
            fetch.logStartOffset(),
            fetch.brokerEpoch(),
            logEndOffset,
            nowMs)
        && nowMs >= expandBackoffUntilMs) {
      submit(tracker.maybeExpandIsr(fetch.brokerId(), highWatermark));
    }
  }

  /**
   * Records that a follower was caught up at the time of its last Fetch request. The leader skipped
   * this partition in that request, because the partition had not changed.
   */
  void onParkedFollowerCaughtUp(int follower, long lastFetchMs) {
    tracker.onCaughtUpWhileParked(follower, lastFetchMs);
  }

  /**
   * Removes followers from the ISR that have not caught up within {@code replica.lag.time.max.ms}.
   */
  void maybeShrinkIsr(long logEndOffset) {
    submit(tracker.maybeShrinkIsr(logEndOffset, nowMs()));
  }

  private void submit(@Nullable IsrChange change) {
    if (change != null) {
      context
          .isrChangeSubmitter()
          .submit(
              topicPartition,
              topicId,
              change,
              result -> executor.execute(() -> onResult(change, result)));
    }
  }

  private void onResult(IsrChange change, AlterPartitionResult result) {
    if (result instanceof AlterPartitionResult.Committed committed) {
      List<Integer> before = tracker.isr();
      if (committed.leader() == brokerId
          && tracker.onCommitted(
              committed.leaderEpoch(), committed.isr(), committed.partitionEpoch())) {
        onCommitted(before, committed.leaderEpoch());
        onIsrUpdate.run();
      }
      return;
    }
    context.stats().onIsrFailure();
    if (result instanceof AlterPartitionResult.Rejected rejected
        && isDefiniteRejection(rejected.error())
        && tracker.onRejected(change, nowMs())) {
      log.info(
          "The controller or ZooKeeper rejected this leader's ISR change partition={}"
              + " proposedIsr={} error={}",
          topicPartition,
          change.isr(),
          rejected.error());
      expandBackoffUntilMs = nowMs() + RETRY_MS;
      onIsrUpdate.run();
      return;
    }
    if (result instanceof AlterPartitionResult.Unknown && tracker.isPending(change)) {
      tracker.onOutcomeUnknown(nowMs());
    }
    log.debug(
        "ISR change was not confirmed and will be retried partition={} result={}",
        topicPartition,
        result);
    executor.schedule(RETRY_MS, () -> retry(change));
  }

  /**
   * Returns true if the AlterPartition error proves that the proposed ISR was not committed. A
   * stale epoch error does not prove that: the partition state has changed in some way, and may now
   * contain the proposed ISR.
   */
  private static boolean isDefiniteRejection(ErrorCode error) {
    return error == ErrorCode.INELIGIBLE_REPLICA
        || error == ErrorCode.OPERATION_NOT_ATTEMPTED
        || error == ErrorCode.INVALID_REQUEST;
  }

  private void retry(IsrChange change) {
    if (tracker.isPending(change)) {
      submit(tracker.pendingChange());
    }
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(executor.lane().clock().nanoTime());
  }
}
