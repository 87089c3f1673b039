package io.castellan.server.zk.peer.quorum;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ZooRoles;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
import io.castellan.server.zk.ensemble.Step;
import io.castellan.server.zk.ensemble.election.Candidacy;
import io.castellan.server.zk.ensemble.election.Election;
import io.castellan.server.zk.ensemble.election.ElectionResult;
import io.castellan.server.zk.ensemble.election.ElectionStep;
import io.castellan.server.zk.ensemble.election.ElectionTimes;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.peer.election.ElectionPort;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Connects the election state machine to the election port and timers. It also responds to other
 * servers' elections while this server has a leader. Owned by the ensemble lane.
 *
 * <p>A LOOKING server adopts any newer config that it sees in a notification and restarts its
 * election, because the ensemble may have been reconfigured while it was away.
 */
final class Voting implements ElectionPort.Voters {
  private final Lane lane;
  private final Ensemble ensemble;
  private final MemberSettings settings;
  private final MemberRoster roster;
  private final MemberHistory history;
  private final Runnable anew;
  private final Consumer<ElectionResult> elected;
  private final Runnable abandoned;
  private final ElectionPort port;
  private final Election election;
  private final Alarm alarm;
  private boolean begun;
  private boolean adopting;
  private boolean silent;

  /**
   * Creates the driver.
   *
   * @param anew restarts the election
   * @param elected receives the election result
   * @param abandoned runs if this server was elected but lost its votes before it was established
   */
  Voting(
      Ensemble ensemble,
      MemberSettings settings,
      ZooRoles roles,
      MemberRoster roster,
      MemberHistory history,
      Transport transport,
      Runnable anew,
      Consumer<ElectionResult> elected,
      Runnable abandoned) {
    this.lane = ensemble.lane();
    this.ensemble = ensemble;
    this.settings = settings;
    this.roster = roster;
    this.history = history;
    this.anew = anew;
    this.elected = elected;
    this.abandoned = abandoned;
    this.port = new ElectionPort(lane, transport, settings.election(), this);
    ElectionTimes times =
        new ElectionTimes(
            ElectionTimes.STOCK.finalizeMs(), roles.firstResendMs(), roles.lastResendMs());
    this.election = new Election(settings.serverId(), candidacy(), times);
    this.alarm = new Alarm(lane, election::deadlineMs, this::onDeadline);
  }

  private Candidacy candidacy() {
    return new Candidacy(
        settings.roster().electorate(),
        ensemble.tree().lastZxid(),
        history.currentEpoch(),
        roster.observes(),
        roster.known());
  }

  ElectionPort port() {
    return port;
  }

  boolean isLooking() {
    return election.state() == PeerState.LOOKING;
  }

  /** Returns the elected leader, or this server's current vote during an election. */
  long leader() {
    return election.vote().leader();
  }

  /** Returns the currentEpoch that a server reported in an election, or -1 if it is unknown. */
  long historyEpoch(long serverId) {
    return election.historyEpoch(serverId);
  }

  /**
   * Returns whether a server was LOOKING at or after {@code sinceMs}, as a voter is before it
   * connects to a leader.
   */
  boolean hasLooked(long serverId, long sinceMs) {
    return election.hasLooked(serverId, sinceMs);
  }

  /** Starts an election. */
  void look() {
    begun = true;
    carryOut(election.look(candidacy(), nowMs()));
  }

  /** Accepts the leader that a reconfig designated, without an election. */
  void appoint(long leader) {
    carryOut(election.appoint(candidacy(), leader));
  }

  /** Records the established leader's epoch for later notifications. */
  void onEpochEstablished(long epoch) {
    election.onEpochEstablished(epoch);
  }

  /** Updates the election after a config change. */
  void onReconfigured() {
    election.onReconfigured(settings.roster().electorate(), roster.known());
  }

  @Override
  public void onMessage(long from, ElectionMessage message) {
    if (!begun) {
      return; // the port opens just before the first election, and LOOKING servers resend
    }
    if (isLooking() && !adopting) {
      Membership newer = roster.newer(message.config());
      if (newer != null) {
        adopt(newer);
        return;
      }
    }
    carryOut(election.onMessage(from, message, nowMs()));
    if (election.isAbandoned()) {
      abandoned.run();
    }
  }

  @Override
  public void onAbsent(long serverId) {
    carryOut(election.onAbsent(serverId, nowMs()));
  }

  private void adopt(Membership newer) {
    settings.roster().activate(newer);
    adopting = true;
    ensemble.carryOut(List.of(new Step.Activate(newer)));
    ensemble.afterSteps(
        () -> {
          adopting = false;
          anew.run();
        });
  }

  private void carryOut(ElectionStep step) {
    carryOut(step, port::send);
  }

  private void carryOut(ElectionStep step, BiConsumer<Long, ElectionMessage> sender) {
    if (silent || adopting) {
      return; // the other servers resend their votes once the election restarts
    }
    step.ballots().forEach(ballot -> sender.accept(ballot.to(), ballot.message()));
    ElectionResult result = step.result();
    if (result != null) {
      elected.accept(result);
    } else if (isLooking()) {
      alarm.set();
    }
  }

  private void onDeadline() {
    if (isLooking()) {
      carryOut(election.onTimer(nowMs()), port::sendAgain);
    }
  }

  private long nowMs() {
    return lane.clock().monotonicMs();
  }

  /** Stops voting and opening connections. Called on the ensemble lane. */
  void fallSilent() {
    silent = true;
    port.fallSilent();
  }

  /** Closes the election port. May be called from any thread. */
  void close() {
    port.close();
  }
}
