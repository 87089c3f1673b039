package io.castellan.server.kafka.group.streams;

import io.castellan.server.kafka.group.streams.StreamsTaskLoadTracker.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A sticky, balanced task assignor for streams groups.
 *
 * <p>Active tasks are assigned first. Each member's quota is the even share, and the tasks left
 * over raise the quota of some members by one. Members keep their tasks up to their quota. An
 * unassigned task goes to a member that has its state, or else to the least loaded member. Existing
 * standby tasks are kept and missing ones added; then standbys move from loaded to idle members
 * while that improves balance. Running the assignor on its own result changes nothing.
 *
 * <p>Processes may have tags, such as their zone. The assignor maximizes the number of distinct tag
 * values among the hosts of a task. For standbys this takes priority over balance, but an active
 * task is never moved because of tags.
 */
final class StickyTaskAssignor {
  static final String NAME = "sticky";

  /**
   * Orders tasks by partition number first, so that a member over its quota gives up some tasks of
   * each subtopology.
   */
  private static final Comparator<TaskId> BY_PARTITION =
      Comparator.comparingInt(TaskId::partition).thenComparing(TaskId::subtopology);

  /**
   * A streams group member as input to the task assignor.
   *
   * @param previousTarget the member's previous target assignment
   * @param offsets how far the member has restored its local state, by task
   * @param tags the client tag values of the member's process, in the same order for all members;
   *     empty strings for missing tags
   */
  record MemberSpec(
      String memberId,
      String processId,
      Map<TaskId, StreamsTaskRole> previousTarget,
      Map<TaskId, Long> offsets,
      List<String> tags) {}

  /**
   * A member that has local state for a task. A higher {@code progress} means that the member would
   * have less state to restore.
   */
  private record LocalState(Member member, long progress) {
    static final long STANDBY = Long.MAX_VALUE;
    static final long ACTIVE = STANDBY - 1;
  }

  /** A standby task and the member it is assigned to. */
  private record StandbyPlacement(TaskId task, Member member) {}

  private final StreamsTaskLoadTracker loads;
  private final Map<TaskId, Member> owners = new HashMap<>();
  private final Map<TaskId, List<LocalState>> localStates = new HashMap<>();
  private final List<StandbyPlacement> standbys = new ArrayList<>();

