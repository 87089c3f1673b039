package io.castellan.server.zk.zab;

/**
 * The timeouts between the servers of an ensemble.
 *
 * @param tickMs {@code tickTime}
 * @param initLimit ticks allowed for a learner to sync with the leader, and for a leader to form a
 *     quorum
 * @param syncLimit ticks of silence allowed between a leader and a learner
 */
public record QuorumTimeouts(int tickMs, int initLimit, int syncLimit) {
  /** Returns {@code initLimit} in milliseconds. */
  public long initMs() {
    return (long) tickMs * initLimit;
  }

  /** Returns {@code syncLimit} in milliseconds. */
  public long syncMs() {
    return (long) tickMs * syncLimit;
  }

  /**
   * Returns the heartbeat interval, which is half of {@code tickTime}. {@link ZabRole#onTick} is
   * called at this interval.
   */
  public long heartbeatMs() {
    return Math.max(1, tickMs / 2);
  }
}
