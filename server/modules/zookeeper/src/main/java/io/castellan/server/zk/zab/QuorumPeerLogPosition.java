package io.castellan.server.zk.zab;

/**
 * A server's epochs and zxid range at the moment it assumes a role.
 *
 * @param serverId the server's ID
 * @param acceptedEpoch the highest epoch that it has accepted from a leader, as persisted
 * @param currentEpoch the epoch of the last NEWLEADER that it accepted, as persisted
 * @param lastZxid the last zxid in its log, which is also the last zxid in its tree
 * @param oldestZxid the zxid of its oldest snapshot, before which it cannot truncate
 * @param needsFullSync whether it needs the leader's entire history, after a TRUNC that it could
 *     not apply, a digest mismatch or the loss of its log
 * @param abstains whether it has lost transactions that the leader is not known to have, and so
 *     must not count towards the quorum of discovery
 */
public record QuorumPeerLogPosition(
    long serverId,
    long acceptedEpoch,
    long currentEpoch,
    long lastZxid,
    long oldestZxid,
    boolean needsFullSync,
    boolean abstains) {
  /**
   * Returns whether another server with the given currentEpoch and last zxid has a more recent
   * history than this server (Zab 1.0, discovery).
   */
  boolean isBehind(long otherCurrentEpoch, long otherLastZxid) {
    return otherCurrentEpoch > currentEpoch
        || (otherCurrentEpoch == currentEpoch && otherLastZxid > lastZxid);
  }

  /**
   * Returns the logged reason for disconnecting a learner whose epoch or zxid is ahead of this
   * leader's.
   */
  String describeLearnerAhead(ZabMessage.AckEpoch ackEpoch) {
    return " is ahead of the leader, with currentEpoch "
        + ackEpoch.currentEpoch()
        + " zxid "
        + Zxid.hex(ackEpoch.lastZxid())
        + " (expected: at most epoch "
        + currentEpoch
        + " zxid "
        + Zxid.hex(lastZxid)
        + ")";
  }
}
