package io.castellan.server.zk.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests session ids, passwords and expiry. */
class ZkSessionTrackingTest {
  private static final int TICK_MS = 2000;

  @Test
  void sessionPasswordsMatchApacheZooKeeper() {
    assertEquals("054cc74a37327db215e702e20c73f005", password(0x1L));
    assertEquals("054cc74a37327db215e702e20c73f005", password(0x0100000000000001L));
    assertEquals("a92640a4827d6d902f083af59bfe0570", password(0x01017a2b3c4d0000L));
    assertFalse(ZkSessionPassword.isValid(0, ZkSessionPassword.of(0)));
    assertFalse(ZkSessionPassword.isValid(1, new byte[0]));
  }

  @Test
  void sessionIdsContainServerIdAndIncrease() {
    SessionIdGenerator ids = new SessionIdGenerator(3, 1_700_000_000_000L);
    long first = ids.next();
    assertEquals(3, first >>> 56);
    assertEquals(first + 1, ids.next());
  }

  @Test
  void sessionExpiresWithinOneTickOfTimeout() {
    SessionTracker tracker = new SessionTracker(TICK_MS);
    SessionTrackerEntry session = tracker.add(7, 5000, 100);
    assertEquals(List.of(), tracker.expired(5100));
    assertEquals(List.of(), tracker.expired(5999));
    assertEquals(List.of(session), tracker.expired(6000));
  }

  @Test
  void touchingSessionNeverMakesItExpireEarlier() {
    SessionTracker tracker = new SessionTracker(TICK_MS);
    SessionTrackerEntry session = tracker.add(7, 5000, 0);
    tracker.touch(session, 4000);
    assertEquals(List.of(), tracker.expired(9999));
    tracker.touch(session, 0);
    assertEquals(List.of(session), tracker.expired(10_000));
  }

  @Test
  void sessionThatIsBeingClosedCannotExpireOrBeRenewed() {
    SessionTracker tracker = new SessionTracker(TICK_MS);
    SessionTrackerEntry session = tracker.add(7, 5000, 0);
    tracker.setClosing(session);
    tracker.touch(session, 50_000);
    assertEquals(List.of(), tracker.expired(1_000_000));
    assertTrue(session.isClosing());
    tracker.remove(7);
    assertEquals(0, tracker.count());
    assertEquals(List.of(), tracker.expired(Long.MAX_VALUE));
  }

  private static String password(long sessionId) {
    byte[] password = ZkSessionPassword.of(sessionId);
    assertTrue(ZkSessionPassword.isValid(sessionId, password));
    return HexFormat.of().formatHex(password);
  }
}
