package io.castellan.server.zk.zab;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The learner's side of dynamic reconfiguration. The learner persists each config from the leader
 * before acknowledging it. It disconnects from the leader if a newly active config changes the
 * leader, or changes whether this server is a follower or an observer.
 */
public final class LearnerReconfigHandler {
  private final QuorumConfigTracker quorumConfig;
  private final long serverId;
  private final long leader;
  private @Nullable Membership leaderConfig;

  public LearnerReconfigHandler(QuorumConfigTracker quorumConfig, long serverId, long leader) {
    this.quorumConfig = quorumConfig;
    this.serverId = serverId;
    this.leader = leader;
  }

  /** Returns the version of the active config. */
  long version() {
    return quorumConfig.active().version();
  }

  /** Returns the text of the active config, which an observer master sends with NEWLEADER. */
  String configText() {
    return quorumConfig.active().text();
  }

  static boolean isReconfig(LoggedTxn txn) {
    return txn.header().type() == OpCode.RECONFIG.code() && txn.txn() instanceof SetDataTxn;
  }

  /**
   * Returns the config that a reconfig transaction installs.
   *
   * @throws ConfigException if the transaction's data is not a valid config
   */
  static Membership membershipOf(LoggedTxn txn) {
    byte[] text = txn.txn() instanceof SetDataTxn set ? set.data() : null;
    return Membership.parseFromPeer(text == null ? "" : new String(text, StandardCharsets.UTF_8));
  }

  /**
   * Persists the proposed config if the transaction is a reconfig. Called before the proposal is
   * logged.
   */
  void onProposal(LoggedTxn txn, List<ZabAction> actions) {
    if (quorumConfig.isReconfigEnabled() && isReconfig(txn)) {
      Membership next = parseOrLeave(() -> membershipOf(txn), actions);
      if (next != null && quorumConfig.propose(next)) {
        actions.add(new ZabAction.WriteNextConfig(next));
      }
    }
  }

  /**
   * Adopts the config sent with NEWLEADER. It replaces any config that an earlier leader proposed,
   * because that proposal may never have been committed.
   *
   * @param text the config, empty from a 3.4 leader
   * @return false if the config is invalid, in which case this learner leaves its role
   */
  boolean onNewLeader(String text, List<ZabAction> actions) {
    if (!quorumConfig.isReconfigEnabled() || text.isBlank()) {
      return true;
    }
    leaderConfig = parseOrLeave(() -> Membership.parseFromPeer(text), actions);
    if (leaderConfig != null && quorumConfig.replaceProposed(leaderConfig)) {
      actions.add(new ZabAction.WriteNextConfig(leaderConfig));
    }
    return leaderConfig != null;
  }

  private static @Nullable Membership parseOrLeave(
      Supplier<Membership> parser, List<ZabAction> actions) {
    try {
      Membership parsed = parser.get();
      if (parsed.canDecide()) {
        return parsed;
      }
      throw new ConfigException("no quorum is possible with these voters");
    } catch (ConfigException e) {
      actions.add(new ZabAction.LeaveRole("invalid config from the leader: " + e.getMessage()));
      return null;
    }
  }

  /**
   * Activates the ensemble config that the leader sent with NEWLEADER. Called once that leader is
   * established. Does nothing if the reconfig that introduced this config is still uncommitted.
   *
   * @param uncommitted the proposals that are not yet committed
   * @return false if the new config requires this learner to disconnect from the leader
   */
  boolean onEstablished(Collection<LoggedTxn> uncommitted, List<ZabAction> actions) {
    Membership next = leaderConfig;
    if (next == null || uncommitted.stream().anyMatch(txn -> txn.zxid() == next.version())) {
      return true;
    }
    Membership before = quorumConfig.active();
    if (activate(next, actions) && !next.isLike(before)) {
      ServerLine leaderLine = next.find(leader);
      if (roleChanges(before)
          || leaderLine == null
          || leaderLine.observer()
          || hasLeaderMoved(before, leaderLine)) {
        actions.add(
            new ZabAction.LeaveRole("a new config changed the leader or this server's role"));
        return false;
      }
    }
    return true;
  }

  /**
   * Activates the ensemble config of a committed reconfig transaction.
   *
   * @param designatedLeader the ID of the server that is to lead under the new config
   * @param applyActions the actions that apply the transaction to the data tree
   * @return all actions to execute, in order
   */
  List<ZabAction> onCommitted(LoggedTxn txn, long designatedLeader, List<ZabAction> applyActions) {
    List<ZabAction> actions = new ArrayList<>();
    Membership before = quorumConfig.active();
    Membership active =
        quorumConfig.isReconfigEnabled() && isReconfig(txn)
            ? parseOrLeave(() -> membershipOf(txn), actions)
            : null;
    boolean changed = active != null && activate(active, actions);
    actions.addAll(applyActions);
    if (changed && (designatedLeader != leader || roleChanges(before))) {
      actions.add(new ZabAction.SwitchLeader(designatedLeader));
    }
    return actions;
  }

  private boolean activate(Membership active, List<ZabAction> actions) {
    boolean changed = quorumConfig.activate(active);
    if (changed) {
      actions.add(new ZabAction.ActivateConfig(active));
    }
    return changed;
  }

  private boolean hasLeaderMoved(Membership before, ServerLine leaderLine) {
    ServerLine previousLine = before.find(leader);
    return previousLine == null || !previousLine.leadsWhere(leaderLine);
  }

  private boolean roleChanges(Membership before) {
    return isObserver(before.find(serverId)) != isObserver(quorumConfig.active().find(serverId));
  }

  /**
   * Returns whether the given {@code server.N} line of the ensemble config describes an observer. A
   * null line gives false, because a server that is absent from the config is a non-voting
   * follower.
   */
  private static boolean isObserver(@Nullable ServerLine line) {
    return line != null && line.observer();
  }
}
