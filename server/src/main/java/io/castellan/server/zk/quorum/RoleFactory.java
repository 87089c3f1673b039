package io.castellan.server.zk.quorum;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.config.ZooRoles;
import io.castellan.server.zk.pipeline.LeaderSessionTrackerAdapter;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.txn.ZkSessionValidator;
import io.castellan.server.zk.txn.ZkTxnPreparer;
import io.castellan.server.zk.zab.CommittedProposalCache;
import io.castellan.server.zk.zab.LearnerReconfigHandler;
import io.castellan.server.zk.zab.LearnerSyncReceiver;
import io.castellan.server.zk.zab.PeerEpochAndZxidState;
import io.castellan.server.zk.zab.ZabFollowerRole;
import io.castellan.server.zk.zab.ZabLeaderRole;
import io.castellan.server.zk.zab.ZabObserverRole;
import java.util.function.Function;

/** Creates the leader, follower and observer roles of a quorum peer. Owned by the ensemble lane. */
public final class RoleFactory {
  private static final int SERVER_ID_SHIFT = 56;

  private final ZkWritePipeline ensemble;
  private final QuorumPeerConfig config;
  private final ZooRoles roleConfig;
  private final CommittedProposalCache committedLog;
  private final Function<ZkSessionValidator, ZkTxnPreparer> planners;

  /**
   * Creates the factory.
   *
   * @param committedLog the last transactions replayed during recovery
   * @param planners creates the transaction preparer of a leader role
   */
  public RoleFactory(
      ZkWritePipeline ensemble,
      QuorumPeerConfig config,
      CommittedProposalCache committedLog,
      Function<ZkSessionValidator, ZkTxnPreparer> planners) {
    this.ensemble = ensemble;
    this.config = config;
    this.roleConfig = config.roles();
    this.committedLog = committedLog;
    this.planners = planners;
  }

  ZabLeaderRole newLeader(PeerEpochAndZxidState diskState) {
    ensemble.sessions().collectTouches(false);
    return new ZabLeaderRole(
        diskState,
        config.leaderConfig(),
        config.quorumConfig(),
        ensemble.tree(),
        committedLog,
        new LeaderSessionTrackerAdapter(
            ensemble.sessions(), ensemble.lane().clock(), this::mayBeRemoteLocalSession),
        planners);
  }

  /**
   * Returns whether the session may be local to another server. A session ID starts with the ID of
   * the server that created it.
   */
  private boolean mayBeRemoteLocalSession(long sessionId) {
    return roleConfig.localSessions() != LocalSessions.OFF
        && sessionId >>> SERVER_ID_SHIFT != (config.serverId() & 0xff);
  }

  ZabFollowerRole newFollower(PeerEpochAndZxidState diskState, long leader) {
    ensemble.sessions().collectTouches(true);
    ZabFollowerRole follower =
        new ZabFollowerRole(
            newSync(diskState, leader),
            config.timeouts(),
            ensemble.sessions()::drainTouched,
            ensemble.lane().clock().monotonicMs());
    if (roleConfig.observerMasterPort() > 0) {
      follower.enableObserverMaster(ensemble.tree());
    }
    return follower;
  }

  ZabObserverRole newObserver(PeerEpochAndZxidState diskState, long leader) {
    ensemble.sessions().collectTouches(true);
    ZabObserverRole observer =
        new ZabObserverRole(
            newSync(diskState, leader),
            config.timeouts(),
            ensemble.sessions()::drainTouched,
            ensemble.lane().clock().monotonicMs());
    if (!roleConfig.observerLogs()) {
      observer.disableTxnLog();
    }
    return observer;
  }

  private LearnerSyncReceiver newSync(PeerEpochAndZxidState diskState, long leader) {
    return new LearnerSyncReceiver(
        diskState,
        committedLog,
        ensemble.tree().image().rules(),
        new LearnerReconfigHandler(config.quorumConfig(), config.serverId(), leader));
  }
}
