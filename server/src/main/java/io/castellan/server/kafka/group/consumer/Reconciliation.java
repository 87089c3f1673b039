package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.base.TopicIdPartition;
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
 * @param aim supplies the member's target assignment; evaluated lazily, because most heartbeats
 *     need no step
 * @param owned the partitions that the member reports owning; null if not reported
 * @param isFree tests that no other member holds a partition
 */
record Reconciliation(
    int targetEpoch,
    Supplier<Set<TopicIdPartition>> aim,
    @Nullable Set<TopicIdPartition> owned,
    Predicate<TopicIdPartition> isFree) {

  /**
   * Returns the member's next assignment, or the same instance if nothing changes.
   *
   * @param rereads whether the member has just changed its subscription
   */
  CurrentAssignment step(CurrentAssignment now, boolean rereads) {
    return switch (now.state()) {
      case STABLE -> now.epoch() == targetEpoch && !rereads ? now : towardsTarget(now, now.epoch());
      case REVOKING ->
          owns(now.revoking().keySet())
              ? now
              : towardsTarget(now, Math.min(now.epoch() + 1, targetEpoch));
      case WAITING, UNKNOWN -> towardsTarget(now, now.epoch());
    };
  }

  private CurrentAssignment towardsTarget(CurrentAssignment now, int epochMeanwhile) {
    Set<TopicIdPartition> target = aim.get();
    Map<TopicIdPartition, Integer> keeps = new HashMap<>();
    Map<TopicIdPartition, Integer> givesUp = new HashMap<>();
    now.has()
        .forEach(
            (partition, since) ->
                (target.contains(partition) ? keeps : givesUp).put(partition, since));
    if (!givesUp.isEmpty() && owns(givesUp.keySet())) {
      return moved(now, epochMeanwhile, MemberState.REVOKING, keeps, givesUp);
    }
    boolean complete = true;
    for (TopicIdPartition partition : target) {
      if (!keeps.containsKey(partition)) {
        if (isFree.test(partition)) {
          keeps.put(partition, targetEpoch);
        } else {
          complete = false;
        }
      }
    }
    return moved(
        now, targetEpoch, complete ? MemberState.STABLE : MemberState.WAITING, keeps, Map.of());
  }

  private static CurrentAssignment moved(
      CurrentAssignment now,
      int epoch,
      MemberState state,
      Map<TopicIdPartition, Integer> has,
      Map<TopicIdPartition, Integer> revoking) {
    boolean same =
        epoch == now.epoch()
            && state == now.state()
            && has.equals(now.has())
            && revoking.equals(now.revoking());
    // Keep the previous epoch while the epoch is unchanged, because several responses may be lost.
    int previous = epoch == now.epoch() ? now.previousEpoch() : now.epoch();
    return same ? now : new CurrentAssignment(epoch, previous, state, has, revoking);
  }

  /**
   * Returns whether the member may still own any of the partitions; true if the heartbeat omitted
   * its owned partitions.
   */
  private boolean owns(Set<TopicIdPartition> partitions) {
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
