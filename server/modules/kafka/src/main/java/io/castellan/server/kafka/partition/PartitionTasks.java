package io.castellan.server.kafka.partition;

import io.castellan.server.lane.Lane;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/** Passes a fetch's short steps to the lanes of its partitions, with one task for each lane. */
public final class PartitionTasks {
  private PartitionTasks() {}

  /**
   * Runs the task on each lane with that lane's entries. An idle lane runs on the calling thread,
   * because producers may be waiting for the result.
   *
   * @param entries must not change afterwards
   */
  public static <T> void run(
      List<T> entries, Function<T, FetchablePartition> partition, Consumer<List<T>> task) {
    if (entries.size() == 1) {
      FetchablePartition only = partition.apply(entries.get(0));
      execute(only.lane(), only, () -> task.accept(entries));
    } else if (!entries.isEmpty()) {
      Map<Lane, List<T>> byLane = new LinkedHashMap<>(4);
      for (T entry : entries) {
        byLane.computeIfAbsent(partition.apply(entry).lane(), lane -> new ArrayList<>()).add(entry);
      }
      byLane.forEach(
          (lane, own) -> execute(lane, partition.apply(own.get(0)), () -> task.accept(own)));
    }
  }

  private static void execute(Lane lane, FetchablePartition first, Runnable task) {
    if (first.canRunInline()) {
      lane.executeInline(task);
    } else {
      lane.execute(task);
    }
  }
}
