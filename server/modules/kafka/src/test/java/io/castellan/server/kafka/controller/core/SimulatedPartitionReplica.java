package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.replication.core.FollowerFetchStateMachine;
import io.castellan.server.kafka.replication.core.InMemoryReplicaLog;
import io.castellan.server.kafka.replication.core.InitialLeaderPartitionState;
import io.castellan.server.kafka.replication.core.IsrEligibilityChecker;
import io.castellan.server.kafka.replication.core.IsrTracker;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A replica on a simulated broker: the real leader and follower logic over an in-memory log. The
 * log survives a crash, and its flushed part survives a power loss.
 */
final class SimulatedPartitionReplica {
  /** The {@code min.insync.replicas} of all topics. */
  static final int MIN_ISR = 2;

  private static final int LAG_LIMIT_MS = 120;

  final Uuid topicId;
  final InMemoryReplicaLog log = new InMemoryReplicaLog();
  final IsrTracker isrTracker;
  int leader = PartitionImage.NO_LEADER;
  int leaderEpoch = -1;

  /**
   * The follower's fetch and truncation state, or null if this replica is not following a leader.
   */
  @Nullable FollowerFetchStateMachine fetchState;

  /** The time at which an outstanding fetch times out. */
  long fetchDeadlineMs;

  /** The number of ISR change requests sent. */
  int isrChangeAttempts;

  private long flushedOffset;

  /** The log end offset when this replica became leader. */
  private long epochStartOffset;

  SimulatedPartitionReplica(int brokerId, Uuid topicId) {
    this.topicId = topicId;
    this.isrTracker = new IsrTracker(brokerId, LAG_LIMIT_MS, IsrEligibilityChecker.ALLOW_ALL);
  }

  void flush() {
    flushedOffset = log.logEndOffset();
  }

  /**
   * Simulates a process crash. The log survives, but the high watermark falls back to a random
   * earlier value.
   */
  void onCrash(Random random) {
    log.highWatermark(random.nextInt((int) log.highWatermark() + 1));
    stop();
    leaderEpoch = -1;
  }

  /** Simulates a power loss, which also drops a random part of the unflushed records. */
  void onPowerLoss(Random random) {
    onCrash(random);
    flushedOffset = Math.min(flushedOffset, log.logEndOffset());
    log.truncate(flushedOffset + random.nextInt((int) (log.logEndOffset() - flushedOffset) + 1));
  }

  /** Makes this replica stop acting as leader or follower. */
  void stop() {
    leader = PartitionImage.NO_LEADER;
    fetchState = null;
    fetchDeadlineMs = 0;
    isrTracker.resign();
  }

  void applyLeaderAndIsr(LeaderAndIsrUpdate update, int brokerId, boolean truncates, long nowMs) {
    leader = update.state().leader();
    leaderEpoch = update.state().leaderEpoch();
    fetchState = null;
    fetchDeadlineMs = 0;
    if (leader == brokerId) {
      log.assignEpoch(leaderEpoch);
      epochStartOffset = log.logEndOffset();
      isrTracker.becomeLeader(
          new InitialLeaderPartitionState(
              leaderEpoch,
              update.partitionEpoch(),
              update.state().isr(),
              update.replicas(),
              log.logEndOffset()),
          log.logEndOffset(),
          nowMs);
    } else {
      isrTracker.resign();
      fetchState = leader < 0 ? null : new FollowerFetchStateMachine(truncates, log);
    }
  }

  /**
   * Returns the end offset that the leader reports to consumers. Returns null while the high
   * watermark is below the start of the leader epoch, because an earlier leader may have reported a
   * higher end offset (KIP-207).
   */
  @Nullable Long reportedEndOffset(
      SimulatedConsumerIsolationLevel isolation, KafkaSimulationInjectedBug injectedBug) {
    return log.highWatermark() < epochStartOffset
            && injectedBug != KafkaSimulationInjectedBug.REPORTS_END_OFFSET_TOO_EARLY
        ? null
        : isolation.readableEndOffset(log, injectedBug);
  }

  @Override
  public String toString() {
    return String.format(
        "[leader=%d epoch=%d version=%d isr=%s pendingIsr=%s end=%d hw=%d]",
        leader,
        leaderEpoch,
        isrTracker.partitionEpoch(),
        isrTracker.isr(),
        isrTracker.pendingChange(),
        log.logEndOffset(),
        log.highWatermark());
  }
}
