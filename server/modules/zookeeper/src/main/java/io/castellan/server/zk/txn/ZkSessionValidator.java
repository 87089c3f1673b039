package io.castellan.server.zk.txn;

import io.castellan.zk.protocol.KeeperError;

/** Checks whether a session may perform a write. */
@FunctionalInterface
public interface ZkSessionValidator {
  /**
   * Checks a session.
   *
   * @return {@link KeeperError#OK}, {@link KeeperError#SESSION_EXPIRED} if it is unknown or
   *     closing, or {@link KeeperError#SESSION_MOVED}
   */
  KeeperError check(long sessionId);

  /**
   * Checks that a session may create an ephemeral znode. The session must be global, so that all
   * servers learn when it closes.
   */
  default KeeperError checkGlobal(long sessionId) {
    return check(sessionId);
  }
}
