package io.castellan.server.kafka.group.streams;

import io.castellan.server.kafka.group.streams.Workload.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A sticky, balanced task assignor for streams groups.
 *
 * <p>Active tasks are assigned first. Each member's quota is the even share, plus one for as many
 * members as there are tasks left over, and members keep their tasks up to that quota. An
 * unassigned task goes to a member that has its state, or else to the least loaded member. Existing
 * standby tasks are kept and missing ones added; then standbys move from loaded to idle members
 * while that improves balance. Running the assignor on its own result changes nothing.
 *
 * <p>Processes may have tags, such as their zone. The assignor maximizes the number of distinct tag
 * values among the hosts of a task. For standbys that takes priority over balance, but it never
 * moves an active task.
 */
final class StickyAssignor {
  static final String NAME = "sticky";

  /** Orders tasks by partition first, so that each subtopology is spread across members. */
  private static final Comparator<TaskId> BY_PARTITION =
      Comparator.comparingInt(TaskId::partition).thenComparing(TaskId::subtopology);

  /**
   * A member as input to the assignor.
   *
   * @param before the member's previous target assignment
   * @param offsets the offset of the local state of each task for which the member has state
   * @param tags the tag values of its process, in the same order for all members; empty strings for
   *     missing tags
   */
  record Candidate(
      String memberId,
      String processId,
      Map<TaskId, Role> before,
      Map<TaskId, Long> offsets,
      List<String> tags) {}

  /** A member that has local state for a task. Greater progress means less to restore. */
  private record Trace(Member member, long progress) {
    static final long STANDBY = Long.MAX_VALUE;
    static final long ACTIVE = STANDBY - 1;
  }

  /** A standby task and the member it is assigned to. */
  private record Copy(TaskId task, Member member) {}

  private final Workload workload;
  private final Map<TaskId, Member> owners = new HashMap<>();
  private final Map<TaskId, List<Trace>> traces = new HashMap<>();
  private final List<Copy> copies = new ArrayList<>();

  private StickyAssignor(List<Candidate> candidates) {
    workload = new Workload(candidates);
    for (Candidate candidate : candidates) {
      Member member = workload.member(candidate.memberId());
      Map<TaskId, Long> progress = new HashMap<>(candidate.offsets());
      candidate
          .before()
          .forEach(
              (task, role) -> {
                if (role == Role.ACTIVE) {
                  owners.put(task, member);
                }
                progress.put(task, role == Role.STANDBY ? Trace.STANDBY : Trace.ACTIVE);
              });
      progress.forEach(
          (task, far) ->
              traces.computeIfAbsent(task, id -> new ArrayList<>()).add(new Trace(member, far)));
    }
    Comparator<Trace> furthestFirst = Comparator.comparingLong(Trace::progress).reversed();
    traces.values().forEach(of -> of.sort(furthestFirst.thenComparing(trace -> trace.member.id)));
  }

  /**
   * Computes the target assignment.
   *
   * @param members the group members; their order does not affect the result
   * @param subtopologies the subtopologies with their task counts
   * @param standbyReplicas the number of standbys per stateful task; fewer are assigned if there
   *     are not enough other processes
   * @return the tasks by member id
   */
  static Map<String, SortedMap<TaskId, Role>> assign(
      List<Candidate> members, List<TopologyPlan.Part> subtopologies, int standbyReplicas) {
    List<TaskId> stateful = new ArrayList<>();
    List<TaskId> stateless = new ArrayList<>();
    for (TopologyPlan.Part part : subtopologies) {
      for (int partition = 0; partition < part.taskCount(); partition++) {
        (part.isStateful() ? stateful : stateless).add(new TaskId(part.id(), partition));
      }
    }
    stateful.sort(BY_PARTITION);
    stateless.sort(BY_PARTITION);
    StickyAssignor assignor = new StickyAssignor(members);
    if (!members.isEmpty()) {
      assignor.placeActive(stateful, stateless);
      assignor.placeCopies(stateful, standbyReplicas);
      do {
        assignor.levelCopies();
      } while (assignor.spreadCopies());
    }
    Map<String, SortedMap<TaskId, Role>> assigned = new HashMap<>();
    assignor.workload.members().forEach(member -> assigned.put(member.id, member.tasks));
    return assigned;
  }

  // ---- active tasks ----

  /** The active task quota: an even share for every member, and one more for some. */
  private final class Share {
    private final int even;
    private int leftOver;

