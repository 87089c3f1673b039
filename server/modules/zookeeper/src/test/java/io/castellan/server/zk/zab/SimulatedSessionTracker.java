package io.castellan.server.zk.zab;

import io.castellan.server.lane.Clock;
import io.castellan.server.simulation.DiscreteEventSimulation;
import io.castellan.server.zk.pipeline.DefaultLeaderSessionTracker;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.CreateSessionTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Tracks the sessions of a simulated server, using the production session tracker. It also
 * remembers which clients are waiting for a response.
 *
 * <p>Some simulated writes have no client. They use the server ID as their session ID, which this
 * class treats as a session that never expires.
 */
final class SimulatedSessionTracker implements LeaderSessionTracker {
  private static final long MAX_SERVER_ID = 99;

  /**
   * The placeholder cxid under which a pending session revalidation is tracked, since it has no
   * client xid.
   */
  static final int REVALIDATE_CXID = -1;

  private final Clock clock;
  private SessionTracker tracker;
  private LeaderSessionTracker tracked;

  /**
   * The request that each simulated client is waiting on, by session id. A session has at most one
   * such request.
   */
  private final Map<Long, PendingRequest> waiting = new HashMap<>();

  /**
   * A simulated client's request that is waiting for its response.
   *
   * @param cxid the request's cxid, or {@link #REVALIDATE_CXID} for a session revalidation
   */
  private record PendingRequest(int cxid, Consumer<Boolean> callback) {}

  SimulatedSessionTracker(DiscreteEventSimulation simulation) {
    this.clock =
        new Clock() {
          @Override
          public long nanoTime() {
            return simulation.nowMs() * 1_000_000;
          }

          @Override
          public long wallClockMs() {
            return simulation.nowMs();
          }
        };
    this.tracker = new SessionTracker(SimulatedZabServer.TIMEOUTS.tickMs());
    this.tracked = new DefaultLeaderSessionTracker(tracker, clock);
  }

  /** Discards all in-memory state, as a process restart does. */
  void restart() {
    tracker = new SessionTracker(SimulatedZabServer.TIMEOUTS.tickMs());
    tracked = new DefaultLeaderSessionTracker(tracker, clock);
    waiting.clear();
  }

  /**
   * Called when the server takes a new Zab role. If the role is follower or observer, the tracker
   * starts recording which sessions are active, so that they can be reported to the leader.
   */
  void begin(boolean isLearner) {
    tracker.collectTouches(isLearner);
  }

  /**
   * Restarts session tracking when the server starts serving, so that every session gets its full
   * timeout again.
   */
  void serve(ZnodeTree tree) {
    tracker.restart(tree.sessions(), clock.monotonicMs());
  }

  /** Discards the pending client requests when the simulated server stops serving clients. */
  void dropClients() {
    waiting.clear();
  }

  /** Returns the client sessions that have been active since the last call. */
  Map<Long, Integer> takeTouchedSessions() {
    return tracker.drainTouched();
  }

  void heartbeat(long sessionId) {
    SessionTrackerEntry session = tracker.find(sessionId);
    if (session != null) {
      tracker.touch(session, clock.monotonicMs());
    }
  }

  /**
   * Registers the callback for a session's pending request. It replaces any request that is already
   * pending for that session.
   */
  void await(long sessionId, int cxid, Consumer<Boolean> callback) {
    waiting.put(sessionId, new PendingRequest(cxid, callback));
  }

  /**
   * Marks expired sessions as closing and returns the closeSession requests for the leader to
   * propose.
   */
  List<ZkWriteRequest> expire() {
    List<SessionTrackerEntry> expired = tracker.expired(clock.monotonicMs());
    expired.forEach(tracker::setClosing);
    return expired.stream().map(session -> ZkWriteRequest.closeSession(session.id(), 0)).toList();
  }

  void onApplied(LoggedTxn txn) {
    long sessionId = txn.header().sessionId();
    if (txn.txn() instanceof CreateSessionTxn created) {
      tracker.add(sessionId, created.timeoutMs(), clock.monotonicMs());
    } else if (txn.txn() instanceof CloseSessionTxn) {
      tracker.remove(sessionId);
      return;
    }
    boolean succeeded = txn.txn() instanceof CreateSessionTxn || txn.txn() instanceof CreateTxn;
    respond(sessionId, txn.header().cxid(), succeeded);
  }

  void respond(long sessionId, int cxid, boolean succeeded) {
    PendingRequest client = waiting.get(sessionId);
    if (client != null && client.cxid == cxid) {
      waiting.remove(sessionId);
      client.callback.accept(succeeded);
    }
  }

  // The following methods are called by the leader role.

  @Override
  public KeeperError check(long sessionId) {
    return sessionId <= MAX_SERVER_ID ? KeeperError.OK : tracked.check(sessionId);
  }

  @Override
  public boolean isGlobal(long sessionId) {
    return sessionId <= MAX_SERVER_ID || tracked.isGlobal(sessionId);
  }

  @Override
  public boolean touch(long sessionId, int timeoutMs) {
    return tracked.touch(sessionId, timeoutMs);
  }

  @Override
  public void setClosing(long sessionId) {
    tracked.setClosing(sessionId);
  }
}
