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
 * @param internalCounts the partition count of each internal topic; empty until the topology is
 *     ready
 */
public record GroupPicture(
    String state,
    int epoch,
    int assignmentEpoch,
    @Nullable Topology topology,
    Map<String, Integer> internalCounts,
    List<Member> members) {

  /**
   * A described member.
   *
   * @param held the current assignment
   * @param target the target assignment
   */
  public record Member(
      String id,
      int epoch,
      MemberMetadata metadata,
      Map<TaskId, Role> held,
      Map<TaskId, Role> target,
      Map<TaskId, Long> offsets,
      Map<TaskId, Long> endOffsets) {}

  static GroupPicture of(GroupCore group) {
    List<Member> members = new ArrayList<>();
    new TreeMap<>(group.rows.members.rows())
        .forEach((id, metadata) -> members.add(member(group, id, metadata)));
    Topology topology = group.rows.topology();
    return new GroupPicture(
        group.stateText(),
        group.rows.group.get().epoch(),
        group.rows.targetEpoch.get().assignmentEpoch(),
        topology,
        topology == null ? Map.of() : internalCounts(group, topology),
        members);
  }

  private static Member member(GroupCore group, String id, MemberMetadata metadata) {
    Progress progress = group.rows.progressOf(id);
    SortedMap<TaskId, Role> held = new TreeMap<>();
    progress.held().forEach((task, hold) -> held.put(task, hold.role()));
    return new Member(
        id,
        progress.epoch(),
        metadata,
        held,
        group.rows.targetOf(id),
        group.live.offsetsOf(id),
        group.live.endOffsetsOf(id));
  }

  private static Map<String, Integer> internalCounts(GroupCore group, Topology topology) {
    Map<String, Integer> counts = new TreeMap<>();
    try {
      TopologyPlan plan = group.planning.of(topology);
      if (plan.isReady()) {
        plan.parts().forEach(part -> counts.putAll(part.internalCounts()));
      }
    } catch (Refusal topicsHaveChanged) {
      return counts;
    }
    return counts;
  }
}
