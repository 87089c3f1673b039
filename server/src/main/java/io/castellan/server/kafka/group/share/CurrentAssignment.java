package io.castellan.server.kafka.group.share;

import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.Set;

/**
 * The current assignment of a share group member.
 *
 * @param epoch the member epoch
 * @param previousEpoch the previous member epoch, accepted if the last response was lost
 */
record CurrentAssignment(int epoch, int previousEpoch, Set<TopicIdPartition> has) {
  /** The assignment of a new member. */
  static final CurrentAssignment NONE = new CurrentAssignment(0, 0, Set.of());

  /** Moves directly to the target assignment, because share groups need no revocation. */
  CurrentAssignment step(int targetEpoch, Set<TopicIdPartition> target) {
    return epoch == targetEpoch && has.equals(target)
        ? this
        : new CurrentAssignment(targetEpoch, epoch, target);
  }
}
