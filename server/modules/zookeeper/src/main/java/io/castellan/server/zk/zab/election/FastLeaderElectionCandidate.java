package io.castellan.server.zk.zab.election;

import io.castellan.server.zk.zab.Zxid;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;

/**
 * The state with which a server enters an election.
 *
 * @param quorumVerifier decides which servers form a quorum
 * @param lastZxid the last zxid in its log, or -1 if it has lost its data
 * @param currentEpoch its currentEpoch
 * @param lostZxid the highest zxid that it may have acknowledged and then lost with its log, or 0
 * @param epochEnd its last zxid when it last stopped leading, or 0. That is the first zxid of the
 *     epoch if the epoch had no transaction
 * @param observer whether it is an observer, which only needs to discover the leader
 * @param config the config text that its notifications carry
 */
public record FastLeaderElectionCandidate(
    JointQuorumVerifier quorumVerifier,
    long lastZxid,
    long currentEpoch,
    long lostZxid,
    long epochEnd,
    boolean observer,
    String config) {

  /**
   * Returns whether it has all that was proposed in its currentEpoch. A leader that crashes cannot
   * know that, because its followers can commit a transaction before it has logged it. Nor can one
   * that has restarted after an epoch without transactions: its log may be an older copy.
   */
  boolean hasWholeEpoch() {
    return epochEnd > 0 && Zxid.epoch(epochEnd) == currentEpoch && lastZxid >= epochEnd;
  }
}
