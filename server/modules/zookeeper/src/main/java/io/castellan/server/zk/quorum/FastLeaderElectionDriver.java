package io.castellan.server.zk.quorum;

import io.castellan.server.config.Membership;
import io.castellan.server.health.PeerReports;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.PortProbe;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.quorum.election.ElectionConnectionManager;
import io.castellan.server.zk.store.TxnLogWitness.LostLog;
import io.castellan.server.zk.zab.ZabAction;
import io.castellan.server.zk.zab.election.ElectionStep;
import io.castellan.server.zk.zab.election.FastLeaderElection;
import io.castellan.server.zk.zab.election.FastLeaderElectionCandidate;
import io.castellan.server.zk.zab.election.FastLeaderElectionTimeouts;
import io.castellan.server.zk.zab.election.Vote;
import io.castellan.server.zk.zab.election.ZabElectionResult;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects the election state machine to the election port and timers. It also responds to other
 * servers' elections while this server has a leader. Owned by the ensemble lane.
 *
 * <p>A LOOKING server adopts any newer config that it sees in a notification and restarts its
 * election, because the ensemble may have been reconfigured while it was away.
 */
final class FastLeaderElectionDriver implements ElectionConnectionManager.Listener {
  private final Lane lane;
  private final ZkWritePipeline pipeline;
  private final QuorumPeerConfig config;
  private final QuorumConfigManager quorumConfig;
  private final ZabDiskActionExecutor storage;
  private final LongSupplier electionZxid;
  private final Listener listener;
  private final ElectionConnectionManager port;
  private final FastLeaderElection election;
  private final DeadlineTimer timer;
  private final VoterPoll poll;
  private final VoterLinks links;
  private boolean started;
  private boolean adopting;
  private boolean stopped;

  /** Each server's latest notification since {@link #deferVotes}, or null. */
  private @Nullable Map<Long, ElectionMessage> deferred;

  /** Receives the outcome of an election on the ensemble lane. */
  interface Listener {
    void onElected(ZabElectionResult result);

    /**
     * Called if this server won the election but lost its supporters' votes before it became the
     * established leader.
     */
    void onElectionAbandoned();

    /** Called if this server leads, and must step down for one that restores a snapshot. */
    void onRestoreAnnounced(long server);

    /**
     * Called after this server has adopted a newer ensemble config. The leader election must then
     * restart.
     */
    void onConfigAdopted();
  }

  FastLeaderElectionDriver(
      ZkWritePipeline pipeline,
      QuorumPeerConfig config,
      QuorumConfigManager quorumConfig,
      ZabDiskActionExecutor storage,
      LongSupplier electionZxid,
      NettyTransport transport,
      Listener listener) {
    this.lane = pipeline.lane();
    this.pipeline = pipeline;
    this.config = config;
    this.quorumConfig = quorumConfig;
    this.storage = storage;
    this.electionZxid = electionZxid;
    this.listener = listener;
    this.port = new ElectionConnectionManager(lane, transport, config.electionAddresses(), this);
    FastLeaderElectionTimeouts timeouts =
        new FastLeaderElectionTimeouts(
            FastLeaderElectionTimeouts.DEFAULT.finalizeWaitMs(),
            config.roles().firstResendMs(),
            config.roles().lastResendMs(),
            config.timeouts().tickMs());
    this.election = new FastLeaderElection(config.serverId(), candidateState(), timeouts);
    this.timer = new DeadlineTimer(lane, election::deadlineMs, this::onDeadline);
    this.poll = new VoterPoll(lane, port::resend);
    this.links = new VoterLinks(config.serverId(), new PortProbe(transport));
  }

  private FastLeaderElectionCandidate candidateState() {
    LostLog lost = storage.lostLog();
    return new FastLeaderElectionCandidate(
        config.quorumConfig().quorumVerifier(),
        electionZxid.getAsLong(),
        storage.currentEpoch(),
        lost == null ? 0 : lost.bound(storage.currentEpoch()),
        storage.epochEnd(),
        quorumConfig.isObserver(),
        quorumConfig.configText());
  }

  ElectionConnectionManager port() {
    return port;
  }

  @Override
  public boolean isLooking() {
    return election.state() == PeerState.LOOKING;
  }

  /** Returns the elected leader, or this server's current vote during an election. */
  long leader() {
    return election.vote().leader();
  }

  /** Returns the currentEpoch that a server reported in an election, or -1 if it is unknown. */
  long currentEpochOf(long serverId) {
    return election.currentEpochOf(serverId);
  }

  /**
   * Returns whether the given server was in the LOOKING state at or after {@code sinceMs}. A real
   * voter is always LOOKING before it connects to a leader. A peer that connects without having
   * been LOOKING may be impersonating that voter.
   */
  boolean wasLookingSince(long serverId, long sinceMs) {
    return election.wasLookingSince(serverId, sinceMs);
  }

  boolean maySupport(Vote candidate) {
    return election.maySupport(candidate);
  }

