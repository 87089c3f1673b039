package io.castellan.server.zk.peer.quorum;

import io.castellan.server.config.ZooRoles;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.ensemble.Estrangement;
import io.castellan.server.zk.ensemble.Following;
import io.castellan.server.zk.ensemble.Leading;
import io.castellan.server.zk.ensemble.Looking;
import io.castellan.server.zk.ensemble.Observing;
import io.castellan.server.zk.ensemble.Role;
import io.castellan.server.zk.ensemble.Standing;
import io.castellan.server.zk.ensemble.Step;
import io.castellan.server.zk.ensemble.Zxid;
import io.castellan.server.zk.ensemble.election.ElectionResult;
import io.castellan.server.zk.metrics.QuorumMetrics;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.zk.protocol.quorum.PeerState;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a quorum peer: run an election, assume the resulting role, and start another
 * election when the role ends. Owned by the ensemble lane.
 */
final class Career {
  private static final Logger log = LoggerFactory.getLogger(Career.class);

  /** The minimum time before read-only mode starts, by which most elections have finished. */
  private static final int LEAST_READ_ONLY_MS = 2000;

  /**
   * The delay before retrying after a leader proposed an epoch below this server's currentEpoch.
   */
  private static final int STRANGER_PAUSE_MS = 1000;

  private final Lane lane;
  private final Ensemble ensemble;
  private final MemberSettings settings;
  private final ZooRoles roles;
  private final MemberHistory history;
  private final MemberRoster roster;
  private final Offices offices;
  private final PeerLinks links;
  private final Voting voting;
  private final Runnable dropClients;
  private final QuorumMetrics metrics;
  private final Estrangement estrangement;
  private long lookingSinceMs;
  private long learningSinceMs;

  /** Whether a digest mismatch with the leader has already triggered a resync. */
  private boolean differed;

  /** Counts connection attempts, so that an observer rotates through the observer masters. */
  private int attempts;

  private boolean leaving;
  private boolean over;

  /** Incremented on each role change, so that timers of an earlier role can be ignored. */
  private long term;

  /**
   * Creates the life cycle.
   *
   * @param dropClients closes all client connections
   */
  Career(
      Ensemble ensemble,
      MemberSettings settings,
      ZooRoles roles,
      MemberHistory history,
      MemberRoster roster,
      Offices offices,
      PeerLinks links,
      Runnable dropClients,
      QuorumMetrics metrics,
      Transport transport) {
    this.lane = ensemble.lane();
    this.ensemble = ensemble;
    this.settings = settings;
    this.roles = roles;
    this.history = history;
    this.roster = roster;
    this.offices = offices;
    this.links = links;
    this.dropClients = dropClients;
    this.metrics = metrics;
    this.estrangement = new Estrangement(settings.times());
    this.voting =
        new Voting(
            ensemble,
            settings,
            roles,
            roster,
            history,
            transport,
            this::look,
            this::take,
            () -> leave("the servers that elected this leader now vote for another"));
  }

  Voting voting() {
    return voting;
  }

  /** Starts a leader election. */
  void look() {
    if (over) {
      return;
    }
    log.info(
        "Starting leader election zxid={} epoch={}",
        Zxid.hex(ensemble.tree().lastZxid()),
        history.currentEpoch());
    metrics.onLooking();
    lookingSinceMs = nowMs();
    links.listen(PeerLinks.Listening.HOLDING);
    if (roles.readOnlyMode()) {
      long begun = ++term;
      long patienceMs = Math.max(LEAST_READ_ONLY_MS, settings.times().tickMs());
      lane.schedule(patienceMs, () -> serveReaders(begun));
    }
    voting.look();
  }

  private void serveReaders(long begun) {
    if (begun == term && !over) {
      log.warn("No leader has been elected, serving clients in read-only mode");
      ensemble.serveReaders();
    }
  }

  private void take(ElectionResult result) {
    term++;
    if (ensemble.isReadOnly()) {
      ensemble.stopServing();
      dropClients.run();
    }
    long leader = result.vote().leader();
    log.info(
        "Leader election finished state={} leader={} zxid={} epoch={} round={}",
        result.state(),
        leader,
        Zxid.hex(result.vote().zxid()),
        result.vote().peerEpoch(),
        result.round());
    metrics.onElected(nowMs() - lookingSinceMs);
    Standing standing = history.standing(settings.serverId());
    if (result.state() == PeerState.LEADING) {
      lead(standing);
    } else {
      links.listen(PeerLinks.Listening.REFUSING);
      List<InetSocketAddress> addresses =
          roster.leadersFor(leader, roles.observerMasterPort(), attempts++);
      if (addresses.isEmpty()) {
        leave("the elected leader " + leader + " is not in the ensemble config");
        return;
      }
      links.dial(
          addresses,
          () -> learn(standing, leader),
          () -> leave("cannot connect to the leader's quorum port"));
    }
    tick(term);
  }

  private void lead(Standing standing) {
    Leading leading = offices.leading(standing);
    leading.compareHistories(voting::historyEpoch, voting::hasLooked);
    ensemble.take(leading);
    ensemble.carryOut(leading.begin(lane.clock().wallClockMs()));
    links.listen(PeerLinks.Listening.SERVING);
  }

