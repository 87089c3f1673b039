package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.ZkSessionValidator;
import io.castellan.server.zk.txn.ZkTxnPreparer;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;

/**
 * The leader role (Zab 1.0): agrees on an epoch with a quorum, syncs its learners, and orders all
 * writes once a quorum is synced. Owned by the ensemble lane.
 *
 * <p>The leader persists acceptedEpoch before it sends LEADERINFO, and currentEpoch before it syncs
 * any learner. Its own log counts as one ACK once it is fsynced.
 */
public final class ZabLeaderRole implements ZabRole {
  private final long serverId;
  private final ZabLeaderConfig config;
  private final ZnodeTree tree;
  private final LeaderSessionTracker sessions;
  private final ConnectedLearnerRegistry learners;
  private final LeaderReconfigHandler reconfigHandler;
  private final ZabBroadcastPhase broadcast;
  private final LeaderActivation activation;
  private final QuorumLivenessCheck livenessCheck;
  private long nowMs;

  /**
   * Creates the Zab leader role.
   *
   * @param tree the data tree, with the whole transaction log applied
   * @param preparerFactory given a session validator, creates the component that turns write
   *     requests into transactions
   */
  public ZabLeaderRole(
      QuorumPeerLogPosition diskState,
      ZabLeaderConfig config,
      QuorumConfigTracker quorumConfig,
      ZnodeTree tree,
      CommittedProposalCache committedLog,
      LeaderSessionTracker sessions,
      Function<ZkSessionValidator, ZkTxnPreparer> preparerFactory) {
    this.serverId = diskState.serverId();
    this.config = config;
    this.tree = tree;
    this.sessions = sessions;
    this.learners = new ConnectedLearnerRegistry(config.syncLimits());
    this.reconfigHandler = new LeaderReconfigHandler(quorumConfig, serverId, config, learners);
    this.broadcast =
        new ZabBroadcastPhase(
            tree, committedLog, sessions, preparerFactory, reconfigHandler, learners);
    OutstandingProposals proposals = broadcast.proposals();
    LearnerSyncSender syncSender =
        new LearnerSyncSender(
            config.forceSnapshotSync(),
            reconfigHandler::configText,
            tree,
            committedLog,
            proposals,
            learners);
    this.activation =
        new LeaderActivation(diskState, config, learners, reconfigHandler, syncSender, broadcast);
    this.livenessCheck =
        new QuorumLivenessCheck(serverId, config.timeouts(), reconfigHandler, learners, proposals);
  }

  /**
   * Starts the discovery phase.
   *
   * @param nowMs the monotonic clock
   * @param wallClockMs milliseconds since the Unix epoch
   */
  public List<ZabAction> begin(long nowMs, long wallClockMs) {
    this.nowMs = nowMs;
    List<ZabAction> actions = new ArrayList<>();
    tree.deleteOrphanedEphemerals();
    reconfigHandler.setWallClock(wallClockMs);
    reconfigHandler.publishConfig(tree);
    activation.begin(nowMs, actions);
    return actions;
  }

  /**
   * Sets the functions that report what leader election knows about other servers. The leader uses
   * them to validate connecting learners.
   *
   * @param epochs maps a server ID to the currentEpoch it reported in an election, or -1 if unknown
   * @param lookingCheck reports whether a server was recently LOOKING
   */
  public void setElectionView(LongUnaryOperator epochs, LookingCheck lookingCheck) {
    activation.setElectionView(epochs, lookingCheck);
  }

  /**
   * Sets the callback that tells whether clients have yet to store anything in the leader's tree.
   */
  public void setPristineCheck(BooleanSupplier isPristine) {
    activation.setPristineCheck(isPristine);
  }

  @Override
  public ConnectedLearnerRegistry learners() {
    return learners;
  }

  /** Reports which voters have sent LOOKING notifications to the election port. */
  @FunctionalInterface
  public interface LookingCheck {
    /**
     * Returns whether the voter sent a LOOKING notification at or after the given monotonic time.
     */
    boolean wasLookingSince(long serverId, long sinceMs);
  }

  /** Returns the time since the leader was established, or 0 if it is not established. */
  public long uptimeMs(long nowMs) {
    return activation.isEstablished() ? nowMs - activation.phaseStartMs() : 0;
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
        learners.at(ConnectedLearner.Stage.SYNCED).stream()
            .filter(learner -> !learner.observer && !reconfigHandler.isVoter(learner))
            .count();
  }

  /**
   * Returns the new epoch once a quorum has determined it, and the previous acceptedEpoch until
   * then.
   */
  public long epoch() {
    return activation.epoch();
  }

