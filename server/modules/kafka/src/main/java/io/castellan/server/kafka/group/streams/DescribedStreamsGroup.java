package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A streams group as StreamsGroupDescribe reports it.
 *
 * @param assignmentEpoch the group epoch of the last target assignment
 * @param topology null before the first member joins
 * @param internalPartitionCounts the partition count of each internal topic; empty until the
 *     topology is ready
 */
public record DescribedStreamsGroup(
    String state,
    int epoch,
    int assignmentEpoch,
    @Nullable Topology topology,
    Map<String, Integer> internalPartitionCounts,
    List<Member> members) {

  /**
   * A member of a streams group, as StreamsGroupDescribe reports it.
   *
   * @param assignment the current assignment
   * @param target the target assignment
   */
  public record Member(
      String id,
      int epoch,
      MemberMetadata metadata,
      Map<TaskId, StreamsTaskRole> assignment,
      Map<TaskId, StreamsTaskRole> target,
      Map<TaskId, Long> offsets,
      Map<TaskId, Long> endOffsets) {}

  static DescribedStreamsGroup of(StreamsGroupAssignmentManager group) {
    List<Member> members = new ArrayList<>();
    new TreeMap<>(group.tables.members.rows())
        .forEach((id, metadata) -> members.add(member(group, id, metadata)));
    Topology topology = group.tables.topology();
    return new DescribedStreamsGroup(
        group.stateAsString(),
        group.tables.group.get().epoch(),
        group.tables.targetEpoch.get().assignmentEpoch(),
        topology,
        topology == null ? Map.of() : internalPartitionCounts(group, topology),
        members);
  }

  private static Member member(
      StreamsGroupAssignmentManager group, String id, MemberMetadata metadata) {
    StreamsMemberAssignment current = group.tables.currentAssignmentOf(id);
    SortedMap<TaskId, StreamsTaskRole> assignment = new TreeMap<>();
    current.assigned().forEach((task, assigned) -> assignment.put(task, assigned.role()));
    return new Member(
        id,
        current.epoch(),
        metadata,
        assignment,
        group.tables.targetOf(id),
        group.transientState.offsetsOf(id),
        group.transientState.endOffsetsOf(id));
  }

  private static Map<String, Integer> internalPartitionCounts(
      StreamsGroupAssignmentManager group, Topology topology) {
    Map<String, Integer> counts = new TreeMap<>();
    try {
      ConfiguredTopology configuredTopology = group.topologyCache.get(topology);
      if (configuredTopology.isReady()) {
        configuredTopology
            .subtopologies()
            .forEach(subtopology -> counts.putAll(subtopology.internalPartitionCounts()));
      }
    } catch (StreamsGroupException topicsHaveChanged) {
      return counts;
    }
    return counts;
  }
}
