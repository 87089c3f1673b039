package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes a member's next step towards its target assignment (KIP-848). The member first revokes
 * the partitions it must lose. Once it acknowledges that, it moves to the assignment epoch and gets
 * its free target partitions. The rest follow as their previous owners revoke them.
 *
 * <p>A partition never has two owners, because a member holds a revoked partition until it reports
 * that it no longer owns it, and a held partition is never assigned.
 *
 * @param targetEpoch the epoch of the target assignment
 * @param targetSupplier supplies the member's target assignment; evaluated lazily, because most
 *     heartbeats need no step
 * @param owned the partitions that the member reports owning; null if not reported
 * @param isFree tests that no other member holds a partition
 */
record ConsumerAssignmentReconciler(
    int targetEpoch,
    Supplier<Set<TopicIdPartition>> targetSupplier,
    @Nullable Set<TopicIdPartition> owned,
    Predicate<TopicIdPartition> isFree) {

  /**
   * Returns the member's next assignment.
   *
   * @param subscriptionChanged whether the member has just changed its subscription
   */
  MemberAssignment<TopicIdPartition> reconcile(
      MemberAssignment<TopicIdPartition> current, boolean subscriptionChanged) {
    return switch (current.state()) {
      case STABLE ->
          current.epoch() == targetEpoch && !subscriptionChanged
              ? current
              : computeNextAssignment(current, current.epoch());
      case UNREVOKED ->
          owned == null || MemberAssignment.ownsAny(owned, current.pendingRevocation())
              ? current
              : computeNextAssignment(current, Math.min(current.epoch() + 1, targetEpoch));
      case UNRELEASED, UNKNOWN -> computeNextAssignment(current, current.epoch());
    };
  }

  private MemberAssignment<TopicIdPartition> computeNextAssignment(
      MemberAssignment<TopicIdPartition> current, int epochWhileRevoking) {
    Set<TopicIdPartition> target = targetSupplier.get();
    Map<TopicIdPartition, Integer> assigned = new HashMap<>();
    Map<TopicIdPartition, Integer> toRevoke = new HashMap<>();
    current
        .assigned()
        .forEach((partition, assignmentEpoch) ->
            (target.contains(partition) ? assigned : toRevoke).put(partition, assignmentEpoch));
    if (MemberAssignment.ownsAny(owned, toRevoke)) {
      return current.revoking(epochWhileRevoking, assigned, toRevoke);
    }
    boolean complete = true;
    for (TopicIdPartition partition : target) {
      if (!assigned.containsKey(partition)) {
        if (isFree.test(partition)) {
          assigned.put(partition, targetEpoch);
        } else {
          complete = false;
        }
      }
    }
    return current.advancing(targetEpoch, assigned, !complete);
  }
}
