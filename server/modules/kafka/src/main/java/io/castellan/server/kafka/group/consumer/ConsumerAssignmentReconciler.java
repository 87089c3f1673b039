package io.castellan.server.kafka.group.consumer;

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
   * Returns the member's next assignment, or the same instance if nothing changes.
   *
   * @param subscriptionChanged whether the member has just changed its subscription
   */
  ConsumerMemberAssignment reconcile(
      ConsumerMemberAssignment current, boolean subscriptionChanged) {
    return switch (current.state()) {
      case STABLE ->
          current.epoch() == targetEpoch && !subscriptionChanged
              ? current
              : computeNextAssignment(current, current.epoch());
      case UNREVOKED_PARTITIONS ->
          ownsAny(current.pendingRevocation().keySet())
              ? current
              : computeNextAssignment(current, Math.min(current.epoch() + 1, targetEpoch));
      case UNRELEASED_PARTITIONS, UNKNOWN -> computeNextAssignment(current, current.epoch());
    };
  }

  private ConsumerMemberAssignment computeNextAssignment(
      ConsumerMemberAssignment current, int epochWhileRevoking) {
    Set<TopicIdPartition> target = targetSupplier.get();
    Map<TopicIdPartition, Integer> assigned = new HashMap<>();
    Map<TopicIdPartition, Integer> toRevoke = new HashMap<>();
    current
        .assigned()
        .forEach(
            (partition, assignmentEpoch) ->
                (target.contains(partition) ? assigned : toRevoke).put(partition, assignmentEpoch));
    if (!toRevoke.isEmpty() && ownsAny(toRevoke.keySet())) {
      return transition(
          current,
          epochWhileRevoking,
          ConsumerMemberReconciliationState.UNREVOKED_PARTITIONS,
          assigned,
          toRevoke);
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
    return transition(
        current,
        targetEpoch,
        complete
            ? ConsumerMemberReconciliationState.STABLE
            : ConsumerMemberReconciliationState.UNRELEASED_PARTITIONS,
        assigned,
        Map.of());
  }

  private static ConsumerMemberAssignment transition(
      ConsumerMemberAssignment current,
      int epoch,
      ConsumerMemberReconciliationState state,
      Map<TopicIdPartition, Integer> assigned,
      Map<TopicIdPartition, Integer> revoking) {
    boolean unchanged =
        epoch == current.epoch()
            && state == current.state()
            && assigned.equals(current.assigned())
            && revoking.equals(current.pendingRevocation());
    // If the member epoch does not change, keep the stored previous epoch. The member may have lost
    // several responses and may still send that older epoch.
    int previous = epoch == current.epoch() ? current.previousEpoch() : current.epoch();
    return unchanged
        ? current
        : new ConsumerMemberAssignment(epoch, previous, state, assigned, revoking);
  }

  /**
   * Returns whether the member may still own any of the partitions; true if the heartbeat omitted
   * its owned partitions.
   */
  private boolean ownsAny(Set<TopicIdPartition> partitions) {
    if (owned == null) {
      return true;
    }
    for (TopicIdPartition partition : partitions) {
      if (owned.contains(partition)) {
        return true;
      }
    }
    return false;
  }
}