  private StickyTaskAssignor(List<MemberSpec> specs) {
    loads = new StreamsTaskLoadTracker(specs);
    for (MemberSpec spec : specs) {
      Member member = loads.member(spec.memberId());
      Map<TaskId, Long> progress = new HashMap<>(spec.offsets());
      spec.previousTarget()
          .forEach((task, role) -> {
            if (role == StreamsTaskRole.ACTIVE) {
              owners.put(task, member);
            }
            progress.put(
                task, role == StreamsTaskRole.STANDBY ? LocalState.STANDBY : LocalState.ACTIVE);
          });
      progress.forEach((task, offset) ->
          localStates
              .computeIfAbsent(task, id -> new ArrayList<>())
              .add(new LocalState(member, offset)));
    }
    Comparator<LocalState> furthestFirst =
        Comparator.comparingLong(LocalState::progress).reversed();
    localStates
        .values()
        .forEach(
            states -> states.sort(furthestFirst.thenComparing(localState -> localState.member.id)));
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
  static Map<String, SortedMap<TaskId, StreamsTaskRole>> assign(
      List<MemberSpec> members,
      List<ConfiguredTopology.ConfiguredSubtopology> subtopologies,
      int standbyReplicas) {
    List<TaskId> stateful = new ArrayList<>();
    List<TaskId> stateless = new ArrayList<>();
    for (ConfiguredTopology.ConfiguredSubtopology subtopology : subtopologies) {
      for (int partition = 0; partition < subtopology.taskCount(); partition++) {
        (subtopology.isStateful() ? stateful : stateless)
            .add(new TaskId(subtopology.id(), partition));
      }
    }
    stateful.sort(BY_PARTITION);
    stateless.sort(BY_PARTITION);
    StickyTaskAssignor assignor = new StickyTaskAssignor(members);
    if (!members.isEmpty()) {
      assignor.assignActiveTasks(stateful, stateless);
      assignor.assignStandbyTasks(stateful, standbyReplicas);
      do {
        assignor.balanceStandbys();
      } while (assignor.spreadStandbysAcrossTags());
    }
    Map<String, SortedMap<TaskId, StreamsTaskRole>> assigned = new HashMap<>();
    assignor.loads.members().forEach(member -> assigned.put(member.id, member.tasks));
    return assigned;
  }

  // ---- active tasks ----

  /**
   * Limits the active tasks per member. Each member gets the task count divided by the member
   * count, and the remaining tasks go one each to some of the members.
   */
  private final class ActiveQuota {
    private final int minQuota;
    private int remainder;

    ActiveQuota(int taskCount) {
      minQuota = taskCount / loads.members().size();
      remainder = taskCount % loads.members().size();
    }

    /**
     * Assigns the active task to the member unless the member already has its even share of active
     * tasks. Returns whether the task was assigned.
     */
    boolean tryAssign(TaskId task, Member member) {
      if (member.load() > minQuota || (member.load() == minQuota && remainder == 0)) {
        return false;
      }
      if (member.load() == minQuota) {
        remainder--;
      }
      loads.assign(task, StreamsTaskRole.ACTIVE, member);
      return true;
    }
  }

  private void assignActiveTasks(List<TaskId> stateful, List<TaskId> stateless) {
    ActiveQuota quota = new ActiveQuota(stateful.size() + stateless.size());
    List<TaskId> all = new ArrayList<>(stateful);
    all.addAll(stateless);
    all.sort(BY_PARTITION);
    // Dealt out one subtopology after another, so that each is spread across the members.
    Set<TaskId> unassigned = new TreeSet<>();
    for (TaskId task : all) {
      Member owner = owners.get(task);
      if (owner == null || !quota.tryAssign(task, owner)) {
        unassigned.add(task);
      }
    }
    for (TaskId task : stateful) {
      if (unassigned.contains(task) && assignToMemberWithState(task, quota)) {
        unassigned.remove(task);
      }
    }
    for (TaskId task : unassigned) {
      Member leastLoaded = loads.leastLoadedWithout(task);
      if (leastLoaded == null || !quota.tryAssign(task, leastLoaded)) {
        throw new IllegalStateException("No member has quota left for active task " + task);
      }
    }
  }

  /**
   * Assigns the task to a member that has local state for it. If that member is full, tries another
   * member of the same Streams process, because the members of a process share a state directory.
   * Returns whether the task was assigned.
   */
  private boolean assignToMemberWithState(TaskId task, ActiveQuota quota) {
    for (LocalState localState : localStatesOf(task)) {
      if (quota.tryAssign(task, localState.member)
          || quota.tryAssign(task, localState.member.process.leastLoaded())) {
        return true;
      }
    }
    return false;
  }

  private List<LocalState> localStatesOf(TaskId task) {
    return localStates.getOrDefault(task, List.of());
  }

  // ---- standby tasks ----

  private void assignStandbyTasks(List<TaskId> tasks, int replicas) {
    int standbysPerTask = Math.min(replicas, loads.processCount() - 1);
    Map<TaskId, Integer> missing = new LinkedHashMap<>();
    for (TaskId task : tasks) {
      missing.put(
          task,
          standbysPerTask
              - addStandbysOnMembersWithState(task, standbysPerTask, LocalState.STANDBY));
    }
    missing.forEach((task, count) -> {
      for (int i = addStandbysOnMembersWithState(task, count, Long.MIN_VALUE); i < count; i++) {
        addStandby(task, loads.leastLoadedWithout(task));
      }
    });
  }

  /**
   * Places up to {@code maxCount} standbys of the task on members that already have local state for
   * it. A member qualifies only if it has restored that state at least as far as {@code progress}.
   * Returns the number of standbys added.
   */
  private int addStandbysOnMembersWithState(TaskId task, int maxCount, long progress) {
    int count = 0;
    for (LocalState localState : localStatesOf(task)) {
      if (count < maxCount
          && localState.progress >= progress
          && !localState.member.process.has(task)) {
        addStandby(task, localState.member);
        count++;
      }
    }
    return count;
  }

  private void addStandby(TaskId task, @Nullable Member member) {
    if (member != null) {
      loads.assign(task, StreamsTaskRole.STANDBY, member);
      standbys.add(new StandbyPlacement(task, member));
    }
  }

  /**
   * Moves standby tasks so that the copies of each task span more distinct client tag values, such
   * as zones. Returns whether any task moved.
   *
   * <p>The caller alternates between this method and {@link #balanceStandbys}. That loop
   * terminates, because each move here increases the spread and balancing never reduces it.
   */
  private boolean spreadStandbysAcrossTags() {
    boolean moved = false;
    for (int i = 0; i < standbys.size(); i++) {
      StandbyPlacement standby = standbys.get(i);
      Member diverseMember = loads.leastLoadedWithMoreDiversity(standby.member, standby.task);
      if (diverseMember != null) {
        move(i, diverseMember);
        moved = true;
      }
    }
    return moved;
  }

  private void move(int index, Member to) {
    StandbyPlacement standby = standbys.get(index);
    loads.unassign(standby.task, standby.member);
    loads.assign(standby.task, StreamsTaskRole.STANDBY, to);
    standbys.set(index, new StandbyPlacement(standby.task, to));
  }

  /**
   * Moves standby tasks from more loaded to less loaded members. The most recently added standbys
   * move first, because they have no local state to lose. The loop terminates because every move
   * reduces the imbalance.
   */
  private void balanceStandbys() {
    boolean moved = true;
    while (moved) {
      moved = false;
      for (int i = standbys.size() - 1; i >= 0; i--) {
        StandbyPlacement standby = standbys.get(i);
        Member to = standby.member.process.leastLoaded();
        Member elsewhere = loads.leastLoadedWithEqualDiversity(standby.member, standby.task);
        if (elsewhere != null && elsewhere.load() < to.load()) {
          to = elsewhere;
        }
        if (to.load() + 1 < standby.member.load()) {
          move(i, to);
          moved = true;
        }
      }
    }
  }
}
