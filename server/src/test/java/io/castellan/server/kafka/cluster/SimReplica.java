package io.castellan.server.kafka.cluster;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.replica.FollowerSync;
import io.castellan.server.kafka.replica.Leadership;
import io.castellan.server.kafka.replica.Membership;
import io.castellan.server.kafka.replica.ModelLog;
import io.castellan.server.kafka.replica.Replicas;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A replica on a simulated broker: the real leader and follower logic over an in-memory log. The
 * log survives a crash, and its flushed part survives a power loss.
 */
final class SimReplica {
  /** The {@code min.insync.replicas} of all topics. */
  static final int LEAST_IN_SYNC = 2;

  private static final int LAG_LIMIT_MS = 120;

  final Uuid topicId;
  final ModelLog log = new ModelLog();
  final Replicas replicas;
  int leader = PartitionImage.NO_LEADER;
  int leaderEpoch = -1;

  /**
   * The follower's fetch and truncation state, or null if this replica is not following a leader.
   */
  @Nullable FollowerSync sync;

  /** The time at which an outstanding fetch times out. */
  long fetchingUntilMs;

  /** The number of ISR change requests sent. */
  int attempts;

  private long flushed;

  /** The log end offset when this replica became leader. */
  private long startOffset;

  SimReplica(int self, Uuid topicId) {
    this.topicId = topicId;
    this.replicas = new Replicas(self, LAG_LIMIT_MS, Membership.ALL);
  }

  void flush() {
    flushed = log.logEndOffset();
  }

  /** Simulates a process crash, which keeps the log and an older high watermark. */
  void onCrash(Random random) {
    log.highWatermark(random.nextInt((int) log.highWatermark() + 1));
    stop();
    leaderEpoch = -1;
  }

  /** Simulates a power loss, which also drops a random part of the unflushed records. */
  void onPowerLoss(Random random) {
    onCrash(random);
    flushed = Math.min(flushed, log.logEndOffset());
    log.truncate(flushed + random.nextInt((int) (log.logEndOffset() - flushed) + 1));
  }

  /** Stops leading or following. */
  void stop() {
    leader = PartitionImage.NO_LEADER;
    sync = null;
    fetchingUntilMs = 0;
    replicas.onFollow();
  }

  void take(PartitionDecision decision, int self, boolean truncates, long nowMs) {
    leader = decision.state().leader();
    leaderEpoch = decision.state().leaderEpoch();
    sync = null;
    fetchingUntilMs = 0;
    if (leader == self) {
      log.begin(leaderEpoch);
      startOffset = log.logEndOffset();
      replicas.onLeadership(
          new Leadership(
              leaderEpoch,
              decision.partitionEpoch(),
              decision.state().isr(),
              decision.replicas(),
              log.logEndOffset()),
          log.logEndOffset(),
          nowMs);
    } else {
      replicas.onFollow();
      sync = leader < 0 ? null : new FollowerSync(truncates, log);
    }
  }

  /**
   * Returns the end offset that the leader reports, or null while an earlier leader may have
   * reported a higher one (KIP-207).
   */
  @Nullable Long shownEnd(SimIsolation isolation, SimMutation mutation) {
    return log.highWatermark() < startOffset && mutation != SimMutation.TELLS_THE_END_TOO_SOON
        ? null
        : isolation.limit(log, mutation);
  }

  @Override
  public String toString() {
    return String.format(
        "[leader=%d epoch=%d version=%d isr=%s pendingIsr=%s end=%d hw=%d]",
        leader,
        leaderEpoch,
        replicas.partitionEpoch(),
        replicas.isr(),
        replicas.again(),
        log.logEndOffset(),
        log.highWatermark());
  }
}
