package io.castellan.server.kafka.group.assignor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.TopicIdPartition;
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
 * Tests rack awareness in the range assignor. Each letter is a rack, and a member's rack is the
 * first letter of its id.
 */
class RangeRacksTest {
  private static final Uuid A = new Uuid(0, 1);
  private static final Uuid B = new Uuid(0, 2);

  private Map<String, Set<TopicIdPartition>> has = Map.of();

  @Test
  void assignsPartitionsToMembersInSameRack() {
    assign(topics("y", "x", "y", "x"), List.of("x1", "y1"));
    assertEquals(List.of(1, 3), numbers("x1", A));
    assertEquals(List.of(0, 2), numbers("y1", B));
  }

  @Test
  void balanceTakesPriorityOverRackLocality() {
    assign(topics("y", "x", "x", "x"), List.of("x1", "y1"));
    assertEquals(List.of(0, 3), numbers("y1", A));
  }

  @Test
  void newMemberGetsRackLocalPartitions() {
    Topics topics = topics("xy", "x", "xy", "x", "z", "z");
    assign(topics, List.of("x1"));
    assign(topics, List.of("x1", "y1", "z1"));
    assertEquals(List.of(0, 2), numbers("y1", A));
  }

  @Test
  void movesOnlyPartitionsNeededByNewMember() {
    Topics topics = topics("x", "y", "x", "y", "x", "x");
    assign(topics, List.of("x1", "y1"));
    assign(topics, List.of("x0", "x1", "y1"));
    assertEquals(List.of(0, 2), numbers("x1", A));
    assertEquals(List.of(1, 3), numbers("y1", A));
  }

  @Test
  void keepsContiguousRangesWhenRacksDoNotMatter() {
    assertRuns(topics("xy", "xyz", "xy", "xy", "xy"), "x1", "y1");
    assertRuns(topics("", "", "", "", ""), "x1", "y1");
    assertRuns(topics("x", "y", "x", "y", "x"), "x1", "x2");
    assertRuns(topics("x", "y", "x", "y", "x"), "v1", "w1");
  }

  private void assertRuns(Topics topics, String first, String second) {
    has = Map.of();
    assign(topics, List.of(first, second));
    assertEquals(List.of(0, 1, 2), numbers(first, A));
    assertEquals(List.of(3, 4), numbers(second, A));
  }

  @Test
  void assignmentIsBalancedCopartitionedAndStickyForRandomRacks() {
    for (int seed = 0; seed < 1000; seed++) {
      Random random = new Random(seed);
      String told = "seed " + seed;
      int count = random.nextInt(20);
      Topics topics = new Topics(Map.of(A, anyRacks(random, count), B, anyRacks(random, count)));
      List<String> ids =
          IntStream.rangeClosed(0, random.nextInt(7))
              .mapToObj(i -> "xyz-".charAt(random.nextInt(4)) + "/" + i)
              .toList();
      assign(topics, ids);

      List<Integer> all = new ArrayList<>();
      for (String id : ids) {
        int more = numbers(id, A).size() - count / ids.size();
        assertTrue(more == 0 || more == 1, told);
        assertEquals(numbers(id, A), numbers(id, B), told);
        all.addAll(numbers(id, A));
      }
      Collections.sort(all);
      assertEquals(IntStream.range(0, count).boxed().toList(), all, told);
      Map<String, Set<TopicIdPartition>> before = has;
      assign(topics, ids);
      assertEquals(before, has, told);
    }
  }

  @Test
  void assignsRackLocalPartitionsToThousandsOfMembers() {
    List<String> pairs = List.of("xy", "yz", "zx");
    Topics topics =
        topics(
            IntStream.range(0, 18_000).mapToObj(i -> pairs.get(i / 6000)).toArray(String[]::new));
    List<String> ids =
        IntStream.range(0, 9000).mapToObj(i -> "xyz".charAt(i % 3) + "/" + i).toList();
    assign(topics, ids);
    for (String id : ids) {
      assertEquals(
          2,
          numbers(id, A).stream()
              .filter(number -> topics.racks(A, number).contains(id.substring(0, 1)))
              .count(),
          id);
    }
  }

  private void assign(Topics topics, List<String> ids) {
    has = new RangeAssignor().assign(ids.stream().map(this::member).toList(), topics);
  }

  private Subscriber member(String id) {
    String rack = id.startsWith("-") ? null : id.substring(0, 1);
    return new Subscriber(id, null, rack, Set.of(A, B), has.getOrDefault(id, Set.of()));
  }

  private List<Integer> numbers(String id, Uuid topic) {
    return has.getOrDefault(id, Set.of()).stream()
        .filter(one -> one.topicId().equals(topic))
        .map(TopicIdPartition::partition)
        .sorted()
        .toList();
  }

  /** Returns two topics with the same rack placement. */
  private static Topics topics(String... partitions) {
    List<Set<String>> racks = new ArrayList<>();
    for (String letters : partitions) {
      racks.add(letters.chars().mapToObj(Character::toString).collect(Collectors.toSet()));
    }
    return new Topics(Map.of(A, racks, B, racks));
  }

  private static List<Set<String>> anyRacks(Random random, int count) {
    List<String> names = List.of("x", "y", "z");
    return IntStream.range(0, count)
        .mapToObj(
            i -> names.stream().filter(name -> random.nextBoolean()).collect(Collectors.toSet()))
        .toList();
  }
}
