package io.castellan.server.zk.ensemble;

/**
 * Detects that this server's data belongs to another ensemble, for example after a data directory
 * was swapped. The symptom is a leader whose epoch is lower than this server's currentEpoch. A
 * deposed leader that has not yet noticed shows the same symptom, so it must persist for longer
 * than such a leader can last. Owned by the ensemble lane.
 */
public final class Estrangement {
  private final long limitMs;
  private long sinceMs;
  private long lastMs;
  private boolean told;

  public Estrangement(EnsembleTimes times) {
    this.limitMs = times.initMs() + times.syncMs();
  }

  /**
   * Records that a leader proposed an epoch lower than this server's currentEpoch.
   *
   * @return whether the symptom has lasted long enough to be conclusive
   */
  public boolean onTold(long nowMs) {
    if (!told || nowMs - lastMs > limitMs) {
      told = true;
      sinceMs = nowMs;
    }
    lastMs = nowMs;
    return nowMs - sinceMs > limitMs;
  }

  /** Clears the suspicion once this server has joined a leader. */
  public void end() {
    told = false;
  }
}
