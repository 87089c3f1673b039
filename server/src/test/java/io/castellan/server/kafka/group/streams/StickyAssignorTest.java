package io.castellan.server.kafka.group.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.group.streams.StickyAssignor.Candidate;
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

class StickyAssignorTest {
  private static TopologyPlan.Part part(String id, int taskCount, boolean stateful) {
    return new TopologyPlan.Part(id, taskCount, stateful, List.of(), Map.of());
  }

  private static Candidate member(String id, String process, Map<TaskId, Role> before) {
    return new Candidate(id, process, before, Map.of(), List.of());
  }

  private static Candidate tagged(
      String id, String process, Map<TaskId, Role> before, String... tags) {
    return new Candidate(id, process, before, Map.of(), List.of(tags));
  }

  private static Map<TaskId, Role> of(
      Map<String, SortedMap<TaskId, Role>> assigned, String memberId) {
    return Objects.requireNonNull(assigned.get(memberId));
  }

  private static long count(Map<TaskId, Role> tasks, Role role) {
    return tasks.values().stream().filter(role::equals).count();
  }

  @Test
  void membersKeepTheirTasksWhenAnotherJoins() {
    List<TopologyPlan.Part> parts = List.of(part("0", 4, true));
    Map<String, SortedMap<TaskId, Role>> first =
        StickyAssignor.assign(
            List.of(member("a", "p1", Map.of()), member("b", "p2", Map.of())), parts, 0);

    Map<String, SortedMap<TaskId, Role>> then =
        StickyAssignor.assign(
            List.of(
                member("a", "p1", of(first, "a")),
                member("b", "p2", of(first, "b")),
                member("c", "p3", Map.of())),
            parts,
            0);

    assertEquals(2, of(first, "a").size());
    assertEquals(2, of(first, "b").size());
    assertEquals(1, of(then, "c").size());
    assertTrue(of(first, "a").keySet().containsAll(of(then, "a").keySet()));
    assertTrue(of(first, "b").keySet().containsAll(of(then, "b").keySet()));
  }

  @Test
  void assignsTaskToMemberWithMostRecentState() {
    TaskId task = new TaskId("0", 0);
    Candidate leftovers = new Candidate("a", "p1", Map.of(), Map.of(task, 100L), List.of());
    Candidate more = new Candidate("b", "p2", Map.of(), Map.of(task, 900L), List.of());
    Candidate standby = new Candidate("c", "p3", Map.of(task, Role.STANDBY), Map.of(), List.of());

    List<TopologyPlan.Part> parts = List.of(part("0", 1, true));

    assertEquals(
        Map.of(task, Role.ACTIVE),
        StickyAssignor.assign(List.of(leftovers, more), parts, 0).get("b"));
    assertEquals(
        Map.of(task, Role.ACTIVE),
        StickyAssignor.assign(List.of(leftovers, more, standby), parts, 0).get("c"));
  }

  @Test
  void processWithTwoThreadsGetsTwiceAsManyTasks() {
    Map<String, SortedMap<TaskId, Role>> assigned =
        StickyAssignor.assign(
            List.of(
                member("a1", "a", Map.of()),
                member("a2", "a", Map.of()),
                member("b", "b", Map.of())),
            List.of(part("0", 6, false)),
            0);

    assertEquals(
        List.of(2, 2, 2),
        List.of(of(assigned, "a1").size(), of(assigned, "a2").size(), of(assigned, "b").size()));
  }

