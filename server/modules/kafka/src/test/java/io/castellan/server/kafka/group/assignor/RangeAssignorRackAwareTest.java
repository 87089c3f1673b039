package io.castellan.server.kafka.group.assignor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests rack awareness in the range assignor. Racks have one-letter names, and a member's rack is
 * the first letter of its id.
 */
class RangeAssignorRackAwareTest {
  private static final Uuid A = new Uuid(0, 1);
  private static final Uuid B = new Uuid(0, 2);

  private Map<String, Set<TopicIdPartition>> currentAssignment = Map.of();

  @Test
  void assignsPartitionsToMembersInSameRack() {
    assign(topics("y", "x", "y", "x"), List.of("x1", "y1"));
    assertEquals(List.of(1, 3), assignedPartitions("x1", A));
    assertEquals(List.of(0, 2), assignedPartitions("y1", B));
  }

  @Test
  void balanceTakesPriorityOverRackLocality() {
    assign(topics("y", "x", "x", "x"), List.of("x1", "y1"));
    assertEquals(List.of(0, 3), assignedPartitions("y1", A));
  }

  @Test
  void newMemberGetsRackLocalPartitions() {
    SubscribedTopicMetadata topics = topics("xy", "x", "xy", "x", "z", "z");
    assign(topics, List.of("x1"));
    assign(topics, List.of("x1", "y1", "z1"));
    assertEquals(List.of(0, 2), assignedPartitions("y1", A));
  }

  @Test
  void movesOnlyPartitionsNeededByNewMember() {
    SubscribedTopicMetadata topics = topics("x", "y", "x", "y", "x", "x");
    assign(topics, List.of("x1", "y1"));
    assign(topics, List.of("x0", "x1", "y1"));
    assertEquals(List.of(0, 2), assignedPartitions("x1", A));
    assertEquals(List.of(1, 3), assignedPartitions("y1", A));
  }

  @Test
  void assignsContiguousRangesWhenRackAwarenessCannotImproveLocality() {
    assertContiguousRanges(topics("xy", "xyz", "xy", "xy", "xy"), "x1", "y1");
    assertContiguousRanges(topics("", "", "", "", ""), "x1", "y1");
    assertContiguousRanges(topics("x", "y", "x", "y", "x"), "x1", "x2");
    assertContiguousRanges(topics("x", "y", "x", "y", "x"), "v1", "w1");
  }

  private void assertContiguousRanges(SubscribedTopicMetadata topics, String first, String second) {
    currentAssignment = Map.of();
    assign(topics, List.of(first, second));
    assertEquals(List.of(0, 1, 2), assignedPartitions(first, A));
    assertEquals(List.of(3, 4), assignedPartitions(second, A));
  }

  @Test
  void assignmentStaysBalancedAndStickyForRandomRackLayouts() {
    for (int seed = 0; seed < 1000; seed++) {
      Random random = new Random(seed);
      String description = "seed " + seed;
      int count = random.nextInt(20);
      SubscribedTopicMetadata topics =
          new SubscribedTopicMetadata(
              Map.of(A, randomRacks(random, count), B, randomRacks(random, count)));
      List<String> ids =
          IntStream.rangeClosed(0, random.nextInt(7))
              .mapToObj(i -> "xyz-".charAt(random.nextInt(4)) + "/" + i)
              .toList();
      assign(topics, ids);

      List<Integer> all = new ArrayList<>();
      for (String id : ids) {
        int extraPartitions = assignedPartitions(id, A).size() - count / ids.size();
        assertTrue(extraPartitions == 0 || extraPartitions == 1, description);
        assertEquals(assignedPartitions(id, A), assignedPartitions(id, B), description);
        all.addAll(assignedPartitions(id, A));
      }
      Collections.sort(all);
      assertEquals(IntStream.range(0, count).boxed().toList(), all, description);
      Map<String, Set<TopicIdPartition>> before = currentAssignment;
      assign(topics, ids);
      assertEquals(before, currentAssignment, description);
    }
  }

  @Test
  void assignsRackLocalPartitionsToThousandsOfMembers() {
    List<String> pairs = List.of("xy", "yz", "zx");
    SubscribedTopicMetadata topics =
        topics(
            IntStream.range(0, 18_000).mapToObj(i -> pairs.get(i / 6000)).toArray(String[]::new));
    List<String> ids =
        IntStream.range(0, 9000).mapToObj(i -> "xyz".charAt(i % 3) + "/" + i).toList();
    assign(topics, ids);
    for (String id : ids) {
      assertEquals(
          2,
          assignedPartitions(id, A).stream()
              .filter(number -> topics.racks(A, number).contains(id.substring(0, 1)))
              .count(),
          id);
    }
  }

  private void assign(SubscribedTopicMetadata topics, List<String> ids) {
    currentAssignment = new RangeAssignor().assign(ids.stream().map(this::member).toList(), topics);
  }

  private AssignorMemberSpec member(String id) {
    String rack = id.startsWith("-") ? null : id.substring(0, 1);
    return new AssignorMemberSpec(
        id, null, rack, Set.of(A, B), currentAssignment.getOrDefault(id, Set.of()));
  }

  private List<Integer> assignedPartitions(String id, Uuid topic) {
    return currentAssignment.getOrDefault(id, Set.of()).stream()
        .filter(partition -> partition.topicId().equals(topic))
        .map(TopicIdPartition::partition)
        .sorted()
        .toList();
  }

  /**
   * Returns metadata for two topics whose replicas are in the same racks. Each argument lists the
   * racks of one partition, one letter per rack.
   */
  private static SubscribedTopicMetadata topics(String... partitions) {
    List<Set<String>> racks = new ArrayList<>();
    for (String letters : partitions) {
      racks.add(letters.chars().mapToObj(Character::toString).collect(Collectors.toSet()));
    }
    return new SubscribedTopicMetadata(Map.of(A, racks, B, racks));
  }

  private static List<Set<String>> randomRacks(Random random, int count) {
    List<String> names = List.of("x", "y", "z");
    return IntStream.range(0, count)
        .mapToObj(
            i -> names.stream().filter(name -> random.nextBoolean()).collect(Collectors.toSet()))
        .toList();
  }
}
