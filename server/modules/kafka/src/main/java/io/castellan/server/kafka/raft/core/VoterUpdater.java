package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a following controller's own entry in the voters right (KIP-853): it reports changed
 * endpoints, and with {@code controller.quorum.auto.join.enable} it adds itself, after removing the
 * entry of its former directory.
 */
final class VoterUpdater {
  private final RaftNode node;
  private final QuorumConfig config;
  private long nextMs;

  /** Whether the leader of static voters has what it needs to upgrade them to dynamic ones. */
  private boolean introduced;

  VoterUpdater(RaftNode node) {
    this.node = node;
    this.config = node.config;
  }

  void reset() {
    nextMs = 0;
    introduced = false;
  }

  /** Sends a request if one is due. The voters are current only when the log is. */
  void onCaughtUp() {
    if (!config.isController() || node.nowMs < nextMs || node.rejoin.isActive()) {
      return;
    }
    RaftRequest request = request();
    HostPort leader = node.leaderAddress();
    if (request == null || leader == null) {
      return;
    }
    int epoch = node.epoch();
    nextMs = RaftNode.NEVER;
    node.send(
        leader,
        request,
        response -> {
          if (epoch == node.epoch()) {
            nextMs = node.nowMs + config.fetchWaitMs();
            introduced |= response.isOk() || response.error() == ErrorCode.UNSUPPORTED_VERSION;
          }
        });
  }

  private @Nullable RaftRequest request() {
    boolean dynamic = node.log.membership().kraftVersion() > 0;
    Voter listed = node.voters().get(node.id());
    if (node.isVoter()) {
      Voter actual = config.asVoter();
      return (dynamic ? actual.equals(listed) : introduced)
          ? null
          : new RaftRequest.UpdateVoter(node.epoch(), actual);
    }
    if (!dynamic || !config.autoJoin()) {
      return null;
    }
    return listed != null
        ? new RaftRequest.RemoveVoter(listed.key())
        : new RaftRequest.AddVoter(
            config.self(), config.endpoints(), config.requestTimeoutMs(), true);
  }
}
