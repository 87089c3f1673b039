package io.castellan.server.zk.quorum;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.config.ZooRoles;
import io.castellan.server.zk.pipeline.EnsembleDriver;
import io.castellan.server.zk.pipeline.LeaderSessionTrackerAdapter;
import io.castellan.server.zk.txn.SessionValidator;
import io.castellan.server.zk.txn.TxnPlanner;
import io.castellan.server.zk.zab.CommittedLog;
import io.castellan.server.zk.zab.FollowerRole;
import io.castellan.server.zk.zab.LeaderRole;
import io.castellan.server.zk.zab.LearnerReconfigHandler;
import io.castellan.server.zk.zab.LearnerSync;
import io.castellan.server.zk.zab.ObserverRole;
import io.castellan.server.zk.zab.PeerDiskState;
import java.util.function.Function;

/** Creates the leader, follower and observer roles of a quorum peer. Owned by the ensemble lane. */
public final class RoleFactory {
  private static final int SERVER_ID_SHIFT = 56;

  private final EnsembleDriver ensemble;
  private final QuorumPeerConfig config;
  private final ZooRoles roleConfig;
  private final CommittedLog committedLog;
  private final Function<SessionValidator, TxnPlanner> planners;

  /**
   * Creates the factory.
   *
   * @param committedLog the last transactions replayed during recovery
   * @param planners creates the leader role's planner
   */
  public RoleFactory(
      EnsembleDriver ensemble,
      QuorumPeerConfig config,
      CommittedLog committedLog,
      Function<SessionValidator, TxnPlanner> planners) {
    this.ensemble = ensemble;
    this.config = config;
    this.roleConfig = config.roles();
    this.committedLog = committedLog;
    this.planners = planners;
  }

  LeaderRole newLeader(PeerDiskState diskState) {
    ensemble.sessions().collectTouches(false);
    return new LeaderRole(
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

  FollowerRole newFollower(PeerDiskState diskState, long leader) {
    ensemble.sessions().collectTouches(true);
    FollowerRole follower =
        new FollowerRole(
            newSync(diskState, leader),
            config.timeouts(),
            ensemble.sessions()::drainTouched,
            ensemble.lane().clock().monotonicMs());
    if (roleConfig.observerMasterPort() > 0) {
      follower.enableObserverMaster(ensemble.tree());
    }
    return follower;
  }

  ObserverRole newObserver(PeerDiskState diskState, long leader) {
    ensemble.sessions().collectTouches(true);
    ObserverRole observer =
        new ObserverRole(
            newSync(diskState, leader),
            config.timeouts(),
            ensemble.sessions()::drainTouched,
            ensemble.lane().clock().monotonicMs());
    if (!roleConfig.observerLogs()) {
      observer.disableTxnLog();
    }
    return observer;
  }

  private LearnerSync newSync(PeerDiskState diskState, long leader) {
    return new LearnerSync(
        diskState,
        committedLog,
        ensemble.tree().image().rules(),
        new LearnerReconfigHandler(config.quorumConfig(), config.serverId(), leader));
  }
}