  static LongStream seeds() {
    return LongStream.range(0, 200);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyTaskHasOneActiveOwnerAndStandbysOnOtherProcesses(long seed) {
    Random random = new Random(seed);
    List<TopologyPlan.Part> parts = new ArrayList<>();
    for (int i = 0; i < 1 + random.nextInt(3); i++) {
      parts.add(part(Integer.toString(i), 1 + random.nextInt(8), random.nextBoolean()));
    }
    int replicas = random.nextInt(3);
    Map<String, String> members = new HashMap<>();
    Map<String, SortedMap<TaskId, Role>> before = Map.of();
    for (int round = 0; round < 5; round++) {
      String comes = "member-" + random.nextInt(8);
      members.put(comes, "process-" + random.nextInt(4));
      if (members.size() > 1 && random.nextInt(3) == 0) {
        members.remove("member-" + random.nextInt(8));
        members.putIfAbsent(comes, "process-0");
      }
      List<Candidate> candidates = new ArrayList<>();
      for (Map.Entry<String, String> member : members.entrySet()) {
        Map<TaskId, Role> had = before.get(member.getKey());
        candidates.add(member(member.getKey(), member.getValue(), had == null ? Map.of() : had));
      }

      Map<String, SortedMap<TaskId, Role>> now = StickyAssignor.assign(candidates, parts, replicas);

      check(now, members, parts, replicas);
      assertEquals(mostThatCanStay(before, members.keySet(), parts), staying(before, now));
      assertLevel(now, members);
      List<Candidate> again = new ArrayList<>();
      members.forEach((id, process) -> again.add(member(id, process, of(now, id))));
      Collections.shuffle(again, random);
      assertEquals(
          now,
          StickyAssignor.assign(again, parts, replicas),
          "reassigning the result must move no tasks");
      Collections.shuffle(candidates, random);
      assertEquals(
          now,
          StickyAssignor.assign(candidates, parts, replicas),
          "member order must not affect the assignment");
      before = now;
    }
  }

  private static void check(
      Map<String, SortedMap<TaskId, Role>> assigned,
      Map<String, String> members,
      List<TopologyPlan.Part> parts,
      int replicas) {
    assertEquals(members.keySet(), assigned.keySet());
    Map<TaskId, List<Role>> roles = new HashMap<>();
    Set<String> onProcess = new HashSet<>();
    assigned.forEach(
        (memberId, tasks) ->
            tasks.forEach(
                (task, role) -> {
                  roles.computeIfAbsent(task, id -> new ArrayList<>()).add(role);
                  assertTrue(
                      onProcess.add(members.get(memberId) + task),
                      "a process has the same task twice");
                }));
    int processes = new HashSet<>(members.values()).size();
    for (TopologyPlan.Part part : parts) {
      for (int p = 0; p < part.taskCount(); p++) {
        List<Role> has = roles.getOrDefault(new TaskId(part.id(), p), List.of());
        int copies = part.isStateful() ? Math.min(replicas, processes - 1) : 0;
        assertEquals(1, has.stream().filter(Role.ACTIVE::equals).count());
        assertEquals(copies, has.stream().filter(Role.STANDBY::equals).count());
      }
    }
    LongSummaryStatistics active =
        assigned.values().stream().mapToLong(has -> count(has, Role.ACTIVE)).summaryStatistics();
    assertTrue(active.getMax() - active.getMin() <= 1, "active tasks are unbalanced: " + assigned);
  }

  /**
   * Returns the maximum number of active tasks that can stay with their owners within the quotas.
   */
  private static long mostThatCanStay(
      Map<String, SortedMap<TaskId, Role>> before,
      Set<String> members,
      List<TopologyPlan.Part> parts) {
    int tasks = parts.stream().mapToInt(TopologyPlan.Part::taskCount).sum();
    int even = tasks / members.size();
    long stay = 0;
    long wantMore = 0;
    for (Map.Entry<String, SortedMap<TaskId, Role>> member : before.entrySet()) {
      if (members.contains(member.getKey())) {
        long had = count(member.getValue(), Role.ACTIVE);
        stay += Math.min(had, even);
        wantMore += had > even ? 1 : 0;
      }
    }
    return stay + Math.min(wantMore, tasks % members.size());
  }

  private static long staying(
      Map<String, SortedMap<TaskId, Role>> before, Map<String, SortedMap<TaskId, Role>> now) {
    long stay = 0;
    for (Map.Entry<String, SortedMap<TaskId, Role>> member : now.entrySet()) {
      Map<TaskId, Role> had = before.getOrDefault(member.getKey(), new TreeMap<>());
      stay +=
          member.getValue().entrySet().stream()
              .filter(task -> task.getValue() == Role.ACTIVE)
              .filter(task -> had.get(task.getKey()) == Role.ACTIVE)
              .count();
    }
    return stay;
  }

  /** Asserts that moving any standby task would not improve the balance. */
  private static void assertLevel(
      Map<String, SortedMap<TaskId, Role>> assigned, Map<String, String> members) {
    Set<String> onProcess = new HashSet<>();
    assigned.forEach((id, has) -> has.keySet().forEach(t -> onProcess.add(members.get(id) + t)));
    assigned.forEach(
        (from, has) ->
            has.forEach(
                (task, role) ->
                    assigned.forEach(
                        (to, others) -> {
                          String process = members.get(to);
                          boolean may =
                              role == Role.STANDBY
                                  && (Objects.equals(process, members.get(from))
                                      || !onProcess.contains(process + task));
                          assertTrue(
                              !may || others.size() + 1 >= has.size(),
                              "a standby task should have moved to underloaded member " + to);
                        })));
  }

  /** With two zones of three processes each, a standby is never in the zone of its active task. */
  @Test
  void placesStandbysOnProcessesWithDifferentTags() {
    List<TopologyPlan.Part> parts = List.of(part("0", 12, true));
    Map<String, SortedMap<TaskId, Role>> now = new HashMap<>();
    for (int zones : new int[] {1, 2}) {
      // in the first round all processes are in the same zone
      List<Candidate> members = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        Map<TaskId, Role> had = now.getOrDefault("m" + i, new TreeMap<>());
        members.add(tagged("m" + i, "p" + i, had, "zone-" + i % zones));
      }
      now = StickyAssignor.assign(members, parts, 1);
    }

    Map<TaskId, Set<Integer>> zones = new HashMap<>();
    now.forEach(
        (id, has) ->
            has.keySet()
                .forEach(
                    task ->
                        zones
                            .computeIfAbsent(task, t -> new HashSet<>())
                            .add((id.charAt(1) - '0') % 2)));
    assertEquals(12, zones.size());
    zones.forEach((task, in) -> assertEquals(Set.of(0, 1), in, task.toString()));
    now.values().forEach(has -> assertEquals(4, has.size()));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void assignmentWithTagsIsStable(long seed) {
    Random random = new Random(seed);
    List<TopologyPlan.Part> parts = List.of(part("0", 1 + random.nextInt(12), true));
    int replicas = 1 + random.nextInt(2);
    Map<String, SortedMap<TaskId, Role>> now = Map.of();
    for (int round = 0; round < 4; round++) {
      List<Candidate> members = new ArrayList<>();
      int count = 2 + random.nextInt(7);
      for (int i = 0; i < count; i++) {
        Map<TaskId, Role> had = now.getOrDefault("m" + i, new TreeMap<>());
        members.add(tagged("m" + i, "p" + i, had, "z" + i % 3, i % 4 == 0 ? "" : "c" + i % 2));
      }
      now = StickyAssignor.assign(members, parts, replicas);
      List<Candidate> again = new ArrayList<>();
      for (Candidate member : members) {
        Map<TaskId, Role> has = of(now, member.memberId());
        again.add(
            new Candidate(member.memberId(), member.processId(), has, Map.of(), member.tags()));
      }
      Collections.shuffle(again, random);

      assertEquals(
          now,
          StickyAssignor.assign(again, parts, replicas),
          "reassigning the result must move no tasks");
    }
  }

  @Test
  void promotesStandbyAndReplacesItWhenOwnerLeaves() {
    List<TopologyPlan.Part> parts = List.of(part("0", 6, true));
    List<Candidate> three =
        List.of(
            member("a", "p1", Map.of()), member("b", "p2", Map.of()), member("c", "p3", Map.of()));
    Map<String, SortedMap<TaskId, Role>> first = StickyAssignor.assign(three, parts, 1);

    Map<String, SortedMap<TaskId, Role>> then =
        StickyAssignor.assign(
            List.of(member("b", "p2", of(first, "b")), member("c", "p3", of(first, "c"))),
            parts,
            1);

    of(first, "a")
        .forEach(
            (task, role) -> {
              if (role == Role.ACTIVE) {
                String copy = of(first, "b").containsKey(task) ? "b" : "c";
                assertEquals(Role.ACTIVE, of(then, copy).get(task));
              }
            });
    assertEquals(6, of(then, "b").size());
    assertEquals(6, of(then, "c").size());
  }

  @Test
  void assignsTenThousandTasksWithinTimeLimit() {
    List<TopologyPlan.Part> parts = List.of(part("0", 5_000, true), part("1", 5_000, true));
    List<Candidate> members = new ArrayList<>(List.of(member("m0", "p0", Map.of())));
    Map<String, SortedMap<TaskId, Role>> first = StickyAssignor.assign(members, parts, 2);
    members.set(0, member("m0", "p0", of(first, "m0")));
    for (int i = 1; i < 200; i++) {
      members.add(member("m" + i, "p" + i / 2, Map.of()));
    }

    Map<String, SortedMap<TaskId, Role>> then =
        assertTimeout(Duration.ofSeconds(30), () -> StickyAssignor.assign(members, parts, 2));

    then.values().forEach(has -> assertEquals(150, has.size()));
  }
}
