package io.castellan.server.zk.ensemble;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.zk.ensemble.quorum.Roster;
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
 * The learner's side of dynamic reconfiguration. Each config from the leader is persisted before it
 * is acknowledged. The learner leaves its role when an activated config changes the leader or this
 * server's role.
 */
public final class LearnerRoster {
  private final Roster roster;
  private final long serverId;
  private final long leader;
  private @Nullable Membership fromLeader;

  public LearnerRoster(Roster roster, long serverId, long leader) {
    this.roster = roster;
    this.serverId = serverId;
    this.leader = leader;
  }

  /** Returns the version of the active config. */
  long version() {
    return roster.active().version();
  }

  /** Returns the text of the active config, which an observer master sends with NEWLEADER. */
  String text() {
    return roster.active().text();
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
    return Membership.parse(text == null ? "" : new String(text, StandardCharsets.UTF_8));
  }

  /**
   * Persists the proposed config if the transaction is a reconfig. Called before the proposal is
   * logged.
   */
  void onProposal(LoggedTxn txn, List<Step> steps) {
    if (roster.isChangeable() && isReconfig(txn)) {
      Membership next = read(() -> membershipOf(txn), steps);
      if (next != null && roster.propose(next)) {
        steps.add(new Step.KeepProposal(next));
      }
    }
  }

  /**
   * Adopts the config sent with NEWLEADER. It replaces any proposed config seen earlier, which may
   * have been lost with its leader.
   *
   * @param text the config, empty from a 3.4 leader
   * @return false if this server leaves its role
   */
  boolean onHistoryEnd(String text, List<Step> steps) {
    if (!roster.isChangeable() || text.isBlank()) {
      return true;
    }
    fromLeader = read(() -> Membership.parse(text), steps);
    if (fromLeader != null && roster.proposeInstead(fromLeader)) {
      steps.add(new Step.KeepProposal(fromLeader));
    }
    return fromLeader != null;
  }

  private static @Nullable Membership read(Supplier<Membership> text, List<Step> steps) {
    try {
      Membership told = text.get();
      if (told.canDecide()) {
        return told;
      }
      throw new ConfigException("no quorum is possible with these voters");
    } catch (ConfigException e) {
      steps.add(new Step.Leave("invalid config from the leader: " + e.getMessage()));
      return null;
    }
  }

  /**
   * Activates the config sent with NEWLEADER once the leader is established.
   *
   * @param undecided the uncommitted proposals; a config proposed by one of them is not activated
   *     yet
   * @return false if this server leaves its role
   */
  boolean onEstablished(Collection<LoggedTxn> undecided, List<Step> steps) {
    Membership next = fromLeader;
    if (next == null || undecided.stream().anyMatch(txn -> txn.zxid() == next.version())) {
      return true;
    }
    Membership before = roster.active();
    if (activate(next, steps) && !next.isLike(before)) {
      ServerLine leads = next.find(leader);
      if (roleChanges(before) || leads == null || leads.observer() || hasMoved(before, leads)) {
        steps.add(new Step.Leave("a new config changed the leader or this server's role"));
        return false;
      }
    }
    return true;
  }

  /**
   * Activates a committed reconfig.
   *
   * @param next the designated leader
   * @param applied the steps that apply the transaction
   * @return all steps to execute, in order
   */
  List<Step> onCommitted(LoggedTxn txn, long next, List<Step> applied) {
    List<Step> steps = new ArrayList<>();
    Membership before = roster.active();
    Membership active =
        roster.isChangeable() && isReconfig(txn) ? read(() -> membershipOf(txn), steps) : null;
    boolean news = active != null && activate(active, steps);
    steps.addAll(applied);
    if (news && (next != leader || roleChanges(before))) {
      steps.add(new Step.GoOnWith(next));
    }
    return steps;
  }

  private boolean activate(Membership active, List<Step> steps) {
    boolean news = roster.activate(active);
    if (news) {
      steps.add(new Step.Activate(active));
    }
    return news;
  }

  private boolean hasMoved(Membership before, ServerLine leads) {
    ServerLine led = before.find(leader);
    return led == null || !led.leadsWhere(leads);
  }

  private boolean roleChanges(Membership before) {
    return observes(before.find(serverId)) != observes(roster.active().find(serverId));
  }

  /** A server that is absent from the config is a non-voting follower, not an observer. */
  private static boolean observes(@Nullable ServerLine line) {
    return line != null && line.observer();
  }
}
