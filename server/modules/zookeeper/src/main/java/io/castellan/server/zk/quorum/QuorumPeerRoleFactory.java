package io.castellan.server.zk.quorum;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.config.ZooRoles;
import io.castellan.server.zk.pipeline.DefaultLeaderSessionTracker;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.txn.ZkSessionValidator;
import io.castellan.server.zk.txn.ZkTxnPreparer;
import io.castellan.server.zk.zab.CommittedProposalCache;
import io.castellan.server.zk.zab.LearnerReconfigHandler;
import io.castellan.server.zk.zab.LearnerSyncReceiver;
import io.castellan.server.zk.zab.QuorumPeerLogPosition;
import io.castellan.server.zk.zab.ZabFollowerRole;
import io.castellan.server.zk.zab.ZabLeaderRole;
import io.castellan.server.zk.zab.ZabObserverRole;
import java.util.function.Function;

/** Creates the leader, follower and observer roles of a quorum peer. Owned by the ensemble lane. */
public final class QuorumPeerRoleFactory {
  private static final int SERVER_ID_SHIFT = 56;

  private final ZkWritePipeline pipeline;
  private final QuorumPeerConfig config;
  private final ZooRoles roleConfig;
  private final CommittedProposalCache committedLog;
  private final Function<ZkSessionValidator, ZkTxnPreparer> preparerFactory;

  /**
   * Creates the factory for leader, follower and observer roles.
   *
   * @param committedLog the last transactions replayed during recovery
   * @param preparerFactory creates the component with which a leader turns write requests into
   *     transactions
   */
  public QuorumPeerRoleFactory(
      ZkWritePipeline pipeline,
      QuorumPeerConfig config,
      CommittedProposalCache committedLog,
      Function<ZkSessionValidator, ZkTxnPreparer> preparerFactory) {
    this.pipeline = pipeline;
    this.config = config;
    this.roleConfig = config.roles();
    this.committedLog = committedLog;
    this.preparerFactory = preparerFactory;
  }

  CommittedProposalCache committedLog() {
    return committedLog;
  }

  ZabLeaderRole newLeader(QuorumPeerLogPosition diskState) {
    pipeline.sessions().collectTouches(false);
    return new ZabLeaderRole(
        diskState,
        config.leaderConfig(),
        config.quorumConfig(),
        pipeline.tree(),
        committedLog,
        new DefaultLeaderSessionTracker(
            pipeline.sessions(), pipeline.lane().clock(), this::mayBeRemoteLocalSession),
        preparerFactory);
  }

  /**
   * Returns whether the session could be a local session of another server. The top byte of a
   * session ID is the ID of the server that created the session.
   */
  private boolean mayBeRemoteLocalSession(long sessionId) {
    return roleConfig.localSessions() != LocalSessions.OFF
        && sessionId >>> SERVER_ID_SHIFT != (config.serverId() & 0xff);
  }

  ZabFollowerRole newFollower(QuorumPeerLogPosition diskState, long leader) {
    pipeline.sessions().collectTouches(true);
    ZabFollowerRole follower =
        new ZabFollowerRole(
            newSyncReceiver(diskState, leader),
            config.timeouts(),
            pipeline.sessions()::drainTouched,
            pipeline.lane().clock().monotonicMs());
    if (roleConfig.observerMasterPort() > 0) {
      follower.enableObserverMaster(pipeline.tree());
    }
    return follower;
  }

  ZabObserverRole newObserver(QuorumPeerLogPosition diskState, long leader) {
    pipeline.sessions().collectTouches(true);
    ZabObserverRole observer =
        new ZabObserverRole(
            newSyncReceiver(diskState, leader),
            config.timeouts(),
            pipeline.sessions()::drainTouched,
            pipeline.lane().clock().monotonicMs());
    if (!roleConfig.observerLogs()) {
      observer.disableTxnLog();
    }
    return observer;
  }

  private LearnerSyncReceiver newSyncReceiver(QuorumPeerLogPosition diskState, long leader) {
    return new LearnerSyncReceiver(
        diskState,
        committedLog,
        pipeline.tree().image().options(),
        new LearnerReconfigHandler(config.quorumConfig(), config.serverId(), leader));
  }
}
