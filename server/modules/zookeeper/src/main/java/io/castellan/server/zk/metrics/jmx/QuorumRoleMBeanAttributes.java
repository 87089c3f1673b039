package io.castellan.server.zk.metrics.jmx;

import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofInt;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofLong;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofString;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanOperation.voidOperation;

import io.castellan.server.zk.admin.AdminContext;
import io.castellan.server.zk.metrics.ProposalSizeStats;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.zab.ZabLeaderRole;

/** Adds the leader, follower or observer attributes to an ensemble member's server MBean. */
final class QuorumRoleMBeanAttributes {
  private static final int NONE = -1;

  private QuorumRoleMBeanAttributes() {}

  /**
   * Adds the attributes and operations that are specific to a leader, follower or observer to the
   * server's MBean.
   */
  static void add(
      ZkDynamicMBean bean,
      String role,
      AdminContext context,
      QuorumPeerJmxConfig peerConfig,
      QuorumPeerMonitoringView peers) {
    switch (role) {
      case "leader" -> addLeader(bean, context, peerConfig, peers);
      case "follower" -> addFollower(bean, context, peers);
      case "observer" ->
          addLearner(bean, context, peers)
              .with(
                  ofString(
                      "LearnerMaster",
                      "Address of the server that this observer syncs from",
                      peers::leaderAddress));
      default -> {} // A server in read-only mode has no role-specific attributes.
    }
  }

  private static void addLeader(
      ZkDynamicMBean bean,
      AdminContext context,
      QuorumPeerJmxConfig peerConfig,
      QuorumPeerMonitoringView peers) {
    ProposalSizeStats sizes = peers.metrics().proposalSizes();
    bean.with(ofString("CurrentZxid", "Last applied zxid", () -> zxid(context)))
        .with(ofInt("LastProposalSize", "Bytes", sizes::last))
        .with(ofInt("MinProposalSize", "Bytes", sizes::min))
        .with(ofInt("MaxProposalSize", "Bytes", sizes::max))
        .with(
            ofInt("MaxConcurrentSnapSyncs", "Observers", peerConfig::maxConcurrentSnapSyncs)
                .offLane())
        .with(
            ofInt("MaxConcurrentDiffSyncs", "Observers", peerConfig::maxConcurrentDiffSyncs)
                .offLane())
        .with(electionTime(peers))
        .with(
            voidOperation(
                "resetProposalStatistics", "Reset the proposal size statistics", sizes::reset))
        .with(learners("followerInfo", "List all connected learners", context, peers, false))
        .with(
            learners(
                "nonVotingFollowerInfo",
                "List the connected non-voting learners",
                context,
                peers,
                true));
  }

  private static ZkMBeanOperation learners(
      String name,
      String description,
      AdminContext context,
      QuorumPeerMonitoringView peers,
      boolean nonVotingOnly) {
    return new ZkMBeanOperation(
        name,
        String.class.getName(),
        description,
        () -> {
          StringBuilder text = new StringBuilder();
          if (context.ensemble().role() instanceof ZabLeaderRole leading) {
            leading
                .learners()
                .forEach((connection, id) -> {
                  if (!nonVotingOnly || !peers.membership().voters().contains(id)) {
                    text.append("LearnerHandler sid:")
                        .append(id)
                        .append(' ')
                        .append(peers.addressOf(connection))
                        .append('\n');
                  }
                });
          }
          return text.toString();
        });
  }

  private static void addFollower(
      ZkDynamicMBean bean, AdminContext context, QuorumPeerMonitoringView peers) {
    addLearner(bean, context, peers)
        .with(ofString("LastQueuedZxid", "Last applied zxid", () -> zxid(context)))
        .with(
            ofInt("ObserverMasterPacketSizeLimit", "Always -1: there is no such limit", () -> NONE)
                .offLane())
        .with(
            ofInt("MaxConcurrentSnapSyncs", "Always -1: not reported by this server", () -> NONE)
                .offLane())
        .with(
            ofInt("MaxConcurrentDiffSyncs", "Always -1: not reported by this server", () -> NONE)
                .offLane())
        .with(electionTime(peers));
  }

  private static ZkDynamicMBean addLearner(
      ZkDynamicMBean bean, AdminContext context, QuorumPeerMonitoringView peers) {
    return bean.with(
            ofString("QuorumAddress", "Quorum address of the leader", peers::leaderAddress))
        .with(
            ofInt(
                "PendingRevalidationCount",
                "Number of session revalidations awaiting the leader's response",
                context.ensemble()::pendingRevalidations));
  }

  private static ZkMBeanAttribute electionTime(QuorumPeerMonitoringView peers) {
    return ofLong("ElectionTimeTaken", "Milliseconds", () -> peers.metrics().lastElectionMs());
  }

  private static String zxid(AdminContext context) {
    return "0x" + Long.toHexString(context.ensemble().tree().lastZxid());
  }
}
