package io.castellan.server.zk.peer;

import io.castellan.server.lane.Clock;
import io.castellan.server.zk.ensemble.LiveSessions;
import io.castellan.server.zk.session.Session;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.zk.protocol.KeeperError;
import java.util.function.LongPredicate;

/**
 * Exposes a session tracker to the leader and standalone roles. Owned by the ensemble lane.
 *
 * @param elsewhere tests whether an unknown session ID may be a local session of another server
 */
public record TrackedSessions(SessionTracker tracker, Clock clock, LongPredicate elsewhere)
    implements LiveSessions {
  /** Creates an adapter for a server that knows every session. */
  public TrackedSessions(SessionTracker tracker, Clock clock) {
    this(tracker, clock, sessionId -> false);
  }

  @Override
  public KeeperError check(long sessionId) {
    KeeperError known = Ensemble.check(tracker, sessionId);
    return known != KeeperError.OK && tracker.find(sessionId) == null && elsewhere.test(sessionId)
        ? KeeperError.OK
        : known;
  }

  @Override
  public boolean isGlobal(long sessionId) {
    Session session = tracker.find(sessionId);
    return session != null && !session.isLocal();
  }

  @Override
  public boolean touch(long sessionId, int timeoutMs) {
    Session session = tracker.find(sessionId);
    if (session == null || session.isClosing()) {
      return false;
    }
    tracker.retime(session, timeoutMs, clock.monotonicMs());
    return true;
  }

  @Override
  public void setClosing(long sessionId) {
    Session session = tracker.find(sessionId);
    if (session != null) {
      tracker.setClosing(session);
    }
  }
}
