package io.castellan.server.kafka.raft.core;

import io.castellan.server.config.HostPort;
import java.util.List;
import java.util.Map;

/** A request to a member of the quorum, without what the wire format adds to it. */
public sealed interface RaftRequest {
  /**
   * Asks for a vote in an epoch, or for a pre-vote, which binds nobody, before starting the next.
   *
   * @param voter whom the candidate takes the receiver for; id -1 in old versions
   */
  record Vote(
      int epoch, ReplicaKey candidate, ReplicaKey voter, OffsetAndEpoch logEnd, boolean preVote)
      implements RaftRequest {}

  /** Announces a leader. */
  record BeginEpoch(LeaderAndEpoch leader, Map<String, HostPort> endpoints, ReplicaKey voter)
      implements RaftRequest {}

  /**
   * Announces that a leader has resigned.
   *
   * @param successors the other voters, the one with the longest log first
   */
  record EndEpoch(
      LeaderAndEpoch leader, Map<String, HostPort> endpoints, List<ReplicaKey> successors)
      implements RaftRequest {}

  /**
   * Asks the leader for the batches after a log's end, and so acknowledges those before it.
   *
   * @param replica id -1 for a fetch that acknowledges nothing
   * @param highWatermark the one that the replica knows; {@link Long#MAX_VALUE} in old versions
   */
  record Fetch(
      int epoch,
      ReplicaKey replica,
      OffsetAndEpoch logEnd,
      long highWatermark,
      int maxWaitMs,
      int maxBytes)
      implements RaftRequest {}

  /** Asks the leader for a part of a snapshot. */
  record FetchSnapshot(
      int epoch, ReplicaKey replica, OffsetAndEpoch snapshot, long position, int maxBytes)
      implements RaftRequest {}

  /** Makes an observer a voter. */
  record AddVoter(
      ReplicaKey key, Map<String, HostPort> endpoints, int timeoutMs, boolean ackWhenCommitted)
      implements RaftRequest {}

  /** Makes a voter an observer. */
  record RemoveVoter(ReplicaKey key) implements RaftRequest {}

  /** Tells the leader a voter's directory, endpoints and supported versions. */
  record UpdateVoter(int epoch, Voter voter) implements RaftRequest {}

  /** Asks the leader for the progress of every replica. */
  record Describe() implements RaftRequest {}

  /** Asks a node which levels of {@code kraft.version} it supports. */
  record Versions() implements RaftRequest {}
}
