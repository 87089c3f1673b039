package io.castellan.server.zk.zab.election;

/**
 * The timeouts of leader election.
 *
 * @param finalizeWaitMs how long to wait for a better vote once a quorum agrees
 * @param minResendMs the initial wait for a notification before the vote is resent; doubled after
 *     each resend
 * @param maxResendMs the upper bound of the resend interval
 * @param tickMs {@code tickTime}
 */
public record FastLeaderElectionTimeouts(
    long finalizeWaitMs, long minResendMs, long maxResendMs, long tickMs) {
  /** The default election timeouts of Apache ZooKeeper. */
  public static final FastLeaderElectionTimeouts DEFAULT =
      new FastLeaderElectionTimeouts(200, 200, 60_000, 2_000);

  /**
   * Returns how long to wait for a leader with a later epoch to step down. It notices within a tick
   * that its followers are gone, and a busy machine gets the same margin whatever the tick.
   */
  long laterLeaderWaitMs() {
    return tickMs + 3_000;
  }
}
