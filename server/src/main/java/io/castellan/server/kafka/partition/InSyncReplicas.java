package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.replica.IsrChange;
import io.castellan.server.kafka.replica.Leadership;
import io.castellan.server.kafka.replica.Replicas;
import io.castellan.server.lane.Lane;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the ISR of a replicated partition on its leader. {@link Replicas} decides which changes
 * to propose; this class submits them and retries until they are committed or the controller sends
 * new state. Owned by the partition's lane.
 */
final class InSyncReplicas {
  private static final Logger log = LoggerFactory.getLogger(InSyncReplicas.class);

  /** The backoff before retrying an ISR change that failed or was rejected. */
  private static final long RETRY_MS = 500;

  private final TopicPartition topicPartition;
  private final int brokerId;
  private final Lane lane;
  private final ReplicaTerms terms;
  private final Replicas replicas;
  private final Runnable onChange;
  private Uuid topicId = Uuid.ZERO;
  private long restsUntilMs = Long.MIN_VALUE;

  /**
   * Creates a manager.
   *
   * @param onIsrUpdate called on the lane when an ISR change is committed or rejected
   */
  InSyncReplicas(
      TopicPartition topicPartition,
      int brokerId,
      Lane lane,
      ReplicaTerms terms,
      Runnable onChange) {
    this.topicPartition = topicPartition;
    this.brokerId = brokerId;
    this.lane = lane;
    this.terms = terms;
    this.replicas = new Replicas(brokerId, terms.lagLimitMs(), terms.members());
    this.onChange = onChange;
  }

  void onLeadership(LeaderAndIsr decision, long epochStart, long logEnd) {
    topicId = decision.topicId();
    restsUntilMs = Long.MIN_VALUE;
    replicas.onLeadership(
        new Leadership(
            decision.leaderEpoch(),
            decision.partitionEpoch(),
            decision.isr(),
            decision.replicas(),
            epochStart),
        logEnd,
        nowMs());
  }

  /** Gives up leadership. An in-flight ISR change is not retried. */
  void end() {
    replicas.onFollow();
  }

  List<Integer> isr() {
    return replicas.isr();
  }

  int partitionEpoch() {
    return replicas.partitionEpoch();
  }

  /** Returns the new high watermark; see {@link Replicas#highWatermark}. */
  long highWatermark(long current, long logEnd, int minInsyncReplicas) {
    return replicas.highWatermark(current, logEnd, minInsyncReplicas, nowMs());
  }

  /** Returns the low watermark; see {@link Replicas#lowWatermark}. */
  long lowWatermark(long logStart) {
    return replicas.lowWatermark(logStart);
  }

  /** Returns the highest log start offset in the ISR; see {@link Replicas#commonStart}. */
  long commonStart(long logStart) {
    return replicas.commonStart(logStart);
  }

  /** Records a follower's fetch offset and expands the ISR if it has caught up. */
  void onFetch(FollowerFetch fetch, long logEnd, long highWatermark) {
    long nowMs = nowMs();
    if (replicas.onFetch(
            fetch.brokerId(),
            fetch.fetchOffset(),
            fetch.logStartOffset(),
            fetch.brokerEpoch(),
            logEnd,
            nowMs)
        && nowMs >= restsUntilMs) {
      ask(replicas.expansion(fetch.brokerId(), highWatermark));
    }
  }

  /** Records that a parked follower was caught up as of its last fetch. */
  void onRested(int follower, long fetchedMs) {
    replicas.onRested(follower, fetchedMs);
  }

  /**
   * Removes followers from the ISR that have not caught up within {@code replica.lag.time.max.ms}.
   */
  void expire(long logEnd) {
    ask(replicas.shrinkage(logEnd, nowMs()));
  }

  private void ask(@Nullable IsrChange change) {
    if (change != null) {
      terms
          .requests()
          .ask(
              topicPartition,
              topicId,
              change,
              answer -> lane.execute(() -> onAnswer(change, answer)));
    }
  }

  private void onAnswer(IsrChange change, IsrAnswer answer) {
    if (answer instanceof IsrAnswer.Written written) {
      List<Integer> before = replicas.isr();
      if (written.leader() == brokerId
          && replicas.onWritten(written.leaderEpoch(), written.isr(), written.partitionEpoch())) {
        log.info(
            "ISR updated partition={} from={} to={} leaderEpoch={} partitionEpoch={}",
            topicPartition,
            before,
            written.isr(),
            written.leaderEpoch(),
            written.partitionEpoch());
        terms.counts().onIsr(before.size(), written.isr().size());
        onChange.run();
      }
      return;
    }
    terms.counts().onIsrFailure();
    if (answer instanceof IsrAnswer.Refused refused
        && speaksOfMembers(refused.error())
        && replicas.onRefused(change, nowMs())) {
      log.info(
          "ISR change was rejected partition={} proposedIsr={} error={}",
          topicPartition,
          change.isr(),
          refused.error());
      restsUntilMs = nowMs() + RETRY_MS;
      onChange.run();
      return;
    }
    if (answer instanceof IsrAnswer.Lost && replicas.isUnderWay(change)) {
      replicas.onLost(nowMs());
    }
    log.debug(
        "ISR change was not confirmed and will be retried partition={} result={}",
        topicPartition,
        answer);
    lane.schedule(RETRY_MS, () -> askAgain(change));
  }

  /**
   * Returns true if the error means that the proposed ISR was definitely not committed. An epoch
   * error means that the partition state changed unnoticed, so the proposed members may be in the
   * ISR until the controller says otherwise.
   */
  private static boolean speaksOfMembers(ErrorCode error) {
    return error == ErrorCode.INELIGIBLE_REPLICA
        || error == ErrorCode.OPERATION_NOT_ATTEMPTED
        || error == ErrorCode.INVALID_REQUEST;
  }

  private void askAgain(IsrChange change) {
    if (replicas.isUnderWay(change)) {
      ask(replicas.again());
    }
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(lane.clock().nanoTime());
  }
}
