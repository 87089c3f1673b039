package io.castellan.server.kafka.partition;

import io.castellan.server.lane.MovableExecutor;

/**
 * The storage lane that owns a partition, and the executor that runs the partition's tasks on it.
 * The lane changes only when the log moves to another log directory. Thread-safe.
 */
final class PartitionLaneAssignment {
  private final MovableExecutor executor;
  private volatile StorageLane owner;

  /**
   * The number of unfinished LeaderAndIsr and StopReplica changes for the partition. Guarded by the
   * {@link StorageLaneAssigner}.
   */
  int pendingChanges;

  /**
   * Places a partition on a lane.
   *
   * @param movable whether the broker has another log directory to which the log could move
   */
  PartitionLaneAssignment(StorageLane owner, boolean movable) {
    this.owner = owner;
    this.executor =
        movable ? MovableExecutor.startingOn(owner.lane()) : MovableExecutor.fixedTo(owner.lane());
  }

  StorageLane owner() {
    return owner;
  }

  MovableExecutor executor() {
    return executor;
  }

  /** Passes the partition to another lane; see {@link MovableExecutor#transferTo}. */
  void transferTo(StorageLane next, Runnable first) {
    owner = next;
    executor.transferTo(next.lane(), first);
  }
}
