package io.castellan.server.kafka.group.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.group.streams.StickyTaskAssignor.MemberSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class StickyTaskAssignorTest {
  private static ConfiguredTopology.ConfiguredSubtopology subtopology(
      String id, int taskCount, boolean stateful) {
    return new ConfiguredTopology.ConfiguredSubtopology(
        id, taskCount, stateful, List.of(), Map.of());
  }

  private static MemberSpec member(String id, String process, Map<TaskId, StreamsTaskRole> before) {
    return new MemberSpec(id, process, before, Map.of(), List.of());
  }

  private static MemberSpec tagged(
      String id, String process, Map<TaskId, StreamsTaskRole> before, String... tags) {
    return new MemberSpec(id, process, before, Map.of(), List.of(tags));
  }

  private static Map<TaskId, StreamsTaskRole> tasksOf(
      Map<String, SortedMap<TaskId, StreamsTaskRole>> assigned, String memberId) {
    return Objects.requireNonNull(assigned.get(memberId));
  }

  private static long count(Map<TaskId, StreamsTaskRole> tasks, StreamsTaskRole role) {
    return tasks.values().stream().filter(role::equals).count();
  }

  @Test
  void membersKeepTheirTasksWhenAnotherJoins() {
    List<ConfiguredTopology.ConfiguredSubtopology> subtopologies =
        List.of(subtopology("0", 4, true));
    Map<String, SortedMap<TaskId, StreamsTaskRole>> first =
        StickyTaskAssignor.assign(
            List.of(member("a", "p1", Map.of()), member("b", "p2", Map.of())), subtopologies, 0);

    Map<String, SortedMap<TaskId, StreamsTaskRole>> second =
        StickyTaskAssignor.assign(
            List.of(
                member("a", "p1", tasksOf(first, "a")),
                member("b", "p2", tasksOf(first, "b")),
                member("c", "p3", Map.of())),
            subtopologies,
            0);

    assertEquals(2, tasksOf(first, "a").size());
    assertEquals(2, tasksOf(first, "b").size());
    assertEquals(1, tasksOf(second, "c").size());
    assertTrue(tasksOf(first, "a").keySet().containsAll(tasksOf(second, "a").keySet()));
    assertTrue(tasksOf(first, "b").keySet().containsAll(tasksOf(second, "b").keySet()));
  }

  @Test
  void assignsTaskToMemberWithMostCaughtUpStateStore() {
    TaskId task = new TaskId("0", 0);
    MemberSpec olderState = new MemberSpec("a", "p1", Map.of(), Map.of(task, 100L), List.of());
    MemberSpec newerState = new MemberSpec("b", "p2", Map.of(), Map.of(task, 900L), List.of());
    MemberSpec standby =
        new MemberSpec("c", "p3", Map.of(task, StreamsTaskRole.STANDBY), Map.of(), List.of());

    List<ConfiguredTopology.ConfiguredSubtopology> subtopologies =
        List.of(subtopology("0", 1, true));

    assertEquals(
        Map.of(task, StreamsTaskRole.ACTIVE),
        StickyTaskAssignor.assign(List.of(olderState, newerState), subtopologies, 0).get("b"));
    assertEquals(
        Map.of(task, StreamsTaskRole.ACTIVE),
        StickyTaskAssignor.assign(List.of(olderState, newerState, standby), subtopologies, 0)
            .get("c"));
  }

  @Test
  void processWithTwoThreadsGetsTwiceAsManyTasks() {
    Map<String, SortedMap<TaskId, StreamsTaskRole>> assigned =
        StickyTaskAssignor.assign(
            List.of(
                member("a1", "a", Map.of()),
                member("a2", "a", Map.of()),
                member("b", "b", Map.of())),
            List.of(subtopology("0", 6, false)),
            0);

    assertEquals(
        List.of(2, 2, 2),
        List.of(
            tasksOf(assigned, "a1").size(),
            tasksOf(assigned, "a2").size(),
            tasksOf(assigned, "b").size()));
  }

  static LongStream seeds() {
    return LongStream.range(0, 200);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyTaskHasOneActiveOwnerAndStandbysOnOtherProcesses(long seed) {
    Random random = new Random(seed);
    List<ConfiguredTopology.ConfiguredSubtopology> subtopologies = new ArrayList<>();
    for (int i = 0; i < 1 + random.nextInt(3); i++) {
      subtopologies.add(
          subtopology(Integer.toString(i), 1 + random.nextInt(8), random.nextBoolean()));
    }
    int replicas = random.nextInt(3);
    Map<String, String> members = new HashMap<>();
    Map<String, SortedMap<TaskId, StreamsTaskRole>> before = Map.of();
    for (int round = 0; round < 5; round++) {
      String joining = "member-" + random.nextInt(8);
      members.put(joining, "process-" + random.nextInt(4));
      if (members.size() > 1 && random.nextInt(3) == 0) {
        members.remove("member-" + random.nextInt(8));
        members.putIfAbsent(joining, "process-0");
      }
      List<MemberSpec> candidates = new ArrayList<>();
      for (Map.Entry<String, String> member : members.entrySet()) {
        Map<TaskId, StreamsTaskRole> previous = before.get(member.getKey());
        candidates.add(
            member(member.getKey(), member.getValue(), previous == null ? Map.of() : previous));
      }

      Map<String, SortedMap<TaskId, StreamsTaskRole>> assignment =
          StickyTaskAssignor.assign(candidates, subtopologies, replicas);

      assertValidAssignment(assignment, members, subtopologies, replicas);
      assertEquals(
          maxRetainableTasks(before, members.keySet(), subtopologies),
          retainedTasks(before, assignment));
      assertStandbysBalanced(assignment, members);
      List<MemberSpec> again = new ArrayList<>();
      members.forEach((id, process) -> again.add(member(id, process, tasksOf(assignment, id))));
      Collections.shuffle(again, random);
      assertEquals(
          assignment,
          StickyTaskAssignor.assign(again, subtopologies, replicas),
          "reassigning the result must move no tasks");
      Collections.shuffle(candidates, random);
      assertEquals(
          assignment,
          StickyTaskAssignor.assign(candidates, subtopologies, replicas),
          "member order must not affect the assignment");
      before = assignment;
    }
  }

  private static void assertValidAssignment(
      Map<String, SortedMap<TaskId, StreamsTaskRole>> assigned,
      Map<String, String> members,
      List<ConfiguredTopology.ConfiguredSubtopology> subtopologies,
      int replicas) {
    assertEquals(members.keySet(), assigned.keySet());
    Map<TaskId, List<StreamsTaskRole>> roles = new HashMap<>();
    Set<String> onProcess = new HashSet<>();
    assigned.forEach((memberId, tasks) ->
        tasks.forEach((task, role) -> {
          roles.computeIfAbsent(task, id -> new ArrayList<>()).add(role);
          assertTrue(
              onProcess.add(members.get(memberId) + task), "a process has the same task twice");
        }));
    int processes = new HashSet<>(members.values()).size();
    for (ConfiguredTopology.ConfiguredSubtopology subtopology : subtopologies) {
      for (int p = 0; p < subtopology.taskCount(); p++) {
        List<StreamsTaskRole> assignedTasks =
            roles.getOrDefault(new TaskId(subtopology.id(), p), List.of());
        int standbys = subtopology.isStateful() ? Math.min(replicas, processes - 1) : 0;
        assertEquals(1, assignedTasks.stream().filter(StreamsTaskRole.ACTIVE::equals).count());
        assertEquals(
            standbys, assignedTasks.stream().filter(StreamsTaskRole.STANDBY::equals).count());
      }
    }
    LongSummaryStatistics active =
        assigned.values().stream()
            .mapToLong(assignedTasks -> count(assignedTasks, StreamsTaskRole.ACTIVE))
            .summaryStatistics();
    assertTrue(active.getMax() - active.getMin() <= 1, "active tasks are unbalanced: " + assigned);
  }

  /**
   * Returns the maximum number of active tasks that can stay with their previous owners in an
   * evenly balanced assignment.
   */
  private static long maxRetainableTasks(
      Map<String, SortedMap<TaskId, StreamsTaskRole>> before,
      Set<String> members,
      List<ConfiguredTopology.ConfiguredSubtopology> subtopologies) {
    int tasks =
        subtopologies.stream().mapToInt(ConfiguredTopology.ConfiguredSubtopology::taskCount).sum();
    int minQuota = tasks / members.size();
    long retained = 0;
    long membersAboveQuota = 0;
    for (Map.Entry<String, SortedMap<TaskId, StreamsTaskRole>> member : before.entrySet()) {
      if (members.contains(member.getKey())) {
        long previous = count(member.getValue(), StreamsTaskRole.ACTIVE);
        retained += Math.min(previous, minQuota);
        membersAboveQuota += previous > minQuota ? 1 : 0;
      }
    }
    return retained + Math.min(membersAboveQuota, tasks % members.size());
  }

  private static long retainedTasks(
      Map<String, SortedMap<TaskId, StreamsTaskRole>> before,
      Map<String, SortedMap<TaskId, StreamsTaskRole>> assignment) {
    long retained = 0;
    for (Map.Entry<String, SortedMap<TaskId, StreamsTaskRole>> member : assignment.entrySet()) {
      Map<TaskId, StreamsTaskRole> previous = before.getOrDefault(member.getKey(), new TreeMap<>());
      retained +=
          member.getValue().entrySet().stream()
              .filter(task -> task.getValue() == StreamsTaskRole.ACTIVE)
              .filter(task -> previous.get(task.getKey()) == StreamsTaskRole.ACTIVE)
              .count();
    }
    return retained;
  }

  /** Asserts that no move of a single standby task would improve the balance. */
  private static void assertStandbysBalanced(
      Map<String, SortedMap<TaskId, StreamsTaskRole>> assigned, Map<String, String> members) {
    Set<String> onProcess = new HashSet<>();
    assigned.forEach((id, assignedTasks) ->
        assignedTasks.keySet().forEach(t -> onProcess.add(members.get(id) + t)));
    assigned.forEach((from, assignedTasks) ->
        assignedTasks.forEach((task, role) ->
            assigned.forEach((to, others) -> {
              String process = members.get(to);
              boolean canMove =
                  role == StreamsTaskRole.STANDBY
                      && (Objects.equals(process, members.get(from))
                          || !onProcess.contains(process + task));
              assertTrue(
                  !canMove || others.size() + 1 >= assignedTasks.size(),
                  "a standby task should have moved to underloaded member " + to);
            })));
  }

  /** With two zones of three processes each, a standby is never in the zone of its active task. */
  @Test
  void placesStandbysOnProcessesWithDifferentTags() {
    List<ConfiguredTopology.ConfiguredSubtopology> subtopologies =
        List.of(subtopology("0", 12, true));
    Map<String, SortedMap<TaskId, StreamsTaskRole>> assignment = new HashMap<>();
    for (int zones : new int[] {1, 2}) {
      // Run the assignor twice: first with all processes in one zone, and then with the processes
      // spread over two zones.
      List<MemberSpec> members = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        Map<TaskId, StreamsTaskRole> previous = assignment.getOrDefault("m" + i, new TreeMap<>());
        members.add(tagged("m" + i, "p" + i, previous, "zone-" + i % zones));
      }
      assignment = StickyTaskAssignor.assign(members, subtopologies, 1);
    }

    Map<TaskId, Set<Integer>> zones = new HashMap<>();
    assignment.forEach((id, assignedTasks) ->
        assignedTasks
            .keySet()
            .forEach(task ->
                zones.computeIfAbsent(task, t -> new HashSet<>()).add((id.charAt(1) - '0') % 2)));
    assertEquals(12, zones.size());
    zones.forEach((task, taskZones) -> assertEquals(Set.of(0, 1), taskZones, task.toString()));
    assignment.values().forEach(assignedTasks -> assertEquals(4, assignedTasks.size()));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void rerunningAssignorWithUnchangedMembersAndClientTagsMovesNoTasks(long seed) {
    Random random = new Random(seed);
    List<ConfiguredTopology.ConfiguredSubtopology> subtopologies =
        List.of(subtopology("0", 1 + random.nextInt(12), true));
    int replicas = 1 + random.nextInt(2);
    Map<String, SortedMap<TaskId, StreamsTaskRole>> assignment = Map.of();
    for (int round = 0; round < 4; round++) {
      List<MemberSpec> members = new ArrayList<>();
      int count = 2 + random.nextInt(7);
      for (int i = 0; i < count; i++) {
        Map<TaskId, StreamsTaskRole> previous = assignment.getOrDefault("m" + i, new TreeMap<>());
        members.add(tagged("m" + i, "p" + i, previous, "z" + i % 3, i % 4 == 0 ? "" : "c" + i % 2));
      }
      assignment = StickyTaskAssignor.assign(members, subtopologies, replicas);
      List<MemberSpec> again = new ArrayList<>();
      for (MemberSpec member : members) {
        Map<TaskId, StreamsTaskRole> assignedTasks = tasksOf(assignment, member.memberId());
        again.add(
            new MemberSpec(
                member.memberId(), member.processId(), assignedTasks, Map.of(), member.tags()));
      }
      Collections.shuffle(again, random);

      assertEquals(
          assignment,
          StickyTaskAssignor.assign(again, subtopologies, replicas),
          "reassigning the result must move no tasks");
    }
  }

  @Test
  void standbyTaskBecomesActiveWhenActiveTaskOwnerLeaves() {
    List<ConfiguredTopology.ConfiguredSubtopology> subtopologies =
        List.of(subtopology("0", 6, true));
    List<MemberSpec> three =
        List.of(
            member("a", "p1", Map.of()), member("b", "p2", Map.of()), member("c", "p3", Map.of()));
    Map<String, SortedMap<TaskId, StreamsTaskRole>> first =
        StickyTaskAssignor.assign(three, subtopologies, 1);

    Map<String, SortedMap<TaskId, StreamsTaskRole>> second =
        StickyTaskAssignor.assign(
            List.of(member("b", "p2", tasksOf(first, "b")), member("c", "p3", tasksOf(first, "c"))),
            subtopologies,
            1);

    tasksOf(first, "a")
        .forEach((task, role) -> {
          if (role == StreamsTaskRole.ACTIVE) {
            String standbyMember = tasksOf(first, "b").containsKey(task) ? "b" : "c";
            assertEquals(StreamsTaskRole.ACTIVE, tasksOf(second, standbyMember).get(task));
          }
        });
    assertEquals(6, tasksOf(second, "b").size());
    assertEquals(6, tasksOf(second, "c").size());
  }

  @Test
  void assignsTenThousandTasksWithinTimeLimit() {
    List<ConfiguredTopology.ConfiguredSubtopology> subtopologies =
        List.of(subtopology("0", 5_000, true), subtopology("1", 5_000, true));
    List<MemberSpec> members = new ArrayList<>(List.of(member("m0", "p0", Map.of())));
    Map<String, SortedMap<TaskId, StreamsTaskRole>> first =
        StickyTaskAssignor.assign(members, subtopologies, 2);
    members.set(0, member("m0", "p0", tasksOf(first, "m0")));
    for (int i = 1; i < 200; i++) {
      members.add(member("m" + i, "p" + i / 2, Map.of()));
    }

    Map<String, SortedMap<TaskId, StreamsTaskRole>> second =
        assertTimeout(
            Duration.ofSeconds(30), () -> StickyTaskAssignor.assign(members, subtopologies, 2));

    second.values().forEach(assignedTasks -> assertEquals(150, assignedTasks.size()));
  }

  @Test
  void spreadsEachSubtopologyAcrossNewMembers() {
    Map<String, SortedMap<TaskId, StreamsTaskRole>> assigned =
        StickyTaskAssignor.assign(
            List.of(member("a", "p1", Map.of()), member("b", "p2", Map.of())),
            List.of(subtopology("0", 4, false), subtopology("1", 4, true)),
            0);

    assertEquals(
        List.of("0", "0", "1", "1"),
        tasksOf(assigned, "a").keySet().stream().map(TaskId::subtopology).toList());
  }
}
