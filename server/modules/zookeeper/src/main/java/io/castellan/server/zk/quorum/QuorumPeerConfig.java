package io.castellan.server.zk.quorum;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooEnsemble;
import io.castellan.server.config.ZooRoles;
import io.castellan.server.zk.quorum.election.QuorumElectionAddresses;
import io.castellan.server.zk.store.ZkDynamicConfigFileWriter;
import io.castellan.server.zk.zab.ObserverSyncLimits;
import io.castellan.server.zk.zab.QuorumTimeouts;
import io.castellan.server.zk.zab.ZabLeaderConfig;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import java.nio.file.Path;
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
 * @param admitsUnlistedObservers whether observers that are not in the config may connect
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
    boolean admitsUnlistedObservers,
    boolean onAllInterfaces,
    int addressTimeoutMs,
    int maxLearnerPacketBytes) {
  /**
   * Maximum size of a packet from a leader. It equals the largest transaction that a log may hold,
   * because every server must be able to receive whatever another server has logged.
   */
  public static final int MAX_PACKET_BYTES = 1 << 30;

  /**
   * The lowest allowed size limit for packets from a learner. A learner's PING response lists every
   * active session, and there may be more than a million sessions.
   */
  private static final int MIN_LEARNER_PACKET_BYTES = 16 << 20;

  QuorumTimeouts timeouts() {
    return leaderConfig.timeouts();
  }

  /** Builds the config from zoo.cfg. */
  public static QuorumPeerConfig of(ZooCfg config, ZooEnsemble ensemble) {
    boolean reconfigEnabled = config.writes().reconfigEnabled();
    Membership proposed = ensemble.proposed();
    return new QuorumPeerConfig(
        ensemble.own().id(),
        new QuorumConfigTracker(
            ensemble.membership(),
            proposed == null ? ensemble.membership() : proposed,
            reconfigEnabled),
        reconfigEnabled ? dynamicConfigWriter(config) : null,
        config.roles(),
        new ZabLeaderConfig(
            new QuorumTimeouts(
                config.sessions().tickTimeMs(), ensemble.initLimit(), ensemble.syncLimit()),
            ensemble.forceSnapshot(),
            config.settings().getBoolean("standaloneEnabled"),
            ensemble.severalAddresses(),
            config.roles().epochLimitMs(),
            new ObserverSyncLimits(config.roles().mostSnapshots(), config.roles().mostDiffs())),
        new QuorumElectionAddresses(
            ensemble.own(),
            ensemble.connectTimeoutMs(),
            ensemble.severalAddresses() ? ensemble.addressTimeoutMs() : 0,
            reconfigEnabled || config.admitsUnlistedObservers()),
        config.admitsUnlistedObservers(),
        ensemble.listenOnAllInterfaces(),
        ensemble.addressTimeoutMs(),
        learnerPacketBytes(config.limits().maxRequestBytes()));
  }

  /**
   * Returns the size limit for packets from learners. A forwarded request is larger than the
   * original because it also carries the client's auth ids.
   */
  private static int learnerPacketBytes(int maxRequestBytes) {
    return (int)
        Math.min(MAX_PACKET_BYTES, Math.max(MIN_LEARNER_PACKET_BYTES, 2L * maxRequestBytes));
  }

  private static @Nullable ZkDynamicConfigFileWriter dynamicConfigWriter(ZooCfg config) {
    Path file = config.file();
    if (file == null) {
      return null;
    }
    ZkDynamicConfigFileWriter writer = new ZkDynamicConfigFileWriter(file, config.disk().dataDir());
    if (config.settings().text("dynamicConfigFile") == null) {
      // back up the operator's static config file before it is first rewritten
      writer.backUp();
    }
    return writer;
  }
}
