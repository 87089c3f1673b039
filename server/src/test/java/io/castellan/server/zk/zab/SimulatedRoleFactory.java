package io.castellan.server.zk.zab;

import io.castellan.server.config.ZooRequestLimits;
import io.castellan.server.zk.auth.AuthSchemeRegistry;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.TxnPlanner;
import io.castellan.server.zk.txn.TxnPlannerConfig;
import io.castellan.server.zk.zab.quorum.QuorumConfigState;

/** Creates the leader, follower and observer roles for a simulated server. */
record SimulatedRoleFactory(
    SimulatedEnsemble cluster,
    PeerDiskState diskState,
    QuorumConfigState quorumConfig,
    CommittedLog committedLog,
    SimulatedSessionTracker sessions) {
  LeaderRole newLeader(ZnodeTree tree) {
    return new LeaderRole(
        diskState,
        new ZabLeaderConfig(SimulatedZabServer.TIMES, cluster.forceSnapshotSync, true),
        quorumConfig,
        tree,
        committedLog,
        sessions,
        check ->
            new TxnPlanner(
                new ZkAclChecker(true, AuthSchemeRegistry.DEFAULT),
                check,
                new TxnPlannerConfig(true, cluster.reconfigures, false, ZooRequestLimits.DEFAULT)));
  }

  FollowerRole newFollower(long leader, DataTreeOptions rules) {
    return new FollowerRole(
        newSync(leader, rules),
        SimulatedZabServer.TIMES,
        sessions::takeTouchedSessions,
        cluster.simulation.nowMs());
  }

  ObserverRole newObserver(long leader, DataTreeOptions rules) {
    return new ObserverRole(
        newSync(leader, rules),
        SimulatedZabServer.TIMES,
        sessions::takeTouchedSessions,
        cluster.simulation.nowMs());
  }

  private LearnerSync newSync(long leader, DataTreeOptions rules) {
    return new LearnerSync(
        diskState,
        committedLog,
        rules,
        new LearnerReconfigHandler(quorumConfig, diskState.serverId(), leader));
  }
}
