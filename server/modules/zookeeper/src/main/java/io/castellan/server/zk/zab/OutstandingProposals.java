package io.castellan.server.zk.zab;

import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The proposals that a leader has not yet committed. Servers acknowledge in zxid order, so one zxid
 * per server describes everything that it has fsynced.
 */
final class OutstandingProposals {
  private final Deque<PendingProposal> pending = new ArrayDeque<>();
  private final Map<Long, Long> ackedUpTo = new HashMap<>();

  private record PendingProposal(
      PreparedZkTxn txn, JointQuorumVerifier quorumVerifier, long proposedMs) {}

  /**
   * Adds a proposal.
   *
   * @param quorumVerifier the quorum that must acknowledge it
   */
  void add(PreparedZkTxn txn, JointQuorumVerifier quorumVerifier, long nowMs) {
    pending.add(new PendingProposal(txn, quorumVerifier, nowMs));
  }

  /**
   * Switches all outstanding proposals to the quorum of the config that a reconfig has just
   * committed. The old config's voters may no longer respond. The switch is safe, because the
   * reconfig precedes these proposals in the log, so any later leader also needs a quorum of the
   * new config.
   */
  void setQuorumVerifier(JointQuorumVerifier quorumVerifier) {
    List<PendingProposal> all = List.copyOf(pending);
    pending.clear();
    all.forEach(proposal ->
        pending.add(new PendingProposal(proposal.txn, quorumVerifier, proposal.proposedMs)));
  }

  int count() {
    return pending.size();
  }

  /** Returns all outstanding proposals in zxid order. */
  List<PreparedZkTxn> all() {
    return pending.stream().map(PendingProposal::txn).toList();
  }

  /** Removes and returns all outstanding proposals. */
  List<PreparedZkTxn> drain() {
    List<PreparedZkTxn> all = all();
    pending.clear();
    return all;
  }

  /** Discards the ACKs of a disconnected server, which acknowledges again after it reconnects. */
  void clearAcks(long serverId) {
    ackedUpTo.remove(serverId);
  }

  /**
   * Records that a server has fsynced all proposals up to {@code zxid}.
   *
   * @return the newly committed proposals, as for {@link #takeCommitted}
   */
  List<PreparedZkTxn> onAck(long serverId, long zxid) {
    ackedUpTo.merge(serverId, zxid, Math::max);
    boolean mayCommit = !pending.isEmpty() && pending.element().txn().zxid() <= zxid;
    return mayCommit ? takeCommitted() : List.of();
  }

  /**
   * Removes and returns the proposals that a quorum has acknowledged, in zxid order. The list ends
   * at the first reconfig, because the new config determines whether this server remains leader and
   * may commit later proposals.
   */
  List<PreparedZkTxn> takeCommitted() {
    List<PreparedZkTxn> committed = new ArrayList<>();
    JointQuorumVerifier lastVerifier = null;
    long ackedZxid = -1;
    while (!pending.isEmpty()) {
      PendingProposal first = pending.element();
      if (first.quorumVerifier != lastVerifier) {
        lastVerifier = first.quorumVerifier;
        ackedZxid = ackedByQuorum(lastVerifier);
      }
      if (first.txn.zxid() > ackedZxid) {
        break;
      }
      committed.add(pending.remove().txn);
      if (LearnerReconfigHandler.isReconfig(first.txn.txn())) {
        break;
      }
    }
    return committed;
  }

  /**
   * Returns the time at which the leader made the oldest proposal that this follower has not
   * acknowledged, or {@code defaultMs} if it has acknowledged all of them.
   */
  long waitingSinceMs(long serverId, long defaultMs) {
    long acked = ackedUpTo.getOrDefault(serverId, -1L);
    for (PendingProposal next : pending) {
      if (next.txn().zxid() > acked) {
        return next.proposedMs();
      }
    }
    return defaultMs;
  }

  /**
   * Returns the server that has acknowledged the highest zxid, or -1 if none has acknowledged
   * anything. Making that server the next leader loses the fewest proposals.
   */
  long mostAdvanced(Collection<Long> serverIds) {
    long best = -1;
    long bestZxid = -1;
    for (long id : serverIds) {
      long acked = ackedUpTo.getOrDefault(id, -1L);
      if (acked > bestZxid) {
        best = id;
        bestZxid = acked;
      }
    }
    return best;
  }

  /** Returns the highest zxid that a quorum has acknowledged. */
  private long ackedByQuorum(JointQuorumVerifier quorumVerifier) {
    long best = -1;
    for (long candidate : ackedUpTo.values()) {
      if (candidate > best && quorumVerifier.isQuorum(serversWith(candidate))) {
        best = candidate;
      }
    }
    return best;
  }

  private Set<Long> serversWith(long zxid) {
    Set<Long> servers = new HashSet<>();
    ackedUpTo.forEach((server, acked) -> {
      if (acked >= zxid) {
        servers.add(server);
      }
    });
    return servers;
  }
}
