package io.castellan.server.kafka.raft.core;

import io.castellan.server.kafka.raft.core.RaftResponse.Progress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** A leader's record of how far each voter and observer has fetched, and when. */
final class ReplicaProgress {
  /** How long an observer is listed after its last fetch, as in Apache Kafka. */
  private static final long OBSERVER_EXPIRY_MS = 300_000;

  /** One replica. A time or offset that is not known is -1. */
  static final class Replica {
    long sentHighWatermark = -1;
    private ReplicaKey key;
    private long endOffset = -1;
    private long fetchMs = -1;
    private long caughtUpMs = -1;
    private long leaderEndAtFetch = Long.MAX_VALUE;

    /** The last request of any kind, or else when the replica became a voter of this epoch. */
    private long contactMs;

    private Replica(ReplicaKey key, long nowMs) {
      this.key = key;
      this.contactMs = nowMs;
    }

    void acknowledge(long offset, long leaderEndOffset, long nowMs) {
      if (offset >= leaderEndOffset) {
        caughtUpMs = nowMs;
      } else if (offset >= leaderEndAtFetch) {
        caughtUpMs = Math.max(caughtUpMs, fetchMs);
      }
      endOffset = offset;
      fetchMs = nowMs;
      leaderEndAtFetch = leaderEndOffset;
    }

    /** Forgets the acknowledgement of a replica whose log turns out not to match. */
    void withdraw() {
      endOffset = -1;
    }
  }

  private final RaftNode node;

  /** The voters other than this node. */
  private final Map<Integer, Replica> voters = new LinkedHashMap<>();

  private final Map<ReplicaKey, Replica> observers = new LinkedHashMap<>();

  ReplicaProgress(RaftNode node) {
    this.node = node;
    onVotersChanged();
  }

  /** Moves replicas between voters and observers, with their progress. */
  void onVotersChanged() {
    voters.values().forEach(replica -> observers.put(replica.key, replica));
    voters.clear();
    for (Voter voter : node.voters().voters()) {
      if (!voter.key().matches(node.config.self())) {
        Replica replica =
            observers.values().stream()
                .filter(known -> voter.key().matches(known.key))
                .findFirst()
                .orElseGet(() -> new Replica(voter.key(), node.nowMs));
        observers.remove(replica.key);
        voters.put(voter.id(), replica);
      }
    }
    observers.values().removeIf(replica -> replica.fetchMs < 0);
  }

  /** Returns the record of a replica that has sent a request. An anonymous one is not kept. */
  Replica onContact(ReplicaKey key) {
    // A dynamic voter must match by directory id too. A node that returns with a new disk is an
    // observer, and does not inherit the old disk's place in the majority (KIP-853).
    Replica replica = node.voters().contains(key) ? voters.get(key.id()) : observers.get(key);
    if (replica == null) {
      replica = new Replica(key, node.nowMs);
      if (key.id() < 0 || key.equals(node.config.self())) {
        replica.sentHighWatermark = Long.MAX_VALUE;
      } else {
        expireObservers();
        observers.put(key, replica);
      }
    }
    replica.key = key;
    replica.contactMs = node.nowMs;
    return replica;
  }

  /** Returns the end offset that a majority has reached. This node's log must be durable. */
  long majorityOffset() {
    return majority(replica -> replica.endOffset, node.log.end().offset());
  }

  /** Returns when the leader must resign unless more voters are heard from (check-quorum). */
  long quorumDeadlineMs() {
    long contactMs = majority(replica -> replica.contactMs, RaftNode.NEVER);
    return contactMs == RaftNode.NEVER
        ? contactMs
        : contactMs + node.config.fetchTimeoutMs() * 3L / 2;
  }

  /**
   * Returns the highest value that a majority of the voters has reached. If this node has been
   * removed, the other voters fill every slot, so its own value does not count.
   */
  private long majority(ToLongFunction<Replica> value, long ownValue) {
    long[] values = new long[node.voters().size()];
    Arrays.fill(values, ownValue);
    int next = 0;
    for (Replica replica : voters.values()) {
      values[next++] = value.applyAsLong(replica);
    }
    Arrays.sort(values);
    return values[values.length - node.voters().majority()];
  }

  /** Returns the voters that have not fetched in this epoch, or not for some time. */
  List<Voter> silentVoters(long silenceMs) {
    return node.otherVoters().stream()
        .filter(voter -> {
          Replica replica = voters.get(voter.id());
          return replica != null
              && (replica.fetchMs < 0 || node.nowMs - replica.contactMs >= silenceMs);
        })
        .toList();
  }

  /** Returns the time since which every other voter has been heard from. */
  long oldestContactMs() {
    long oldestMs = node.nowMs;
    for (Replica replica : voters.values()) {
      oldestMs = Math.min(oldestMs, replica.contactMs);
    }
    return oldestMs;
  }

  /** Returns the other voters, the one with the longest log first. */
  List<ReplicaKey> successors() {
    return voters.values().stream()
        .sorted(Comparator.comparingLong((Replica replica) -> replica.endOffset).reversed())
        .map(replica -> replica.key)
        .toList();
  }

  /** Returns whether an observer has had the whole log, and is still fetching. */
  boolean isCaughtUp(ReplicaKey key) {
    Replica replica = observers.get(key);
    return replica != null
        && replica.caughtUpMs >= 0
        && node.nowMs - replica.contactMs < node.config.fetchTimeoutMs();
  }

  int observerCount() {
    expireObservers();
    return observers.size();
  }

  RaftResponse.Quorum describe(long highWatermark) {
    expireObservers();
    long endOffset = node.log.end().offset();
    List<Progress> voterProgress = new ArrayList<>();
    for (Voter voter : node.voters().voters()) {
      Replica replica = voters.get(voter.id());
      voterProgress.add(
          replica == null
              ? new Progress(voter.key(), endOffset, 0, 0)
              : progress(voter.key(), replica));
    }
    List<Progress> observerProgress = new ArrayList<>();
    observers.forEach((key, replica) -> observerProgress.add(progress(key, replica)));
    if (!node.isVoter()) {
      observerProgress.add(new Progress(node.config.self(), endOffset, 0, 0));
    }
    return new RaftResponse.Quorum(highWatermark, voterProgress, observerProgress, node.voters());
  }

  private Progress progress(ReplicaKey key, Replica replica) {
    return new Progress(key, replica.endOffset, ageMs(replica.fetchMs), ageMs(replica.caughtUpMs));
  }

  private long ageMs(long timeMs) {
    return timeMs < 0 ? -1 : node.nowMs - timeMs;
  }

  private void expireObservers() {
    observers.values().removeIf(replica -> node.nowMs - replica.contactMs > OBSERVER_EXPIRY_MS);
  }
}
