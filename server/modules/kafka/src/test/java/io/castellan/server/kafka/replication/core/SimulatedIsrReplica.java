package io.castellan.server.kafka.replication.core;

import org.jspecify.annotations.Nullable;

/** A model of one broker's replica. Only its log survives a crash. */
final class SimulatedIsrReplica {
  final int id;
  final InMemoryReplicaLog log = new InMemoryReplicaLog();
  final IsrTracker tracker;
  boolean alive = true;
  int leader = -1;
  int leaderEpoch = -1;
  @Nullable FollowerFetchStateMachine stateMachine;
  boolean fetching;

  /** Incremented on every crash, so that messages to the previous process are dropped. */
  int incarnation;

  SimulatedIsrReplica(int id, long maxLagMs) {
    this.id = id;
    this.tracker = new IsrTracker(id, maxLagMs, IsrEligibilityChecker.ALLOW_ALL);
  }

  boolean isLeader() {
    return alive && leader == id;
  }

  void onLeaderAndIsr(SimulatedIsrController.State state, boolean truncatesOnFetch, long nowMs) {
    if (!alive || state.leaderEpoch() <= leaderEpoch) {
      return;
    }
    leaderEpoch = state.leaderEpoch();
    leader = state.leader();
    fetching = false;
    if (leader == id) {
      stateMachine = null;
      log.assignEpoch(leaderEpoch);
      tracker.becomeLeader(
          new InitialLeaderPartitionState(
              leaderEpoch, state.version(), state.isr(), state.replicas(), log.logEndOffset()),
          log.logEndOffset(),
          nowMs);
    } else {
      tracker.resign();
      stateMachine = new FollowerFetchStateMachine(truncatesOnFetch, log);
    }
  }

  void crash() {
    alive = false;
    incarnation++;
    leader = -1;
    leaderEpoch = -1;
    stateMachine = null;
    fetching = false;
    tracker.resign();
  }
}
