package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a stalled log directory from blocking the controller's requests. The controller sends a
 * broker one request at a time, so a response that waits for a stalled disk would delay the
 * leadership changes of all other partitions. Thread-safe.
 *
 * <p>A change that waits for a stalled directory is reported as {@code KAFKA_STORAGE_ERROR}, so the
 * controller treats the replica as offline. The change stays queued. Once it has been applied, the
 * controller is asked to resend the partition states, which brings the replica back.
 */
public final class StalledDiskGuard implements ReplicaStateChangeApplier {
  /**
   * A partition's LeaderAndIsr or StopReplica change whose result has not been reported yet. Only
   * the stall detector's lane accesses the mutable fields.
   */
  private static final class PendingChange {
    final TopicPartition partition;
    final boolean waitsForCheckpoints;
    final CompletableFuture<ErrorCode> result = new CompletableFuture<>();
    int checksWhileStalled;
    long laneProgress = -1;

    PendingChange(TopicPartition partition, boolean waitsForCheckpoints) {
      this.partition = partition;
      this.waitsForCheckpoints = waitsForCheckpoints;
    }
  }

  private final ReplicaStateChangeApplier delegate;
  private final ReplicaManager replicaManager;
  private final Set<PendingChange> pending = ConcurrentHashMap.newKeySet();

  private StalledDiskGuard(ReplicaStateChangeApplier delegate, ReplicaManager replicaManager) {
    this.delegate = delegate;
    this.replicaManager = replicaManager;
  }

  /**
   * Wraps a state change applier so that changes blocked by a stalled log directory fail instead of
   * waiting. The delegate must apply its changes to the given replica manager.
   */
  public static ReplicaStateChangeApplier wrap(
      ReplicaStateChangeApplier delegate,
      ReplicaManager replicaManager,
      LogDirStallDetector detector) {
    StalledDiskGuard applier = new StalledDiskGuard(delegate, replicaManager);
    detector.whileStalled(applier::failStalledChanges);
    return applier;
  }

  @Override
  public CompletionStage<ErrorCode> becomeLeaderOrFollower(
      LeaderAndIsrPartitionState partitionState) {
    return track(
        new PendingChange(partitionState.topicPartition(), false),
        delegate.becomeLeaderOrFollower(partitionState));
  }

  @Override
  public CompletionStage<ErrorCode> stopReplica(
      TopicPartition topicPartition, int leaderEpoch, boolean delete) {
    return track(
        new PendingChange(topicPartition, delete),
        delegate.stopReplica(topicPartition, leaderEpoch, delete));
  }

  @Override
  public void updateTopicConfig(String topic, Map<String, String> topicConfig) {
    delegate.updateTopicConfig(topic, topicConfig);
  }

  private CompletionStage<ErrorCode> track(
      PendingChange change, CompletionStage<ErrorCode> applied) {
    pending.add(change);
    applied.thenAccept(error -> {
      pending.remove(change);
      if (!change.result.complete(error)) {
        replicaManager.reportToController();
      }
    });
    return change.result;
  }

  private void failStalledChanges() {
    for (PendingChange change : List.copyOf(pending)) {
      if (replicaManager.logManager().isStalled(change.partition) && isBlocked(change)) {
        pending.remove(change);
        change.result.complete(ErrorCode.KAFKA_STORAGE_ERROR);
      }
    }
  }

  /**
   * Returns whether a LeaderAndIsr or StopReplica change in a stalled log directory is unlikely to
   * complete soon. One slow fsync marks the whole directory as stalled, but that alone must not
   * take the replicas on the directory's other lanes offline.
   */
  private boolean isBlocked(PendingChange change) {
    PartitionLaneAssignment placement =
        replicaManager.logManager().assigner().find(change.partition);
    if (placement == null || change.waitsForCheckpoints) {
      return change.waitsForCheckpoints;
    }
    long previous = change.laneProgress;
    change.laneProgress = placement.owner().lane().progress();
    return placement.owner().isStalled()
        || change.laneProgress == previous
        || ++change.checksWhileStalled >= LogDirStallDetector.CHECKS_PER_TIMEOUT;
  }
}
