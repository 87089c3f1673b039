package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.HostPort;
import io.castellan.server.fault.Fault;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a controller that may have lost data from acting on promises that it has forgotten. Static
 * voters have no directory ids, so the others cannot tell that it is not the replica they knew.
 *
 * <p>It neither votes nor acknowledges records until it has (1) fetched the committed log
 * anonymously, (2) learnt the epoch from enough voters to overlap any majority that it was part of,
 * and (3) fetched under its own name, which withdraws its old acknowledgement.
 *
 * <p>That takes a leader, which the others cannot elect if too many have lost data. So while there
 * is none, this node tells them where its log ends, as they do when they stand. Once it has heard
 * from every voter, it votes for a log that is as good as the best of theirs: that log has every
 * committed record that still exists.
 *
 * <p>The nodes of a new cluster look the same. So a node that has seen no sign of an existing
 * cluster votes for a candidate whose log is empty too, and is a full voter from then on.
 */
final class RejoinGuard {
  private static final Logger LOG = LoggerFactory.getLogger(RejoinGuard.class);

  /** The name of a fetch that acknowledges nothing. */
  static final ReplicaKey ANONYMOUS = ReplicaKey.of(-1);

  private static final int ANNOUNCEMENTS_BEFORE_WARNING = 3;

  private final RaftNode node;
  private final Set<Integer> answered = new HashSet<>();

  /** The voters whose first epoch query has ended, with a response or without. */
  private final Set<Integer> queried = new HashSet<>();

  private final Map<Integer, Long> askMs = new HashMap<>();
  private final Map<Integer, OffsetAndEpoch> logEnds = new HashMap<>();

  /**
   * The last epoch in which this node may have cast a vote that it has forgotten, or -1 until every
   * voter has been heard.
   */
  private int forgottenEpoch = -1;

  /**
   * When a sole voter next asks each bootstrap server that has not responded; null before it has
   * begun.
   */
  private @Nullable Map<HostPort, Long> silentServers;

  private long foundingMs;

  private DataLoss loss;

  /** Whether there has been any sign of an existing cluster, which forbids founding a new one. */
  private boolean clusterSeen;

  /** Whether step 1 is done: this log has reached a leader's high watermark. */
  private boolean caughtUp;

  /**
   * Whether step 2 is done, so that a deposed leader can no longer get this node's acknowledgement.
   */
  private boolean confirmed;

  private int announcements;

  RejoinGuard(RaftNode node, DataLoss loss) {
    this.node = node;
    this.loss = loss;
  }

  boolean isActive() {
    return loss != DataLoss.NONE;
  }

  /** Returns the name under which to fetch. */
  ReplicaKey fetchKey() {
    return isActive() && !confirmed ? ANONYMOUS : node.config.self();
  }

  /** Returns whether this node may vote for a candidate, itself included, with this log. */
  boolean mayVoteFor(OffsetAndEpoch logEnd) {
    return !isActive() || (logEnd.offset() == 0 ? mayFound() : isBest(logEnd));
  }

  private boolean mayFound() {
    return loss == DataLoss.LOG
        && !clusterSeen
        && node.log.end().offset() == 0
        && node.election().leaderId() == LeaderAndEpoch.NONE
        && (!isSoleVoter() || (silentServers != null && silentServers.isEmpty()));
  }

  private boolean isSoleVoter() {
    return node.voters().isOnly(node.config.self());
  }

  private boolean isBest(OffsetAndEpoch logEnd) {
    return forgottenEpoch >= 0
        && hasHeardAll()
        && logEnds.values().stream().allMatch(other -> other.compareTo(logEnd) <= 0);
  }

  private boolean hasHeardAll() {
    return node.isVoter() && !isSoleVoter() && hasAllVoters(logEnds.keySet());
  }

  private boolean hasAllVoters(Set<Integer> ids) {
    return node.otherVoters().stream().allMatch(voter -> ids.contains(voter.id()));
  }

  /** Like {@link #mayVoteFor}, for another node's request, whose epoch this node has adopted. */
  boolean checkVote(RaftRequest.Vote vote) {
    if (!isActive()) {
      return true;
    }
    clusterSeen |= vote.logEnd().offset() > 0;
    if (node.voters().contains(vote.candidate())) {
      logEnds.put(vote.candidate().id(), vote.logEnd());
    }
    if (forgottenEpoch < 0 && clusterSeen && hasHeardAll()) {
      // Every voter has now been without a leader, so none counts an old acknowledgement.
      forgottenEpoch = node.epoch();
      confirmed = true;
    }
    return mayVoteFor(vote.logEnd()) && (vote.preVote() || vote.epoch() > forgottenEpoch);
  }

  /**
   * Makes this node a full voter if its vote has helped to found a new cluster. After any other
   * vote it must still catch up, or two nodes with empty logs could elect each other.
   */
  void onVoted() {
    if (mayFound()) {
      finish();
    }
  }

  /** Tells the other voters where this log ends, with a pre-vote whose result does not count. */
  void announce() {
    for (Voter voter : node.otherVoters()) {
      node.send(
          voter,
          new RaftRequest.Vote(node.epoch(), node.config.self(), voter.key(), node.log.end(), true),
          response -> {});
    }
    if (++announcements != ANNOUNCEMENTS_BEFORE_WARNING) {
      return;
    }
    if (loss == DataLoss.DISK && !clusterSeen) {
      LOG.warn(
          "This node has been part of a cluster, but its metadata log is empty, so it founds no new one. Check metadata.log.dir and its disk, and start all controllers. If none has the log, restore it from a backup");
    } else {
      LOG.warn("{}", Fault.VOTER_REJOINING.text(node.storage.acceptCommand()));
    }
  }

