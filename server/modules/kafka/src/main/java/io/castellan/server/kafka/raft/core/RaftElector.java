package io.castellan.server.kafka.raft.core;

import static io.castellan.server.kafka.raft.core.LeaderAndEpoch.NONE;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.raft.core.RaftResponse.Flag;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when this node stands for election, and whom it votes for.
 *
 * <p>A node that merely suspects the leader asks for pre-votes first, which disturb nobody, and
 * keeps fetching meanwhile. So it may ask early and often, and does so as soon as the leader's port
 * refuses a connection. A node that knows that the leader has resigned starts the next epoch at
 * once: Apache Kafka's followers would refuse the pre-vote until their own fetch timeout.
 */
final class RaftElector {
  private static final Logger LOG = LoggerFactory.getLogger(RaftElector.class);

  /** The head start of one voter over the next: time for two fsyncs and a new connection. */
  static final int STAGGER_MS = 50;

  /** One round of votes or pre-votes. */
  private static final class Ballot {
    final boolean preVote;
    final VoterSet voters;
    final Set<Integer> granted = new TreeSet<>();

    /** The voters that said no or could not be asked. */
    final Set<Integer> denied = new HashSet<>();

    boolean lost;

    Ballot(boolean preVote, VoterSet voters) {
      this.preVote = preVote;
      this.voters = voters;
    }
  }

  private final RaftNode node;
  private final QuorumConfig config;
  private final RandomGenerator random;
  private @Nullable Ballot ballot;
  private long deadlineMs;

  /**
   * When this node would stand if there were no pre-votes. A peer that is too old for KIP-996
   * cannot be asked, and counts as granting its pre-vote from this time on. Counting it earlier
   * would let every suspicion start an epoch, and never counting it could prevent any election.
   */
  private long timeoutMs;

  /** Whether the leader is believed to be alive, so that pre-votes are refused. */
  private boolean leaderAlive;

  /** Whether a fetch has succeeded since the leader was last suspected. */
  private boolean fetched;

  /** Whether the leader has resigned, so that the next ballot starts a new epoch at once. */
  private boolean skipPreVote;

  private int lostBallots;

  RaftElector(RaftNode node, RandomGenerator random) {
    this.node = node;
    this.config = node.config;
    this.random = random;
  }

  void start() {
    timeoutMs = node.nowMs + config.fetchTimeoutMs();
    deadlineMs = node.leader().hasLeader() ? timeoutMs : node.nowMs;
  }

  boolean isCandidate() {
    return ballot != null && !ballot.preVote;
  }

  boolean isProspective() {
    return ballot != null && ballot.preVote;
  }

  boolean isLeaderAlive() {
    return leaderAlive;
  }

  long deadlineMs() {
    return leaderAlive || node.mayStand() || isRejoiningVoter() ? deadlineMs : RaftNode.NEVER;
  }

  private boolean isRejoiningVoter() {
    return node.rejoin.isActive() && node.isVoter();
  }

  void poll() {
    if (node.nowMs < deadlineMs) {
      return;
    }
    if (leaderAlive && node.isVoter()) {
      LOG.warn(
          "No response from the quorum's leader within controller.quorum.fetch.timeout.ms leader={}"
              + " epoch={}",
          node.leader().leaderId(),
          node.epoch());
    }
    leaderAlive = false;
    fetched = false;
    if (!node.mayStand()) {
      ballot = null;
      skipPreVote = false;
      if (isRejoiningVoter()) {
        deadlineMs = node.nowMs + electionTimeoutMs();
        node.rejoin.announce();
      }
    } else if (node.voters().isOnly(config.self())) {
      win(node.epoch() + 1, List.of(node.id()));
    } else {
      stand(!skipPreVote);
    }
  }

