package io.castellan.server.zk.jmx;

import static io.castellan.server.zk.jmx.BeanAttribute.ofInt;
import static io.castellan.server.zk.jmx.BeanAttribute.ofLong;
import static io.castellan.server.zk.jmx.BeanAttribute.ofText;
import static io.castellan.server.zk.jmx.BeanOperation.doing;

import io.castellan.server.zk.admin.AdminRooms;
import io.castellan.server.zk.ensemble.Leading;
import io.castellan.server.zk.metrics.ProposalSizes;
import io.castellan.server.zk.peer.Peers;

/** Adds the leader, follower or observer attributes to an ensemble member's server MBean. */
final class RoleBean {
  private static final int NONE = -1;

  private RoleBean() {}

  /** Adds the attributes and operations of the given role to the server MBean. */
  static void add(Bean bean, String role, AdminRooms rooms, MemberView member, Peers peers) {
    switch (role) {
      case "leader" -> addLeader(bean, rooms, member, peers);
      case "follower" -> addFollower(bean, rooms, peers);
      case "observer" ->
          addLearner(bean, rooms, peers)
              .with(
                  ofText(
                      "LearnerMaster",
                      "Address of the server that this observer syncs from",
                      peers::leaderAddress));
      default -> {} // read-only mode has no extra attributes
    }
  }

  private static void addLeader(Bean bean, AdminRooms rooms, MemberView member, Peers peers) {
    ProposalSizes sizes = peers.metrics().proposalSizes();
    bean.with(ofText("CurrentZxid", "Last applied zxid", () -> zxid(rooms)))
        .with(ofInt("LastProposalSize", "Bytes", sizes::last))
        .with(ofInt("MinProposalSize", "Bytes", sizes::min))
        .with(ofInt("MaxProposalSize", "Bytes", sizes::max))
        .with(ofInt("MaxConcurrentSnapSyncs", "Observers", member::mostSnapshots).late())
        .with(ofInt("MaxConcurrentDiffSyncs", "Observers", member::mostDiffs).late())
        .with(electionTime(peers))
        .with(doing("resetProposalStatistics", "Reset the proposal size statistics", sizes::reset))
        .with(learners("followerInfo", "List all connected learners", rooms, peers, false))
        .with(
            learners(
                "nonVotingFollowerInfo",
                "List the connected non-voting learners",
                rooms,
                peers,
                true));
  }

  private static BeanOperation learners(
      String name, String description, AdminRooms rooms, Peers peers, boolean withoutVote) {
    return new BeanOperation(
        name,
        String.class.getName(),
        description,
        () -> {
          StringBuilder text = new StringBuilder();
          if (rooms.ensemble().role() instanceof Leading leading) {
            leading
                .learners()
                .forEach(
                    (connection, id) -> {
                      if (!withoutVote || !peers.membership().voters().contains(id)) {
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

  private static void addFollower(Bean bean, AdminRooms rooms, Peers peers) {
    addLearner(bean, rooms, peers)
        .with(ofText("LastQueuedZxid", "Last applied zxid", () -> zxid(rooms)))
        .with(ofInt("ObserverMasterPacketSizeLimit", "Bytes; -1 for none", () -> NONE).late())
        .with(ofInt("MaxConcurrentSnapSyncs", "Observers; -1 for none", () -> NONE).late())
        .with(ofInt("MaxConcurrentDiffSyncs", "Observers; -1 for none", () -> NONE).late())
        .with(electionTime(peers));
  }

  private static Bean addLearner(Bean bean, AdminRooms rooms, Peers peers) {
    return bean.with(ofText("QuorumAddress", "Quorum address of the leader", peers::leaderAddress))
        .with(
            ofInt(
                "PendingRevalidationCount",
                "Number of session revalidations awaiting the leader's response",
                rooms.ensemble()::pendingResumes));
  }

  private static BeanAttribute electionTime(Peers peers) {
    return ofLong("ElectionTimeTaken", "Milliseconds", () -> peers.metrics().lastElectionMs());
  }

  private static String zxid(AdminRooms rooms) {
    return "0x" + Long.toHexString(rooms.ensemble().tree().lastZxid());
  }
}