  /** Forgets the questions in flight, one of which may not have been sent. */
  void reset() {
    askMs.clear();
  }

  void onClusterSeen() {
    clusterSeen = true;
  }

  /** Handles a fetch after which this node has every record that the leader has committed. */
  void onCaughtUp(ReplicaKey fetchedAs) {
    caughtUp = true;
    if (!fetchedAs.equals(ANONYMOUS)) {
      skipForgottenEpochs();
      finish();
    }
  }

  long poll() {
    clusterSeen |= node.election().leaderId() != LeaderAndEpoch.NONE;
    if (isActive() && isSoleVoter() && !caughtUp) {
      return askBootstrapServers();
    }
    if (!isActive() || confirmed || (loss != DataLoss.VOTE && !caughtUp)) {
      return RaftNode.NEVER;
    }
    VoterSet voters = node.voters();
    long answers = node.otherVoters().stream().filter(v -> answered.contains(v.id())).count();
    // A majority that included this node leaves out at most size - majority of the others. More
    // answers than that include one of its members, whose epoch RaftNode.send has adopted. The
    // second bound keeps the number within reach for a sole voter, which has nobody to ask.
    boolean overlaps = answers > Math.min(voters.size() - voters.majority(), voters.size() - 2);
    // The rest get one chance to respond, which saves the election of skipForgottenEpochs.
    if (!node.isVoter() || (overlaps && hasAllVoters(queried))) {
      if (loss == DataLoss.VOTE || !node.isVoter()) {
        skipForgottenEpochs();
        finish();
      }
      confirmed = true;
      return RaftNode.NEVER;
    }
    long nextMs = RaftNode.NEVER;
    for (Voter voter : node.otherVoters()) {
      if (!answered.contains(voter.id())) {
        if (askMs.getOrDefault(voter.id(), 0L) <= node.nowMs) {
          ask(voter);
        }
        nextMs = Math.min(nextMs, askMs.getOrDefault(voter.id(), RaftNode.NEVER));
      }
    }
    return nextMs;
  }

  /**
   * Moves past the epochs in which this node could cast a second vote.
   *
   * <p>If it has heard all voters, it has voted in no epoch after the current one, and an epoch
   * with a known leader takes no votes. Otherwise a silent voter may be a candidate that holds this
   * node's vote, in an epoch that nobody else has seen. That is at most the next one, because a
   * node stands only from an epoch that a majority has reached, as a pre-vote or a leader shows.
   * Apache Kafka 3 has no pre-votes, and so no such bound.
   *
   * <p>Skipping that epoch costs an election. Merely abstaining in it would not survive a restart.
   */
  private void skipForgottenEpochs() {
    if (!node.isVoter()) {
      return;
    }
    boolean heardAll = forgottenEpoch >= 0 || hasAllVoters(answered);
    if (!heardAll || node.election().leaderId() == LeaderAndEpoch.NONE) {
      node.observe(
          new LeaderAndEpoch(LeaderAndEpoch.NONE, node.epoch() + (heardAll ? 1 : 2)), Map.of());
    }
  }

  /**
   * A node that was formatted as the only voter founds no cluster if another controller has seen an
   * election.
   */
  private long askBootstrapServers() {
    if (silentServers == null) {
      silentServers = new LinkedHashMap<>();
      for (HostPort server : node.peerAddresses()) {
        silentServers.put(server, 0L);
      }
      // The others may be starting too. A single server is usually this node under another name.
      foundingMs = node.nowMs + (silentServers.size() > 1 ? 2L * node.config.fetchTimeoutMs() : 0);
    }
    Map<HostPort, Long> silent = silentServers;
    for (HostPort server : List.copyOf(silent.keySet())) {
      if (silent.getOrDefault(server, RaftNode.NEVER) <= node.nowMs) {
        node.send(
            server,
            epochQuery(),
            response -> {
              clusterSeen |= response.leader().epoch() > 0;
              if (response.leader().epoch() < 0 && node.nowMs < foundingMs) {
                silent.put(server, node.nowMs + node.config.fetchWaitMs());
              } else {
                silent.remove(server);
                node.elector.start();
              }
            });
        silent.replace(server, RaftNode.NEVER);
      }
    }
    return silent.values().stream().min(Long::compare).orElse(RaftNode.NEVER);
  }

  /** Every version of Apache Kafka answers a fetch with its epoch, whether or not it leads. */
  private RaftRequest epochQuery() {
    return new RaftRequest.Fetch(node.epoch(), ANONYMOUS, node.log.end(), Long.MAX_VALUE, 0, 1);
  }

  private void ask(Voter voter) {
    askMs.put(voter.id(), RaftNode.NEVER);
    if (!voter.endpoints().containsKey(node.config.listener())) {
      queried.add(voter.id()); // Nothing is sent, so the handler never runs.
    }
    node.send(
        voter,
        epochQuery(),
        response -> {
          askMs.put(voter.id(), node.nowMs + node.config.fetchWaitMs());
          queried.add(voter.id());
          if (response.leader().epoch() >= 0 && response.error() != ErrorCode.INVALID_REQUEST) {
            answered.add(voter.id());
          }
        });
  }

  void finish() {
    if (isActive()) {
      // The epoch that was learnt must be durable before the marker of the loss is deleted.
      node.persist();
      node.storage.clearDataLoss();
      loss = DataLoss.NONE;
    }
  }
}
