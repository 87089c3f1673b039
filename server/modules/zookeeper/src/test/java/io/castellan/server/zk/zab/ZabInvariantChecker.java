package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.zk.tree.ZnodeTree;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Receives the events of all simulated servers as they happen and fails when one violates an
 * invariant. Each invariant is a separate class. It also counts events, so that tests can check
 * their coverage.
 */
final class ZabInvariantChecker {
  private final OneLeaderPerEpochInvariant leaders = new OneLeaderPerEpochInvariant();
  private final AckedWritesSurviveInvariant writes = new AckedWritesSurviveInvariant();
  private final TreeDigestInvariant trees = new TreeDigestInvariant();
  private final MonotonicZxidInvariant zxids = new MonotonicZxidInvariant();
  private final ZabAckDurabilityInvariant ackedState = new ZabAckDurabilityInvariant();

  /** The number of DIFF, TRUNC and SNAP syncs. */
  final Map<LearnerSyncPlan.Kind, Integer> syncs = new EnumMap<>(LearnerSyncPlan.Kind.class);

  /** The number of learner syncs that the leader served from its transaction log on disk. */
  int txnLogSyncs;

  /** The number of times that an observer connected to a follower acting as observer master. */
  int observerMasterConnections;

  /**
   * The versions of all ensemble configs that have become active on at least one simulated server.
   */
  final Set<Long> configurations = new HashSet<>();

  /** The number of expired sessions. */
  int expirations;

  /** The number of times that a server switched to a leader designated by a reconfig. */
  int handovers;

  int lostLogs;
  int restores;

  void onRestored(long zxid) {
    restores++;
    writes.onRestored(zxid);
  }

  void onEstablished(long server, long epoch, ZnodeTree tree) {
    leaders.onEstablished(server, epoch);
    writes.check(server, tree);
  }

  /** Records a write that was acknowledged to its client. */
  void onAcknowledged(String path, long zxid) {
    writes.onAcknowledged(path, zxid);
  }

  /** Checks that a server that has caught up has every acknowledged write. */
  void onCaughtUp(long server, ZnodeTree tree) {
    writes.check(server, tree);
  }

  void onApplied(long server, long zxid, ZnodeTree tree) {
    zxids.onApplied(server, zxid);
    trees.onApplied(server, zxid, tree);
    EphemeralOwnerInvariant.check(server, tree);
  }

  /**
   * Records a message that a server sent, so that the simulation can check that acknowledged state
   * is durable; see {@link ZabAckDurabilityInvariant#onSent}.
   */
  void onSent(long server, long epoch, ZabMessage message, long historyZxid) {
    ackedState.onSent(server, epoch, message, historyZxid);
  }

  /** Counts the message if it is a DIFF, TRUNC or SNAP. */
  void countSync(ZabMessage message) {
    if (message instanceof ZabMessage.Diff) {
      syncs.merge(LearnerSyncPlan.Kind.DIFF, 1, Integer::sum);
    } else if (message instanceof ZabMessage.Trunc) {
      syncs.merge(LearnerSyncPlan.Kind.TRUNC, 1, Integer::sum);
    } else if (message instanceof ZabMessage.Snap) {
      syncs.merge(LearnerSyncPlan.Kind.SNAP, 1, Integer::sum);
    }
  }

  /** Records that a TRUNC or SNAP truncated a server's history to {@code zxid}. */
  void onTruncated(long server, long zxid) {
    ackedState.onTruncated(server, zxid);
    zxids.resetTo(server, zxid);
  }

  void onStarted(long server, long acceptedEpoch, long currentEpoch, long lastZxid) {
    ackedState.onStarted(server, acceptedEpoch, currentEpoch, lastZxid);
    zxids.resetTo(server, lastZxid);
  }

  /** Checks that a vote carries the last logged zxid. */
  void onVote(long server, long votedZxid, long loggedZxid) {
    assertEquals(loggedZxid, votedZxid, () -> "zxid in the vote of server " + server);
  }

  int epochCount() {
    return leaders.epochCount();
  }

  int acknowledgedCount() {
    return writes.count();
  }
}
