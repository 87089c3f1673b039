package io.castellan.server.zk;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooEnsemble;
import io.castellan.server.zk.quorum.QuorumPeerConfig;
import io.castellan.server.zk.quorum.election.QuorumElectionAddresses;
import io.castellan.server.zk.store.ZkDynamicConfigFileWriter;
import io.castellan.server.zk.zab.ObserverSyncLimits;
import io.castellan.server.zk.zab.QuorumTimeouts;
import io.castellan.server.zk.zab.ZabLeaderConfig;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Builds the config of a quorum peer from zoo.cfg. */
final class QuorumPeerConfigFactory {
  /**
   * The lowest allowed size limit for packets from a learner. A learner's PING response lists every
   * active session, and there may be more than a million sessions.
   */
  private static final int MIN_LEARNER_PACKET_BYTES = 16 << 20;

  private QuorumPeerConfigFactory() {}

  static QuorumPeerConfig of(ZooCfg config, ZooEnsemble ensemble) {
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
            reconfigEnabled),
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
        Math.min(
            QuorumPeerConfig.MAX_PACKET_BYTES,
            Math.max(MIN_LEARNER_PACKET_BYTES, 2L * maxRequestBytes));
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
