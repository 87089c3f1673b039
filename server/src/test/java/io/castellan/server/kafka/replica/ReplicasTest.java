package io.castellan.server.kafka.replica;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReplicasTest {
  private static final long NOW = 1_000_000;
  private static final long LIMIT = 30_000;

  private final Replicas replicas = new Replicas(1, LIMIT, Membership.ALL);

  @BeforeEach
  void leadAlone() {
    lead(5, 7, List.of(1));
  }

  @Test
  void highWatermarkWaitsForReplicaPendingIsrExpansion() {
    replicas.onFetch(2, 10, 0, -1, 20, NOW);
    IsrChange asked = requireNonNull(replicas.expansion(2, 10));
    assertEquals(List.of(1, 2), asked.isr());
    assertEquals(7, asked.partitionEpoch());

    // late enough that the follower no longer counts as caught up
    long later = NOW + 2 * LIMIT;
    assertEquals(10, replicas.highWatermark(10, 20, 1, later));
    assertTrue(replicas.onRefused(asked, NOW));
    assertEquals(20, replicas.highWatermark(10, 20, 1, later));
  }

  @Test
  void highWatermarkIgnoresCaughtUpReplicaWhoseJoinWasRejected() {
    replicas.onFetch(2, 10, 0, -1, 10, NOW);
    assertTrue(replicas.onRefused(requireNonNull(replicas.expansion(2, 10)), NOW));
    replicas.onFetch(2, 12, 0, -1, 12, NOW); // its last fetch before it shuts down
    assertEquals(20, replicas.highWatermark(10, 20, 1, NOW));

    requireNonNull(replicas.expansion(2, 12));
    assertEquals(
        12,
        replicas.highWatermark(12, 20, 1, NOW),
        "the follower counts again while its ISR expansion is pending");
  }

  @Test
  void ignoresRejectionWhileEarlierRequestMayArrive() {
    replicas.onFetch(2, 10, 0, -1, 20, NOW);
    IsrChange asked = requireNonNull(replicas.expansion(2, 10));
    replicas.onLost(NOW);
    assertEquals(asked, replicas.again());

    assertFalse(replicas.onRefused(asked, NOW));
    assertEquals(10, replicas.highWatermark(10, 20, 1, NOW + 2 * LIMIT));
    assertTrue(replicas.onWritten(5, List.of(1, 2), 8));
    assertEquals(List.of(1, 2), replicas.isr());
  }

  @Test
  void acceptsRejectionAfterMaxLagTime() {
    replicas.onFetch(2, 10, 0, -1, 20, NOW);
    IsrChange asked = requireNonNull(replicas.expansion(2, 10));
    replicas.onLost(NOW); // for example, the replica was also the controller and has failed

    assertFalse(replicas.onRefused(asked, NOW + LIMIT - 1));
    assertTrue(replicas.onRefused(asked, NOW + LIMIT));
    assertEquals(20, replicas.highWatermark(10, 20, 1, NOW + 2 * LIMIT));
  }

  @Test
  void followerIsNotCaughtUpByDefaultWhenClockIsNearZero() {
    Replicas young = new Replicas(1, LIMIT, Membership.ALL);
    young.onLeadership(new Leadership(5, 7, List.of(1), List.of(1, 2), 0), 10, 5);
    assertEquals(10, young.highWatermark(0, 10, 1, 5));
  }

  @Test
  void ignoresLateResponseToPreviousIsrChange() {
    replicas.onFetch(2, 10, 0, -1, 10, NOW);
    replicas.onFetch(3, 10, 0, -1, 10, NOW);
    requireNonNull(replicas.expansion(2, 10));
    replicas.onLost(NOW);
    assertTrue(replicas.onWritten(5, List.of(1, 2), 8));
    requireNonNull(replicas.expansion(3, 10));

    assertFalse(replicas.onWritten(5, List.of(1, 2), 8));
    assertEquals(
        10,
        replicas.highWatermark(10, 12, 1, NOW + 2 * LIMIT),
        "replica 3 is still in the maximal ISR");
  }

  @Test
  void resetsFollowerStateAfterSkippedLeaderEpoch() {
    lead(6, 8, List.of(1, 2));
    replicas.onFetch(2, 10, 0, -1, 10, NOW);
    assertEquals(10, replicas.highWatermark(0, 10, 1, NOW));
    lead(7, 9, List.of(1, 2));
    assertEquals(
        10,
        replicas.highWatermark(0, 10, 1, NOW),
        "consecutive leader epochs keep the follower state");
    lead(9, 11, List.of(1, 2));
    assertEquals(
        0, replicas.highWatermark(0, 10, 1, NOW), "another broker may have led in epoch 8");
  }

  @Test
  void highWatermarkDoesNotAdvanceBelowMinIsr() {
    assertEquals(3, replicas.highWatermark(3, 10, 2, NOW));
    assertEquals(10, replicas.highWatermark(3, 10, 1, NOW));
  }

  @Test
  void shrinksIsrAfterMaxLagTime() {
    lead(6, 8, List.of(1, 2, 3));
    replicas.onFetch(2, 10, 0, -1, 10, NOW);
    replicas.onFetch(3, 4, 0, -1, 10, NOW);
    assertNull(replicas.shrinkage(10, NOW + LIMIT));
    assertEquals(List.of(1, 2), requireNonNull(replicas.shrinkage(10, NOW + LIMIT + 1)).isr());
    assertNull(replicas.shrinkage(10, NOW + LIMIT + 2), "only one ISR change may be pending");
    assertEquals(
        4,
        replicas.highWatermark(0, 10, 1, NOW + LIMIT + 2),
        "the lagging replica counts until the shrink is committed");
  }

  /** The follower was caught up on an idle partition, so its fetches skipped that partition. */
  @Test
  void parkedFollowerIsCaughtUpAsOfLastFetch() {
    lead(6, 8, List.of(1, 2, 3));
    replicas.onFetch(2, 10, 0, -1, 10, NOW);
    replicas.onFetch(3, 10, 0, -1, 10, NOW);
    long later = NOW + 100 * LIMIT;
    assertNull(replicas.shrinkage(10, later));
    replicas.onRested(2, later);
    assertEquals(List.of(1, 2), requireNonNull(replicas.shrinkage(11, later + LIMIT)).isr());
  }

  @Test
  void rejectsFetchFromNonReplica() {
    assertFalse(replicas.onFetch(9, 0, 0, -1, 0, NOW));
  }

  private void lead(int leaderEpoch, int partitionEpoch, List<Integer> isr) {
    replicas.onLeadership(
        new Leadership(leaderEpoch, partitionEpoch, isr, List.of(1, 2, 3), 0), 10, NOW);
  }
}
