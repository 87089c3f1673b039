package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.common.MemberTimeouts;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The current assignment of a consumer group member.
 *
 * @param epoch the member epoch; -2 while a static member has temporarily left
 * @param previousEpoch the previous member epoch, accepted if the last response was lost
 * @param assigned the assigned partitions, each with its assignment epoch
 * @param pendingRevocation the partitions pending revocation, each with its assignment epoch
 */
record ConsumerMemberAssignment(
    int epoch,
    int previousEpoch,
    ConsumerMemberReconciliationState state,
    Map<TopicIdPartition, Integer> assigned,
    Map<TopicIdPartition, Integer> pendingRevocation)
    implements MemberTimeouts.Assignment {
  /** The member epoch of a static member that has left temporarily. */
  static final int LEAVE_STATIC_MEMBER_EPOCH = -2;

  /** The assignment of a new member. */
  static final ConsumerMemberAssignment NONE =
      new ConsumerMemberAssignment(
          0, 0, ConsumerMemberReconciliationState.STABLE, Map.of(), Map.of());

  /**
   * Returns whether the partition is assigned or pending revocation, and so unavailable to other
   * members.
   */
  boolean holds(TopicIdPartition partition) {
    return assigned.containsKey(partition) || pendingRevocation.containsKey(partition);
  }

  /**
   * Returns the epoch at which the partition was assigned to the member; -1 if the member does not
   * hold it.
   */
  int assignmentEpochOf(TopicIdPartition partition) {
    Integer assignmentEpoch = assigned.getOrDefault(partition, pendingRevocation.get(partition));
    return assignmentEpoch == null ? -1 : assignmentEpoch;
  }

  /**
   * Returns a copy of this assignment with the same assigned partitions and a new member epoch.
   * Used when a static member leaves temporarily or rejoins.
   */
  ConsumerMemberAssignment withEpoch(int newEpoch) {
    return new ConsumerMemberAssignment(
        newEpoch,
        newEpoch == LEAVE_STATIC_MEMBER_EPOCH ? epoch : newEpoch,
        ConsumerMemberReconciliationState.STABLE,
        assigned,
        Map.of());
  }

  /** Returns the assigned partitions together with those pending revocation. */
  Set<TopicIdPartition> held() {
    Map<TopicIdPartition, Integer> all = new HashMap<>(assigned);
    all.putAll(pendingRevocation);
    return all.keySet();
  }

  @Override
  public boolean awaitsRevocation() {
    return state == ConsumerMemberReconciliationState.UNREVOKED_PARTITIONS;
  }
}
