package io.castellan.server.zk.zab;

/**
 * Detects that this server's data belongs to another ensemble, for example after a data directory
 * was swapped. The symptom is a leader whose epoch is lower than this server's currentEpoch. A
 * deposed leader causes the same symptom until it steps down, so the symptom counts only if it
 * lasts longer than {@code initLimit} plus {@code syncLimit}. Owned by the ensemble lane.
 */
public final class WrongEnsembleDataDetector {
  private final long limitMs;
  private long firstSeenMs;
  private long lastSeenMs;
  private boolean suspected;

  public WrongEnsembleDataDetector(QuorumTimeouts timeouts) {
    this.limitMs = timeouts.initMs() + timeouts.syncMs();
  }

  /**
   * Records that a leader proposed an epoch lower than this server's currentEpoch.
   *
   * @return true if this has kept happening for longer than {@code initLimit} plus {@code
   *     syncLimit}, which shows that this server's data comes from another ensemble
   */
  public boolean onStaleLeaderEpoch(long nowMs) {
    if (!suspected || nowMs - lastSeenMs > limitMs) {
      suspected = true;
      firstSeenMs = nowMs;
    }
    lastSeenMs = nowMs;
    return nowMs - firstSeenMs > limitMs;
  }

  /**
   * Resets the timer that measures how long leaders have proposed epochs below this server's
   * currentEpoch. Called when this server joins a leader.
   */
  public void reset() {
    suspected = false;
  }
}
