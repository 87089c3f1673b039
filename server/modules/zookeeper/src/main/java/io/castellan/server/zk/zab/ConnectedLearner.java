package io.castellan.server.zk.zab;

import org.jspecify.annotations.Nullable;

/** The leader's state for one learner connection. */
final class ConnectedLearner {
  final long connection;
  final long serverId;
  final boolean observer;
  Stage stage = Stage.CONNECTED;
  long lastZxid;
  long lastHeardMs;

  /**
   * The time at which the learner acknowledged NEWLEADER, from which point it can acknowledge
   * proposals.
   */
  long syncedMs;

  /** How the learner is or was synced; null until the sync starts. */
  LearnerSyncPlan.@Nullable Kind syncKind;

  enum Stage {
    /** The learner has sent FOLLOWERINFO or OBSERVERINFO. */
    CONNECTED,
    /** The learner has sent ACKEPOCH. */
    EPOCH_ACKED,
    /** The learner is receiving a DIFF, TRUNC or SNAP sync. */
    SYNCING,
    /** The learner has fsynced the history and acknowledged NEWLEADER. */
    SYNCED
  }

  ConnectedLearner(long connection, long serverId, boolean observer, long nowMs) {
    this.connection = connection;
    this.serverId = serverId;
    this.observer = observer;
    this.lastHeardMs = nowMs;
  }

  @Override
  public String toString() {
    return (observer ? "observer " : "follower ") + serverId;
  }
}
