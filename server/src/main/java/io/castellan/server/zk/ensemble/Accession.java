package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.tree.ZnodeTree;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongUnaryOperator;

/**
 * Takes an elected leader through Zab's discovery and synchronization phases: a quorum agrees on a
 * new epoch and then syncs to the leader's history. Learners that connect later go through the same
 * exchange. Owned by the ensemble lane.
 */
final class Accession {
  /**
   * Limit on how far a learner's acceptedEpoch may exceed the leader's. Each epoch in between must
   * have been chosen by a quorum, so a larger gap is implausible.
   */
  private static final long MOST_EPOCHS_AHEAD = 1 << 20;

  /** Highest epoch that fits in the upper 32 bits of a non-negative zxid. */
  private static final long LAST_EPOCH = Integer.MAX_VALUE;

  private final Standing standing;
  private final LeadingSettings settings;
  private final ZnodeTree tree;
  private final EpochAgreement agreement;
  private final LearnerTable learners;
  private final LeaderRoster roster;
  private final Proposals proposals;
  private final HistorySender histories;
  private final Broadcast broadcast;
  private final Set<Long> synced = new HashSet<>();

  private LongUnaryOperator historyEpochs = serverId -> -1;
  private Leading.Looked looked = (serverId, sinceMs) -> false;
  private ZabPhase phase = ZabPhase.DISCOVERY;
  private long phaseBeganMs;
  private long movedMs;

  Accession(
      Standing standing,
      LeadingSettings settings,
      ZnodeTree tree,
      LearnerTable learners,
      LeaderRoster roster,
      Proposals proposals,
      HistorySender histories,
      Broadcast broadcast,
      long nowMs) {
    this.standing = standing;
    this.settings = settings;
    this.tree = tree;
    this.agreement = new EpochAgreement(roster.electorate());
    this.learners = learners;
    this.roster = roster;
    this.proposals = proposals;
    this.histories = histories;
    this.broadcast = broadcast;
    this.phaseBeganMs = nowMs;
    this.movedMs = nowMs;
  }

  void begin(long nowMs, List<Step> steps) {
    introduce(standing.serverId(), standing.acceptedEpoch(), nowMs, steps);
  }

  /**
   * Supplies what leader election knows about each voter: its currentEpoch (-1 if unknown) and
   * whether it was recently LOOKING.
   */
  void compareHistories(LongUnaryOperator epochs, Leading.Looked lately) {
    historyEpochs = epochs;
    looked = lately;
  }

  ZabPhase phase() {
    return phase;
  }

  boolean isOver() {
    return phase == ZabPhase.BROADCAST;
  }

  long phaseBeganMs() {
    return phaseBeganMs;
  }

  /**
   * Returns the new epoch once a quorum has determined it, and the leader's previous acceptedEpoch
   * until then.
   */
  long epoch() {
    return agreement.epoch().orElse(standing.acceptedEpoch());
  }

