package io.castellan.server.zk.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class ProposalBatchPolicyTest {
  private static final long ALICE = 1;
  private static final long BOB = 2;
  private static final long CAROL = 3;

  private final ProposalBatchPolicy policy = new ProposalBatchPolicy();
  // Start near Long.MAX_VALUE to check that an overflow of the monotonic clock is handled.
  private long nowNanos = Long.MAX_VALUE - 1000;
  private long lastZxid = 7L << 32;

  private void plan(long sessionId) {
    policy.onPlanned(++lastZxid, sessionId);
  }

  private boolean isDelayed() {
    return policy.waitNanos(nowNanos) > 0;
  }

  private void send() {
    assertFalse(isDelayed());
    policy.onSent(nowNanos);
  }

  @Test
  void singleSynchronousClientIsNeverDelayed() {
    for (int i = 0; i < 10; i++) {
      plan(ALICE);
      send();
      policy.onCommitted(lastZxid);
    }
  }

  @Test
  void holdsWritesUntilPreviousBatchIsCommitted() {
    plan(ALICE);
    send();
    long sent = lastZxid;
    plan(ALICE);
    assertTrue(isDelayed());
    assertTrue(policy.isHeld(lastZxid));
    assertFalse(policy.isHeld(sent));
    policy.onCommitted(sent);
    send();
    assertFalse(policy.isHeld(lastZxid));
  }

  @Test
  void delaysBatchUntilEverySessionFromPreviousBatchSendsAnotherWrite() {
    plan(ALICE);
    plan(BOB);
    send();
    policy.onCommitted(lastZxid);
    plan(CAROL);
    plan(BOB);
    assertTrue(isDelayed());
    plan(ALICE);
    send();
  }

  @Test
  void leaderWaitsForPipelinedWritesBeforeProposingNextBatch() {
    plan(ALICE);
    plan(ALICE);
    plan(BOB);
    send();
    policy.onCommitted(lastZxid);
    plan(ALICE);
    plan(BOB);
    assertTrue(isDelayed());
    plan(ALICE);
    send();
  }

  @Test
  void sendsBatchAfterMaximumDelay() {
    plan(ALICE);
    send();
    nowNanos += ProposalBatchPolicy.MAX_DELAY_NANOS / 4;
    plan(BOB);
    assertEquals(ProposalBatchPolicy.MAX_DELAY_NANOS * 3 / 4, policy.waitNanos(nowNanos));
    nowNanos += ProposalBatchPolicy.MAX_DELAY_NANOS;
    send();
  }

  @Test
  void resetDiscardsPendingBatchSoNextWriteIsNotDelayed() {
    plan(ALICE);
    send();
    plan(BOB);
    policy.reset();
    assertFalse(policy.isHeld(lastZxid));
    plan(BOB);
    send();
  }
}
