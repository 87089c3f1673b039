package io.castellan.server.zk.quorum;

import io.castellan.server.config.ZooRoles;
import io.castellan.server.zk.quorum.election.QuorumElectionAddresses;
import io.castellan.server.zk.store.ZkDynamicConfigFileWriter;
import io.castellan.server.zk.zab.QuorumTimeouts;
import io.castellan.server.zk.zab.ZabLeaderConfig;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a quorum peer.
 *
 * @param serverId this server's ID
 * @param quorumConfig the ensemble's membership
 * @param files persists config changes; null if there is no config file
 * @param roles the options of elections, learners and read-only mode
 * @param leaderConfig the configuration of the leader role
 * @param electionAddresses the election addresses of all servers
 * @param onAllInterfaces whether to bind the wildcard address ({@code quorumListenOnAllIPs})
 * @param addressTimeoutMs the connect timeout for each of a server's addresses if it has several
 * @param maxLearnerPacketBytes the size limit for packets from a learner, which carry at most one
 *     client request
 */
public record QuorumPeerConfig(
    long serverId,
    QuorumConfigTracker quorumConfig,
    @Nullable ZkDynamicConfigFileWriter files,
    ZooRoles roles,
    ZabLeaderConfig leaderConfig,
    QuorumElectionAddresses electionAddresses,
    boolean onAllInterfaces,
    int addressTimeoutMs,
    int maxLearnerPacketBytes) {
  /**
   * Maximum size of a packet from a leader. It equals the largest transaction that a log may hold,
   * because every server must be able to receive whatever another server has logged.
   */
  public static final int MAX_PACKET_BYTES = 1 << 30;

  QuorumTimeouts timeouts() {
    return leaderConfig.timeouts();
  }
}
