package io.castellan.server.zk.peer;

import io.castellan.server.config.Membership;
import io.castellan.server.zk.metrics.QuorumMetrics;
import org.jspecify.annotations.Nullable;

/**
 * What a member of an ensemble knows of the others, for those who look at it. On the ensemble lane.
 */
public interface Peers {
  /** This server's number. */
  long serverId();

  /** The number of the server that leads, -1 while there is none. */
  long leader();

  /** Who is in the ensemble. */
  Membership membership();

  /** Where a learner of this server is connected from, as {@code /address:port}. */
  String addressOf(long connection);

  /** What has gone over the connection to a learner of this server; null when that is gone. */
  @Nullable LearnerTraffic trafficWith(long connection);

  /** Closes the connection to a learner of this server, which will come back. */
  void disconnect(long connection);

  /** Where this server reaches its leader, empty when it has none. */
  String leaderAddress();

  /** The id of the server that this learner is connected to: the leader or an observer master. */
  long learnerMasterId();

  /** What this server counts of the others. */
  QuorumMetrics metrics();
}
