package io.castellan.server.kafka.group.streams;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the tasks of each streams group member and process during one assignment, to find the
 * least loaded member. A process never gets two copies of the same task, because its threads share
 * a state directory.
 */
final class StreamsTaskLoadTracker {
  /** A group member, which is one stream thread. */
  static final class Member {
    final String id;
    final StreamsProcess process;
    final SortedMap<TaskId, StreamsTaskRole> tasks = new TreeMap<>();

    private Member(String id, StreamsProcess process) {
      this.id = id;
      this.process = process;
    }

    int load() {
      return tasks.size();
    }
  }

  /**
   * One running instance of the Kafka Streams application, whose stream threads are group members.
   */
  static final class StreamsProcess {
    private final String id;
    private final List<String> tags;
    private final TreeSet<Member> members =
        new TreeSet<>(Comparator.comparingInt(Member::load).thenComparing(member -> member.id));
    private final Set<TaskId> tasks = new HashSet<>();

    private StreamsProcess(String id, List<String> tags) {
      this.id = id;
      this.tags = tags;
    }

    Member leastLoaded() {
      return members.first();
    }

    boolean has(TaskId task) {
      return tasks.contains(task);
    }

    private double tasksPerMember() {
      return (double) tasks.size() / members.size();
    }
  }

  private final TreeSet<StreamsProcess> processes =
      new TreeSet<>(
          Comparator.<StreamsProcess>comparingInt(process -> process.leastLoaded().load())
              .thenComparingDouble(StreamsProcess::tasksPerMember)
              .thenComparing(process -> process.id));

  private final SortedMap<String, Member> members = new TreeMap<>();

  /**
   * The Streams processes that host each task. Maintained only if client tags are configured for
   * rack-aware assignment.
   */
  private final Map<TaskId, Set<StreamsProcess>> hostsByTask = new HashMap<>();

  private final int tagCount;

  /** Creates a tracker of the task load of the given members. Every member starts without tasks. */
  StreamsTaskLoadTracker(Collection<StickyTaskAssignor.MemberSpec> specs) {
    SortedMap<String, StreamsProcess> byId = new TreeMap<>();
    List<StickyTaskAssignor.MemberSpec> inOrder = new ArrayList<>(specs);
    inOrder.sort(Comparator.comparing(StickyTaskAssignor.MemberSpec::memberId));
    tagCount = inOrder.isEmpty() ? 0 : inOrder.get(0).tags().size();
    for (StickyTaskAssignor.MemberSpec spec : inOrder) {
      StreamsProcess process =
          byId.computeIfAbsent(
              spec.processId(), id -> new StreamsProcess(id, List.copyOf(spec.tags())));
      Member member = new Member(spec.memberId(), process);
      process.members.add(member);
      members.put(member.id, member);
    }
    processes.addAll(byId.values());
  }

  Collection<Member> members() {
    return members.values();
  }

  /** Returns the member with the id, which must have been passed to the constructor. */
  Member member(String id) {
    return Objects.requireNonNull(members.get(id));
  }

  int processCount() {
    return processes.size();
  }

  void assign(TaskId task, StreamsTaskRole role, Member member) {
    change(
        member,
        () -> {
          member.tasks.put(task, role);
          member.process.tasks.add(task);
        });
    if (tagCount > 0) {
      hostsByTask.computeIfAbsent(task, id -> new HashSet<>()).add(member.process);
    }
  }

  void unassign(TaskId task, Member member) {
    change(
        member,
        () -> {
          member.tasks.remove(task);
          member.process.tasks.remove(task);
        });
    if (tagCount > 0) {
      hostsByTask.getOrDefault(task, new HashSet<>()).remove(member.process);
    }
  }

  /**
   * Runs an action that changes a member's load. The sets of members and of processes are sorted by
   * load, so the member and its process are removed first and reinserted afterwards.
   */
  private void change(Member member, Runnable change) {
    processes.remove(member.process);
    member.process.members.remove(member);
    change.run();
    member.process.members.add(member);
    processes.add(member.process);
  }

  /**
   * Returns the least loaded member of a process that does not host the task; null if all processes
   * host it.
   */
  @Nullable Member leastLoadedWithout(TaskId task) {
    for (StreamsProcess process : processes) {
      if (!process.has(task)) {
        return process.leastLoaded();
      }
    }
    return null;
  }

  // ---- client tags ----

  /**
   * Returns the least loaded member to which a standby task can move, or null if there is none. The
   * move must not reduce the spread of the task's replicas over client tag values, such as zones.
   */
  @Nullable Member leastLoadedWithEqualDiversity(Member replaced, TaskId task) {
    return leastLoaded(
        replaced.process, task, distinctTagValues(replaced.process, replaced.process, task));
  }

  /**
   * Finds a member to move a standby task to, so that the task's replicas are spread over more
   * client tag values, such as zones. Prefers the member that improves the spread most, and then
   * the least loaded one. Returns null if no move improves the spread.
   */
  @Nullable Member leastLoadedWithMoreDiversity(Member replaced, TaskId task) {
    if (tagCount == 0) {
      return null;
    }
    int best = distinctTagValues(replaced.process, replaced.process, task);
    boolean improved = false;
    for (StreamsProcess process : processes) {
      int values = process.has(task) ? 0 : distinctTagValues(process, replaced.process, task);
      if (values > best) {
        best = values;
        improved = true;
      }
    }
    return improved ? leastLoaded(replaced.process, task, best) : null;
  }

  private @Nullable Member leastLoaded(
      StreamsProcess replaced, TaskId task, int minDistinctValues) {
    for (StreamsProcess process : processes) {
      if (!process.has(task) && distinctTagValues(process, replaced, task) >= minDistinctValues) {
        return process.leastLoaded();
      }
    }
    return null;
  }

  /**
   * Counts the client tags (such as the zone) in which this process differs from every other
   * process that hosts the task.
   *
   * @param replaced the process that would give up the task, and is therefore left out of the
   *     comparison
   */
  private int distinctTagValues(StreamsProcess process, StreamsProcess replaced, TaskId task) {
    int values = 0;
    for (int i = 0; i < tagCount; i++) {
      String value = process.tags.get(i);
      boolean isNew = !value.isEmpty();
      for (StreamsProcess other : hostsByTask.getOrDefault(task, Set.of())) {
        isNew &= other.equals(replaced) || !value.equals(other.tags.get(i));
      }
      values += isNew ? 1 : 0;
    }
    return values;
  }
}
