package io.castellan.server.zk.ensemble;

import io.castellan.server.lane.Clock;
import io.castellan.server.simulation.Simulation;
import io.castellan.server.zk.peer.TrackedSessions;
import io.castellan.server.zk.session.Session;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.WriteRequest;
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
 * The sessions of a simulated server, backed by the real tracker, and the clients that wait for its
 * responses. A session whose ID is a server ID never expires; the servers use these sessions for
 * their own writes.
 */
final class SessionDesk implements LiveSessions {
  private static final long LAST_SERVER = 99;

  /** The pseudo cxid of a session revalidation. */
  static final int RESUME = -1;

  private final Clock clock;
  private SessionTracker tracker;
  private LiveSessions tracked;

  /** The single pending request of each session. */
  private final Map<Long, Waiting> waiting = new HashMap<>();

  /**
   * A pending request.
   *
   * @param cxid the request's cxid, or {@link #RESUME}
   */
  private record Waiting(int cxid, Consumer<Boolean> answer) {}

  SessionDesk(Simulation simulation) {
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
    this.tracker = new SessionTracker(ZabServer.TIMES.tickMs());
    this.tracked = new TrackedSessions(tracker, clock);
  }

  /** Discards all in-memory state, as a process restart does. */
  void restart() {
    tracker = new SessionTracker(ZabServer.TIMES.tickMs());
    tracked = new TrackedSessions(tracker, clock);
    waiting.clear();
  }

  /** Starts a new role. A learner collects touched sessions to report to its leader. */
  void begin(boolean learns) {
    tracker.collect(learns);
  }

  /** Starts serving and gives every session its full timeout. */
  void serve(ZnodeTree tree) {
    tracker.restart(tree.sessions(), clock.monotonicMs());
  }

  /** Discards the pending requests when the server stops serving. */
  void dropClients() {
    waiting.clear();
  }

  /** Returns the sessions touched since the last call. */
  Map<Long, Integer> takeHeard() {
    return tracker.takeHeard();
  }

  void hear(long sessionId) {
    Session session = tracker.find(sessionId);
    if (session != null) {
      tracker.touch(session, clock.monotonicMs());
    }
  }

  /** Registers a pending request, replacing the session's previous one. */
  void await(long sessionId, int cxid, Consumer<Boolean> answer) {
    waiting.put(sessionId, new Waiting(cxid, answer));
  }

  /**
   * Marks expired sessions as closing and returns the closeSession requests for the leader to
   * propose.
   */
  List<WriteRequest> expire() {
    List<Session> expired = tracker.expired(clock.monotonicMs());
    expired.forEach(tracker::setClosing);
    return expired.stream().map(session -> WriteRequest.closeSession(session.id(), 0)).toList();
  }

  void onApplied(LoggedTxn txn) {
    long sessionId = txn.header().sessionId();
    if (txn.txn() instanceof CreateSessionTxn created) {
      tracker.add(sessionId, created.timeoutMs(), clock.monotonicMs());
    } else if (txn.txn() instanceof CloseSessionTxn) {
      tracker.remove(sessionId);
      return;
    }
    boolean done = txn.txn() instanceof CreateSessionTxn || txn.txn() instanceof CreateTxn;
    answer(sessionId, txn.header().cxid(), done);
  }

  void answer(long sessionId, int cxid, boolean good) {
    Waiting client = waiting.get(sessionId);
    if (client != null && client.cxid == cxid) {
      waiting.remove(sessionId);
      client.answer.accept(good);
    }
  }

  // Methods called by the leader role.

  @Override
  public KeeperError check(long sessionId) {
    return sessionId <= LAST_SERVER ? KeeperError.OK : tracked.check(sessionId);
  }

  @Override
  public boolean isGlobal(long sessionId) {
    return sessionId <= LAST_SERVER || tracked.isGlobal(sessionId);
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
