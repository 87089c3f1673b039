package io.castellan.server.zk.peer.election;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Detects two servers with the same ID, for example after a machine was cloned with its {@code
 * myid}. They keep displacing each other's connections, so the ID alternates between two hosts. A
 * server that has simply moved does not return to its old host. Owned by the ensemble lane.
 */
public final class Namesakes {
  /**
   * The window for detecting a return to the previous host, and the minimum interval between
   * reports.
   */
  static final int LIMIT_MS = 60_000;

  /** Bounds the memory that unknown server IDs can consume. */
  private static final int MOST_KEPT = 256;

  private final Map<Long, Whereabouts> byServer = new HashMap<>();

  private static final class Whereabouts {
    String host;
    long seenMs;
    @Nullable String hostBefore;
    long leftMs;
    long toldMs;

    Whereabouts(String host, long nowMs) {
      this.host = host;
      this.seenMs = nowMs;
      this.toldMs = nowMs - LIMIT_MS;
    }
  }

  /**
   * Records the host from which a server ID has connected.
   *
   * @return an error message to log, or null
   */
  public @Nullable String onIntroduced(long serverId, String host, long nowMs) {
    if (byServer.size() >= MOST_KEPT) {
      byServer.clear();
    }
    Whereabouts known = byServer.computeIfAbsent(serverId, id -> new Whereabouts(host, nowMs));
    String before = known.host;
    boolean back =
        !host.equals(before) && host.equals(known.hostBefore) && nowMs - known.leftMs < LIMIT_MS;
    if (!host.equals(before)) {
      known.hostBefore = before;
      known.leftMs = known.seenMs;
      known.host = host;
    }
    known.seenMs = nowMs;
    if (!back || nowMs - known.toldMs < LIMIT_MS) {
      return null;
    }
    known.toldMs = nowMs;
    return "Duplicate server ID %d is used by both %s and %s. Give each server a unique myid"
        .formatted(serverId, before, host);
  }
}
