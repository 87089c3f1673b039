package io.castellan.server.zk.zab.election;

/**
 * The timeouts of leader election.
 *
 * @param finalizeWaitMs how long to wait for a better vote once a quorum agrees
 * @param minResendMs the initial wait for a notification before the vote is resent; doubled after
 *     each resend
 * @param maxResendMs the upper bound of the resend interval
 */
public record FastLeaderElectionTimeouts(long finalizeWaitMs, long minResendMs, long maxResendMs) {
  /** The default election timeouts of Apache ZooKeeper. */
  public static final FastLeaderElectionTimeouts DEFAULT =
      new FastLeaderElectionTimeouts(200, 200, 60_000);
}
