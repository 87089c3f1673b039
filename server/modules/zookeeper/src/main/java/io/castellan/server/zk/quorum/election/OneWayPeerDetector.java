package io.castellan.server.zk.quorum.election;

import io.castellan.server.fault.Fault;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Detects a peer with a higher ID that accepts this server's election connections but never
 * connects back. Such a peer is connecting to the wrong host: either its {@code server.N} line for
 * this server is wrong, or another server uses this server's ID. The problem is logged, because
 * this server would otherwise stay LOOKING with no explanation. Owned by the ensemble lane.
 */
final class OneWayPeerDetector {
  /**
   * How long a server with a higher ID may take to connect back to this server's election port
   * before an error is logged.
   */
  static final int TIMEOUT_MS = 10_000;

  /** The minimum interval between error log messages about the same server. */
  static final int REPORT_INTERVAL_MS = 60_000;

  /**
   * How many times a server must be asked to connect back before an error is logged. After a
   * network outage the requests are far apart, and losing one says nothing about the config.
   */
  static final int MIN_REQUESTS = 3;

  /** How often a server has been asked to connect back, and when to log the next error about it. */
  private record UnansweredRequests(int count, long reportAtMs) {}

  private final long serverId;

  private final Map<Long, UnansweredRequests> unanswered = new HashMap<>();

  OneWayPeerDetector(long serverId) {
    this.serverId = serverId;
  }

  /**
   * Records that a server with a higher ID accepted this server's election connection, and is now
   * expected to connect back.
   *
   * @return an error message to log if that connection is overdue, otherwise null
   */
  @Nullable String onConnectBackRequested(long to, long nowMs) {
    UnansweredRequests earlier =
        unanswered.getOrDefault(to, new UnansweredRequests(0, nowMs + TIMEOUT_MS));
    int count = Math.min(earlier.count() + 1, MIN_REQUESTS);
    if (count < MIN_REQUESTS || nowMs < earlier.reportAtMs()) {
      unanswered.put(to, new UnansweredRequests(count, earlier.reportAtMs()));
      return null;
    }
    unanswered.put(to, new UnansweredRequests(count, nowMs + REPORT_INTERVAL_MS));
    return Fault.ONE_WAY_PEER.text(to, serverId, serverId);
  }

  /**
   * Stops waiting for a server to connect back, because it has now connected or has turned out to
   * be unreachable.
   */
  void clear(long server) {
    unanswered.remove(server);
  }
}
