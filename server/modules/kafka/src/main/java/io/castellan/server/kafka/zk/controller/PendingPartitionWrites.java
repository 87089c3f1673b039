package io.castellan.server.kafka.zk.controller;

import io.castellan.server.kafka.common.TopicPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Callbacks that wait until a partition has no ZooKeeper write in flight, or until the controller
 * resigns. Owned by the controller lane.
 */
final class PendingPartitionWrites {
  private final Map<TopicPartition, List<Runnable>> waiting = new HashMap<>();

  /** Runs a callback when the partition's pending ZooKeeper write completes. */
  void await(TopicPartition partition, Runnable callback) {
    waiting.computeIfAbsent(partition, p -> new ArrayList<>()).add(callback);
  }

  /**
   * Runs a callback once the pending ZooKeeper writes of all given partitions have completed, or
   * immediately if no partitions are given.
   */
  void awaitAll(Collection<TopicPartition> partitions, Runnable callback) {
    if (partitions.isEmpty()) {
      callback.run();
      return;
    }
    int[] remaining = {partitions.size()};
    for (TopicPartition partition : partitions) {
      await(
          partition,
          () -> {
            if (--remaining[0] == 0) {
              callback.run();
            }
          });
    }
  }

  void onWritesCompleted(Collection<TopicPartition> partitions) {
    if (waiting.isEmpty()) {
      return;
    }
    for (TopicPartition partition : partitions) {
      List<Runnable> callbacks = waiting.remove(partition);
      if (callbacks != null) {
        callbacks.forEach(Runnable::run);
      }
    }
  }

  /**
   * Runs all callbacks that are waiting for ZooKeeper writes. Called when the controller resigns,
   * after which those writes never complete.
   */
  void releaseAll() {
    while (!waiting.isEmpty()) {
      onWritesCompleted(List.copyOf(waiting.keySet()));
    }
  }
}
