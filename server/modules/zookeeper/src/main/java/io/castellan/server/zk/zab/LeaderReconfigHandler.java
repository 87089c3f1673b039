package io.castellan.server.zk.zab;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.ReconfigValidator;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import io.castellan.server.zk.zab.quorum.ReconfigResult;
import io.castellan.server.zk.zab.quorum.ZabQuorumVerifier;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.Reconfig;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The leader's side of dynamic reconfiguration (ZOOKEEPER-107). One config change at a time is
 * proposed like a write and committed by a quorum of both the old and the new config.
 */
final class LeaderReconfigHandler implements ReconfigValidator {
  private static final long ANY_VERSION = -1;
  private static final long NO_SERVER = -1;

  private final QuorumConfigTracker quorumConfig;
  private final long serverId;
  private final ZabLeaderConfig config;
  private final ConnectedLearnerRegistry learners;
  private long successor = NO_SERVER;
  private long resignedMs;
  private long wallClockMs;

  LeaderReconfigHandler(
      QuorumConfigTracker quorumConfig,
      long serverId,
      ZabLeaderConfig config,
      ConnectedLearnerRegistry learners) {
    this.quorumConfig = quorumConfig;
    this.serverId = serverId;
    this.config = config;
    this.learners = learners;
  }

  JointQuorumVerifier quorumVerifier() {
    return quorumConfig.quorumVerifier();
  }

  Membership active() {
    return quorumConfig.active();
  }

  /**
   * Returns whether a learner counts toward a quorum. An observer counts if a pending reconfig
   * makes it a voter; otherwise a new leader might never complete that reconfig. Counting it is
   * safe, because observers persist epochs and transactions just as followers do.
   */
  boolean isVoter(ConnectedLearner learner) {
    return quorumConfig.quorumVerifier().isVoter(learner.serverId);
  }

  /**
   * Sets the wall-clock time used as the timestamp of {@code /zookeeper/config}.
   *
   * @param nowMs milliseconds since the Unix epoch
   */
  void setWallClock(long nowMs) {
    wallClockMs = nowMs;
  }

  /** Publishes the active config to clients in {@code /zookeeper/config}. */
  void publishConfig(ZnodeTree tree) {
    Membership active = quorumConfig.active();
    tree.updateConfigZnode(
        active.text().getBytes(StandardCharsets.UTF_8), active.version(), wallClockMs);
  }

  /** Returns the text of the ensemble config that the leader sends with NEWLEADER. */
  String configText() {
    return quorumConfig.lastSeen().text();
  }

  /**
   * Gives a version to an ensemble config that has never had one. If the config's version is 0,
   * this method proposes the same config again, with the first zxid of the new epoch as its
   * version.
   */
  void onEpoch(long epoch, List<ZabAction> actions) {
    if (quorumConfig.lastSeen().version() == 0) {
      propose(quorumConfig.active().at(Zxid.first(epoch)), actions);
    }
  }

  @Override
  public ReconfigPlan validate(Reconfig.Request request, long zxid) {
    if (quorumConfig.isReconfigPending()) {
      return new ReconfigPlan(KeeperError.RECONFIG_IN_PROGRESS, "");
    }
    Membership last = quorumConfig.lastSeen();
    if (request.curConfigId() != ANY_VERSION && request.curConfigId() != last.version()) {
      return new ReconfigPlan(KeeperError.BAD_VERSION, "");
    }
    ReconfigResult next =
        ReconfigResult.of(
            last, request, zxid, config.standaloneEnabled(), config.multiAddressEnabled());
    Membership membership = next.membership();
    if (membership == null) {
      return new ReconfigPlan(next.error(), "");
    }
    return ZabQuorumVerifier.of(membership).isQuorum(followers())
        ? new ReconfigPlan(KeeperError.OK, membership.text())
        : new ReconfigPlan(KeeperError.NEW_CONFIG_NO_QUORUM, "");
  }

  /**
   * Returns the servers that will acknowledge the next proposal. A follower that was just demoted
   * to observer is about to disconnect and is excluded.
   */
  private Set<Long> followers() {
    Set<Long> followers = new HashSet<>(Set.of(serverId));
    for (ConnectedLearner learner : learners.at(ConnectedLearner.Stage.SYNCED)) {
      ServerLine line = quorumConfig.active().find(learner.serverId);
      if (!learner.observer && (line == null || !line.observer())) {
        followers.add(learner.serverId);
      }
    }
    return followers;
  }

  /**
   * Records the new config if the transaction is a reconfig. Called before the transaction is
   * proposed.
   */
  void onPlanned(LoggedTxn txn, List<ZabAction> actions) {
    if (LearnerReconfigHandler.isReconfig(txn)) {
      propose(LearnerReconfigHandler.membershipOf(txn), actions);
    }
  }

  private void propose(Membership next, List<ZabAction> actions) {
    if (quorumConfig.propose(next)) {
      actions.add(new ZabAction.WriteNextConfig(next));
    }
  }

  /**
   * Activates a committed reconfig. If this server cannot lead in the new config, it stops
   * committing and designates the voter with the highest acknowledged zxid as the next leader.
   */
  void onCommitted(
      LoggedTxn txn, OutstandingProposals proposals, long nowMs, List<ZabAction> actions) {
    long leader = serverId;
    boolean remainsLeader = activate(actions);
    proposals.setQuorumVerifier(quorumConfig.quorumVerifier());
    if (!remainsLeader) {
      Set<Long> others = new TreeSet<>(quorumConfig.active().voters());
      others.remove(serverId);
      long mostAdvanced = proposals.mostAdvanced(others);
      // If the address of the only voter changed, that voter designates itself as the next leader
      // and restarts its role at the new address.
      leader = mostAdvanced == NO_SERVER ? serverId : mostAdvanced;
      successor = leader;
      resignedMs = nowMs;
    }
    if (!learners.followers().isEmpty()) {
      ZabMessage message = new ZabMessage.CommitAndActivate(txn.zxid(), leader);
      actions.add(new ZabAction.Send(learners.followers(), message));
    }
    if (!learners.observers().isEmpty()) {
      ZabMessage message = new ZabMessage.InformAndActivate(txn, leader);
      actions.add(new ZabAction.Send(learners.observers(), message));
    }
  }

  /** Returns whether a reconfig has designated a successor to this leader. */
  boolean hasResigned() {
    return successor != NO_SERVER;
  }

  /**
   * Hands leadership to the successor that a reconfig designated, once all learners have
   * disconnected. The leader waits instead of closing their connections, because closing could
   * discard a COMMITANDACTIVATE that is still in flight.
   *
   * @param timeoutMs how long to wait for the remaining learners
   */
  void switchLeaderIfDrained(long nowMs, long timeoutMs, List<ZabAction> actions) {
    if (hasResigned() && (learners.count() == 0 || nowMs - resignedMs > timeoutMs)) {
      actions.add(new ZabAction.SwitchLeader(successor));
    }
  }

  /**
   * Activates the most recently proposed ensemble config.
   *
   * @return whether this server can remain leader, which requires it to be a voter with an
   *     unchanged address in the new config
   */
  boolean activate(List<ZabAction> actions) {
    ServerLine previous = quorumConfig.active().find(serverId);
    Membership next = quorumConfig.lastSeen();
    if (quorumConfig.activate(next)) {
      actions.add(new ZabAction.ActivateConfig(next));
    }
    ServerLine after = next.find(serverId);
    return previous != null && after != null && !after.observer() && after.leadsWhere(previous);
  }
}