  @Override
  public List<ZabAction> onMessage(
      long connection, ZabMessage message, long nowMs, long wallClockMs) {
    this.nowMs = nowMs;
    reconfigHandler.setWallClock(wallClockMs);
    List<ZabAction> actions = new ArrayList<>();
    if (message instanceof ZabMessage.LearnerInfo learnerInfo) {
      activation.onLearnerInfo(connection, learnerInfo, nowMs, actions);
      return actions;
    }
    ConnectedLearner learner = learners.find(connection);
    if (learner == null) {
      activation.drop(
          connection, "the learner did not send FOLLOWERINFO or OBSERVERINFO first", actions);
      return actions;
    }
    learner.lastHeardMs = nowMs;
    switch (message) {
      case ZabMessage.Ack ack -> onAck(learner, ack.zxid(), actions);
      case ZabMessage.Request request -> {
        if (activation.isEstablished() && !reconfigHandler.hasResigned()) {
          broadcast.plan(connection, request.request(), wallClockMs, nowMs, actions);
        }
      }
      case ZabMessage.PingResponse pingResponse -> pingResponse.sessions().forEach(sessions::touch);
      case ZabMessage.SyncRequest _ -> broadcast.sync(connection, actions);
      case ZabMessage.Revalidate revalidate -> {
        boolean alive =
            broadcast.revalidate(connection, revalidate.sessionId(), revalidate.timeoutMs());
        send(actions, connection, new ZabMessage.RevalidateResponse(revalidate.sessionId(), alive));
      }
      case ZabMessage.AckEpoch ackEpoch -> activation.onAckEpoch(learner, ackEpoch, nowMs, actions);
      default -> {
        String messageType = message.getClass().getSimpleName();
        activation.drop(
            connection,
            "the learner sent a message that only a leader may send: " + messageType,
            actions);
      }
    }
    return actions;
  }

  @Override
  public List<ZabAction> onLogSearched(long connection, boolean found) {
    List<ZabAction> actions = new ArrayList<>();
    activation.onLogSearched(connection, found, actions);
    return actions;
  }

  private void onAck(ConnectedLearner learner, long zxid, List<ZabAction> actions) {
    if (Zxid.isFirst(zxid)) {
      activation.onNewLeaderAck(learner, zxid, nowMs, actions);
    } else if (!learner.observer && learner.stage == ConnectedLearner.Stage.SYNCED) {
      broadcast.onAck(learner.serverId, zxid, nowMs, actions);
    }
  }

  @Override
  public List<ZabAction> onRequest(ZkWriteRequest request, long wallClockMs) {
    if (!activation.isEstablished() || reconfigHandler.hasResigned()) {
      return List.of();
    }
    List<ZabAction> actions = new ArrayList<>(2);
    broadcast.plan(ZkSessionOwnerTracker.LOCAL, request, wallClockMs, nowMs, actions);
    return actions;
  }

  @Override
  public List<ZabAction> onFsynced(long zxid) {
    if (!activation.isEstablished() || Zxid.epoch(zxid) != epoch()) {
      return List.of();
    }
    List<ZabAction> actions = new ArrayList<>();
    broadcast.onAck(serverId, zxid, nowMs, actions);
    return actions;
  }

  @Override
  public List<ZabAction> onSync(long sessionId, int cxid) {
    List<ZabAction> actions = new ArrayList<>(1);
    broadcast.sync(ZkSessionOwnerTracker.LOCAL, actions);
    return actions;
  }

  @Override
  public List<ZabAction> onRevalidate(long sessionId, int timeoutMs) {
    boolean alive = broadcast.revalidate(ZkSessionOwnerTracker.LOCAL, sessionId, timeoutMs);
    return List.of(new ZabAction.SessionRevalidated(sessionId, alive));
  }

  @Override
  public void onTransferProgress(long connection, long nowMs) {
    ConnectedLearner learner = learners.find(connection);
    if (learner != null) {
      learner.lastHeardMs = nowMs;
      activation.onTransferProgress(learner, nowMs);
    }
  }

  // The following methods handle connection loss, timeouts and leaving the leader role.

  @Override
  public List<ZabAction> onClosed(long connection) {
    activation.removeLearner(connection);
    return switchLeaderIfDrained();
  }

  private List<ZabAction> switchLeaderIfDrained() {
    List<ZabAction> actions = new ArrayList<>(1);
    reconfigHandler.switchLeaderIfDrained(nowMs, config.timeouts().heartbeatMs(), actions);
    return actions;
  }

  @Override
  public List<ZabAction> onTick(long nowMs) {
    this.nowMs = nowMs;
    if (reconfigHandler.hasResigned()) {
      return switchLeaderIfDrained();
    }
    List<ZabAction> actions = new ArrayList<>();
    activation.checkQuorumTimeout(nowMs, actions);
    if (!actions.isEmpty()) {
      return actions;
    }
    for (ConnectedLearner learner : learners.all()) {
      String reason = livenessCheck.dropReason(learner, nowMs);
      if (reason != null) {
        activation.drop(learner.connection, reason, actions);
      } else if (learner.stage.compareTo(ConnectedLearner.Stage.SYNCING) >= 0) {
        send(actions, learner.connection, new ZabMessage.Ping(broadcast.lastZxid()));
      }
    }
    if (activation.isEstablished()) {
      livenessCheck.check(nowMs, actions);
    }
    return actions;
  }

  @Override
  public List<ZabAction> onRoleEnded() {
    return broadcast.end();
  }

  /**
   * Returns the last zxid of this leader's epoch, or 0 if no quorum has accepted that epoch. No
   * learner can have a later one once their connections are closed.
   */
  public long epochEnd() {
    return phase() == ZabPhase.DISCOVERY ? 0 : Math.max(Zxid.first(epoch()), broadcast.lastZxid());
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
    return broadcast.proposals().count();
  }

  @Override
  public ZabPhase phase() {
    return activation.phase();
  }

  @Override
  public String mode() {
    return "leader";
  }

  private static void send(List<ZabAction> actions, long connection, ZabMessage message) {
    actions.add(new ZabAction.Send(List.of(connection), message));
  }
}
