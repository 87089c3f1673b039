package io.castellan.server.zk.metrics;

/**
 * The last, minimum and maximum size in bytes of the leader's proposals. Owned by the ensemble
 * lane.
 */
public final class ProposalSizeStats {
  private static final int NONE = -1;

  private int last = NONE;
  private int min = NONE;
  private int max = NONE;

  /** Records the size of a proposal. */
  public void add(int bytes) {
    last = bytes;
    min = min == NONE ? bytes : Math.min(min, bytes);
    max = Math.max(max, bytes);
  }

  /** Returns the size of the last proposal, or -1 if there has been none. */
  public int last() {
    return last;
  }

  /** Returns the size of the smallest proposal, or -1 if there has been none. */
  public int min() {
    return min;
  }

  /** Returns the size of the largest proposal, or -1 if there has been none. */
  public int max() {
    return max;
  }

  public void reset() {
    last = NONE;
    min = NONE;
    max = NONE;
  }
}