  /** Handles FOLLOWERINFO or OBSERVERINFO, the first packet from a learner. */
  void onIntroduction(
      long connection, PeerMessage.Introduction introduction, long nowMs, List<Step> steps) {
    if (learners.find(connection) != null) {
      drop(connection, "the learner sent FOLLOWERINFO or OBSERVERINFO twice", steps);
      return;
    }
    if (introduction.configVersion() > roster.active().version()) {
      String why =
          "the learner has a newer config than the leader, version "
              + Zxid.hex(introduction.configVersion())
              + " (expected: <= "
              + Zxid.hex(roster.active().version())
              + ")";
      drop(connection, why, steps);
      return;
    }
    long mostEpoch = Math.min(standing.acceptedEpoch() + MOST_EPOCHS_AHEAD, LAST_EPOCH - 1);
    if (introduction.acceptedEpoch() > mostEpoch) {
      String why = "the learner's acceptedEpoch %d is implausibly high (expected: <= %d)";
      drop(connection, why.formatted(introduction.acceptedEpoch(), mostEpoch), steps);
      return;
    }
    long serverId = introduction.serverId();
    Learner before = learners.findServer(serverId);
    if (before != null) {
      drop(before.connection, "server " + serverId + " reconnected", steps);
    }
    Learner learner = new Learner(connection, serverId, introduction.observer(), nowMs);
    learners.add(learner);
    boolean votes = roster.votes(learner);
    if (agreement.epoch().isPresent()) {
      if (votes && hasStrayHistory(serverId)) {
        steps.add(new Step.Send(List.of(connection), new PeerMessage.NewEpoch(epoch())));
        String why =
            "server "
                + serverId
                + " has currentEpoch "
                + historyEpochs.applyAsLong(serverId)
                + ", but this ensemble has only reached epoch "
                + epoch()
                + ": its data directory belongs to another ensemble, or the other servers have lost"
                + " their data";
        drop(connection, why, steps);
        return;
      }
      boolean lately = looked.since(serverId, nowMs - settings.times().initMs());
      if (votes && lately && introduction.acceptedEpoch() > epoch()) {
        // This voter accepted a later epoch while it was partitioned with another prospective
        // leader, so it can never follow in this epoch. Apache ZooKeeper's leader continues without
        // it permanently; stepping down starts a new epoch that includes it. Any connection can
        // claim a later epoch, so the voter must also have been seen LOOKING recently. If its
        // notification was missed, it will start another election.
        steps.add(
            new Step.Leave(
                "server "
                    + serverId
                    + " has acceptedEpoch "
                    + introduction.acceptedEpoch()
                    + ", which is later than the leader's epoch "
                    + epoch()));
        return;
      }
      steps.add(new Step.Send(List.of(connection), new PeerMessage.NewEpoch(epoch())));
    } else if (votes) {
      introduce(serverId, introduction.acceptedEpoch(), nowMs, steps);
    }
  }

  /**
   * Returns whether a server's history must come from another ensemble. A server only reaches a
   * currentEpoch that a quorum has accepted, and the quorum that follows this leader has accepted
   * no later one. Such a server's history would win the next election and replace all of this
   * ensemble's data.
   */
  private boolean hasStrayHistory(long serverId) {
    if (!isOver() || historyEpochs.applyAsLong(serverId) <= epoch()) {
      return false;
    }
    Set<Long> following = learners.syncedIds(Long.MIN_VALUE);
    following.add(standing.serverId());
    return roster.electorate().isQuorum(following);
  }

  private void introduce(long serverId, long acceptedEpoch, long nowMs, List<Step> steps) {
    if (!agreement.onIntroduction(serverId, acceptedEpoch)) {
      return;
    }
    roster.onEpoch(epoch(), steps);
    steps.add(new Step.WriteAcceptedEpoch(epoch()));
    List<Long> all = learners.connections(Learner.Stage.INTRODUCED);
    if (!all.isEmpty()) {
      steps.add(new Step.Send(all, new PeerMessage.NewEpoch(epoch())));
    }
    phaseBeganMs = nowMs;
    if (agreement.onPromise(standing.serverId())) {
      synchronise(nowMs, steps);
    }
  }

  void onPromise(Learner learner, PeerMessage.EpochPromise promise, long nowMs, List<Step> steps) {
    if (learner.stage != Learner.Stage.INTRODUCED || agreement.epoch().isEmpty()) {
      drop(learner.connection, "the learner sent an unexpected ACKEPOCH", steps);
      return;
    }
    boolean counts = promise.currentEpoch() != PeerMessage.EpochPromise.PROMISED_BEFORE;
    if (phase == ZabPhase.DISCOVERY
        && counts
        && standing.isBehind(promise.currentEpoch(), promise.lastZxid())) {
      drop(learner.connection, learner + standing.tellAhead(promise), steps);
      return;
    }
    learner.stage = Learner.Stage.PROMISED;
    learner.lastZxid = promise.lastZxid();
    if (phase != ZabPhase.DISCOVERY) {
      histories.begin(learner, epoch(), steps);
    } else if (roster.votes(learner) && counts && agreement.onPromise(learner.serverId)) {
      synchronise(nowMs, steps);
    }
  }

