package io.castellan.server.zk.zab.election;

import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;

/**
 * The state with which a server enters an election.
 *
 * @param quorumVerifier decides which servers form a quorum
 * @param lastZxid the last zxid in its log, or -1 if it has lost its data
 * @param currentEpoch its currentEpoch
 * @param lostZxid the highest zxid that it may have acknowledged and then lost with its log, or 0
 * @param observer whether it is an observer, which only needs to discover the leader
 * @param config the config text that its notifications carry
 */
public record FastLeaderElectionCandidate(
    JointQuorumVerifier quorumVerifier,
    long lastZxid,
    long currentEpoch,
    long lostZxid,
    boolean observer,
    String config) {}
