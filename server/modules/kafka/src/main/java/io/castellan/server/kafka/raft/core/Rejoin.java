package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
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
 * <p>The nodes of a new cluster look the same. So a node that has seen no sign of an existing
 * cluster votes for a candidate whose log is empty too, and is a full voter from then on.
 */
final class Rejoin {
  private static final Logger LOG = LoggerFactory.getLogger(Rejoin.class);

  /** The name of a fetch that acknowledges nothing. */
  static final ReplicaKey ANONYMOUS = ReplicaKey.of(-1);

  private final RaftNode node;
  private final Set<Integer> answered = new HashSet<>();
  private final Map<Integer, Long> askMs = new HashMap<>();
  private DataLoss loss;
  private boolean clusterSeen;
  private boolean caughtUp;
  private boolean confirmed;
  private boolean warned;

  Rejoin(RaftNode node, DataLoss loss) {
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
    return !isActive()
        || (loss == DataLoss.LOG
            && !clusterSeen
            && logEnd.offset() == 0
            && node.log.end().offset() == 0
            && node.election().leaderId() == LeaderAndEpoch.NONE);
  }

  /** Like {@link #mayVoteFor}, for another node's request. */
  boolean checkVote(OffsetAndEpoch logEnd) {
    clusterSeen |= logEnd.offset() > 0;
    if (mayVoteFor(logEnd)) {
      return true;
    }
    if (!warned) {
      warned = true;
      LOG.warn(
          "This controller is new or has lost data, so it does not vote until it has caught up with"
              + " the other voters. Start them. If they are gone for good, delete {} and restart;"
              + " metadata that only they had is then lost",
          node.storage.dataLossFile());
    }
    return false;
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
      finish();
    }
  }

  long poll() {
    clusterSeen |= node.election().leaderId() != LeaderAndEpoch.NONE;
    if (!isActive() || confirmed || (loss == DataLoss.LOG && !caughtUp)) {
      return RaftNode.NEVER;
    }
    VoterSet voters = node.voters();
    long answers = node.otherVoters().stream().filter(v -> answered.contains(v.id())).count();
    if (!node.isVoter()
        || answers > Math.min(voters.size() - voters.majority(), voters.size() - 2)) {
      if (loss == DataLoss.VOTE || !node.isVoter()) {
        if (node.isVoter() && node.election().leaderId() == LeaderAndEpoch.NONE) {
          // It may have voted in this epoch, but in no later one.
          node.observe(new LeaderAndEpoch(LeaderAndEpoch.NONE, node.epoch() + 1), Map.of());
        }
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

  /** Every version of Apache Kafka answers a fetch with its epoch, whether or not it leads. */
  private void ask(Voter voter) {
    askMs.put(voter.id(), RaftNode.NEVER);
    node.send(
        voter,
        new RaftRequest.Fetch(node.epoch(), ANONYMOUS, node.log.end(), Long.MAX_VALUE, 0, 1),
        response -> {
          askMs.put(voter.id(), node.nowMs + node.config.fetchWaitMs());
          if (response.leader().epoch() >= 0 && response.error() != ErrorCode.INVALID_REQUEST) {
            answered.add(voter.id());
          }
        });
  }

  void finish() {
    if (isActive()) {
      node.persist();
      node.storage.clearDataLoss();
      loss = DataLoss.NONE;
    }
  }
}
