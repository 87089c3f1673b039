package io.castellan.server.zk.zab.election;

import io.castellan.server.zk.zab.Zxid;

/**
 * A vote in leader election.
 *
 * @param leader the proposed leader's server ID
 * @param zxid the last zxid in the proposed leader's log
 * @param peerEpoch the proposed leader's currentEpoch
 */
public record Vote(long leader, long zxid, long peerEpoch) {
  /** The initial vote of a server that cannot vote for itself. Every other vote beats it. */
  public static final Vote NONE = new Vote(Long.MIN_VALUE, Long.MIN_VALUE, Long.MIN_VALUE);

  /**
   * Returns the vote of a server that has every transaction of an epoch, because it has led that
   * epoch to its end. It beats every log of the epoch, as that server's own does, and yields to a
   * restore. So any other ZooKeeper server may treat it as an ordinary vote.
   */
  static Vote forWholeEpoch(long leader, long epoch) {
    return new Vote(leader, Zxid.last(epoch) - 1, epoch);
  }

  /** Returns whether this vote wins, comparing the epoch, then the zxid, then the server ID. */
  public boolean beats(Vote other) {
    if (peerEpoch != other.peerEpoch) {
      return peerEpoch > other.peerEpoch;
    }
    if (zxid != other.zxid) {
      return zxid > other.zxid;
    }
    return leader > other.leader;
  }

  /** Returns whether the candidate wants to end its epoch with a restored tree. */
  boolean isRestore() {
    return zxid == Zxid.last(peerEpoch);
  }
}
