package io.castellan.server.zk.quorum;

import io.castellan.server.zk.quorum.election.ElectionAddresses;
import io.castellan.server.zk.store.DynamicConfigWriter;
import io.castellan.server.zk.zab.QuorumTimeouts;
import io.castellan.server.zk.zab.ZabLeaderConfig;
import io.castellan.server.zk.zab.quorum.QuorumConfigState;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a quorum peer.
 *
 * @param serverId this server's ID
 * @param quorumConfig the ensemble's membership
 * @param files persists config changes; null if there is no config file
 * @param leaderConfig the configuration of the leader role
 * @param electionAddresses the election addresses of all servers
 * @param onAllInterfaces whether to bind the wildcard address ({@code quorumListenOnAllIPs})
 * @param addressTimeoutMs the connect timeout for each of a server's addresses if it has several
 * @param maxPacketBytes the size limit for packets from a leader, which may carry any transaction
 * @param maxLearnerPacketBytes the size limit for packets from a learner, which carry at most one
 *     client request
 */
public record QuorumPeerConfig(
    long serverId,
    QuorumConfigState quorumConfig,
    @Nullable DynamicConfigWriter files,
    ZabLeaderConfig leaderConfig,
    ElectionAddresses electionAddresses,
    boolean onAllInterfaces,
    int addressTimeoutMs,
    int maxPacketBytes,
    int maxLearnerPacketBytes) {
  QuorumTimeouts timeouts() {
    return leaderConfig.timeouts();
  }
}
