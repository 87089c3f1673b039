package io.castellan.server.zk.ensemble;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.zk.ensemble.quorum.Electorate;
import io.castellan.server.zk.ensemble.quorum.NextMembership;
import io.castellan.server.zk.ensemble.quorum.QuorumRule;
import io.castellan.server.zk.ensemble.quorum.Roster;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.ReconfigRule;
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
final class LeaderRoster implements ReconfigRule {
  private static final long ANY_VERSION = -1;
  private static final long NOBODY = -1;

  private final Roster roster;
  private final long serverId;
  private final LeadingSettings settings;
  private final LearnerTable learners;
  private long successor = NOBODY;
  private long resignedMs;
  private long wallClockMs;

  LeaderRoster(Roster roster, long serverId, LeadingSettings settings, LearnerTable learners) {
    this.roster = roster;
    this.serverId = serverId;
    this.settings = settings;
    this.learners = learners;
  }

  Electorate electorate() {
    return roster.electorate();
  }

  Membership active() {
    return roster.active();
  }

  /**
   * Returns whether a learner counts toward a quorum. This includes an observer that becomes a
   * voter in the proposed config: it persists epochs and history like any other learner, and
   * without it a new leader might never complete a half-finished reconfig.
   */
  boolean votes(Learner learner) {
    return roster.electorate().isVoter(learner.serverId);
  }

  /**
   * Sets the time used for the config znode.
   *
   * @param nowMs milliseconds since the Unix epoch
   */
  void onClock(long nowMs) {
    wallClockMs = nowMs;
  }

  /** Publishes the active config to clients in {@code /zookeeper/config}. */
  void show(ZnodeTree tree) {
    Membership active = roster.active();
    tree.showConfig(active.text().getBytes(StandardCharsets.UTF_8), active.version(), wallClockMs);
  }

  /** Returns the config text sent with NEWLEADER. */
  String text() {
    return roster.lastSeen().text();
  }

  /** Gives an unversioned config its first version, which is the first zxid of the new epoch. */
  void onEpoch(long epoch, List<Step> steps) {
    if (roster.lastSeen().version() == 0) {
      propose(roster.active().at(Zxid.first(epoch)), steps);
    }
  }

  @Override
  public Outcome decide(Reconfig.Request request, long zxid) {
    if (roster.isChanging()) {
      return new Outcome(KeeperError.RECONFIG_IN_PROGRESS, "");
    }
    Membership last = roster.lastSeen();
    if (request.curConfigId() != ANY_VERSION && request.curConfigId() != last.version()) {
      return new Outcome(KeeperError.BAD_VERSION, "");
    }
    NextMembership next =
        NextMembership.of(
            last, request, zxid, settings.standaloneEnabled(), settings.severalAddresses());
    Membership membership = next.membership();
    if (membership == null) {
      return new Outcome(next.error(), "");
    }
    return QuorumRule.of(membership).isQuorum(followers())
        ? new Outcome(KeeperError.OK, membership.text())
        : new Outcome(KeeperError.NEW_CONFIG_NO_QUORUM, "");
  }

  /**
   * Returns the servers that will acknowledge the next proposal. A follower that was just demoted
   * to observer is about to disconnect and is excluded.
   */
  private Set<Long> followers() {
    Set<Long> followers = new HashSet<>(Set.of(serverId));
    for (Learner learner : learners.at(Learner.Stage.SYNCED)) {
      ServerLine line = roster.active().find(learner.serverId);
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
  void onPlanned(LoggedTxn txn, List<Step> steps) {
    if (LearnerRoster.isReconfig(txn)) {
      propose(LearnerRoster.membershipOf(txn), steps);
    }
  }

  private void propose(Membership next, List<Step> steps) {
    if (roster.propose(next)) {
      steps.add(new Step.KeepProposal(next));
    }
  }

  /**
   * Activates a committed reconfig. If this server cannot lead in the new config, it designates the
   * voter that has acknowledged the most as its successor and stops committing.
   */
  void onCommitted(LoggedTxn txn, Proposals proposals, long nowMs, List<Step> steps) {
    long leader = serverId;
    boolean remains = activate(steps);
    proposals.decideBy(roster.electorate());
    if (!remains) {
      Set<Long> others = new TreeSet<>(roster.active().voters());
      others.remove(serverId);
      long other = proposals.mostAdvanced(others);
      // A sole voter whose address changed designates itself and restarts at the new address.
      leader = other == NOBODY ? serverId : other;
      successor = leader;
      resignedMs = nowMs;
    }
    if (!learners.followers().isEmpty()) {
      PeerMessage message = new PeerMessage.CommitAndActivate(txn.zxid(), leader);
      steps.add(new Step.Send(learners.followers(), message));
    }
    if (!learners.observers().isEmpty()) {
      PeerMessage message = new PeerMessage.InformAndActivate(txn, leader);
      steps.add(new Step.Send(learners.observers(), message));
    }
  }

  /** Returns whether a reconfig has designated a successor to this leader. */
  boolean hasResigned() {
    return successor != NOBODY;
  }

  /**
   * Switches to the successor once all learners have disconnected. Closing their connections first
   * could discard a COMMITANDACTIVATE that is still in flight.
   *
   * @param patienceMs how long to wait for the remaining learners
   */
  void goIfAlone(long nowMs, long patienceMs, List<Step> steps) {
    if (hasResigned() && (learners.count() == 0 || nowMs - resignedMs > patienceMs)) {
      steps.add(new Step.GoOnWith(successor));
    }
  }

  /**
   * Activates the last proposed config.
   *
   * @return whether this server can remain leader, that is, it is still a voter at the same address
   */
  boolean activate(List<Step> steps) {
    ServerLine before = roster.active().find(serverId);
    Membership next = roster.lastSeen();
    if (roster.activate(next)) {
      steps.add(new Step.Activate(next));
    }
    ServerLine now = next.find(serverId);
    return before != null && now != null && !now.observer() && now.leadsWhere(before);
  }
}
