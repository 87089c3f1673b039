package io.castellan.server.zk.pipeline;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a leader sends its prepared writes as a batch of proposals. Every batch, however
 * small, costs each server an fsync and several thread wake-ups. Owned by the ensemble lane.
 *
 * <p>As in Nagle's algorithm, new writes are held until the previous batch is committed. The leader
 * then waits until each session has submitted as many new writes as it had in the previous batch.
 * Both synchronous and pipelining clients submit them promptly. All waiting ends two milliseconds
 * after the previous batch was sent. A single synchronous client never waits.
 *
 * <p>Fewer batches also reduce tail latency on disks that stall at an IOPS limit.
 */
final class ProposalBatchPolicy {
  static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private static final long NO_ZXID = Long.MAX_VALUE;

  private long firstPlannedZxid;
  private long lastPlannedZxid;
  private long sentZxid;
  private long sentNanos;
  private long committedZxid;

  /** The number of writes per session that the leader has prepared but not yet proposed. */
  private Map<Long, Integer> planned = new HashMap<>();

  /**
   * The number of further writes that the leader expects from each session before it sends the next
   * batch. It starts at the session's write count in the previous batch.
   */
  private Map<Long, Integer> expectedWrites = new HashMap<>();

  ProposalBatchPolicy() {
    reset();
  }

  /** Clears all batching state when the server changes its quorum role. */
  void reset() {
    firstPlannedZxid = NO_ZXID;
    lastPlannedZxid = 0;
    sentZxid = 0;
    committedZxid = 0;
    planned.clear();
    expectedWrites.clear();
  }

  void onPlanned(long zxid, long sessionId) {
    firstPlannedZxid = Math.min(firstPlannedZxid, zxid);
    lastPlannedZxid = zxid;
    planned.merge(sessionId, 1, Integer::sum);
    expectedWrites.computeIfPresent(sessionId, (session, count) -> count == 1 ? null : count - 1);
  }

  /** Returns whether the leader has prepared the transaction but not yet sent its proposal. */
  boolean isHeld(long zxid) {
    return zxid >= firstPlannedZxid;
  }

  /**
   * Returns how many more nanoseconds the leader should wait before it proposes the pending writes;
   * 0 or less means now.
   *
   * @param nowNanos the monotonic clock
   */
  long waitNanos(long nowNanos) {
    if (firstPlannedZxid == NO_ZXID || (committedZxid >= sentZxid && expectedWrites.isEmpty())) {
      return 0;
    }
    return sentNanos + MAX_DELAY_NANOS - nowNanos;
  }

  /**
   * Records that the proposals of all prepared writes were sent.
   *
   * @param nowNanos the monotonic clock
   */
  void onSent(long nowNanos) {
    if (firstPlannedZxid == NO_ZXID) {
      return;
    }
    firstPlannedZxid = NO_ZXID;
    sentZxid = lastPlannedZxid;
    sentNanos = nowNanos;
    expectedWrites = planned;
    // allocate a new map, because a cleared HashMap would keep its peak capacity
    planned = new HashMap<>();
  }

  /** Records that all transactions up to {@code zxid} are committed. */
  void onCommitted(long zxid) {
    committedZxid = zxid;
  }
}
