package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.ensemble.quorum.Roster;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.SessionCheck;
import io.castellan.server.zk.txn.TxnPlanner;
import io.castellan.server.zk.txn.WriteRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;

/**
 * The leader role (Zab 1.0): agrees on an epoch with a quorum, syncs its learners, and orders all
 * writes once a quorum is synced. Owned by the ensemble lane.
 *
 * <p>The leader persists acceptedEpoch before it sends LEADERINFO, and currentEpoch before it syncs
 * any learner. Its own log counts as one ACK once it is fsynced.
 */
public final class Leading implements Role {
  private final long serverId;
  private final LeadingSettings settings;
  private final ZnodeTree tree;
  private final LiveSessions sessions;
  private final LearnerTable learners = new LearnerTable();
  private final LeaderRoster roster;
  private final Proposals proposals = new Proposals();
  private final Broadcast broadcast;
  private final Accession accession;
  private final Loyalty loyalty;
  private long nowMs;

  /**
   * Creates the role.
   *
   * @param tree the data tree, with the whole transaction log applied
   * @param planners creates the planner, given this role's session check
   * @param nowMs the monotonic clock
   */
  public Leading(
      Standing standing,
      LeadingSettings settings,
      Roster roster,
      ZnodeTree tree,
      CommittedLog committedLog,
      LiveSessions sessions,
      Function<SessionCheck, TxnPlanner> planners,
      long nowMs) {
    this.serverId = standing.serverId();
    this.settings = settings;
    this.tree = tree;
    this.sessions = sessions;
    this.nowMs = nowMs;
    this.roster = new LeaderRoster(roster, serverId, settings, learners);
    this.broadcast =
        new Broadcast(
            tree,
            committedLog,
            sessions,
            planners,
            this.roster,
            proposals,
            learners,
            standing.lastZxid());
    HistorySender histories =
        new HistorySender(
            settings.forceSnapshot(),
            settings.syncLimits(),
            this.roster::text,
            tree,
            committedLog,
            proposals,
            learners);
    this.accession =
        new Accession(
            standing,
            settings,
            tree,
            learners,
            this.roster,
            proposals,
            histories,
            broadcast,
            nowMs);
    this.loyalty = new Loyalty(serverId, settings.times(), this.roster, learners, proposals);
  }

  /**
   * Starts the discovery phase.
   *
   * @param wallClockMs milliseconds since the Unix epoch
   */
  public List<Step> begin(long wallClockMs) {
    List<Step> steps = new ArrayList<>();
    tree.deleteOrphans();
    roster.onClock(wallClockMs);
    roster.show(tree);
    accession.begin(nowMs, steps);
    return steps;
  }

  /**
   * Supplies the election data against which connecting learners are checked.
   *
   * @param epochs maps a server ID to the currentEpoch it reported in an election, or -1 if unknown
   * @param looked reports whether a server was recently LOOKING
   */
  public void compareHistories(LongUnaryOperator epochs, Looked looked) {
    accession.compareHistories(epochs, looked);
  }

  @Override
  public LearnerTable learners() {
    return learners;
  }

  /** Reports which voters have sent LOOKING notifications to the election port. */
  @FunctionalInterface
  public interface Looked {
    /**
     * Returns whether the voter sent a LOOKING notification at or after the given monotonic time.
     */
    boolean since(long serverId, long sinceMs);
  }

  /** Returns the time since the leader was established, or 0 if it is not established. */
  public long uptimeMs(long nowMs) {
    return accession.isOver() ? nowMs - accession.phaseBeganMs() : 0;
  }

  /** Returns the number of sync requests that are waiting for a commit. */
  public int pendingSyncs() {
    return broadcast.pendingSyncs();
  }

  /**
   * Returns the number of synced followers without a vote, such as servers about to be added by a
   * reconfig.
   */
  public int nonVotingFollowers() {
    return (int)
        learners.at(Learner.Stage.SYNCED).stream()
            .filter(learner -> !learner.observer && !roster.votes(learner))
            .count();
  }

  /**
   * Returns the new epoch once a quorum has determined it, and the previous acceptedEpoch until
   * then.
   */
  public long epoch() {
    return accession.epoch();
  }

