package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.txn.WriteRequest;
import java.util.List;

/**
 * Behavior shared by followers and observers: forwards client requests to the leader, responds to
 * pings, and detects a leader timeout.
 */
final class LeaderLink {
  private final EnsembleTimes times;
  private final LearnerClients clients;
  private long heardMs;

  LeaderLink(EnsembleTimes times, LearnerClients clients, long nowMs) {
    this.times = times;
    this.clients = clients;
    this.heardMs = nowMs;
  }

  void onHeard(long nowMs) {
    heardMs = nowMs;
  }

  List<Step> onTick(boolean hasHistory, long nowMs) {
    long limitMs = hasHistory ? times.syncMs() : times.initMs();
    return nowMs - heardMs > limitMs
        ? List.of(new Step.Leave("no packet from the leader for " + (nowMs - heardMs) + " ms"))
        : List.of();
  }

  static List<Step> request(WriteRequest request) {
    return toLeader(new PeerMessage.Request(request));
  }

  static List<Step> sync(long sessionId, int cxid) {
    return toLeader(new PeerMessage.SyncRequest(sessionId, cxid));
  }

  static List<Step> resume(long sessionId, int timeoutMs) {
    return toLeader(new PeerMessage.Revalidate(sessionId, timeoutMs));
  }

  /** Handles the leader's messages that carry no transaction. */
  List<Step> onMessage(PeerMessage message) {
    if (message instanceof PeerMessage.Ping ping) {
      return toLeader(new PeerMessage.Pong(ping.zxid(), clients.heardFrom()));
    } else if (message instanceof PeerMessage.Synced) {
      return List.of(new Step.SyncDone());
    } else if (message instanceof PeerMessage.Revalidated answer) {
      return List.of(new Step.SessionChecked(answer.sessionId(), answer.valid()));
    } else if (message instanceof PeerMessage.UpToDate) {
      return List.of(); // Apache ZooKeeper's learners also ignore a duplicate UPTODATE
    }
    return List.of(
        new Step.Leave(
            "unexpected message from the leader: " + message.getClass().getSimpleName()));
  }

  private static List<Step> toLeader(PeerMessage message) {
    return List.of(LearnerSync.toLeader(message));
  }
}
