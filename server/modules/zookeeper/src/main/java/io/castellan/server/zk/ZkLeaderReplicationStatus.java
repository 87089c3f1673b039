package io.castellan.server.zk;

import io.castellan.server.zk.pipeline.LearnerConnectionStats;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.zab.ConnectedLearnerRegistry;
import io.castellan.server.zk.zab.ZabLeaderRole;
import io.castellan.server.zk.zab.Zxid;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The state of replication as the leader, or a standalone server, sees it.
 *
 * @param committedZxid the last committed transaction
 * @param proposedZxid the last proposed transaction
 * @param learners the connected followers and observers
 */
public record ZkLeaderReplicationStatus(
    long epoch, long committedZxid, long proposedZxid, List<Learner> learners) {

  /**
   * A connected follower or observer.
   *
   * @param lastZxid the last transaction that it has confirmed receiving
   * @param silentMs the time since its last packet
   */
  public record Learner(long serverId, long lastZxid, long silentMs) {}

  /**
   * Returns how far the leader's learners have replicated, or empty if the server is neither an
   * active leader nor standalone. Must run on the ensemble lane.
   */
  static Optional<ZkLeaderReplicationStatus> of(ZkWritePipeline ensemble) {
    long committed = ensemble.tree().lastZxid();
    long proposed = committed + ensemble.role().outstanding();
    QuorumPeerMonitoringView peer = ensemble.peerView();
    if (peer == null) {
      return Optional.of(
          new ZkLeaderReplicationStatus(Zxid.epoch(committed), committed, proposed, List.of()));
    }
    if (!(ensemble.role() instanceof ZabLeaderRole leader) || !ensemble.isServing()) {
      return Optional.empty();
    }
    long nowMs = ensemble.lane().clock().monotonicMs();
    ConnectedLearnerRegistry registry = leader.learners();
    List<Learner> learners = new ArrayList<>();
    registry.forEach((connection, serverId) -> {
      LearnerConnectionStats stats = peer.learnerStats(connection);
      if (stats != null) {
        learners.add(
            new Learner(serverId, stats.lastZxid(), nowMs - registry.lastHeardMs(connection)));
      }
    });
    return Optional.of(
        new ZkLeaderReplicationStatus(leader.epoch(), committed, proposed, learners));
  }
}
