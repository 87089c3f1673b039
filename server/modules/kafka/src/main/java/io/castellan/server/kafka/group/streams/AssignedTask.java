package io.castellan.server.kafka.group.streams;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;

/** A task in a role: the element of a streams assignment, which has each task at most once. */
public record AssignedTask(String subtopology, int partition, StreamsTaskRole role)
    implements Comparable<AssignedTask> {
  private static final Comparator<AssignedTask> ORDER =
      Comparator.comparing(AssignedTask::subtopology)
          .thenComparingInt(AssignedTask::partition)
          .thenComparing(AssignedTask::role);

  @Override
  public int compareTo(AssignedTask other) {
    return ORDER.compare(this, other);
  }

  static AssignedTask of(TaskId task, StreamsTaskRole role) {
    return new AssignedTask(task.subtopology(), task.partition(), role);
  }

  TaskId id() {
    return new TaskId(subtopology, partition);
  }

  boolean isActive() {
    return role == StreamsTaskRole.ACTIVE;
  }

  static Set<AssignedTask> setOf(Map<TaskId, StreamsTaskRole> roles) {
    Set<AssignedTask> tasks = new TreeSet<>();
    roles.forEach((task, role) -> tasks.add(of(task, role)));
    return tasks;
  }

  static SortedMap<TaskId, StreamsTaskRole> roles(Set<AssignedTask> tasks) {
    SortedMap<TaskId, StreamsTaskRole> roles = new TreeMap<>();
    tasks.forEach(task -> roles.put(task.id(), task.role));
    return roles;
  }

  /** Converts the tasks of one role to one entry per subtopology, in sorted order. */
  public static <T> List<T> bySubtopology(
      Set<AssignedTask> tasks, StreamsTaskRole role, BiFunction<String, List<Integer>, T> entry) {
    SortedMap<String, List<Integer>> partitions = new TreeMap<>();
    tasks.stream()
        .filter(task -> task.role == role)
        .sorted()
        .forEach(task ->
            partitions
                .computeIfAbsent(task.subtopology, id -> new ArrayList<>())
                .add(task.partition));
    return partitions.entrySet().stream()
        .map(ids -> entry.apply(ids.getKey(), ids.getValue()))
        .toList();
  }

  /** The inverse of {@link #bySubtopology}. A task that is in several lists gets the first role. */
  static <T> Set<AssignedTask> parse(
      List<T> active,
      List<T> standby,
      List<T> warmup,
      Function<T, String> subtopology,
      Function<T, List<Integer>> partitions) {
    Map<TaskId, StreamsTaskRole> roles = new TreeMap<>();
    for (StreamsTaskRole role : StreamsTaskRole.values()) {
      List<T> entries =
          switch (role) {
            case ACTIVE -> active;
            case STANDBY -> standby;
            case WARMUP -> warmup;
          };
      for (T entry : entries) {
        for (int partition : partitions.apply(entry)) {
          roles.putIfAbsent(new TaskId(subtopology.apply(entry), partition), role);
        }
      }
    }
    return setOf(roles);
  }
}
