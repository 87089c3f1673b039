package io.castellan.server.zk.quorum.election;

import io.castellan.server.fault.Fault;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Detects two servers with the same ID, for example after a machine was cloned with its {@code
 * myid}. They keep displacing each other's connections, so the ID alternates between two hosts. A
 * server that has simply moved does not return to its old host. Owned by the ensemble lane.
 */
public final class DuplicateServerIdDetector {
  /**
   * A server ID is reported as a duplicate if its connections switch to another host and back
   * within this time. This is also the minimum interval between reports.
   */
  static final int WINDOW_MS = 60_000;

  /**
   * The maximum number of tracked server IDs. It keeps peers with arbitrary server IDs from
   * exhausting memory.
   */
  private static final int MAX_ENTRIES = 256;

  private final Map<Long, HostHistory> byServer = new HashMap<>();

  private static final class HostHistory {
    String host;
    long seenMs;
    @Nullable String previousHost;
    long leftMs;
    long reportedMs;

    HostHistory(String host, long nowMs) {
      this.host = host;
      this.seenMs = nowMs;
      this.reportedMs = nowMs - WINDOW_MS;
    }
  }

  /**
   * Records the host from which a server ID has connected.
   *
   * @return an error message to log if two hosts appear to be using this server ID, otherwise null
   */
  public @Nullable String onConnected(long serverId, String host, long nowMs) {
    if (byServer.size() >= MAX_ENTRIES) {
      byServer.clear();
    }
    HostHistory known = byServer.computeIfAbsent(serverId, id -> new HostHistory(host, nowMs));
    String previous = known.host;
    boolean returned =
        !host.equals(previous)
            && host.equals(known.previousHost)
            && nowMs - known.leftMs < WINDOW_MS;
    if (!host.equals(previous)) {
      known.previousHost = previous;
      known.leftMs = known.seenMs;
      known.host = host;
    }
    known.seenMs = nowMs;
    if (!returned || nowMs - known.reportedMs < WINDOW_MS) {
      return null;
    }
    known.reportedMs = nowMs;
    return Fault.DUPLICATE_SERVER_ID.text(serverId, previous, host);
  }
}
