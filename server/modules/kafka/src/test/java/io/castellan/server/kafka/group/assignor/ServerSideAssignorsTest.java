package io.castellan.server.kafka.group.assignor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ServerSideAssignorsTest {
  private static final Uuid A = new Uuid(0, 1);
  private static final Uuid B = new Uuid(0, 2);

  private final Map<String, Set<TopicIdPartition>> currentAssignment = new HashMap<>();

  private AssignorMemberSpec member(String id, Set<Uuid> topics) {
    return new AssignorMemberSpec(
        id, null, null, topics, currentAssignment.getOrDefault(id, Set.of()));
  }

  private static SubscribedTopicMetadata topics(Map<Uuid, Integer> counts) {
    Map<Uuid, List<Set<String>>> racks = new HashMap<>();
    counts.forEach((id, count) -> racks.put(id, Collections.nCopies(count, Set.of())));
    return new SubscribedTopicMetadata(racks);
  }

  private static Set<TopicIdPartition> assignmentOf(
      Map<String, Set<TopicIdPartition>> assigned, String memberId) {
    return assigned.getOrDefault(memberId, Set.of());
  }

  private int moved(Map<String, Set<TopicIdPartition>> after) {
    int moved = 0;
    for (Map.Entry<String, Set<TopicIdPartition>> member : currentAssignment.entrySet()) {
      Set<TopicIdPartition> lost = new HashSet<>(member.getValue());
      lost.removeAll(after.getOrDefault(member.getKey(), Set.of()));
      moved += lost.size();
    }
    return moved;
  }

  @Test
  void uniformAssignorMovesOnlyPartitionsNeededByNewMember() {
    UniformAssignor uniform = new UniformAssignor();
    SubscribedTopicMetadata topics = topics(Map.of(A, 7, B, 5));
    List<AssignorMemberSpec> two = List.of(member("a", Set.of(A, B)), member("b", Set.of(A, B)));
    currentAssignment.putAll(uniform.assign(two, topics));
    assertEquals(6, assignmentOf(currentAssignment, "a").size());

    Map<String, Set<TopicIdPartition>> three =
        uniform.assign(
            List.of(
                member("a", Set.of(A, B)), member("b", Set.of(A, B)), member("c", Set.of(A, B))),
            topics);

    assertEquals(4, assignmentOf(three, "c").size());
    assertEquals(4, moved(three));
  }

  @Test
  void uniformAssignorIsAsBalancedAsSubscriptionsAllow() {
    Random random = new Random(1);
    for (int round = 0; round < 300; round++) {
      List<AssignorMemberSpec> members = new ArrayList<>();
      for (int i = 0; i <= random.nextInt(6); i++) {
        members.add(member("m" + i, random.nextBoolean() ? Set.of(A, B) : Set.of(A)));
      }
      Map<String, Set<TopicIdPartition>> assigned =
          new UniformAssignor()
              .assign(members, topics(Map.of(A, random.nextInt(9), B, random.nextInt(9))));

      for (AssignorMemberSpec heavy : members) {
        for (AssignorMemberSpec light : members) {
          for (TopicIdPartition partition : assignmentOf(assigned, heavy.memberId())) {
            assertTrue(heavy.topics().contains(partition.topicId()));
            assertTrue(
                !light.topics().contains(partition.topicId())
                    || assignmentOf(assigned, heavy.memberId()).size()
                        <= assignmentOf(assigned, light.memberId()).size() + 1,
                assigned::toString);
          }
        }
      }
      currentAssignment.clear();
      currentAssignment.putAll(assigned);
    }
  }

  @Test
  void uniformAssignorPrefersMembersInRackWithReplica() {
    List<Set<String>> racks = List.of(Set.of("x"), Set.of("y"), Set.of("x"), Set.of("y"));
    List<AssignorMemberSpec> members =
        List.of(
            new AssignorMemberSpec("a", null, "y", Set.of(A), Set.of()),
            new AssignorMemberSpec("b", null, "x", Set.of(A), Set.of()));

    Map<String, Set<TopicIdPartition>> assigned =
        new UniformAssignor().assign(members, new SubscribedTopicMetadata(Map.of(A, racks)));

    assertEquals(Set.of(new TopicIdPartition(A, 1), new TopicIdPartition(A, 3)), assigned.get("a"));
  }

  @Test
  void rangeAssignorGivesMemberSamePartitionsOfCopartitionedTopics() {
    Map<String, Set<TopicIdPartition>> assigned =
        new RangeAssignor()
            .assign(
                List.of(member("b", Set.of(A, B)), member("a", Set.of(A, B))),
                topics(Map.of(A, 3, B, 3)));

    assertEquals(
        Set.of(
            new TopicIdPartition(A, 0),
            new TopicIdPartition(A, 1),
            new TopicIdPartition(B, 0),
            new TopicIdPartition(B, 1)),
        assigned.get("a"));
  }

  @Test
  void assignsTenThousandMembersEvenly() {
    List<AssignorMemberSpec> members = new ArrayList<>();
    for (int i = 0; i < 10_000; i++) {
      members.add(member("m" + i, Set.of(A)));
    }
    for (ServerSideAssignor assignor : List.of(new UniformAssignor(), new RangeAssignor())) {
      Map<String, Set<TopicIdPartition>> assigned =
          assignor.assign(members, topics(Map.of(A, 20_000)));
      assertTrue(assigned.values().stream().allMatch(partitions -> partitions.size() == 2));
    }
  }
}
