package io.castellan.server.ops.groups;

import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.Position;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The state and the members of a group.
 *
 * @param state as the coordinator names it, such as {@code Stable} or {@code Empty}
 * @param assignor the assignor or, for a classic group, the selected protocol; empty if unknown
 */
public record DescribedGroup(String state, String assignor, List<GroupMember> members) {

  /** Returns the member that each partition is assigned to; a share group may have several. */
  public Map<PartitionId, List<GroupMember>> membersByPartition() {
    Map<PartitionId, List<GroupMember>> owners = new HashMap<>();
    for (GroupMember member : members) {
      member.assignment().entrySet().stream()
          .flatMap(topic -> GroupMember.partitionsOf(topic.getKey(), topic.getValue()))
          .forEach(id -> owners.computeIfAbsent(id, key -> new ArrayList<>()).add(member));
    }
    return owners;
  }

  /**
   * Returns the group's offsets, and a position for each assigned partition that has none. A share
   * group gets its start offsets with the first fetch, so it has nothing to read without one.
   */
  public Map<PartitionId, Position> positions(GroupType type, Map<PartitionId, Position> offsets) {
    Map<PartitionId, Position> positions = new HashMap<>(offsets);
    if (type != GroupType.SHARE) {
      membersByPartition().keySet().forEach(id -> positions.putIfAbsent(id, Position.UNCOMMITTED));
    }
    return positions;
  }

  /** Returns the topics that have a partition assigned to any member of the group. */
  public Stream<String> assignedTopics() {
    return members.stream().flatMap(member -> member.assignment().keySet().stream());
  }
}