  private void synchronise(long nowMs, List<Step> steps) {
    phase = ZabPhase.SYNCHRONIZATION;
    phaseBeganMs = nowMs;
    // Persist currentEpoch before any learner is synced. Otherwise a learner could reach a
    // currentEpoch that this server lacks after a crash, and this server could still become leader
    // again.
    steps.add(new Step.WriteCurrentEpoch(epoch()));
    for (Learner learner : learners.at(Learner.Stage.PROMISED)) {
      histories.begin(learner, epoch(), steps);
    }
    synced.add(standing.serverId());
    establishIfSynced(nowMs, steps);
  }

  /** Handles the result of searching the transaction log for a learner's last zxid. */
  void onLogSearched(long connection, boolean found, List<Step> steps) {
    Learner learner = learners.find(connection);
    if (learner != null) {
      histories.onLogSearched(learner, found, epoch(), steps);
    }
  }

  /**
   * Handles the ACK of NEWLEADER: the learner has fsynced the history. The learner repeats this ACK
   * when it starts serving.
   */
  void onHistoryTaken(Learner learner, long zxid, long nowMs, List<Step> steps) {
    if (learner.stage != Learner.Stage.SYNCING || Zxid.epoch(zxid) != epoch()) {
      return;
    }
    learner.stage = Learner.Stage.SYNCED;
    learner.syncedMs = nowMs;
    if (isOver()) {
      steps.add(new Step.Send(List.of(learner.connection), new PeerMessage.UpToDate()));
    } else if (roster.votes(learner)) {
      synced.add(learner.serverId);
      establishIfSynced(nowMs, steps);
    }
  }

  private void establishIfSynced(long nowMs, List<Step> steps) {
    if (!roster.electorate().isQuorum(synced)) {
      return;
    }
    boolean remains = roster.activate(steps);
    roster.show(tree);
    phase = ZabPhase.BROADCAST;
    phaseBeganMs = nowMs;
    broadcast.begin(Zxid.first(epoch()));
    steps.add(new Step.Serve(epoch(), Zxid.first(epoch())));
    List<Long> upToDate = learners.connections(Learner.Stage.SYNCED);
    if (!upToDate.isEmpty()) {
      steps.add(new Step.Send(upToDate, new PeerMessage.UpToDate()));
    }
    if (!remains) {
      steps.add(
          new Step.Leave("the new config removes this server or changes its role or address"));
    }
  }

  /** Records sync progress. Progress by a voter restarts the timeout for forming a quorum. */
  void onMoved(Learner learner, long nowMs) {
    if (learner.stage == Learner.Stage.SYNCING && roster.votes(learner)) {
      movedMs = nowMs;
    }
  }

  /** Leaves the leader role if the current phase has not reached a quorum within its time limit. */
  void giveUpIfLate(long nowMs, List<Step> steps) {
    long limitMs = phase == ZabPhase.DISCOVERY ? settings.discoveryMs() : settings.times().initMs();
    if (!isOver() && nowMs - Math.max(phaseBeganMs, movedMs) > limitMs) {
      steps.add(
          new Step.Leave(
              "timed out waiting for a quorum after "
                  + limitMs
                  + " ms, connected learners "
                  + learners.serverIds()
                  + ", phase "
                  + phase));
    }
  }

  void forget(long connection) {
    Learner gone = learners.remove(connection);
    if (gone != null) {
      proposals.forget(gone.serverId);
      if (!isOver()) {
        synced.remove(gone.serverId);
      }
    }
  }

  /** Removes a learner and closes its connection. */
  void drop(long connection, String why, List<Step> steps) {
    forget(connection);
    steps.add(new Step.Drop(connection, why));
  }
}