    Share(int taskCount) {
      even = taskCount / workload.members().size();
      leftOver = taskCount % workload.members().size();
    }

    /** Assigns the task unless the member has reached its quota, and returns whether it did. */
    boolean give(TaskId task, Member member) {
      if (member.load() > even || (member.load() == even && leftOver == 0)) {
        return false;
      }
      if (member.load() == even) {
        leftOver--;
      }
      workload.give(task, Role.ACTIVE, member);
      return true;
    }
  }

  private void placeActive(List<TaskId> stateful, List<TaskId> stateless) {
    Share share = new Share(stateful.size() + stateless.size());
    List<TaskId> all = new ArrayList<>(stateful);
    all.addAll(stateless);
    all.sort(BY_PARTITION);
    Set<TaskId> free = new LinkedHashSet<>();
    for (TaskId task : all) {
      Member owner = owners.get(task);
      if (owner == null || !share.give(task, owner)) {
        free.add(task);
      }
    }
    for (TaskId task : stateful) {
      if (free.contains(task) && giveToTrace(task, share)) {
        free.remove(task);
      }
    }
    for (TaskId task : free) {
      Member idlest = workload.idlestWithout(task);
      if (idlest == null || !share.give(task, idlest)) {
        throw new IllegalStateException("No member has quota left for active task " + task);
      }
    }
  }

  /**
   * Assigns the task to a member with local state, or to another thread of the same process, which
   * shares its state directory.
   */
  private boolean giveToTrace(TaskId task, Share share) {
    for (Trace trace : tracesOf(task)) {
      if (share.give(task, trace.member) || share.give(task, trace.member.process.idlest())) {
        return true;
      }
    }
    return false;
  }

  private List<Trace> tracesOf(TaskId task) {
    return traces.getOrDefault(task, List.of());
  }

  // ---- standby tasks ----

  private void placeCopies(List<TaskId> tasks, int replicas) {
    int each = Math.min(replicas, workload.processCount() - 1);
    Map<TaskId, Integer> missing = new LinkedHashMap<>();
    for (TaskId task : tasks) {
      missing.put(task, each - copyToTraces(task, each, Trace.STANDBY));
    }
    missing.forEach(
        (task, count) -> {
          for (int i = copyToTraces(task, count, Long.MIN_VALUE); i < count; i++) {
            copy(task, workload.idlestWithout(task));
          }
        });
  }

  /**
   * Adds standbys on members whose local state has at least the given progress, up to the limit,
   * and returns how many were added.
   */
  private int copyToTraces(TaskId task, int most, long progress) {
    int count = 0;
    for (Trace trace : tracesOf(task)) {
      if (count < most && trace.progress >= progress && !trace.member.process.has(task)) {
        copy(task, trace.member);
        count++;
      }
    }
    return count;
  }

  private void copy(TaskId task, @Nullable Member member) {
    if (member != null) {
      workload.give(task, Role.STANDBY, member);
      copies.add(new Copy(task, member));
    }
  }

  /**
   * Moves standbys to increase tag diversity and returns whether any moved. Each move adds a
   * distinct tag value and balancing never removes one, so the alternation terminates.
   */
  private boolean spreadCopies() {
    boolean moved = false;
    for (int i = 0; i < copies.size(); i++) {
      Copy copy = copies.get(i);
      Member apart = workload.idlestFurtherApart(copy.member, copy.task);
      if (apart != null) {
        move(i, apart);
        moved = true;
      }
    }
    return moved;
  }

  private void move(int number, Member to) {
    Copy copy = copies.get(number);
    workload.take(copy.task, copy.member);
    workload.give(copy.task, Role.STANDBY, to);
    copies.set(number, new Copy(copy.task, to));
  }

  /**
   * Moves standbys from loaded to idle members, newest first because those have no state to lose.
   * Terminates because every move reduces the imbalance.
   */
  private void levelCopies() {
    boolean moved = true;
    while (moved) {
      moved = false;
      for (int i = copies.size() - 1; i >= 0; i--) {
        Copy copy = copies.get(i);
        Member to = copy.member.process.idlest();
        Member elsewhere = workload.idlestAsFarApart(copy.member, copy.task);
        if (elsewhere != null && elsewhere.load() < to.load()) {
          to = elsewhere;
        }
        if (to.load() + 1 < copy.member.load()) {
          move(i, to);
          moved = true;
        }
      }
    }
  }
}
