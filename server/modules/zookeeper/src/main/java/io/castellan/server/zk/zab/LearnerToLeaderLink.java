package io.castellan.server.zk.zab;

import io.castellan.server.zk.txn.ZkWriteRequest;
import java.util.List;

/**
 * Behavior shared by followers and observers: forwards client requests to the leader, responds to
 * pings, and detects a leader timeout.
 */
final class LearnerToLeaderLink {
  private final QuorumTimeouts timeouts;
  private final TouchedSessions touchedSessions;
  private long lastHeardMs;

  LearnerToLeaderLink(QuorumTimeouts timeouts, TouchedSessions touchedSessions, long nowMs) {
    this.timeouts = timeouts;
    this.touchedSessions = touchedSessions;
    this.lastHeardMs = nowMs;
  }

  void onHeard(long nowMs) {
    lastHeardMs = nowMs;
  }

  List<ZabAction> onTick(boolean synced, long nowMs) {
    long limitMs = synced ? timeouts.syncMs() : timeouts.initMs();
    return nowMs - lastHeardMs > limitMs
        ? List.of(
            new ZabAction.LeaveRole(
                "no packet from the leader for " + (nowMs - lastHeardMs) + " ms"))
        : List.of();
  }

  static List<ZabAction> request(ZkWriteRequest request) {
    return toLeader(new ZabMessage.Request(request));
  }

  static List<ZabAction> sync(long sessionId, int cxid) {
    return toLeader(new ZabMessage.SyncRequest(sessionId, cxid));
  }

  static List<ZabAction> revalidate(long sessionId, int timeoutMs) {
    return toLeader(new ZabMessage.Revalidate(sessionId, timeoutMs));
  }

  /** Handles a message from the leader that carries no transaction, such as PING or SYNC. */
  List<ZabAction> onMessage(ZabMessage message) {
    return switch (message) {
      case ZabMessage.Ping ping ->
          toLeader(new ZabMessage.PingResponse(ping.zxid(), touchedSessions.takeTouchedSessions()));
      case ZabMessage.SyncResponse _ -> List.of(new ZabAction.SyncDone());
      case ZabMessage.RevalidateResponse response ->
          List.of(new ZabAction.SessionRevalidated(response.sessionId(), response.valid()));
      case ZabMessage.UpToDate _ ->
          List.of(); // Apache ZooKeeper's learners also ignore a duplicate UPTODATE
      default ->
          List.of(
              new ZabAction.LeaveRole(
                  "unexpected message from the leader: " + message.getClass().getSimpleName()));
    };
  }

  private static List<ZabAction> toLeader(ZabMessage message) {
    return List.of(LearnerSyncReceiver.toLeader(message));
  }
}
