package io.castellan.server.kafka.raft.core;

import io.castellan.server.config.HostPort;
import java.util.List;
import java.util.Map;

/**
 * Who this node is, and how it finds and times the quorum.
 *
 * @param self {@code node.id} and the id of the metadata log directory
 * @param listener the first of {@code controller.listener.names}, on which peers are reached
 * @param endpoints the advertised controller listeners by name; empty on a node that is only a
 *     broker, which never votes
 * @param staticVoters {@code controller.quorum.voters}, which the voters in the log override
 * @param bootstrapServers {@code controller.quorum.bootstrap.servers}
 * @param autoJoin {@code controller.quorum.auto.join.enable}
 * @param earlyFailover {@code castellan.early.failover.enable}
 * @param electionTimeoutMs {@code controller.quorum.election.timeout.ms}
 * @param electionBackoffMaxMs {@code controller.quorum.election.backoff.max.ms}
 * @param fetchTimeoutMs {@code controller.quorum.fetch.timeout.ms}
 * @param requestTimeoutMs {@code controller.quorum.request.timeout.ms}
 * @param retryBackoffMs {@code controller.quorum.retry.backoff.ms}
 */
public record QuorumConfig(
    String clusterId,
    ReplicaKey self,
    String listener,
    Map<String, HostPort> endpoints,
    Map<Integer, HostPort> staticVoters,
    List<HostPort> bootstrapServers,
    boolean autoJoin,
    boolean earlyFailover,
    int electionTimeoutMs,
    int electionBackoffMaxMs,
    int fetchTimeoutMs,
    int requestTimeoutMs,
    int retryBackoffMs) {

  /** Returns whether this node is a controller, which is or may become a voter. */
  public boolean isController() {
    return !endpoints.isEmpty();
  }

  /** Returns how long a leader may hold this node's fetch while it has no records. */
  public int fetchWaitMs() {
    return Math.min(500, fetchTimeoutMs / 4);
  }

  /** Returns how often a leader announces itself to a voter that does not fetch. */
  int announceMs() {
    return Math.min(1000, fetchTimeoutMs / 2) + 1;
  }

  /** Returns this node as a dynamic voter. */
  Voter asVoter() {
    return new Voter(self, endpoints, 0, QuorumMembership.MAX_KRAFT_VERSION);
  }
}
