package io.castellan.server.kafka.tier;

import io.castellan.server.lane.BoundedWorkerPool;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Periodic work of a partition's leader. At most one run is queued or running at a time. */
final class LeaderTask {
  /** One run of the work. Runs happen one after the other, on any thread of the pool. */
  interface Work {
    /**
     * Does the work that is due.
     *
     * @param isNewEpoch whether this is the first run in the leader epoch
     * @return true if more is due, which then waits behind the other partitions
     */
    boolean run(int leaderEpoch, boolean isNewEpoch) throws IOException;
  }

  private final TierContext context;
  private final TieredPartition partition;
  private final BoundedWorkerPool pool;
  private final TierFailures.Action action;
  private final Work work;
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private int lastEpoch = -1;

  LeaderTask(
      TierContext context,
      TieredPartition partition,
      BoundedWorkerPool pool,
      TierFailures.Action action,
      Work work) {
    this.context = context;
    this.partition = partition;
    this.pool = pool;
    this.action = action;
    this.work = work;
  }

  void schedule() {
    if (scheduled.compareAndSet(false, true) && !pool.tryExecute(this::run)) {
      scheduled.set(false);
    }
  }

  private void run() {
    int epoch = partition.handle().role().leaderEpoch();
    boolean hasMore = false;
    try {
      if (partition.leads(epoch)) {
        boolean isNewEpoch = epoch != lastEpoch;
        if (isNewEpoch) {
          // The previous leader's last uploads must be known.
          context.await(context.metadata.catchUp(partition.id()));
          lastEpoch = epoch;
        }
        hasMore = work.run(epoch, isNewEpoch);
        context.problems.onSuccess(action, partition.id());
      }
    } catch (IOException | RuntimeException e) {
      if (partition.leads(epoch)) {
        context.onFailure(action, partition.id(), e);
      }
    } finally {
      scheduled.set(false);
    }
    if (hasMore) {
      schedule();
    }
  }
}
