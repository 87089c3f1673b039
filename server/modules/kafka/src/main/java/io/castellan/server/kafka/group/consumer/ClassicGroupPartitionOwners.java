package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Infers partition ownership in a classic group that is being upgraded. Assignments alone are not
 * enough: a cooperative member (KIP-429) keeps consuming during a rebalance, until it receives an
 * assignment that revokes the partition. Such a member reports its owned partitions in every
 * JoinGroup.
 */
final class ClassicGroupPartitionOwners {
  private record Owner(String memberId, int generation) {}

  private final Map<TopicIdPartition, Owner> owners = new HashMap<>();

  /**
   * Records a member as the owner of partitions. If another member already claims a partition in
   * the same or a later generation, that member remains its owner.
   *
   * @param generation the generation in which the member got the partitions; -1 if unknown
   */
  void add(String memberId, int generation, Set<TopicIdPartition> partitions) {
    Owner owner = new Owner(memberId, generation);
    for (TopicIdPartition partition : partitions) {
      owners.merge(
          partition,
          owner,
          (current, candidate) -> candidate.generation > current.generation ? candidate : current);
    }
  }

  /** Returns the owned partitions by member id, omitting members that own none. */
  Map<String, Set<TopicIdPartition>> byMember() {
    Map<String, Set<TopicIdPartition>> byMember = new HashMap<>();
    owners.forEach((partition, owner) ->
        byMember.computeIfAbsent(owner.memberId, member -> new HashSet<>()).add(partition));
    return byMember;
  }
}
