package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.tree.TreeRules;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The follower role: logs proposals, acknowledges them once they are fsynced, and applies commits.
 * Owned by the ensemble lane.
 */
public final class Following implements Role {
  private final EnsembleTimes times;
  private final LearnerSync sync;
  private final LeaderLink link;
  private final LearnerRoster config;
  private final CommittedLog committedLog;

  /** Proposals that are logged or being logged but not yet committed, in zxid order. */
  private final Deque<LoggedTxn> pending = new ArrayDeque<>();

  /**
   * Proposals that are logged or being logged but not yet acknowledged. Other servers may commit a
   * proposal before it is fsynced here. An Apache ZooKeeper leader still expects the ACK and drops
   * the follower after {@code syncLimit} without it.
   */
  private final Deque<Long> unacknowledged = new ArrayDeque<>();

  private @Nullable ObserverMaster master;
  private long lastZxid;

  /**
   * Creates the role.
   *
   * @param clients supplies the local sessions to report in ping responses
   * @param nowMs the monotonic clock
   */
  public Following(
      Standing standing,
      EnsembleTimes times,
      CommittedLog committedLog,
      TreeRules rules,
      LearnerRoster config,
      LearnerClients clients,
      long nowMs) {
    this.sync = new LearnerSync(standing, false, committedLog, rules, config);
    this.config = config;
    this.link = new LeaderLink(times, () -> heardFrom(clients), nowMs);
    this.times = times;
    this.committedLog = committedLog;
  }

  /** Makes this follower accept observers on behalf of its leader. */
  public void leadObservers(ZnodeTree tree) {
    master = new ObserverMaster(times, config::text, tree, committedLog);
  }

  /** Returns the connected observers, or null if this follower is not an observer master. */
  @Override
  public @Nullable LearnerTable learners() {
    return master == null ? null : master.observers();
  }

  private Map<Long, Integer> heardFrom(LearnerClients clients) {
    Map<Long, Integer> own = clients.heardFrom();
    if (master == null) {
      return own;
    }
    Map<Long, Integer> all = master.takeHeard();
    all.putAll(own);
    return all;
  }

  /** Starts discovery once the connection to the leader is open. */
  public List<Step> begin() {
    return sync.begin();
  }

  @Override
  public List<Step> onMessage(long connection, PeerMessage message, long nowMs, long wallClockMs) {
    if (connection != LEADER) {
      return master == null || !sync.isUpToDate()
          ? List.of(new Step.Drop(connection, "this follower is not accepting observers"))
          : master.onMessage(connection, message, sync.epoch(), nowMs);
    }
    link.onHeard(nowMs);
    if (message instanceof PeerMessage.Ping) {
      return link.onMessage(message);
    }
    if (!sync.isUpToDate()) {
      List<Step> steps = sync.onMessage(message);
      if (sync.isUpToDate()) {
        pending.addAll(sync.proposed());
        lastZxid = sync.lastZxid();
        unacknowledged.addAll(sync.afterHistory());
      }
      return steps;
    }
    if (message instanceof PeerMessage.Proposal proposal) {
      return onProposal(proposal.txn());
    } else if (message instanceof PeerMessage.Commit commit) {
      LoggedTxn first = pending.peek();
      List<Step> applied = onCommit(commit.zxid());
      return first == null || first.zxid() != commit.zxid()
          ? applied
          : tellObservers(new PeerMessage.Inform(first), applied);
    } else if (message instanceof PeerMessage.CommitAndActivate commit) {
      return onActivation(commit);
    }
    List<Step> passedOn = new ArrayList<>(1);
    return master != null && master.passOn(message, passedOn) ? passedOn : link.onMessage(message);
  }

  private List<Step> onProposal(LoggedTxn txn) {
    if (txn.zxid() != lastZxid + 1) { // ZOOKEEPER-4925
      return leave("was proposed after " + Zxid.hex(lastZxid), txn.zxid());
    }
    lastZxid = txn.zxid();
    pending.add(txn);
    unacknowledged.add(txn.zxid());
    if (!LearnerRoster.isReconfig(txn)) {
      return List.of(new Step.Log(txn));
    }
    List<Step> steps = new ArrayList<>();
    // the config is persisted before the proposal is logged and acknowledged
    config.onProposal(txn, steps);
    steps.add(new Step.Log(txn));
    return steps;
  }

