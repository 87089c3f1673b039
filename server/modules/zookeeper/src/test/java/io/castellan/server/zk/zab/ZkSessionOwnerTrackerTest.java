package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.zk.protocol.KeeperError;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ZkSessionOwnerTrackerTest {
  private static final long SESSION_ID = 7;
  private static final long FOLLOWER = 3;

  private final Set<Long> global = new HashSet<>();

  /**
   * The tracker under test. Its session tracker is a stub that accepts every session id. A real
   * leader with local sessions enabled does so too, because an unknown id may belong to a local
   * session on another server.
   */
  private final ZkSessionOwnerTracker owners =
      new ZkSessionOwnerTracker(
          new LeaderSessionTracker() {
            @Override
            public KeeperError check(long sessionId) {
              return KeeperError.OK;
            }

            @Override
            public boolean isGlobal(long sessionId) {
              return global.contains(sessionId);
            }

            @Override
            public boolean touch(long sessionId, int timeoutMs) {
              return true;
            }

            @Override
            public void setClosing(long sessionId) {}
          });

  @Test
  void closedSessionCannotCreateEphemeralZnode() {
    owners.setOwner(SESSION_ID, FOLLOWER);
    owners.setRequestConnection(FOLLOWER);
    // The session may own ephemeral nodes while its createSession is proposed but not yet
    // committed.
    assertEquals(KeeperError.OK, owners.checkGlobal(SESSION_ID));
    global.add(SESSION_ID);
    assertEquals(KeeperError.OK, owners.checkGlobal(SESSION_ID));
    global.remove(SESSION_ID);
    owners.remove(SESSION_ID);
    // The session has now closed. A write that was still in flight passes the general session
    // check, but fails the stricter check for creating an ephemeral node.
    assertEquals(KeeperError.OK, owners.check(SESSION_ID));
    assertEquals(KeeperError.SESSION_EXPIRED, owners.checkGlobal(SESSION_ID));
  }
}
