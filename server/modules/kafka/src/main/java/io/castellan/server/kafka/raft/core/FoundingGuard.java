package io.castellan.server.kafka.raft.core;

import io.castellan.server.fault.Fault;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the first voter of a dynamic quorum from creating a second cluster after it has lost its
 * disk. Such a quorum grows without a change to that node's config, so the node has nobody to ask.
 *
 * <p>But the cluster keeps calling it: a leader announces itself to a silent voter every second,
 * and nodes without a leader fetch from it. So a sole voter with an empty log listens for longer
 * than that, and does not stand once it has been called by a node that has records.
 *
 * <p>This rests on a timer, because silence is all that a new cluster can show. If the first call
 * is later, on a stalled machine or network, the second cluster exists and can only be reported.
 */
final class FoundingGuard {
  private static final Logger LOG = LoggerFactory.getLogger(FoundingGuard.class);
  private static final long REMINDER_MS = 60_000;

  private final RaftNode node;
  private boolean active;
  private boolean called;
  private boolean founded;
  private long deadlineMs;

  FoundingGuard(RaftNode node) {
    this.node = node;
  }

  void start() {
    // RejoinGuard asks the bootstrap servers, but a single one may be this node under another name.
    active =
        isSoleDynamicVoter() && node.log.end().offset() == 0 && node.peerAddresses().size() <= 1;
    deadlineMs = node.nowMs + node.config.announceMs() * 3L / 2;
  }

  private boolean isSoleDynamicVoter() {
    return node.log.membership().voters().isOnly(node.config.self());
  }

  boolean isActive() {
    return active;
  }

  /** Notes a request, whatever its cluster id: this node's own may be newly generated. */
  void onRequest(RaftRequest request) {
    called |=
        request instanceof RaftRequest.BeginEpoch
            || (request instanceof RaftRequest.Vote vote && vote.logEnd().offset() > 0)
            || (request instanceof RaftRequest.Fetch fetch && fetch.logEnd().offset() > 0);
    // This node's own observers fetch too, but only the voters of another quorum send the rest.
    boolean isFromVoter =
        request instanceof RaftRequest.BeginEpoch || request instanceof RaftRequest.Vote;
    if (founded && isFromVoter && node.nowMs >= deadlineMs) {
      deadlineMs = node.nowMs + REMINDER_MS;
      LOG.error(Fault.SECOND_CLUSTER.text());
    }
  }

  long poll() {
    active = active && isSoleDynamicVoter(); // A leader's log brings the real voters.
    founded = founded && isSoleDynamicVoter();
    if (active && node.nowMs >= deadlineMs) {
      if (called) {
        deadlineMs = node.nowMs + REMINDER_MS;
        if (!node.leader().hasLeader()) {
          LOG.error(Fault.CLUSTER_EXISTS.text());
        }
      } else {
        active = false;
        founded = true;
        node.elector.start();
      }
    }
    return active ? deadlineMs : RaftNode.NEVER;
  }
}
