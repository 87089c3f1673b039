package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The current assignment of a consumer group member.
 *
 * @param epoch the member epoch; -2 while a static member has temporarily left
 * @param previousEpoch the previous member epoch, accepted if the last response was lost
 * @param has the assigned partitions, each with its assignment epoch
 * @param revoking the partitions pending revocation, each with its assignment epoch
 */
record CurrentAssignment(
    int epoch,
    int previousEpoch,
    MemberState state,
    Map<TopicIdPartition, Integer> has,
    Map<TopicIdPartition, Integer> revoking) {
  /** The member epoch of a static member that has left temporarily. */
  static final int AWAY = -2;

  /** The assignment of a new member. */
  static final CurrentAssignment NONE =
      new CurrentAssignment(0, 0, MemberState.STABLE, Map.of(), Map.of());

  /**
   * Returns whether the partition is assigned or pending revocation, and so unavailable to other
   * members.
   */
  boolean holds(TopicIdPartition partition) {
    return has.containsKey(partition) || revoking.containsKey(partition);
  }

  /**
   * Returns the epoch at which the partition was assigned to the member; -1 if the member does not
   * hold it.
   */
  int epochOf(TopicIdPartition partition) {
    Integer since = has.getOrDefault(partition, revoking.get(partition));
    return since == null ? -1 : since;
  }

  /**
   * Returns the same assigned partitions at a new epoch, for a static member that leaves
   * temporarily or rejoins.
   */
  CurrentAssignment at(int newEpoch) {
    return new CurrentAssignment(
        newEpoch, newEpoch == AWAY ? epoch : newEpoch, MemberState.STABLE, has, Map.of());
  }

  /** Returns the assigned partitions together with those pending revocation. */
  Set<TopicIdPartition> held() {
    Map<TopicIdPartition, Integer> all = new HashMap<>(has);
    all.putAll(revoking);
    return all.keySet();
  }
}
