package io.castellan.server.kafka.group.share;

import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;

/**
 * The current assignment of a share group member.
 *
 * @param epoch the member epoch
 * @param previousEpoch the previous member epoch, accepted if the last response was lost
 */
record ShareMemberAssignment(int epoch, int previousEpoch, Set<TopicIdPartition> assigned) {
  /** The assignment of a new member. */
  static final ShareMemberAssignment NONE = new ShareMemberAssignment(0, 0, Set.of());

  /** Moves directly to the target assignment, because share groups need no revocation. */
  ShareMemberAssignment reconcile(int targetEpoch, Set<TopicIdPartition> target) {
    return epoch == targetEpoch && assigned.equals(target)
        ? this
        : new ShareMemberAssignment(targetEpoch, epoch, target);
  }
}
