package io.castellan.server.zk;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooEnsemble;
import io.castellan.server.zk.ensemble.EnsembleTimes;
import io.castellan.server.zk.ensemble.LeadingSettings;
import io.castellan.server.zk.ensemble.SyncLimits;
import io.castellan.server.zk.ensemble.quorum.Roster;
import io.castellan.server.zk.peer.election.ElectionAddresses;
import io.castellan.server.zk.peer.quorum.MemberSettings;
import io.castellan.server.zk.store.MembershipFiles;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Builds the settings of a quorum peer from zoo.cfg. */
final class MemberConfig {
  /**
   * Maximum size of a quorum packet. It equals the largest transaction that a log may hold, because
   * every server must be able to receive whatever another server has logged.
   */
  private static final int MAX_PACKET_BYTES = 1 << 30;

  /**
   * Lower bound for the learner packet limit. A learner's PING response lists every active session,
   * and there may be more than a million.
   */
  private static final int LEAST_LEARNER_BYTES = 16 << 20;

  private MemberConfig() {}

  static MemberSettings of(ZooCfg config, ZooEnsemble ensemble) {
    boolean changeable = config.writes().reconfigEnabled();
    Membership proposed = ensemble.proposed();
    return new MemberSettings(
        ensemble.own().id(),
        new Roster(
            ensemble.membership(), proposed == null ? ensemble.membership() : proposed, changeable),
        changeable ? files(config) : null,
        new LeadingSettings(
            new EnsembleTimes(
                config.sessions().tickTimeMs(), ensemble.initLimit(), ensemble.syncLimit()),
            ensemble.forceSnapshot(),
            config.settings().getBoolean("standaloneEnabled"),
            ensemble.severalAddresses(),
            config.roles().epochLimitMs(),
            new SyncLimits(config.roles().mostSnapshots(), config.roles().mostDiffs())),
        new ElectionAddresses(
            ensemble.own(),
            ensemble.connectTimeoutMs(),
            ensemble.severalAddresses() ? ensemble.addressTimeoutMs() : 0,
            changeable),
        ensemble.listenOnAllInterfaces(),
        ensemble.addressTimeoutMs(),
        MAX_PACKET_BYTES,
        learnerPacketBytes(config.limits().maxRequestBytes()));
  }

  /**
   * Returns the size limit for packets from learners. A forwarded request is larger than the
   * original because it also carries the client's auth ids.
   */
  private static int learnerPacketBytes(int maxRequestBytes) {
    return (int) Math.min(MAX_PACKET_BYTES, Math.max(LEAST_LEARNER_BYTES, 2L * maxRequestBytes));
  }

  private static @Nullable MembershipFiles files(ZooCfg config) {
    Path file = config.file();
    if (file == null) {
      return null;
    }
    MembershipFiles files = new MembershipFiles(file, config.disk().dataDir());
    if (config.settings().text("dynamicConfigFile") == null) {
      // back up the operator's static config file before it is first rewritten
      files.backUp();
    }
    return files;
  }
}
