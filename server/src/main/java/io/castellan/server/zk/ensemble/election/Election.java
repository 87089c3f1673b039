package io.castellan.server.zk.ensemble.election;

import io.castellan.server.zk.ensemble.quorum.Electorate;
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
 * elections. {@link #look} starts an election and must be called first; a step with a result ends
 * it. Owned by the ensemble lane.
 *
 * <p>Outgoing notifications are returned as values. The driver calls {@link #onTimer} at {@link
 * #deadlineMs}. The driver also compares the configs carried by notifications, and restarts the
 * election with a new {@link Candidacy} when a newer config lists different servers.
 */
public final class Election {
  /** The deadline value when no timer is pending. */
  public static final long NO_DEADLINE = Long.MAX_VALUE;

  private final long serverId;
  private final ElectionTimes times;
  private final HeardVotes thisRound = new HeardVotes();

  /** Votes of servers that are FOLLOWING or LEADING, from any round. */
  private final HeardVotes settled = new HeardVotes();

  private final OutsiderAnswers outsiders = new OutsiderAnswers();

  /** Voters that could not be reached in this election. */
  private final Set<Long> absent = new HashSet<>();

  /**
   * Reachable servers that have no vote in their own config but do in a proposed config that they
   * have not seen. They follow any leader and their ACKs then count, so the election does not wait
   * for a vote that will never arrive.
   */
  private final Set<Long> voiceless = new HashSet<>();

  /** The currentEpoch that each voter reported when it last voted for itself. */
  private final Map<Long, Long> historyEpochs = new HashMap<>();

  /** When each voter last sent a LOOKING notification. */
  private final Map<Long, Long> lookedMs = new HashMap<>();

  private Candidacy candidacy;
  private Vote own = Vote.NOBODY;
  private PeerState state = PeerState.LOOKING;
  private Vote vote = Vote.NOBODY;

  /** Whether the leader was chosen by this round's votes and is not yet established. */
  private boolean dependsOnVotes;

  private long round;
  private long resendMs;
  private long resendAtMs = NO_DEADLINE;
  private long finalizeAtMs = NO_DEADLINE;

  /**
   * Creates the state machine without starting an election.
   *
   * @param candidacy the same state as for the first {@link #look}
   */
  public Election(long serverId, Candidacy candidacy, ElectionTimes times) {
    this.serverId = serverId;
    this.candidacy = candidacy;
    this.times = times;
  }

  public PeerState state() {
    return state;
  }

  /** Returns the best vote seen so far while LOOKING, and the winning vote afterwards. */
  public Vote vote() {
    return vote;
  }

  /** Returns the current round, or the round in which the election was decided. */
  public long round() {
    return round;
  }

  /** Returns when {@link #onTimer} is due, or {@link #NO_DEADLINE}. */
  public long deadlineMs() {
    return Math.min(resendAtMs, finalizeAtMs);
  }

  /** Starts an election. */
  public ElectionStep look(Candidacy with, long nowMs) {
    candidacy = with;
    boolean votes = !with.observer() && with.electorate().mayLead(serverId);
    own = votes ? new Vote(serverId, with.lastZxid(), with.currentEpoch()) : Vote.NOBODY;
    state = PeerState.LOOKING;
    round++;
    thisRound.clear();
    settled.clear();
    absent.clear();
    voiceless.clear();
    resendMs = times.firstResendMs();
    resendAtMs = nowMs + resendMs;
    List<Ballot> ballots = propose(own);
    judge(nowMs);
    return step(ballots, null);
  }

  /**
   * Updates the vote with the established leader's epoch, so that late servers receive the same
   * result from every member of the quorum.
   */
  public void onEpochEstablished(long epoch) {
    if (state != PeerState.LOOKING) {
      dependsOnVotes = false;
      vote = new Vote(vote.leader(), vote.zxid(), epoch);
    }
  }

  /**
   * Returns whether this server was elected but its voters changed their votes before it was
   * established, for example because a server with a higher ID just started. They now follow
   * another leader, so waiting for them would waste all of {@code initLimit}.
   */
  public boolean isAbandoned() {
    return state == PeerState.LEADING && dependsOnVotes && !hasQuorum();
  }

  /** Updates the quorum verifier and the config sent in notifications after a reconfig. */
  public void onReconfigured(Electorate electorate, String config) {
    candidacy =
        new Candidacy(
            electorate,
            candidacy.lastZxid(),
            candidacy.currentEpoch(),
            candidacy.observer(),
            config);
  }

  /**
   * Accepts a leader without an election, because the previous leader designated it in a committed
   * reconfig.
   *
   * @param with this server's current state
   */
  public ElectionStep appoint(Candidacy with, long leader) {
    candidacy = with;
    own = Vote.NOBODY;
    return step(List.of(), settle(new Vote(leader, with.lastZxid(), with.currentEpoch())));
  }

  /**
   * Handles a notification from another server.
   *
   * @param from the sender's server ID, as identified by the connection
   */
  public ElectionStep onMessage(long from, ElectionMessage message, long nowMs) {
    absent.remove(from);
    if (!candidacy.electorate().isVoter(from)) {
      // An observer or a joining server gets a response, but its vote does not count.
      Ballot answer = ballot(from);
      return outsiders.isDue(answer, nowMs) ? step(List.of(answer), null) : ElectionStep.NONE;
    }
    if (message.state() == PeerState.LOOKING) {
      lookedMs.put(from, nowMs);
      if (message.leader() == from) {
        historyEpochs.put(from, message.peerEpoch());
      }
    }
    if (state != PeerState.LOOKING) {
      return message.state() == PeerState.LOOKING ? onLate(from, message) : ElectionStep.NONE;
    }
    if (!candidacy.electorate().isVoter(message.leader())) {
      return message.state() == PeerState.LOOKING ? onVoiceless(from, nowMs) : ElectionStep.NONE;
    }
    if (!isBehind(message)) {
      resendAtMs = nowMs + resendMs;
    }
    return switch (message.state()) {
      case LOOKING -> onLooking(from, message, nowMs);
      case FOLLOWING, LEADING -> step(List.of(), onSettled(from, message));
      case OBSERVING -> ElectionStep.NONE;
    };
  }

  /**
   * Returns whether the sender has not yet received this server's vote, which it would otherwise
   * have adopted. Its notifications must not postpone the resend timer, or a sender that resends
   * equally often would never receive the better vote.
   */
  private boolean isBehind(ElectionMessage message) {
    return message.state() == PeerState.LOOKING
        && message.round() == round
        && beats(vote, voteOf(message));
  }

  /**
   * Records that a voter is unreachable and so will not send a better vote. If all voters that do
   * not agree yet are unreachable, the finalize wait is skipped.
   */
  public ElectionStep onAbsent(long serverId, long nowMs) {
    if (!candidacy.electorate().isVoter(serverId)) {
      return ElectionStep.NONE; // a non-voter that has disconnected
    }
    absent.add(serverId);
    if (state != PeerState.LOOKING || finalizeAtMs == NO_DEADLINE) {
      return ElectionStep.NONE;
    }
    finalizeAtMs = Math.min(finalizeAtMs, whenToFinalize(nowMs));
    return step(List.of(), null);
  }

  /** Finalizes the election or resends the vote, whichever is due. */
  public ElectionStep onTimer(long nowMs) {
    if (nowMs >= finalizeAtMs) {
      ElectionResult result = settle(vote);
      dependsOnVotes = true;
      return step(List.of(), result);
    }
    if (nowMs < resendAtMs) {
      return ElectionStep.NONE;
    }
    resendMs = Math.min(2 * resendMs, times.lastResendMs());
    resendAtMs = nowMs + resendMs;
    return step(toAll(), null);
  }

  /**
   * Returns the currentEpoch that a voter reported when it last voted for itself, or -1 if it never
   * has.
   */
  public long historyEpoch(long serverId) {
    return historyEpochs.getOrDefault(serverId, -1L);
  }

  /** Returns whether the voter sent a LOOKING notification at or after {@code sinceMs}. */
  public boolean hasLooked(long serverId, long sinceMs) {
    return lookedMs.getOrDefault(serverId, Long.MIN_VALUE) >= sinceMs;
  }

  static Vote voteOf(ElectionMessage message) {
    return new Vote(message.leader(), message.zxid(), message.peerEpoch());
  }

  /** Sends the election result to a server that is still LOOKING, or LOOKING again. */
  private ElectionStep onLate(long from, ElectionMessage message) {
    if (message.round() == round) {
      thisRound.put(from, message);
    }
    return step(List.of(ballot(from)), null);
  }

  private ElectionStep onLooking(long from, ElectionMessage message, long nowMs) {
    if (message.round() < round) {
      // The sender is in an earlier round, so its vote does not count until it catches up.
      return step(List.of(ballot(from)), null);
    }
    if (own.zxid() == -1 || message.zxid() == -1) {
      return ElectionStep.NONE;
    }
    Vote theirs = voteOf(message);
    List<Ballot> ballots = List.of();
    if (message.round() > round) {
      round = message.round();
      thisRound.clear();
      ballots = propose(beats(theirs, own) ? theirs : own);
    } else if (beats(theirs, vote)) {
      ballots = propose(theirs);
    }
    thisRound.put(from, message);
    judge(nowMs);
    return step(ballots, null);
  }

  private ElectionStep onVoiceless(long from, long nowMs) {
    if (candidacy.electorate().mayLead(from) || !voiceless.add(from)) {
      return ElectionStep.NONE;
    }
    judge(nowMs);
    return step(List.of(), null);
  }

  /**
   * Handles a vote from a FOLLOWING or LEADING server. The leader is accepted once a quorum follows
   * it and it confirms that it is LEADING.
   */
  private @Nullable ElectionResult onSettled(long from, ElectionMessage message) {
    if (message.round() == round) {
      thisRound.put(from, message);
      if (isEstablished(thisRound, message)) {
        return settle(voteOf(message));
      }
    }
    settled.put(from, message);
    if (isEstablished(settled, message)) {
      round = message.round();
      return settle(voteOf(message));
    }
    return null;
  }

  private boolean isEstablished(HeardVotes votes, ElectionMessage message) {
    boolean leads =
        message.leader() == serverId
            ? message.round() == round
            : votes.hasLeading(message.leader());
    return leads && candidacy.electorate().isCurrentQuorum(votes.agreeing(message));
  }

  /** Adopts a vote and sends it to all voters. */
  private List<Ballot> propose(Vote proposed) {
    vote = proposed;
    finalizeAtMs = NO_DEADLINE;
    if (candidacy.electorate().isVoter(serverId) && !candidacy.observer() && own.zxid() != -1) {
      thisRound.put(serverId, vote, round);
    }
    return toAll();
  }

  /**
   * Starts the wait for a better vote when a quorum agrees, and cancels it when the quorum is lost.
   */
  private void judge(long nowMs) {
    if (!hasQuorum()) {
      finalizeAtMs = NO_DEADLINE;
    } else {
      finalizeAtMs = Math.min(finalizeAtMs, whenToFinalize(nowMs));
    }
  }

  private boolean hasQuorum() {
    Set<Long> agreeing = new HashSet<>(thisRound.agreeing(vote, round));
    agreeing.addAll(voiceless);
    return candidacy.electorate().isQuorum(agreeing);
  }

  /**
   * Skips the finalize wait if every voter agrees or is unreachable. Apache ZooKeeper always waits.
   */
  private long whenToFinalize(long nowMs) {
    Set<Long> heardOf = new HashSet<>(thisRound.agreeing(vote, round));
    heardOf.addAll(absent);
    boolean all = heardOf.containsAll(candidacy.electorate().voters());
    return all ? nowMs : nowMs + times.finalizeMs();
  }

  private ElectionResult settle(Vote winner) {
    vote = winner;
    dependsOnVotes = false;
    resendAtMs = NO_DEADLINE;
    finalizeAtMs = NO_DEADLINE;
    if (winner.leader() == serverId) {
      state = PeerState.LEADING;
    } else {
      // A server that is not yet in the config becomes a non-voting follower.
      state = candidacy.observer() ? PeerState.OBSERVING : PeerState.FOLLOWING;
    }
    return new ElectionResult(state, vote, round);
  }

  /** Compares two votes. A server of weight 0 votes but is never voted for. */
  private boolean beats(Vote challenger, Vote current) {
    return candidacy.electorate().weight(challenger.leader()) != 0 && challenger.beats(current);
  }

  private List<Ballot> toAll() {
    List<Ballot> ballots = new ArrayList<>();
    for (long voter : candidacy.electorate().voters()) {
      if (voter != serverId) {
        ballots.add(ballot(voter));
      }
    }
    return ballots;
  }

  private Ballot ballot(long to) {
    return new Ballot(
        to,
        new ElectionMessage(
            state,
            vote.leader(),
            vote.zxid(),
            round,
            vote.peerEpoch(),
            ElectionMessage.VERSION,
            candidacy.config()));
  }

  private static ElectionStep step(List<Ballot> ballots, @Nullable ElectionResult result) {
    return new ElectionStep(ballots, result);
  }
}