  /** Starts an election. */
  void lookForLeader() {
    started = true;
    execute(election.lookForLeader(candidateState(), nowMs()));
    Map<Long, ElectionMessage> received = deferred;
    deferred = null;
    if (received != null) {
      received.forEach(this::onMessage);
    }
  }

  /**
   * Keeps notifications for the next {@link #lookForLeader}. A leader that has stepped down must
   * not respond as one: the sender would follow it, and the next election would miss that vote.
   */
  void deferVotes() {
    deferred = new TreeMap<>();
  }

  /** Accepts the leader that a reconfig designated, without an election. */
  void designateLeader(long leader) {
    execute(election.designateLeader(candidateState(), leader));
  }

  /** Records the established leader's epoch, so that later election notifications carry it. */
  void onEpochEstablished(long epoch) {
    election.onEpochEstablished(epoch);
  }

  /** Passes the new quorum configuration to the leader election after a reconfig. */
  void onReconfigured() {
    election.onReconfigured(config.quorumConfig().quorumVerifier(), quorumConfig.configText());
  }

  /** Finds out whether the ensemble keeps its quorum without this server, which must be serving. */
  CompletableFuture<StopVerdict> canStop() {
    long self = config.serverId();
    JointQuorumVerifier verifier = config.quorumConfig().quorumVerifier();
    List<Long> others =
        verifier.voters().stream().filter(id -> id != self && verifier.isVoter(self)).toList();
    long leader = leader();
    return poll.ask(others, leader, quorumConfig.configText())
        .thenApply(found ->
            StopRule.polled(
                self,
                leader,
                verifier.voters(),
                found.inSync(),
                found.silent(),
                verifier::isQuorum,
                found.reports()));
  }

  /** Tests this server's links to the voters. */
  CompletableFuture<PeerReports> report() {
    return links.report(config.quorumConfig().active(), leader());
  }

  private void answerPoll(long from, ElectionMessage question) {
    if (VoterPoll.wantsReport(question) && pipeline.isServing() && !isLooking()) {
      var _ =
          report()
              .thenAcceptAsync(
                  found -> {
                    if (pipeline.isServing() && !isLooking()) {
                      port.sendOnce(from, VoterPoll.report(leader(), found));
                    }
                  },
                  lane);
    } else if (!stopped && !adopting) {
      port.send(
          from,
          pipeline.isServing() || isLooking()
              ? election.notificationTo(from).message()
              : VoterPoll.abstention(quorumConfig.configText()));
    }
  }

  @Override
  public void onMessage(long from, ElectionMessage message) {
    if (!started) {
      // The first election has not started yet. Dropping the notification is safe, because that
      // election starts shortly and LOOKING servers resend their votes.
      return;
    }
    if (VoterPoll.owns(message)) {
      if (message.state() == PeerState.LOOKING) {
        answerPoll(from, message);
      } else {
        poll.onAnswer(from, message);
      }
      return;
    }
    poll.onAnswer(from, message);
    if (election.yieldsTo(from, message)) {
      listener.onRestoreAnnounced(from);
    }
    if (deferred != null) {
      deferred.put(from, message);
      return;
    }
    if (isLooking() && !adopting) {
      Membership newer = quorumConfig.parseIfNewer(message.config());
      if (newer != null) {
        adopt(newer);
        return;
      }
    }
    execute(election.onMessage(from, message, nowMs()));
    if (election.isAbandoned()) {
      listener.onElectionAbandoned();
    }
  }

  @Override
  public void onUnreachable(long serverId) {
    poll.onAnswer(serverId, null);
    execute(election.onUnreachable(serverId, nowMs()));
  }

  private void adopt(Membership newer) {
    config.quorumConfig().activate(newer);
    adopting = true;
    pipeline.execute(List.of(new ZabAction.ActivateConfig(newer)));
    pipeline.afterPendingActions(() -> {
      adopting = false;
      listener.onConfigAdopted();
    });
  }

  private void execute(ElectionStep output) {
    execute(output, port::send);
  }

  private void execute(ElectionStep output, BiConsumer<Long, ElectionMessage> sender) {
    if (stopped || adopting) {
      // Send no election notifications while this server is stopped or is switching to a newer
      // ensemble config. The other servers resend their votes once the election restarts.
      return;
    }
    output
        .notifications()
        .forEach(notification -> sender.accept(notification.to(), notification.message()));
    ZabElectionResult result = output.result();
    if (result != null) {
      listener.onElected(result);
    } else if (isLooking()) {
      timer.reschedule();
    }
  }

  private void onDeadline() {
    if (isLooking()) {
      execute(election.onTimer(nowMs()), port::resend);
    }
  }

  private long nowMs() {
    return lane.clock().monotonicMs();
  }

  /**
   * Stops taking part in leader elections: this server sends no more votes and opens no more
   * election connections. Called on the ensemble lane.
   */
  void stop() {
    stopped = true;
    port.stop();
  }

  /** Closes the election port. May be called from any thread. */
  void close() {
    port.close();
  }
}
