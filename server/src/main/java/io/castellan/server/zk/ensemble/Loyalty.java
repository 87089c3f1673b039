package io.castellan.server.zk.ensemble;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a leader still has a live quorum, and finds learners that have timed out. Owned by
 * the ensemble lane.
 */
final class Loyalty {
  private final long serverId;
  private final EnsembleTimes times;
  private final LeaderRoster roster;
  private final LearnerTable learners;
  private final Proposals proposals;
  private boolean everySecondTick;

  Loyalty(
      long serverId,
      EnsembleTimes times,
      LeaderRoster roster,
      LearnerTable learners,
      Proposals proposals) {
    this.serverId = serverId;
    this.times = times;
    this.roster = roster;
    this.learners = learners;
    this.proposals = proposals;
  }

  /** Returns the reason to drop a learner, or null if it is healthy. */
  @Nullable String whyToDrop(Learner learner, long nowMs) {
    boolean synced = learner.stage == Learner.Stage.SYNCED;
    long patienceMs = synced ? times.syncMs() : times.initMs() + times.syncMs();
    if (nowMs - learner.heardMs > patienceMs) {
      return learner + " sent no packet for " + patienceMs + " ms";
    }
    // For proposals made before the learner synced, the timeout starts when it synced.
    long waitingSinceMs =
        Math.max(learner.syncedMs, proposals.waitingSinceMs(learner.serverId, nowMs));
    if (synced && !learner.observer && nowMs - waitingSinceMs > times.syncMs()) {
      return learner + " did not acknowledge a proposal within " + patienceMs + " ms";
    }
    return null;
  }

  /** Called on every heartbeat. Checks the quorum on every second call, which is once per tick. */
  void check(long nowMs, List<Step> steps) {
    everySecondTick = !everySecondTick;
    if (everySecondTick) {
      Set<Long> loyal = learners.syncedIds(nowMs - times.syncMs());
      loyal.add(serverId);
      if (!roster.electorate().isQuorum(loyal)) {
        steps.add(new Step.Leave("lost the quorum, servers heard from within syncLimit: " + loyal));
      }
    }
  }
}
