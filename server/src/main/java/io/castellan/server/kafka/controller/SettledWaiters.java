package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.TopicPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Callbacks that wait until a partition has no ZooKeeper write in flight, or until the controller
 * resigns. Owned by the controller lane.
 */
final class SettledWaiters {
  private final Map<TopicPartition, List<Runnable>> waiting = new HashMap<>();

  /** Runs a callback when the partition's pending write completes. */
  void await(TopicPartition partition, Runnable then) {
    waiting.computeIfAbsent(partition, p -> new ArrayList<>()).add(then);
  }

  /**
   * Runs a callback when the writes of all these partitions complete, or immediately if there are
   * none.
   */
  void awaitAll(Collection<TopicPartition> partitions, Runnable then) {
    if (partitions.isEmpty()) {
      then.run();
      return;
    }
    int[] open = {partitions.size()};
    for (TopicPartition partition : partitions) {
      await(
          partition,
          () -> {
            if (--open[0] == 0) {
              then.run();
            }
          });
    }
  }

  void onSettled(Collection<TopicPartition> partitions) {
    if (waiting.isEmpty()) {
      return;
    }
    for (TopicPartition partition : partitions) {
      List<Runnable> those = waiting.remove(partition);
      if (those != null) {
        those.forEach(Runnable::run);
      }
    }
  }

  /** Runs all callbacks, because the controller has resigned and no more writes will complete. */
  void end() {
    while (!waiting.isEmpty()) {
      onSettled(List.copyOf(waiting.keySet()));
    }
  }
}
