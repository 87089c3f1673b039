package io.castellan.server.zk.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class ProposalPaceTest {
  private static final long ALICE = 1;
  private static final long BOB = 2;
  private static final long CAROL = 3;

  private final ProposalPace pace = new ProposalPace();
  private long nowNanos = Long.MAX_VALUE - 1000; // a monotonic clock may overflow
  private long lastZxid = 7L << 32;

  private void plan(long sessionId) {
    pace.onPlanned(++lastZxid, sessionId);
  }

  private boolean waits() {
    return pace.waitNanos(nowNanos) > 0;
  }

  private void send() {
    assertFalse(waits());
    pace.onSent(nowNanos);
  }

  @Test
  void singleSynchronousClientIsNeverDelayed() {
    for (int i = 0; i < 10; i++) {
      plan(ALICE);
      send();
      pace.onCommitted(lastZxid);
    }
  }

  @Test
  void holdsWritesUntilPreviousBatchIsCommitted() {
    plan(ALICE);
    send();
    long sent = lastZxid;
    plan(ALICE);
    assertTrue(waits());
    assertTrue(pace.isWaiting(lastZxid));
    assertFalse(pace.isWaiting(sent));
    pace.onCommitted(sent);
    send();
    assertFalse(pace.isWaiting(lastZxid));
  }

  @Test
  void holdsBatchUntilAllSessionsOfPreviousBatchWriteAgain() {
    plan(ALICE);
    plan(BOB);
    send();
    pace.onCommitted(lastZxid);
    plan(CAROL);
    plan(BOB);
    assertTrue(waits());
    plan(ALICE);
    send();
  }

  @Test
  void expectsPipeliningSessionToRepeatItsWriteCount() {
    plan(ALICE);
    plan(ALICE);
    plan(BOB);
    send();
    pace.onCommitted(lastZxid);
    plan(ALICE);
    plan(BOB);
    assertTrue(waits());
    plan(ALICE);
    send();
  }

  @Test
  void sendsBatchAfterMaximumDelay() {
    plan(ALICE);
    send();
    nowNanos += ProposalPace.MOST_NANOS / 4;
    plan(BOB);
    assertEquals(ProposalPace.MOST_NANOS * 3 / 4, pace.waitNanos(nowNanos));
    nowNanos += ProposalPace.MOST_NANOS;
    send();
  }

  @Test
  void resetClearsBatchStateOfPreviousRole() {
    plan(ALICE);
    send();
    plan(BOB);
    pace.reset();
    assertFalse(pace.isWaiting(lastZxid));
    plan(BOB);
    send();
  }
}
