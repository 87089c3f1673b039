package io.castellan.server.zk.zab;

import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.auth.ZkAuthSchemeRegistry;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.ZkTxnPreparer;
import io.castellan.server.zk.txn.ZkTxnPreparerConfig;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;

/** Creates the leader, follower and observer roles for a simulated server. */
record SimulatedZabRoleFactory(
    SimulatedEnsemble cluster,
    QuorumPeerLogPosition diskState,
    QuorumConfigTracker quorumConfig,
    CommittedProposalCache committedLog,
    SimulatedSessionTracker sessions) {
  ZabLeaderRole newLeader(ZnodeTree tree) {
    return new ZabLeaderRole(
        diskState,
        new ZabLeaderConfig(SimulatedZabServer.TIMEOUTS, cluster.forceSnapshotSync, true),
        quorumConfig,
        tree,
        committedLog,
        sessions,
        check ->
            new ZkTxnPreparer(
                new ZkAclChecker(true, ZkAuthSchemeRegistry.DEFAULT),
                check,
                new ZkTxnPreparerConfig(
                    true, cluster.reconfigures, false, ZkRequestLimits.DEFAULT)));
  }

  ZabFollowerRole newFollower(long leader, DataTreeOptions rules) {
    return new ZabFollowerRole(
        newSync(leader, rules),
        SimulatedZabServer.TIMEOUTS,
        sessions::takeTouchedSessions,
        cluster.simulation.nowMs());
  }

  ZabObserverRole newObserver(long leader, DataTreeOptions rules) {
    return new ZabObserverRole(
        newSync(leader, rules),
        SimulatedZabServer.TIMEOUTS,
        sessions::takeTouchedSessions,
        cluster.simulation.nowMs());
  }

  private LearnerSyncReceiver newSync(long leader, DataTreeOptions rules) {
    return new LearnerSyncReceiver(
        diskState,
        committedLog,
        rules,
        new LearnerReconfigHandler(quorumConfig, diskState.serverId(), leader));
  }
}
