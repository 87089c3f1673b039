package io.castellan.server.zk.zab;

import io.castellan.zk.protocol.KeeperError;

/** The leader's view of which sessions are alive. Owned by the ensemble lane. */
public interface LeaderSessionTracker {
  /** Returns OK if the session may write, and SESSION_EXPIRED otherwise. */
  KeeperError check(long sessionId);

  /** Returns whether the session is global rather than local to one server. */
  boolean isGlobal(long sessionId);

  /**
   * Extends the session's expiry.
   *
   * @return whether the session is alive
   */
  boolean touch(long sessionId, int timeoutMs);

  /** Marks a session as closing, because its closeSession transaction has been proposed. */
  void setClosing(long sessionId);
}
