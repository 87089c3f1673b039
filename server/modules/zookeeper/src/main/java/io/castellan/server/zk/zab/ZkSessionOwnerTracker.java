package io.castellan.server.zk.zab;

import io.castellan.server.zk.txn.ZkSessionValidator;
import io.castellan.zk.protocol.KeeperError;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks which server each session's client is connected to, as far as the leader knows.
 *
 * <p>A client may write through server 1, get no response, reconnect to server 2 and write again.
 * If the first write were still in flight it could be ordered after the second, so requests from a
 * server that no longer owns the session fail with SESSION_MOVED.
 */
final class ZkSessionOwnerTracker implements ZkSessionValidator {
  /**
   * The connection ID that is used for requests from the leader's own clients, which no learner has
   * forwarded.
   */
  static final long LOCAL = 0;

  private final LeaderSessionTracker sessions;
  private final Map<Long, Long> owners = new HashMap<>();
  private long requestConnection = LOCAL;

  ZkSessionOwnerTracker(LeaderSessionTracker sessions) {
    this.sessions = sessions;
  }

  /** Records which learner connection forwarded the requests that are about to be prepared. */
  void setRequestConnection(long connection) {
    requestConnection = connection;
  }

  void setOwner(long sessionId, long connection) {
    owners.put(sessionId, connection);
  }

  void remove(long sessionId) {
    owners.remove(sessionId);
  }

  /**
   * Checks that a session may own an ephemeral znode. An unknown session is rejected, because it
   * may be local to another server or may have just closed, and its znode would then never be
   * deleted.
   */
  @Override
  public KeeperError checkGlobal(long sessionId) {
    return owners.containsKey(sessionId) || sessions.isGlobal(sessionId)
        ? check(sessionId)
        : KeeperError.SESSION_EXPIRED;
  }

  /**
   * Checks that the session is alive and is owned by the connection that sent the current request.
   */
  @Override
  public KeeperError check(long sessionId) {
    KeeperError error = sessions.check(sessionId);
    if (error != KeeperError.OK || !sessions.isGlobal(sessionId)) {
      // a local session exists on only one server, so it can never fail with SESSION_MOVED
      return error;
    }
    Long owner = owners.putIfAbsent(sessionId, requestConnection);
    return owner == null || owner == requestConnection ? KeeperError.OK : KeeperError.SESSION_MOVED;
  }
}
