package io.castellan.server.zk.ensemble;

import io.castellan.server.config.ZooRequestLimits;
import io.castellan.server.zk.auth.AclRules;
import io.castellan.server.zk.auth.AuthSchemes;
import io.castellan.server.zk.ensemble.quorum.Roster;
import io.castellan.server.zk.tree.TreeRules;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PlannerSettings;
import io.castellan.server.zk.txn.TxnPlanner;

/** Creates the leader, follower and observer roles for a simulated server. */
record PlayedOffices(
    ZabWorld world, Standing standing, Roster roster, CommittedLog committedLog, SessionDesk desk) {
  Leading leading(ZnodeTree tree) {
    return new Leading(
        standing,
        new LeadingSettings(ZabServer.TIMES, world.forceSnapshot, true),
        roster,
        tree,
        committedLog,
        desk,
        check ->
            new TxnPlanner(
                new AclRules(true, AuthSchemes.DEFAULT),
                check,
                new PlannerSettings(true, world.reconfigures, false, ZooRequestLimits.DEFAULT)),
        world.simulation.nowMs());
  }

  Following following(long leader, TreeRules rules) {
    return new Following(
        standing,
        ZabServer.TIMES,
        committedLog,
        rules,
        config(leader),
        desk::takeHeard,
        world.simulation.nowMs());
  }

  Observing observing(long leader, TreeRules rules) {
    return new Observing(
        standing,
        ZabServer.TIMES,
        committedLog,
        rules,
        config(leader),
        desk::takeHeard,
        world.simulation.nowMs());
  }

  private LearnerRoster config(long leader) {
    return new LearnerRoster(roster, standing.serverId(), leader);
  }
}
