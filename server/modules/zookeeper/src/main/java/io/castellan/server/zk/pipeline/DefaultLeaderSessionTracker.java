package io.castellan.server.zk.pipeline;

import io.castellan.server.lane.Clock;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.zab.LeaderSessionTracker;
import io.castellan.zk.protocol.KeeperError;
import java.util.function.LongPredicate;

/**
 * Exposes a session tracker to the leader and standalone roles. Owned by the ensemble lane.
 *
 * @param mayBeRemoteLocalSession tests whether an unknown session ID may be a local session of
 *     another server
 */
public record DefaultLeaderSessionTracker(
    SessionTracker tracker, Clock clock, LongPredicate mayBeRemoteLocalSession)
    implements LeaderSessionTracker {
  /**
   * Creates a session tracker for the leader that treats every unknown session ID as expired. Use
   * it when other servers cannot have local sessions.
   */
  public DefaultLeaderSessionTracker(SessionTracker tracker, Clock clock) {
    this(tracker, clock, sessionId -> false);
  }

  @Override
  public KeeperError check(long sessionId) {
    KeeperError result = ZkWritePipeline.check(tracker, sessionId);
    return result != KeeperError.OK
            && tracker.find(sessionId) == null
            && mayBeRemoteLocalSession.test(sessionId)
        ? KeeperError.OK
        : result;
  }

  @Override
  public boolean isGlobal(long sessionId) {
    SessionTrackerEntry session = tracker.find(sessionId);
    return session != null && !session.isLocal();
  }

  @Override
  public boolean touch(long sessionId, int timeoutMs) {
    SessionTrackerEntry session = tracker.find(sessionId);
    if (session == null || session.isClosing()) {
      return false;
    }
    tracker.updateTimeout(session, timeoutMs, clock.monotonicMs());
    return true;
  }

  @Override
  public void setClosing(long sessionId) {
    SessionTrackerEntry session = tracker.find(sessionId);
    if (session != null) {
      tracker.setClosing(session);
    }
  }
}