  private void stand(boolean preVote) {
    Ballot started = new Ballot(preVote, node.voters());
    ballot = started;
    skipPreVote = false;
    deadlineMs = node.nowMs + electionTimeoutMs();
    if (!preVote) {
      timeoutMs = deadlineMs;
      // The new epoch and the vote for itself reach the disk in RaftNode.send, before the first
      // request leaves. A pre-vote changes neither (KIP-996).
      node.setState(new ElectionState(node.epoch() + 1, NONE, config.self()));
      LOG.info("Standing for election as the quorum's leader epoch={}", node.epoch());
    }
    // A node whose removal is uncommitted may stand, but is not among the voters that are counted.
    if (node.isVoter()) {
      started.granted.add(node.id());
    }
    for (Voter voter : started.voters.voters()) {
      if (!voter.key().matches(config.self())) {
        node.send(
            voter,
            new RaftRequest.Vote(node.epoch(), config.self(), voter.key(), node.log.end(), preVote),
            response -> onVoteResponse(started, voter.id(), response));
      }
    }
  }

  private void onVoteResponse(Ballot asked, int voterId, RaftResponse response) {
    // The response's epoch has been adopted already, and a later epoch or a new leader ends the
    // ballot. So a vote counts only in the round that asked for it.
    if (asked != ballot || asked.lost) {
      return;
    }
    boolean granted = response.body() == Flag.VOTE_GRANTED;
    if (asked.preVote && response.error() == ErrorCode.UNSUPPORTED_VERSION) {
      granted = node.nowMs >= timeoutMs;
    } else if (asked.preVote && response.isOk() && !granted) {
      node.rejoin.onClusterSeen();
    }
    (granted ? asked.granted : asked.denied).add(voterId);
    int size = asked.voters.size();
    // A node that is new or has lost data waits until every voter has responded or failed. One
    // refusal shows that a cluster may exist, and then it must not found another with an empty log.
    boolean complete =
        !asked.preVote
            || !node.rejoin.isActive()
            || asked.granted.size() + asked.denied.size() == size;
    if (!node.mayStand()) {
      ballot = null;
    } else if (asked.granted.size() >= asked.voters.majority() && complete) {
      if (asked.preVote) {
        stand(false);
      } else {
        win(node.epoch(), List.copyOf(asked.granted));
      }
    } else if (size - asked.denied.size() < asked.voters.majority()) {
      asked.lost = true;
      // The backoff is random, so that candidates that split the vote do not meet again (Raft
      // §5.2).
      long backoffMs =
          new RetryBackoff(STAGGER_MS, config.electionBackoffMaxMs()).delayMs(++lostBallots);
      deadlineMs = node.nowMs + backoffMs / 2 + random.nextLong(backoffMs + 1);
    }
  }

  private void win(int epoch, List<Integer> grantingVoters) {
    ballot = null;
    skipPreVote = false;
    lostBallots = 0;
    node.becomeLeader(epoch, grantingVoters);
  }

  RaftResponse onVoteRequest(RaftRequest.Vote vote) {
    OffsetAndEpoch theirs = vote.logEnd();
    if (vote.candidate().id() < 0
        || theirs.offset() < 0
        || theirs.epoch() < 0
        || theirs.epoch() > vote.epoch() - (vote.preVote() ? 0 : 1)) {
      return node.error(ErrorCode.INVALID_REQUEST);
    }
    node.observe(new LeaderAndEpoch(NONE, vote.epoch()), Map.of());
    if (!node.isAddressee(vote.voter())) {
      return node.error(ErrorCode.INVALID_VOTER_KEY);
    }
    if (vote.candidate().id() == node.leader().leaderId() && !node.isLeader()) {
      // A leader that asks for votes in its own epoch has resigned or restarted.
      leaderAlive = false;
    }
    // Refusing while the leader is alive keeps a node that was cut off from deposing it (KIP-996).
    // A request from a later epoch is not refused for that, since adopting the epoch forgot the
    // leader.
    if (node.isLeader() || leaderAlive || !node.rejoin.checkVote(vote)) {
      return node.ok(Flag.EMPTY);
    }
    // The election restriction (Raft §5.4.1). A committed record is on a majority, and the winner
    // needs the vote of one of its members, so the winner's log has every committed record.
    int order = theirs.compareTo(node.log.end());
    if (order < 0) {
      if (ballot == null ? node.election().voted() == null || vote.preVote() : ballot.lost) {
        // Somebody needs a leader, and this node has the better claim.
        deadlineMs = Math.min(deadlineMs, node.nowMs + random.nextLong(STAGGER_MS));
      }
      return node.ok(Flag.EMPTY);
    }
    if (!vote.preVote()) {
      return node.ok(castVote(vote.candidate()) ? Flag.VOTE_GRANTED : Flag.EMPTY);
    }
    if (isProspective() && (order > 0 || vote.candidate().id() < node.id())) {
      // Step back, so that the two do not split the vote.
      ballot = null;
      deadlineMs = node.nowMs + 4 * STAGGER_MS;
    }
    return node.ok(Flag.VOTE_GRANTED);
  }

