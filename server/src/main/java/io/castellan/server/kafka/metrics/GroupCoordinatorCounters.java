package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.group.GroupMetricsListener;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts group coordinator events since the broker started. Updated by the coordinator lanes and
 * readable from any thread.
 */
public final class GroupCoordinatorCounters implements GroupMetricsListener {
  private final LongAdder committed = new LongAdder();
  private final LongAdder expired = new LongAdder();
  private final LongAdder deleted = new LongAdder();
  private final LongAdder rebalances = new LongAdder();

  @Override
  public void onOffsetsCommitted(int offsets) {
    committed.add(offsets);
  }

  @Override
  public void onOffsetsExpired(int offsets) {
    expired.add(offsets);
  }

  @Override
  public void onOffsetsDeleted(int offsets) {
    deleted.add(offsets);
  }

  @Override
  public void onRebalanceCompleted() {
    rebalances.increment();
  }

  /** Returns the number of offsets committed. */
  public long committed() {
    return committed.sum();
  }

  /** Returns the number of offsets that expired. */
  public long expired() {
    return expired.sum();
  }

  /** Returns the number of offsets deleted by admin requests. */
  public long deleted() {
    return deleted.sum();
  }

  /** Returns the number of completed rebalances of classic groups. */
  public long rebalances() {
    return rebalances.sum();
  }
}
