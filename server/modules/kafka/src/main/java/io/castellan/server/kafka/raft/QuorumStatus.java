package io.castellan.server.kafka.raft;

import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import io.castellan.server.kafka.raft.core.LogState;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.RaftNode;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.kafka.raft.core.VoterSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An immutable copy of a {@link RaftNode}'s state, for other threads. */
record QuorumStatus(
    String state,
    LeaderAndEpoch leader,
    boolean hasQuorum,
    @Nullable HostPort leaderAddress,
    @Nullable ReplicaKey voted,
    long highWatermark,
    OffsetAndEpoch logEnd,
    VoterSet voters,
    int kraftVersion,
    List<HostPort> addresses,
    int observers,
    boolean voterChangePending) {

  static QuorumStatus of(RaftNode node, LogState log, @Nullable QuorumStatus before) {
    return new QuorumStatus(
        node.stateName(),
        node.leader(),
        node.hasQuorum(),
        node.leaderAddress(),
        node.election().voted(),
        node.highWatermark(),
        log.end(),
        node.voters(),
        log.membership().kraftVersion(),
        before != null && before.voters.equals(node.voters()) ? before.addresses : node.addresses(),
        node.observerCount(),
        node.isVoterChangePending());
  }
}