  /**
   * Grants at most one candidate this epoch's vote, so that two cannot both get a majority (Raft
   * §5.2). A repeated request gets the same response. {@link RaftNode#response} stores the vote
   * before the candidate learns of it.
   */
  private boolean castVote(ReplicaKey candidate) {
    ElectionState state = node.election();
    if (state.voted() != null) {
      return state.voted().matches(candidate);
    }
    if (state.leaderId() != NONE) {
      return false;
    }
    node.setState(new ElectionState(state.epoch(), NONE, candidate));
    node.rejoin.onVoted();
    waitMs(electionTimeoutMs());
    return true;
  }

  /** Handles a new epoch or leader that this node learnt from another. */
  void onTransition(boolean wasLeader) {
    boolean hadLeader = wasLeader || leaderAlive;
    leaderAlive = node.leader().hasLeader();
    fetched = false;
    if (leaderAlive) {
      lostBallots = 0;
      waitMs(config.fetchTimeoutMs());
    } else if (hadLeader || skipPreVote) {
      waitMs(electionTimeoutMs());
    } else {
      // The timer runs on, or a candidate that cannot win could keep everyone else from standing.
      ballot = null;
    }
  }

  /** Handles this node's own resignation. The others get the first chance. */
  void onResigned() {
    waitMs(electionTimeoutMs());
  }

  /** Handles a successful fetch from the leader. */
  void onFetched() {
    leaderAlive = true;
    fetched = true;
    lostBallots = 0;
    waitMs(config.fetchTimeoutMs());
  }

  /** Handles a fetch that the leader has rejected. It is about to name its successors. */
  void onLeaderResigned() {
    if (ballot == null && !skipPreVote) {
      skipPreVote = fetched;
      suspectLeader(2);
    }
  }

  /**
   * Handles a connection that the leader's port has refused. That may be a fault of the link or of
   * this node, so the pre-vote decides: a voter that still hears the leader denies it.
   */
  void onLeaderRefused() {
    if (ballot == null && !skipPreVote) {
      // A peer without pre-votes cannot object, but its response shows that this node is not cut
      // off. If the leader was never reached, a firewall would cause election after election.
      timeoutMs = fetched ? node.nowMs : timeoutMs;
      suspectLeader(0);
    }
  }

  private void suspectLeader(int turnsToWait) {
    int rank = node.voters().without(node.leader().leaderId()).ids().indexOf(node.id());
    long standMs = node.nowMs + (long) (Math.max(0, rank) + turnsToWait) * STAGGER_MS;
    deadlineMs = Math.min(deadlineMs, standMs);
    leaderAlive = false;
    fetched = false;
  }

  /** Handles the leader's resignation. */
  void onResignation(List<ReplicaKey> successors) {
    int rank = 0;
    while (rank < successors.size() && !successors.get(rank).matches(config.self())) {
      rank++;
    }
    waitMs((long) rank * STAGGER_MS);
    skipPreVote = true;
    leaderAlive = false;
    fetched = false;
  }

  private void waitMs(long delayMs) {
    ballot = null;
    skipPreVote = false;
    deadlineMs = node.nowMs + delayMs;
    timeoutMs = deadlineMs;
  }

  private long electionTimeoutMs() {
    return config.electionTimeoutMs() + random.nextLong(config.electionTimeoutMs() + 1L);
  }
}
