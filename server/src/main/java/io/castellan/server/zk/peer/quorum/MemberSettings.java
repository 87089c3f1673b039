package io.castellan.server.zk.peer.quorum;

import io.castellan.server.zk.ensemble.EnsembleTimes;
import io.castellan.server.zk.ensemble.LeadingSettings;
import io.castellan.server.zk.ensemble.quorum.Roster;
import io.castellan.server.zk.peer.election.ElectionAddresses;
import io.castellan.server.zk.store.MembershipFiles;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a quorum peer.
 *
 * @param serverId this server's ID
 * @param roster the ensemble's membership
 * @param files persists config changes; null if there is no config file
 * @param leading the configuration of the leader role
 * @param election the election addresses of all servers
 * @param onAllInterfaces whether to bind the wildcard address ({@code quorumListenOnAllIPs})
 * @param addressTimeoutMs the connect timeout for each of a server's addresses if it has several
 * @param maxPacketBytes the size limit for packets from a leader, which may carry any transaction
 * @param maxLearnerPacketBytes the size limit for packets from a learner, which carry at most one
 *     client request
 */
public record MemberSettings(
    long serverId,
    Roster roster,
    @Nullable MembershipFiles files,
    LeadingSettings leading,
    ElectionAddresses election,
    boolean onAllInterfaces,
    int addressTimeoutMs,
    int maxPacketBytes,
    int maxLearnerPacketBytes) {
  EnsembleTimes times() {
    return leading.times();
  }
}