  private void learn(Standing standing, long leader) {
    learningSinceMs = nowMs();
    if (roster.observes()) {
      Observing observing = offices.observing(standing, leader);
      ensemble.take(observing);
      ensemble.carryOut(observing.begin());
    } else {
      Following following = offices.following(standing, leader);
      ensemble.take(following);
      ensemble.carryOut(following.begin());
    }
  }

  private void tick(long begun) {
    lane.schedule(
        settings.times().heartbeatMs(),
        () -> {
          if (begun == term) {
            links.tellMoved(connection -> ensemble.role().onMoved(connection, nowMs()));
            ensemble.carryOut(ensemble.role().onTick(nowMs()));
            tick(begun);
          }
        });
  }

  /** Starts serving clients once the leader is established and this server is synced. */
  void serve(long epoch) {
    if (leaving || over) {
      return;
    }
    Role role = ensemble.role();
    voting.onEpochEstablished(epoch);
    ensemble.serve(roles.leaderServes() || !(role instanceof Leading));
    links.letObserversIn(role instanceof Following);
    estrangement.end();
    metrics.onServing(nowMs() - lookingSinceMs, role instanceof Leading);
    if (!(role instanceof Leading)) {
      metrics.onSynced(nowMs() - learningSinceMs, role instanceof Observing);
    }
    log.info(
        "Joined the quorum and started serving mode={} leader={} epoch={} zxid={}",
        role.mode(),
        voting.leader(),
        epoch,
        Zxid.hex(ensemble.tree().lastZxid()));
  }

  /** Switches to the leader that a reconfig designated, without an election. */
  void goOnWith(long leader) {
    leave(
        "a reconfig designated server " + leader + " as the leader", () -> voting.appoint(leader));
    if (leader == settings.serverId()) {
      // learners may connect before this server is ready to lead
      links.listen(PeerLinks.Listening.HOLDING);
    }
  }

  /**
   * Leaves a leader whose epoch is lower than this server's currentEpoch.
   *
   * @throws StorageException once it is certain that the local data belongs to another ensemble,
   *     because that data would win the next election
   */
  void leaveAsStranger(long epoch) {
    if (estrangement.onTold(nowMs())) {
      throw history.strange(epoch);
    }
    leave(
        "the leader's epoch " + epoch + " is lower than this server's currentEpoch",
        () -> lane.schedule(STRANGER_PAUSE_MS, this::look));
  }

  /**
   * Handles a digest mismatch, which means that this server's history diverged from the leader's at
   * or before {@code zxid}. It requests a full sync only once. A repeated mismatch points to a
   * difference in how the digests are computed (ZOOKEEPER-3915) and is only counted.
   */
  void onDiffering(long zxid) {
    if (differed) {
      return;
    }
    differed = true;
    log.error("Digest mismatch with the leader, requesting a full sync zxid={}", Zxid.hex(zxid));
    ensemble.carryOut(
        List.of(new Step.StartAnew(), new Step.Leave("digest mismatch with the leader")));
  }

  /** Ends the current role and starts an election. */
  void leave(String why) {
    leave(why, this::look);
  }

  private void leave(String why, Runnable next) {
    if (over || leaving || voting.isLooking()) {
      return;
    }
    leaving = true;
    term++;
    Role role = ensemble.role();
    log.warn(
        "Leaving the quorum role and closing client connections mode={} epoch={} zxid={} reason={}",
        role.mode(),
        history.currentEpoch(),
        Zxid.hex(ensemble.tree().lastZxid()),
        why);
    ensemble.stopServing();
    links.closeAll();
    dropClients.run();
    history.afterForce(() -> afterLeaving(role, next));
  }

  private void afterLeaving(Role role, Runnable next) {
    List<Step> left = role.onLeft();
    ensemble.take(new Looking());
    ensemble.carryOut(left);
    // The fsync is queued behind any steps that the old role still has pending.
    ensemble.carryOut(List.of(new Step.Force()));
    ensemble.afterSteps(
        () -> {
          if (role instanceof Observing && !roles.observerLogs() && !roster.observes()) {
            // An observer with syncEnabled=false is becoming a voter, so its in-memory state must
            // be made durable.
            ensemble.carryOut(List.of(new Step.Install(ensemble.snapshotImage())));
          }
          ensemble.afterSteps(() -> goOn(next));
        });
  }

  private void goOn(Runnable next) {
    leaving = false;
    if (roster.observes()) {
      lane.schedule(observerDelayMs(), next);
    } else {
      next.run();
    }
  }

  /**
   * Returns an observer's reconnect delay. It gives the voters time to settle, with jitter so that
   * observers do not all connect at once.
   */
  private long observerDelayMs() {
    long spreadMs = roles.observerSpreadMs();
    return roles.observerDelayMs()
        + (spreadMs > 0 ? ThreadLocalRandom.current().nextLong(spreadMs) : 0);
  }

  private long nowMs() {
    return lane.clock().monotonicMs();
  }

  /** Stops taking part in the ensemble. */
  void end() {
    over = true;
    term++;
    ensemble.stopServing();
    links.closeAll();
    voting.fallSilent();
  }
}
