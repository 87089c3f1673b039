package io.castellan.server.zk.peer.quorum;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.config.ZooRoles;
import io.castellan.server.lane.Lane;
import io.castellan.server.zk.ensemble.CommittedLog;
import io.castellan.server.zk.ensemble.Following;
import io.castellan.server.zk.ensemble.Leading;
import io.castellan.server.zk.ensemble.LearnerRoster;
import io.castellan.server.zk.ensemble.Observing;
import io.castellan.server.zk.ensemble.Standing;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.peer.TrackedSessions;
import io.castellan.server.zk.txn.SessionCheck;
import io.castellan.server.zk.txn.TxnPlanner;
import java.util.function.Function;

/** Creates the leader, follower and observer roles of a quorum peer. Owned by the ensemble lane. */
final class Offices {
  private static final int SERVER_SHIFT = 56;

  private final Ensemble ensemble;
  private final MemberSettings settings;
  private final ZooRoles roles;
  private final CommittedLog committedLog;
  private final Function<SessionCheck, TxnPlanner> planners;

  /**
   * Creates the factory.
   *
   * @param planners creates the leader role's planner
   */
  Offices(
      Ensemble ensemble,
      MemberSettings settings,
      ZooRoles roles,
      CommittedLog committedLog,
      Function<SessionCheck, TxnPlanner> planners) {
    this.ensemble = ensemble;
    this.settings = settings;
    this.roles = roles;
    this.committedLog = committedLog;
    this.planners = planners;
  }

  Leading leading(Standing standing) {
    Lane lane = ensemble.lane();
    ensemble.sessions().collect(false);
    return new Leading(
        standing,
        settings.leading(),
        settings.roster(),
        ensemble.tree(),
        committedLog,
        new TrackedSessions(ensemble.sessions(), lane.clock(), this::mayBeElsewhere),
        planners,
        lane.clock().monotonicMs());
  }

  /**
   * Returns whether the session may be local to another server. A session ID starts with the ID of
   * the server that created it.
   */
  private boolean mayBeElsewhere(long sessionId) {
    return roles.localSessions() != LocalSessions.OFF
        && sessionId >>> SERVER_SHIFT != (settings.serverId() & 0xff);
  }

  Following following(Standing standing, long leader) {
    ensemble.sessions().collect(true);
    Following following =
        new Following(
            standing,
            settings.times(),
            committedLog,
            ensemble.tree().image().rules(),
            new LearnerRoster(settings.roster(), settings.serverId(), leader),
            ensemble.sessions()::takeHeard,
            ensemble.lane().clock().monotonicMs());
    if (roles.observerMasterPort() > 0) {
      following.leadObservers(ensemble.tree());
    }
    return following;
  }

  Observing observing(Standing standing, long leader) {
    ensemble.sessions().collect(true);
    Observing observing =
        new Observing(
            standing,
            settings.times(),
            committedLog,
            ensemble.tree().image().rules(),
            new LearnerRoster(settings.roster(), settings.serverId(), leader),
            ensemble.sessions()::takeHeard,
            ensemble.lane().clock().monotonicMs());
    if (!roles.observerLogs()) {
      observing.logNothing();
    }
    return observing;
  }
}
