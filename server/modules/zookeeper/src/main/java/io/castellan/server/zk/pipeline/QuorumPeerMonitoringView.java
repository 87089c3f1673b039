package io.castellan.server.zk.pipeline;

import io.castellan.server.config.Membership;
import io.castellan.server.health.PeerReports;
import io.castellan.server.zk.metrics.QuorumMetrics;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Exposes this server's quorum state, such as its leader and its learners, to monitoring and admin
 * commands. Must be used on the ensemble lane.
 */
public interface QuorumPeerMonitoringView {
  long serverId();

  /** Returns the leader's server ID, or -1 during an election. */
  long leader();

  /** Returns the active ensemble config. */
  Membership membership();

  /** Returns a learner's remote address as {@code /address:port}. */
  String addressOf(long connection);

  /** Returns the statistics of a learner's connection, or null if it is closed. */
  @Nullable LearnerConnectionStats learnerStats(long connection);

  /** Resets the packet counts, request count and last zxid of a learner's connection. */
  void resetLearnerStats(long connection);

  /** Closes a learner's connection. The learner will reconnect. */
  void disconnect(long connection);

  /**
   * Returns the address of the leader to which this learner is connected, or an empty string if it
   * is not connected.
   */
  String leaderAddress();

  /**
   * Returns the ID of the server that this learner is connected to: the leader or an observer
   * master.
   */
  long learnerMasterId();

  /** Tests this server's links to the voters. The future completes on any thread. */
  CompletableFuture<PeerReports> testLinks();

  QuorumMetrics metrics();
}