  @Override
  public List<Step> onMessage(long connection, PeerMessage message, long nowMs, long wallClockMs) {
    this.nowMs = nowMs;
    roster.onClock(wallClockMs);
    List<Step> steps = new ArrayList<>();
    if (message instanceof PeerMessage.Introduction introduction) {
      accession.onIntroduction(connection, introduction, nowMs, steps);
      return steps;
    }
    Learner learner = learners.find(connection);
    if (learner == null) {
      accession.drop(
          connection, "the learner did not send FOLLOWERINFO or OBSERVERINFO first", steps);
      return steps;
    }
    learner.heardMs = nowMs;
    if (message instanceof PeerMessage.Ack ack) {
      onAck(learner, ack.zxid(), steps);
    } else if (message instanceof PeerMessage.Request request) {
      if (accession.isOver() && !roster.hasResigned()) {
        broadcast.plan(connection, request.request(), wallClockMs, nowMs, steps);
      }
    } else if (message instanceof PeerMessage.Pong pong) {
      pong.sessions().forEach(sessions::touch);
    } else if (message instanceof PeerMessage.SyncRequest) {
      broadcast.sync(connection, steps);
    } else if (message instanceof PeerMessage.Revalidate ask) {
      boolean alive = broadcast.resume(connection, ask.sessionId(), ask.timeoutMs());
      send(steps, connection, new PeerMessage.Revalidated(ask.sessionId(), alive));
    } else if (message instanceof PeerMessage.EpochPromise promise) {
      accession.onPromise(learner, promise, nowMs, steps);
    } else {
      String what = message.getClass().getSimpleName();
      accession.drop(
          connection, "the learner sent a message that only a leader may send: " + what, steps);
    }
    return steps;
  }

  @Override
  public List<Step> onLogSearched(long connection, boolean found) {
    List<Step> steps = new ArrayList<>();
    accession.onLogSearched(connection, found, steps);
    return steps;
  }

  private void onAck(Learner learner, long zxid, List<Step> steps) {
    if (Zxid.isFirst(zxid)) {
      accession.onHistoryTaken(learner, zxid, nowMs, steps);
    } else if (!learner.observer && learner.stage == Learner.Stage.SYNCED) {
      broadcast.onAck(learner.serverId, zxid, nowMs, steps);
    }
  }

  @Override
  public List<Step> onRequest(WriteRequest request, long wallClockMs) {
    if (!accession.isOver() || roster.hasResigned()) {
      return List.of();
    }
    List<Step> steps = new ArrayList<>(2);
    broadcast.plan(SessionOwners.LOCAL, request, wallClockMs, nowMs, steps);
    return steps;
  }

  @Override
  public List<Step> onForced(long zxid) {
    if (!accession.isOver() || Zxid.epoch(zxid) != epoch()) {
      return List.of();
    }
    List<Step> steps = new ArrayList<>();
    broadcast.onAck(serverId, zxid, nowMs, steps);
    return steps;
  }

  @Override
  public List<Step> onSync(long sessionId, int cxid) {
    List<Step> steps = new ArrayList<>(1);
    broadcast.sync(SessionOwners.LOCAL, steps);
    return steps;
  }

  @Override
  public List<Step> onResume(long sessionId, int timeoutMs) {
    boolean alive = broadcast.resume(SessionOwners.LOCAL, sessionId, timeoutMs);
    return List.of(new Step.SessionChecked(sessionId, alive));
  }

  @Override
  public void onMoved(long connection, long nowMs) {
    Learner learner = learners.find(connection);
    if (learner != null) {
      learner.heardMs = nowMs;
      accession.onMoved(learner, nowMs);
    }
  }

  // Connection loss, timeouts and leaving the role.

  @Override
  public List<Step> onClosed(long connection) {
    accession.forget(connection);
    return resign();
  }

  private List<Step> resign() {
    List<Step> steps = new ArrayList<>(1);
    roster.goIfAlone(nowMs, settings.times().heartbeatMs(), steps);
    return steps;
  }

  @Override
  public List<Step> onTick(long nowMs) {
    this.nowMs = nowMs;
    if (roster.hasResigned()) {
      return resign();
    }
    List<Step> steps = new ArrayList<>();
    accession.giveUpIfLate(nowMs, steps);
    if (!steps.isEmpty()) {
      return steps;
    }
    for (Learner learner : learners.all()) {
      String why = loyalty.whyToDrop(learner, nowMs);
      if (why != null) {
        accession.drop(learner.connection, why, steps);
      } else if (learner.stage.compareTo(Learner.Stage.SYNCING) >= 0) {
        send(steps, learner.connection, new PeerMessage.Ping(broadcast.lastZxid()));
      }
    }
    if (accession.isOver()) {
      loyalty.check(nowMs, steps);
    }
    return steps;
  }

  @Override
  public List<Step> onLeft() {
    return broadcast.end();
  }

  @Override
  public void onTreeReplaced() {
    broadcast.onTreeReplaced();
  }

  @Override
  public boolean expiresSessions() {
    return true;
  }

  @Override
  public int outstanding() {
    return proposals.count();
  }

  @Override
  public ZabPhase phase() {
    return accession.phase();
  }

  @Override
  public String mode() {
    return "leader";
  }

  private static void send(List<Step> steps, long connection, PeerMessage message) {
    steps.add(new Step.Send(List.of(connection), message));
  }
}
