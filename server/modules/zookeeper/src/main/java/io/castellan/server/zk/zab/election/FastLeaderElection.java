package io.castellan.server.zk.zab.election;

import io.castellan.server.zk.zab.Zxid;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One server's side of fast leader election, as a state machine that is reused for successive
 * elections. {@link #lookForLeader} starts an election and must be called first. The election ends
 * when a method returns an output that contains a result. Owned by the ensemble lane.
 *
 * <p>Outgoing notifications are returned as values. The caller must call {@link #onTimer} at {@link
 * #deadlineMs}. The caller also checks the config in each notification. If a newer config lists
 * different servers, the caller restarts the election with a new {@link
 * FastLeaderElectionCandidate}.
 */
public final class FastLeaderElection {
  /** The deadline value when no timer is pending. */
  public static final long NO_DEADLINE = Long.MAX_VALUE;

  private final long serverId;
  private final FastLeaderElectionTimeouts timeouts;
  private final ReceivedVotes roundVotes = new ReceivedVotes();

  /** Votes of servers that are FOLLOWING or LEADING, from any round. */
  private final ReceivedVotes outOfElectionVotes = new ReceivedVotes();

  private final NonVoterThrottle nonVoterThrottle = new NonVoterThrottle();

  /** Voters that could not be reached in this election. */
  private final Set<Long> unreachable = new HashSet<>();

  /**
   * The servers that a pending reconfig makes voters, but that do not vote because they have not
   * yet seen the new config. The election does not wait for them. They will follow whichever leader
   * is elected.
   */
  private final Set<Long> nonVoting = new HashSet<>();

  /** The currentEpoch that each voter reported when it last voted for itself. */
  private final Map<Long, Long> currentEpochs = new HashMap<>();

  /** The time at which each voter last sent a LOOKING notification. */
  private final Map<Long, Long> lastLookingMs = new HashMap<>();

  private FastLeaderElectionCandidate candidateState;
  private Vote ownVote = Vote.NONE;
  private PeerState state = PeerState.LOOKING;
  private Vote vote = Vote.NONE;

  /**
   * Whether a leader has been elected by the votes of this round but has not yet established its
   * new epoch.
   */
  private boolean awaitingEstablishment;

  /** Whether a voter has missed this server's vote since it was last sent to all. */
  private boolean isVoteMissed;

  /** The epoch of a leader that has responded and is ahead of the vote, and the wait for it. */
  private long laterEpoch;

  private long laterLeaderUntilMs = -1;
  private long round;
  private long resendMs;
  private long resendAtMs = NO_DEADLINE;
  private long finalizeAtMs = NO_DEADLINE;

  /**
   * Creates the state machine without starting an election.
   *
   * @param candidateState this server's state, which the caller must also pass to the first call of
   *     {@link #lookForLeader}
   */
  public FastLeaderElection(
      long serverId,
      FastLeaderElectionCandidate candidateState,
      FastLeaderElectionTimeouts timeouts) {
    this.serverId = serverId;
    this.candidateState = candidateState;
    this.timeouts = timeouts;
  }

  public PeerState state() {
    return state;
  }

  /** Returns the best vote seen so far while LOOKING, and the winning vote afterwards. */
  public Vote vote() {
    return vote;
  }

  /**
   * Returns the current leader election round or, after the election, the round in which the leader
   * was elected.
   */
  public long round() {
    return round;
  }

  /** Returns when {@link #onTimer} is due, or {@link #NO_DEADLINE}. */
  public long deadlineMs() {
    return Math.min(resendAtMs, finalizeAtMs);
  }

  /** Starts an election. */
  public ElectionStep lookForLeader(FastLeaderElectionCandidate newState, long nowMs) {
    candidateState = newState;
    boolean mayLead =
        !newState.observer() && !hasLostLog() && newState.quorumVerifier().mayLead(serverId);
    ownVote =
        mayLead ? new Vote(serverId, newState.lastZxid(), newState.currentEpoch()) : Vote.NONE;
    state = PeerState.LOOKING;
    round++;
    roundVotes.clear();
    outOfElectionVotes.clear();
    unreachable.clear();
    nonVoting.clear();
    laterLeaderUntilMs = -1;
    resendMs = timeouts.minResendMs();
    resendAtMs = nowMs + resendMs;
    List<OutboundNotification> notifications = propose(ownVote);
    updateFinalizeDeadline(nowMs);
    return output(notifications, null);
  }

  /**
   * Stores the established leader's epoch in this server's vote. A server that joins later then
   * receives the same epoch from every member of the quorum.
   */
  public void onEpochEstablished(long epoch) {
    if (state != PeerState.LOOKING) {
      awaitingEstablishment = false;
      vote = new Vote(vote.leader(), vote.zxid(), epoch);
    }
  }

  /**
   * Returns whether this server won the election but lost its quorum of votes before it became the
   * established leader. That can happen when a server with a higher ID has just started. The caller
   * can then give up at once instead of waiting {@code initLimit} for followers.
   */
  public boolean isAbandoned() {
    return state == PeerState.LEADING && awaitingEstablishment && !hasQuorum();
  }

  /** Returns whether this server leads an epoch that the sender wants to end with a restore. */
  public boolean yieldsTo(long from, ElectionMessage message) {
    return state == PeerState.LEADING
        && !awaitingEstablishment
        && message.state() == PeerState.LOOKING
        && voteOf(message).equals(new Vote(from, Zxid.last(vote.peerEpoch()), vote.peerEpoch()))
        && candidateState.quorumVerifier().weight(from) != 0;
  }

  /** Updates the quorum verifier and the config sent in notifications after a reconfig. */
  public void onReconfigured(JointQuorumVerifier quorumVerifier, String config) {
    candidateState =
        new FastLeaderElectionCandidate(
            quorumVerifier,
            candidateState.lastZxid(),
            candidateState.currentEpoch(),
            candidateState.lostZxid(),
            candidateState.epochEnd(),
            candidateState.observer(),
            config);
  }

  /**
   * Accepts a leader without an election, because the previous leader designated it in a committed
   * reconfig.
   *
   * @param newState this server's current state
   */
  public ElectionStep designateLeader(FastLeaderElectionCandidate newState, long leader) {
    candidateState = newState;
    ownVote = Vote.NONE;
    return output(
        List.of(), finish(new Vote(leader, newState.lastZxid(), newState.currentEpoch())));
  }

  /**
   * Handles a notification from another server.
   *
   * @param from the sender's server ID, as identified by the connection
   */
  public ElectionStep onMessage(long from, ElectionMessage message, long nowMs) {
    unreachable.remove(from);
    if (!candidateState.quorumVerifier().isVoter(from)) {
      // The sender is not a voter: it is an observer or a server that is still joining. Respond to
      // it, but do not count its vote.
      OutboundNotification response = notificationTo(from);
      return nonVoterThrottle.tryAcquire(response, nowMs)
          ? output(List.of(response), null)
          : ElectionStep.NONE;
    }
    if (message.state() == PeerState.LOOKING) {
      lastLookingMs.put(from, nowMs);
      if (message.leader() == from) {
        currentEpochs.put(from, message.peerEpoch());
      }
    }
    if (state != PeerState.LOOKING) {
      return message.state() == PeerState.LOOKING
          ? respondToLookingServer(from, message)
          : ElectionStep.NONE;
    }
    if (message.state() == PeerState.LOOKING
        && voteOf(message).equals(Vote.NONE)
        && candidateState.quorumVerifier().mayLead(from)) {
      return onLostLog(nowMs);
    }
    if (!candidateState.quorumVerifier().isVoter(message.leader())) {
      return message.state() == PeerState.LOOKING ? onNonVoting(from, nowMs) : ElectionStep.NONE;
    }
    isVoteMissed |= isBehind(message);
    if (!isVoteMissed) {
      resendAtMs = nowMs + resendMs;
    }
    return switch (message.state()) {
      case LOOKING -> onLooking(from, message, nowMs);
      case FOLLOWING, LEADING -> output(List.of(), onDecidedVote(from, message, nowMs));
      case OBSERVING -> ElectionStep.NONE;
    };
  }

  /**
   * Returns whether the sender is LOOKING in the current round and has a worse vote than this
   * server. That sender has evidently missed this server's vote. From then on no notification may
   * reset the resend timer, or this server might never resend its vote.
   */
  private boolean isBehind(ElectionMessage message) {
    return message.state() == PeerState.LOOKING
        && message.round() == round
        && beats(vote, voteOf(message));
  }

  /**
   * Records that a voter is unreachable and so will not send a better vote. The final wait for
   * better votes is skipped if every voter either agrees with this server or is unreachable.
   */
  public ElectionStep onUnreachable(long serverId, long nowMs) {
    if (!candidateState.quorumVerifier().isVoter(serverId)) {
      // an unreachable non-voter does not affect the election
      return ElectionStep.NONE;
    }
    unreachable.add(serverId);
    if (state != PeerState.LOOKING || finalizeAtMs == NO_DEADLINE) {
      return ElectionStep.NONE;
    }
    finalizeAtMs = Math.min(finalizeAtMs, finalizeDeadlineMs(nowMs));
    return output(List.of(), null);
  }

  /** Finalizes the election or resends the vote, whichever is due. */
  public ElectionStep onTimer(long nowMs) {
    if (nowMs >= finalizeAtMs) {
      ZabElectionResult result = finish(vote);
      awaitingEstablishment = true;
      return output(List.of(), result);
    }
    if (nowMs < resendAtMs) {
      return ElectionStep.NONE;
    }
    resendMs = Math.min(2 * resendMs, timeouts.maxResendMs());
    resendAtMs = nowMs + resendMs;
    return output(notifyAllVoters(), null);
  }

  /**
   * Returns the currentEpoch that a voter reported when it last voted for itself, or -1 if it never
   * has.
   */
  public long currentEpochOf(long serverId) {
    return currentEpochs.getOrDefault(serverId, -1L);
  }

  /** Returns whether the voter sent a LOOKING notification at or after {@code sinceMs}. */
  public boolean wasLookingSince(long serverId, long sinceMs) {
    return lastLookingMs.getOrDefault(serverId, Long.MIN_VALUE) >= sinceMs;
  }

  static Vote voteOf(ElectionMessage message) {
    return new Vote(message.leader(), message.zxid(), message.peerEpoch());
  }

  /** Sends the election result to a server that is still LOOKING or has started a new election. */
  private ElectionStep respondToLookingServer(long from, ElectionMessage message) {
    if (message.round() == round) {
      roundVotes.put(from, message);
    }
    return output(List.of(notificationTo(from)), null);
  }

  private ElectionStep onLooking(long from, ElectionMessage message, long nowMs) {
    if (hasLostLog() && vote.equals(Vote.NONE)) {
      // The others ignore a server without a vote. So it must join their round, and ask for the
      // result.
      round = message.round();
      resendMs = timeouts.minResendMs();
      resendAtMs = nowMs + resendMs;
    }
    if (message.round() < round) {
      // The sender is in an earlier round, so its vote does not count until it catches up.
      return output(List.of(notificationTo(from)), null);
    }
    if (ownVote.zxid() == -1 || message.zxid() == -1) {
      return ElectionStep.NONE;
    }
    Vote received = voteOf(message);
    List<OutboundNotification> notifications = List.of();
    if (message.round() > round) {
      round = message.round();
      roundVotes.clear();
      notifications = propose(adopts(from, received, ownVote) ? received : ownVote);
    } else if (adopts(from, received, vote)) {
      notifications = propose(received);
    }
    roundVotes.put(from, message);
    updateFinalizeDeadline(nowMs);
    return output(notifications, null);
  }

  /**
   * Handles a voter that has lost its log, and supports nobody yet. If it has crashed, it does not
   * know where that log ended, so it needs a candidate that has the whole epoch.
   */
  private ElectionStep onLostLog(long nowMs) {
    Vote whole = Vote.forWholeEpoch(serverId, candidateState.currentEpoch());
    if (ownVote.equals(Vote.NONE) || !candidateState.hasWholeEpoch() || !beats(whole, vote)) {
      return ElectionStep.NONE;
    }
    ownVote = whole;
    List<OutboundNotification> notifications = propose(whole);
    updateFinalizeDeadline(nowMs);
    return output(notifications, null);
  }

  private ElectionStep onNonVoting(long from, long nowMs) {
    if (candidateState.quorumVerifier().mayLead(from) || !nonVoting.add(from)) {
      return ElectionStep.NONE;
    }
    updateFinalizeDeadline(nowMs);
    return output(List.of(), null);
  }

  /**
   * Handles a vote from a FOLLOWING or LEADING server. This server joins the leader named in the
   * vote once a quorum follows that leader and the leader itself reports LEADING.
   */
  private @Nullable ZabElectionResult onDecidedVote(
      long from, ElectionMessage message, long nowMs) {
    if (message.round() == round) {
      roundVotes.put(from, message);
      if (isEstablished(roundVotes, message)) {
        return finish(voteOf(message));
      }
    }
    outOfElectionVotes.put(from, message);
    if (isEstablished(outOfElectionVotes, message)) {
      round = message.round();
      return finish(voteOf(message));
    }
    if (message.state() == PeerState.LEADING
        && message.peerEpoch() > vote.peerEpoch()
        && laterLeaderUntilMs < 0) {
      // A quorum that elects an earlier epoch has lost data. This leader will soon step down, and
      // its vote then saves that data.
      laterLeaderUntilMs = nowMs + timeouts.laterLeaderWaitMs();
      laterEpoch = message.peerEpoch();
      finalizeAtMs = NO_DEADLINE;
      updateFinalizeDeadline(nowMs);
    }
    return null;
  }

  private boolean isEstablished(ReceivedVotes votes, ElectionMessage message) {
    boolean leaderConfirmed =
        message.leader() == serverId
            ? message.round() == round && !hasLostLog()
            : votes.hasLeading(message.leader());
    return leaderConfirmed
        && candidateState.quorumVerifier().isCurrentQuorum(votes.agreeing(message));
  }

  /**
   * Changes this server's vote to the given one, and returns the notifications that announce the
   * vote to all voters.
   */
  private List<OutboundNotification> propose(Vote proposed) {
    vote = proposed;
    finalizeAtMs = NO_DEADLINE;
    if (candidateState.quorumVerifier().isVoter(serverId)
        && !candidateState.observer()
        && ownVote.zxid() != -1) {
      roundVotes.put(serverId, vote, round);
    }
    return notifyAllVoters();
  }

  /**
   * Starts the election's finalize wait once a quorum agrees with this server's vote, and cancels
   * the wait if that quorum is lost. During the wait, a better vote may still arrive.
   */
  private void updateFinalizeDeadline(long nowMs) {
    if (!hasQuorum()) {
      finalizeAtMs = NO_DEADLINE;
    } else {
      finalizeAtMs = Math.min(finalizeAtMs, finalizeDeadlineMs(nowMs));
    }
  }

  private boolean hasQuorum() {
    Set<Long> agreeing = new HashSet<>(roundVotes.agreeing(vote, round));
    agreeing.addAll(nonVoting);
    return !vote.equals(Vote.NONE) && candidateState.quorumVerifier().isQuorum(agreeing);
  }

  /**
   * Returns when to finalize the election: at once if every voter agrees or is unreachable, and
   * otherwise after the finalize wait. Apache ZooKeeper always waits.
   */
  private long finalizeDeadlineMs(long nowMs) {
    Set<Long> accountedFor = new HashSet<>(roundVotes.agreeing(vote, round));
    accountedFor.addAll(unreachable);
    boolean allAccountedFor = accountedFor.containsAll(candidateState.quorumVerifier().voters());
    long leaderDueMs = vote.peerEpoch() < laterEpoch ? laterLeaderUntilMs : -1;
    return allAccountedFor ? nowMs : Math.max(nowMs + timeouts.finalizeWaitMs(), leaderDueMs);
  }

  private ZabElectionResult finish(Vote winner) {
    vote = winner;
    awaitingEstablishment = false;
    resendAtMs = NO_DEADLINE;
    finalizeAtMs = NO_DEADLINE;
    if (winner.leader() == serverId) {
      state = PeerState.LEADING;
    } else {
      // A server that is not yet in the config becomes a non-voting follower.
      state = candidateState.observer() ? PeerState.OBSERVING : PeerState.FOLLOWING;
    }
    return new ZabElectionResult(state, vote, round);
  }

  /**
   * Returns whether the challenger's vote beats the current vote. A vote for a server with weight 0
   * never wins.
   */
  private boolean beats(Vote challenger, Vote current) {
    return candidateState.quorumVerifier().weight(challenger.leader()) != 0
        && maySupport(challenger)
        && challenger.beats(current);
  }

  /**
   * Like {@link #beats}, for a received vote. Whoever supports another server of weight 0 knows a
   * pending config that gives it weight, and would wait for this server's vote forever.
   */
  private boolean adopts(long from, Vote received, Vote current) {
    boolean isRelayed =
        from != received.leader() && candidateState.quorumVerifier().mayLead(received.leader());
    return isRelayed ? maySupport(received) && received.beats(current) : beats(received, current);
  }

  private boolean hasLostLog() {
    return candidateState.lostZxid() != 0;
  }

  /**
   * Returns whether this server may count towards the quorum that makes the candidate the leader.
   *
   * <p>A vote promises that the candidate has every committed transaction that the voter has
   * acknowledged. A server that has lost its log can promise that only if the candidate would have
   * beaten the lost log too, if it has the whole epoch of that log, or if nothing can be committed
   * without it. Otherwise it follows a leader that the others have elected without it.
   */
  public boolean maySupport(Vote candidate) {
    if (!hasLostLog()) {
      return true;
    }
    JointQuorumVerifier quorum = candidateState.quorumVerifier();
    boolean isIndispensable =
        quorum.voters().size() == 2 && !quorum.isCurrentQuorum(Set.of(serverId));
    // currentEpoch may be from an older copy than the log.
    long lostZxid = candidateState.lostZxid();
    long logEpoch = lostZxid == Long.MAX_VALUE ? 0 : Zxid.epoch(lostZxid);
    Vote lost =
        new Vote(Long.MIN_VALUE, lostZxid, Math.max(logEpoch, candidateState.currentEpoch()));
    // A candidate that is behind even the remaining data has lost its log too. The start of an
    // epoch is no transaction, so the candidate need not have that zxid.
    long keptZxid = Zxid.counter(candidateState.lastZxid()) == 0 ? 0 : candidateState.lastZxid();
    Vote kept = new Vote(Long.MIN_VALUE, keptZxid, candidateState.currentEpoch());
    return candidate.leader() != serverId
        && ((isIndispensable && candidate.beats(kept))
            || (candidate.beats(lost) && !candidate.isRestore())
            || candidate.equals(Vote.forWholeEpoch(candidate.leader(), lost.peerEpoch())));
  }

  private List<OutboundNotification> notifyAllVoters() {
    isVoteMissed = false;
    List<OutboundNotification> notifications = new ArrayList<>();
    for (long voter : candidateState.quorumVerifier().voters()) {
      if (voter != serverId) {
        notifications.add(notificationTo(voter));
      }
    }
    return notifications;
  }

  /** Returns this server's state and vote, for another server. */
  public OutboundNotification notificationTo(long to) {
    return new OutboundNotification(
        to,
        new ElectionMessage(
            state,
            vote.leader(),
            vote.zxid(),
            round,
            vote.peerEpoch(),
            ElectionMessage.VERSION,
            candidateState.config()));
  }

  private static ElectionStep output(
      List<OutboundNotification> notifications, @Nullable ZabElectionResult result) {
    return new ElectionStep(notifications, result);
  }
}
