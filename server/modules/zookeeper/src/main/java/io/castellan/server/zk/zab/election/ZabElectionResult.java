package io.castellan.server.zk.zab.election;

import io.castellan.zk.protocol.quorum.PeerState;

/**
 * The outcome of an election for this server.
 *
 * @param state LEADING, FOLLOWING or OBSERVING
 * @param vote the winning vote, which names the leader
 * @param round the round in which the election was decided
 */
public record ZabElectionResult(PeerState state, Vote vote, long round) {}
