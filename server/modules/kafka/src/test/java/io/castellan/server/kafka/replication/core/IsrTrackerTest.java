package io.castellan.server.kafka.replication.core;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class IsrTrackerTest {
  private static final long NOW = 1_000_000;
  private static final long MAX_LAG_MS = 30_000;

  private final IsrTracker tracker = new IsrTracker(1, MAX_LAG_MS, IsrEligibilityChecker.ALLOW_ALL);

  @BeforeEach
  void becomeLeaderWithSingleMemberIsr() {
    becomeLeader(5, 7, List.of(1));
  }

  @Test
  void aFollowerThatTheControllerRemovesWithinTheEpochNoLongerHoldsBackTheHighWatermark() {
    IsrTracker leader = new IsrTracker(1, 30_000, IsrEligibilityChecker.ALLOW_ALL);
    leader.becomeLeader(
        new InitialLeaderPartitionState(0, 0, List.of(1, 2, 3), List.of(1, 2, 3), 0), 5, 0);
    leader.onFetch(2, 5, 0, -1, 5, 1);
    leader.onFetch(3, 5, 0, -1, 5, 1);
    leader.onFetch(2, 9, 0, -1, 9, 2);
    assertEquals(5, leader.highWatermark(5, 9, 2, 3));

    leader.amend(List.of(1, 2, 3), List.of(1, 2), 1, 9, 3);
    assertEquals(9, leader.highWatermark(5, 9, 2, 3));

    // The log may deliver a state after the response to a later change.
    leader.onCommitted(0, List.of(1, 2, 3), 2);
    leader.amend(List.of(1, 2, 3), List.of(1, 2), 1, 9, 4);
    assertEquals(List.of(1, 2, 3), leader.isr());
  }

  @Test
  void highWatermarkWaitsForReplicaThatIsBeingAddedToIsr() {
    tracker.onFetch(2, 10, 0, -1, 20, NOW);
    IsrChange proposed = requireNonNull(tracker.maybeExpandIsr(2, 10));
    assertEquals(List.of(1, 2), proposed.isr());
    assertEquals(7, proposed.partitionEpoch());

    // By this time, the follower has lagged too long to count as caught up.
    long later = NOW + 2 * MAX_LAG_MS;
    assertEquals(10, tracker.highWatermark(10, 20, 1, later));
    assertTrue(tracker.onRejected(proposed, NOW));
    assertEquals(20, tracker.highWatermark(10, 20, 1, later));
  }

  @Test
  void highWatermarkDoesNotWaitForReplicaRefusedEntryToIsr() {
    tracker.onFetch(2, 10, 0, -1, 10, NOW);
    assertTrue(tracker.onRejected(requireNonNull(tracker.maybeExpandIsr(2, 10)), NOW));
    // This is the follower's last fetch before it shuts down.
    tracker.onFetch(2, 12, 0, -1, 12, NOW);
    assertEquals(20, tracker.highWatermark(10, 20, 1, NOW));

    requireNonNull(tracker.maybeExpandIsr(2, 12));
    assertEquals(
        12,
        tracker.highWatermark(12, 20, 1, NOW),
        "the follower counts again while its ISR expansion is pending");
  }

  @Test
  void timedOutIsrChangeStaysPendingWhenRetryIsRejected() {
    tracker.onFetch(2, 10, 0, -1, 20, NOW);
    IsrChange proposed = requireNonNull(tracker.maybeExpandIsr(2, 10));
    tracker.onOutcomeUnknown(NOW);
    assertEquals(proposed, tracker.pendingChange());

    assertFalse(tracker.onRejected(proposed, NOW));
    assertEquals(10, tracker.highWatermark(10, 20, 1, NOW + 2 * MAX_LAG_MS));
    assertTrue(tracker.onCommitted(5, List.of(1, 2), 8));
    assertEquals(List.of(1, 2), tracker.isr());
  }

  @Test
  void unconfirmedIsrChangeStaysPendingUntilMaxLagTimeElapses() {
    tracker.onFetch(2, 10, 0, -1, 20, NOW);
    IsrChange proposed = requireNonNull(tracker.maybeExpandIsr(2, 10));
    // The ISR change gets no response, for example because follower 2 was also the controller and
    // has failed.
    tracker.onOutcomeUnknown(NOW);

    assertFalse(tracker.onRejected(proposed, NOW + MAX_LAG_MS - 1));
    assertTrue(tracker.onRejected(proposed, NOW + MAX_LAG_MS));
    assertEquals(20, tracker.highWatermark(10, 20, 1, NOW + 2 * MAX_LAG_MS));
  }

  @Test
  void outOfSyncFollowerThatNeverFetchedDoesNotBlockHighWatermark() {
    IsrTracker freshTracker = new IsrTracker(1, MAX_LAG_MS, IsrEligibilityChecker.ALLOW_ALL);
    freshTracker.becomeLeader(
        new InitialLeaderPartitionState(5, 7, List.of(1), List.of(1, 2), 0), 10, 5);
    assertEquals(10, freshTracker.highWatermark(0, 10, 1, 5));
  }

  @Test
  void ignoresLateResponseToPreviousIsrChange() {
    tracker.onFetch(2, 10, 0, -1, 10, NOW);
    tracker.onFetch(3, 10, 0, -1, 10, NOW);
    requireNonNull(tracker.maybeExpandIsr(2, 10));
    tracker.onOutcomeUnknown(NOW);
    assertTrue(tracker.onCommitted(5, List.of(1, 2), 8));
    requireNonNull(tracker.maybeExpandIsr(3, 10));

    assertFalse(tracker.onCommitted(5, List.of(1, 2), 8));
    assertEquals(
        10,
        tracker.highWatermark(10, 12, 1, NOW + 2 * MAX_LAG_MS),
        "replica 3 is still in the maximal ISR");
  }

  @Test
  void leaderForgetsFollowerOffsetsWhenLeaderEpochsAreNotConsecutive() {
    becomeLeader(6, 8, List.of(1, 2));
    tracker.onFetch(2, 10, 0, -1, 10, NOW);
    assertEquals(10, tracker.highWatermark(0, 10, 1, NOW));
    becomeLeader(7, 9, List.of(1, 2));
    assertEquals(
        10,
        tracker.highWatermark(0, 10, 1, NOW),
        "consecutive leader epochs keep the follower state");
    becomeLeader(9, 11, List.of(1, 2));
    assertEquals(0, tracker.highWatermark(0, 10, 1, NOW), "another broker may have led in epoch 8");
  }

  @Test
  void highWatermarkDoesNotAdvanceBelowMinIsr() {
    assertEquals(3, tracker.highWatermark(3, 10, 2, NOW));
    assertEquals(10, tracker.highWatermark(3, 10, 1, NOW));
  }

  @Test
  void shrinksIsrAfterMaxLagTime() {
    becomeLeader(6, 8, List.of(1, 2, 3));
    tracker.onFetch(2, 10, 0, -1, 10, NOW);
    tracker.onFetch(3, 4, 0, -1, 10, NOW);
    assertNull(tracker.maybeShrinkIsr(10, NOW + MAX_LAG_MS));
    assertEquals(
        List.of(1, 2), requireNonNull(tracker.maybeShrinkIsr(10, NOW + MAX_LAG_MS + 1)).isr());
    assertNull(
        tracker.maybeShrinkIsr(10, NOW + MAX_LAG_MS + 2), "only one ISR change may be pending");
    assertEquals(
        4,
        tracker.highWatermark(0, 10, 1, NOW + MAX_LAG_MS + 2),
        "the lagging replica counts until the shrink is committed");
  }

  /**
   * As an optimization, the leader skips an idle partition when it serves a caught-up follower's
   * Fetch. The follower must still count as caught up on that partition at the time of the Fetch.
   */
  @Test
  void caughtUpFollowerStaysInIsrWhenIdlePartitionGetsNewRecords() {
    becomeLeader(6, 8, List.of(1, 2, 3));
    tracker.onFetch(2, 10, 0, -1, 10, NOW);
    tracker.onFetch(3, 10, 0, -1, 10, NOW);
    long later = NOW + 100 * MAX_LAG_MS;
    assertNull(tracker.maybeShrinkIsr(10, later));
    tracker.onCaughtUpWhileParked(2, later);
    assertEquals(
        List.of(1, 2), requireNonNull(tracker.maybeShrinkIsr(11, later + MAX_LAG_MS)).isr());
  }

  @Test
  void rejectsFetchFromNonReplica() {
    assertFalse(tracker.onFetch(9, 0, 0, -1, 0, NOW));
  }

  private void becomeLeader(int leaderEpoch, int partitionEpoch, List<Integer> isr) {
    tracker.becomeLeader(
        new InitialLeaderPartitionState(leaderEpoch, partitionEpoch, isr, List.of(1, 2, 3), 0),
        10,
        NOW);
  }
}
