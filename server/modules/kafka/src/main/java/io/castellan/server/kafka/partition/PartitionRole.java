package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * This broker's current role for a partition. Immutable; the partition's lane publishes a new
 * instance on every change.
 *
 * @param error {@code NONE} on the leader; otherwise the error for clients: {@code
 *     NOT_LEADER_OR_FOLLOWER}, or {@code KAFKA_STORAGE_ERROR} if the partition is offline
 * @param leader the leader's broker id, or -1 if there is none
 * @param leaderEpoch the leader epoch of the latest LeaderAndIsr request
 * @param partitionEpoch the version of the partition state znode
 * @param isr the broker ids of the ISR
 * @param replicas the broker ids of all replicas
 * @param addingReplicas the replicas that a reassignment is adding
 * @param removingReplicas the replicas that a reassignment is removing
 */
public record PartitionRole(
    ErrorCode error,
    int leader,
    int leaderEpoch,
    int partitionEpoch,
    List<Integer> isr,
    List<Integer> replicas,
    List<Integer> addingReplicas,
    List<Integer> removingReplicas) {

  /**
   * The state of a replica that is neither leader nor follower yet, because it has not received a
   * LeaderAndIsr request.
   */
  static final PartitionRole UNASSIGNED =
      new PartitionRole(
          ErrorCode.NOT_LEADER_OR_FOLLOWER, -1, -1, -1, List.of(), List.of(), List.of(), List.of());

  static PartitionRole of(LeaderAndIsrPartitionState partitionState, int brokerId) {
    return new PartitionRole(
        partitionState.leader() == brokerId ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER,
        partitionState.leader(),
        partitionState.leaderEpoch(),
        partitionState.partitionEpoch(),
        partitionState.isr(),
        partitionState.replicas(),
        partitionState.addingReplicas(),
        partitionState.removingReplicas());
  }

  /** Returns true if this broker is the leader and the log is online. */
  public boolean isLeader() {
    return error == ErrorCode.NONE;
  }

  /** Returns true if this broker follows a leader and the log is online. */
  public boolean isFollower() {
    return error == ErrorCode.NOT_LEADER_OR_FOLLOWER && leader >= 0;
  }

  /** Returns true if a request is from this follower's leader, in its {@link UncleanRecovery}. */
  public boolean follows(int replicaId, int currentLeaderEpoch) {
    return isFollower() && leader == replicaId && leaderEpoch == currentLeaderEpoch;
  }

  /** Returns a copy with a new ISR and partition epoch. */
  PartitionRole withIsr(List<Integer> newIsr, int newPartitionEpoch) {
    return new PartitionRole(
        error,
        leader,
        leaderEpoch,
        newPartitionEpoch,
        newIsr,
        replicas,
        addingReplicas,
        removingReplicas);
  }

  /**
   * Returns a copy of this partition state in which the replica is offline with {@code
   * KAFKA_STORAGE_ERROR}.
   */
  PartitionRole offline() {
    return new PartitionRole(
        ErrorCode.KAFKA_STORAGE_ERROR,
        leader,
        leaderEpoch,
        partitionEpoch,
        isr,
        replicas,
        addingReplicas,
        removingReplicas);
  }

  /**
   * Returns a copy of this partition state without a leader or leader epoch, so that a stopped
   * partition can be started again in the same epoch.
   */
  PartitionRole stopped() {
    return new PartitionRole(
        ErrorCode.NOT_LEADER_OR_FOLLOWER,
        -1,
        -1,
        partitionEpoch,
        List.of(),
        replicas,
        List.of(),
        List.of());
  }

  /** Returns a copy in which clients find no leader, and so retry. */
  PartitionRole withoutLeader() {
    return new PartitionRole(
        ErrorCode.NOT_LEADER_OR_FOLLOWER,
        -1,
        leaderEpoch,
        partitionEpoch,
        isr,
        replicas,
        addingReplicas,
        removingReplicas);
  }

  /** Returns true if a reassignment is in progress. */
  public boolean isReassigning() {
    return !addingReplicas.isEmpty() || !removingReplicas.isEmpty();
  }

  /**
   * Returns true if the ISR is smaller than the replica set. As in Apache Kafka, replicas that a
   * reassignment is adding do not count.
   */
  public boolean isUnderReplicated() {
    return isr.size() < replicas.size() - addingReplicas.size();
  }

  /**
   * Validates a client's current leader epoch (KIP-320).
   *
   * @param clientEpoch the epoch from the request, or -1 if it has none
   * @return {@code NONE}, {@code FENCED_LEADER_EPOCH} or {@code UNKNOWN_LEADER_EPOCH}
   */
  public ErrorCode checkLeaderEpoch(int clientEpoch) {
    if (clientEpoch == -1 || clientEpoch == leaderEpoch) {
      return ErrorCode.NONE;
    }
    return clientEpoch < leaderEpoch
        ? ErrorCode.FENCED_LEADER_EPOCH
        : ErrorCode.UNKNOWN_LEADER_EPOCH;
  }

  /**
   * Returns {@code min.insync.replicas} capped at the number of replicas, as in Apache Kafka since
   * 3.7.
   */
  public int effectiveMinIsr(int minInsyncReplicas) {
    return Math.min(minInsyncReplicas, replicas.size());
  }

  /** The error with which an append is rejected. */
  record Rejection(ErrorCode error, String message) {}

  /**
   * Checks leadership, the leader epoch and the minimum ISR for an append.
   *
   * @param brokerId this broker's id
   * @return the rejection, or null if the append is allowed
   */
  @Nullable Rejection checkAppend(
      PartitionAppendRequest append, int brokerId, int minInsyncReplicas) {
    if (!isLeader()) {
      return new Rejection(error, "broker " + brokerId + " is not the leader of this partition");
    }
    if (append.leaderEpoch() >= 0 && append.leaderEpoch() != leaderEpoch) {
      return new Rejection(
          ErrorCode.NOT_LEADER_OR_FOLLOWER,
          "the leader epoch changed before the records could be appended");
    }
    return append.acks() == PartitionAppendRequest.ACKS_ALL
            && isr.size() < effectiveMinIsr(minInsyncReplicas)
        ? new Rejection(
            ErrorCode.NOT_ENOUGH_REPLICAS,
            "replicas in sync: "
                + isr.size()
                + " (expected: >= min.insync.replicas "
                + effectiveMinIsr(minInsyncReplicas)
                + ")")
        : null;
  }
}
