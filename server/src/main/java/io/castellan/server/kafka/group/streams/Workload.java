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
 * Tracks the tasks of each member and process during one assignment, to find the least loaded
 * member. A process never gets a task twice, because its threads share a state directory.
 */
final class Workload {
  /** A group member, which is one stream thread. */
  static final class Member {
    final String id;
    final Instance process;
    final SortedMap<TaskId, Role> tasks = new TreeMap<>();

    private Member(String id, Instance process) {
      this.id = id;
      this.process = process;
    }

    int load() {
      return tasks.size();
    }
  }

  /** One running instance of the application. */
  static final class Instance {
    private final String id;
    private final List<String> tags;
    private final TreeSet<Member> members =
        new TreeSet<>(Comparator.comparingInt(Member::load).thenComparing(member -> member.id));
    private final Set<TaskId> tasks = new HashSet<>();

    private Instance(String id, List<String> tags) {
      this.id = id;
      this.tags = tags;
    }

    Member idlest() {
      return members.first();
    }

    boolean has(TaskId task) {
      return tasks.contains(task);
    }

    private double tasksPerMember() {
      return (double) tasks.size() / members.size();
    }
  }

  private final TreeSet<Instance> processes =
      new TreeSet<>(
          Comparator.<Instance>comparingInt(process -> process.idlest().load())
              .thenComparingDouble(Instance::tasksPerMember)
              .thenComparing(process -> process.id));

  private final SortedMap<String, Member> members = new TreeMap<>();

  /** The processes that host each task; maintained only if tags are configured. */
  private final Map<TaskId, Set<Instance>> places = new HashMap<>();

  private final int tagCount;

  /** Creates a tracker in which no member has tasks. */
  Workload(Collection<StickyAssignor.Candidate> candidates) {
    SortedMap<String, Instance> byId = new TreeMap<>();
    List<StickyAssignor.Candidate> inOrder = new ArrayList<>(candidates);
    inOrder.sort(Comparator.comparing(StickyAssignor.Candidate::memberId));
    tagCount = inOrder.isEmpty() ? 0 : inOrder.get(0).tags().size();
    for (StickyAssignor.Candidate candidate : inOrder) {
      Instance process =
          byId.computeIfAbsent(
              candidate.processId(), id -> new Instance(id, List.copyOf(candidate.tags())));
      Member member = new Member(candidate.memberId(), process);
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

  void give(TaskId task, Role role, Member member) {
    change(
        member,
        () -> {
          member.tasks.put(task, role);
          member.process.tasks.add(task);
        });
    if (tagCount > 0) {
      places.computeIfAbsent(task, id -> new HashSet<>()).add(member.process);
    }
  }

  void take(TaskId task, Member member) {
    change(
        member,
        () -> {
          member.tasks.remove(task);
          member.process.tasks.remove(task);
        });
    if (tagCount > 0) {
      places.getOrDefault(task, new HashSet<>()).remove(member.process);
    }
  }

  /**
   * Applies a change to a member's load. Both sets are sorted by load, so the entries are removed
   * and reinserted.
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
  @Nullable Member idlestWithout(TaskId task) {
    for (Instance process : processes) {
      if (!process.has(task)) {
        return process.idlest();
      }
    }
    return null;
  }

  // ---- tags ----

  /**
   * Returns the least loaded member that could take over the task without reducing its tag
   * diversity, or null.
   */
  @Nullable Member idlestAsFarApart(Member instead, TaskId task) {
    return idlest(instead.process, task, newValues(instead.process, instead.process, task));
  }

  /**
   * Returns the least loaded member that would increase the task's tag diversity the most; null if
   * none would.
   */
  @Nullable Member idlestFurtherApart(Member instead, TaskId task) {
    if (tagCount == 0) {
      return null;
    }
    int most = newValues(instead.process, instead.process, task);
    boolean more = false;
    for (Instance process : processes) {
      int values = process.has(task) ? 0 : newValues(process, instead.process, task);
      if (values > most) {
        most = values;
        more = true;
      }
    }
    return more ? idlest(instead.process, task, most) : null;
  }

  private @Nullable Member idlest(Instance instead, TaskId task, int leastNewValues) {
    for (Instance process : processes) {
      if (!process.has(task) && newValues(process, instead, task) >= leastNewValues) {
        return process.idlest();
      }
    }
    return null;
  }

  /**
   * Returns how many of the process's tag values no other host of the task has.
   *
   * @param instead the host that the process would replace
   */
  private int newValues(Instance process, Instance instead, TaskId task) {
    int values = 0;
    for (int i = 0; i < tagCount; i++) {
      String value = process.tags.get(i);
      boolean isNew = !value.isEmpty();
      for (Instance other : places.getOrDefault(task, Set.of())) {
        isNew &= other.equals(instead) || !value.equals(other.tags.get(i));
      }
      values += isNew ? 1 : 0;
    }
    return values;
  }
}
