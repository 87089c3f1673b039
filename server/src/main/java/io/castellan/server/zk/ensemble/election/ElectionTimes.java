package io.castellan.server.zk.ensemble.election;

/**
 * The timeouts of leader election.
 *
 * @param finalizeMs how long to wait for a better vote once a quorum agrees
 * @param firstResendMs the initial wait for a notification before the vote is resent; doubled after
 *     each resend
 * @param lastResendMs the upper bound of the resend interval
 */
public record ElectionTimes(long finalizeMs, long firstResendMs, long lastResendMs) {
  /** Apache ZooKeeper's defaults. */
  public static final ElectionTimes STOCK = new ElectionTimes(200, 200, 60_000);
}