  private List<Step> onCommit(long zxid) {
    LoggedTxn first = pending.poll();
    if (first == null || first.zxid() != zxid) {
      return leave(
          "was committed before " + (first == null ? "it was proposed" : Zxid.hex(first.zxid())),
          zxid);
    }
    committedLog.add(first);
    return List.of(new Step.Apply(first));
  }

  private List<Step> onActivation(PeerMessage.CommitAndActivate commit) {
    LoggedTxn txn = pending.peek();
    List<Step> applied = onCommit(commit.zxid());
    return txn != null && txn.zxid() == commit.zxid()
        ? tellObservers(
            new PeerMessage.InformAndActivate(txn, commit.leader()),
            config.onCommitted(txn, commit.leader(), applied))
        : applied;
  }

  private List<Step> tellObservers(PeerMessage committed, List<Step> applied) {
    if (master == null) {
      return applied;
    }
    List<Step> steps = new ArrayList<>();
    master.onCommitted(committed, steps);
    // applied last, because a reconfig may switch this server to another leader
    steps.addAll(applied);
    return steps;
  }

  private static List<Step> leave(String why, long zxid) {
    return List.of(
        new Step.Leave("zxid out of sequence: transaction " + Zxid.hex(zxid) + " " + why));
  }

  /** Sends one ACK per proposal, even if a single fsync covered many. */
  @Override
  public List<Step> onForced(long zxid) {
    List<Step> steps = new ArrayList<>();
    while (!unacknowledged.isEmpty() && unacknowledged.element() <= zxid) {
      steps.add(LearnerSync.toLeader(new PeerMessage.Ack(unacknowledged.remove())));
    }
    return steps;
  }

  @Override
  public List<Step> onRequest(WriteRequest request, long wallClockMs) {
    return LeaderLink.request(request);
  }

  @Override
  public List<Step> onSync(long sessionId, int cxid) {
    if (master != null) {
      master.onOwnSync();
    }
    return LeaderLink.sync(sessionId, cxid);
  }

  @Override
  public List<Step> onResume(long sessionId, int timeoutMs) {
    if (master != null) {
      master.onOwnResume();
    }
    return LeaderLink.resume(sessionId, timeoutMs);
  }

  @Override
  public List<Step> onLogSearched(long connection, boolean found) {
    return master == null ? List.of() : master.onLogSearched(connection, found, sync.epoch());
  }

  @Override
  public void onMoved(long connection, long nowMs) {
    if (connection == LEADER) {
      link.onHeard(nowMs);
    } else if (master != null) {
      master.onMoved(connection, nowMs);
    }
  }

  @Override
  public List<Step> onClosed(long connection) {
    if (connection != LEADER) {
      if (master != null) {
        master.onClosed(connection);
      }
      return List.of();
    }
    return List.of(new Step.Leave("lost the connection to the leader"));
  }

  @Override
  public List<Step> onTick(long nowMs) {
    List<Step> steps = new ArrayList<>(link.onTick(sync.hasHistory(), nowMs));
    if (master != null) {
      master.onTick(lastZxid, nowMs, steps);
    }
    return steps;
  }

  /** Applies the logged but uncommitted proposals, because the leader may have committed them. */
  @Override
  public List<Step> onLeft() {
    List<Step> steps = new ArrayList<>(pending.size());
    for (LoggedTxn txn : pending) {
      committedLog.add(txn);
      steps.add(new Step.Apply(txn));
    }
    pending.clear();
    return steps;
  }

  @Override
  public void onTreeReplaced() {}

  @Override
  public int outstanding() {
    return pending.size();
  }

  @Override
  public ZabPhase phase() {
    return sync.phase();
  }

  @Override
  public String mode() {
    return "follower";
  }
}
