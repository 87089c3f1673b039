package io.castellan.server.kafka.cluster;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ControllerOutput.StopReplica;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import io.castellan.server.kafka.znodes.TopicZnode;
import io.castellan.server.kafka.znodes.TopicZnode.Assignment;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests how the controller state machine handles ISR changes, controlled shutdown, elections and
 * reassignments.
 */
final class MovesTest {
  private static final Uuid ID = new Uuid(1, 2);
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final int EPOCH = 7;

  private final Controller controller =
      new Controller(
          new ControllerRules(
              1, EPOCH, true, true, topic -> false, (topic, replicas) -> 1, () -> ID));

  @Test
  void acceptsIsrChangeWithoutSendingLeaderAndIsr() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    assertNull(ask(1, 5, 12, 1, 2));
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 5, 1, 2), 12)), last.writes());
    last = controller.onStateWritten(T0, 13);
    assertEquals(List.of(T0), last.settled());
    assertTrue(last.decisions().isEmpty());
    assertEquals(List.of(1, 2), shown().isr());
    IsrVerdict verdict = requireNonNull(ask(1, 5, 12, 1, 2));
    assertEquals(ErrorCode.NONE, verdict.error());
    assertEquals(13, verdict.partitionEpoch());
  }

  @Test
  void rejectsStaleOrInvalidIsrChange() {
    start(brokers(1, 2), List.of(1, 2, 3), state(1, 5, 1));
    assertEquals(ErrorCode.FENCED_LEADER_EPOCH, error(1, 4, 12, 1, 2));
    assertEquals(ErrorCode.NOT_CONTROLLER, error(1, 6, 12, 1, 2));
    assertEquals(ErrorCode.NOT_CONTROLLER, error(1, 5, 13, 1, 2));
    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, error(1, 5, 11, 1, 2));
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, error(1, 5, 12, 1, 3));
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, error(1, 5, 12, 1, 4));
    assertEquals(ErrorCode.INVALID_REQUEST, error(2, 5, 12, 1, 2));
    controller.onLeaving(2);
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, error(1, 5, 12, 1, 2));
  }

  /**
   * An Apache Kafka leader that gets UNKNOWN_TOPIC_OR_PARTITION does not retry within its leader
   * epoch.
   */
  @Test
  void returnsNotControllerForIsrChangeWhileTopicIdIsPending() {
    controller.start(
        brokers(1, 2),
        List.of(
            new TopicSnapshot(
                "t",
                new TopicZnode(new TreeMap<>(Map.of(0, Assignment.of(List.of(1, 2)))), null),
                0,
                Map.of(0, new TopicSnapshot.VersionedState(state(1, 5, 1), 12)))),
        Set.of());
    assertEquals(ErrorCode.NOT_CONTROLLER, error(1, 5, 12, 1, 2));
    controller.onTopicWritten("t", 1);
    assertEquals("t", controller.topicName(ID));
    assertNull(ask(1, 5, 12, 1, 2));
  }

  @Test
  void rejectsIsrMemberWithStaleBrokerEpoch() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    @Nullable IsrVerdict[] verdict = new IsrVerdict[1];
    last =
        controller.onIsrAsked(
            List.of(new IsrAsk(T0, 1, List.of(1, 2), List.of(-1L, 55L), 5, 12, false, false)),
            (asked, given) -> verdict[0] = given);
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, requireNonNull(verdict[0]).error());
    assertEquals(List.of(T0), last.keptOut());
  }

  @Test
  void adoptsIsrWrittenDirectlyByLeader() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    last = controller.onIsrRead(T0, new TopicSnapshot.VersionedState(state(1, 5, 1, 2), 13));
    assertTrue(last.decisions().isEmpty());
    assertEquals(List.of(1, 2), shown().isr());
  }

  @Test
  void movesLeadershipOnControlledShutdown() {
    start(brokers(1, 2, 3), List.of(1, 2, 3), state(1, 5, 1, 2, 3));
    last = controller.onLeaving(1);
    assertEquals(List.of(T0), controller.unsettledOf(1));
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(2, 6, 2, 3), 12)), last.writes());
    last = controller.onStateWritten(T0, 13);
    assertEquals(
        Set.of(1, 2, 3), last.decisions().keySet(), "the previous leader must be notified");
    assertEquals(List.of(), last.stops());
    assertEquals(List.of(), controller.ledBy(1));
  }

  @Test
  void stopsFollowerReplicasOnControlledShutdown() {
    start(brokers(1, 2, 3), List.of(1, 2, 3), state(1, 5, 1, 2, 3));
    controller.onLeaving(2);
    last = controller.onStateWritten(T0, 13);
    assertEquals(Set.of(1, 3), last.decisions().keySet());
    assertEquals(List.of(new StopReplica(2, T0, 6, false)), last.stops());
  }

  /** A leader older than 3.3 would otherwise not change its ISR again within its leader epoch. */
  @Test
  void bumpsLeaderEpochWhenRejectingIsrChangeOfOldLeader() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    controller.onLeaving(2);
    IsrAsk ask = new IsrAsk(T0, 1, List.of(1, 2), List.of(), 5, 12, false, true);
    last = controller.onIsrAsked(List.of(ask), (asked, verdict) -> assertNull(verdict));
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 6, 1), 12)), last.writes());
    last = controller.onStateWritten(T0, 13);
    assertEquals(Set.of(1), last.decisions().keySet());
    assertEquals(List.of(new StopReplica(2, T0, 6, false)), last.stops());
  }

  @Test
  void resendsStateWhenControlledShutdownIsCancelled() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1, 2));
    controller.onLeaving(1);
    controller.onStateWritten(T0, 13);
    last = controller.onStaying(1);
    assertEquals(Set.of(1), last.decisions().keySet());
    assertEquals(2, requireNonNull(last.decisions().get(1)).get(0).state().leader());
    assertNull(ask(2, 6, 13, 2, 1));
    assertTrue(
        controller.onStaying(1).decisions().isEmpty(), "a repeated cancellation sends nothing");
  }

  @Test
  void doesNotElectShuttingDownBrokerForNewPartition() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1, 2));
    controller.onLeaving(1);
    assertEquals(
        List.of(new ControllerWrite.CreateStates("u", Map.of(0, state(2, 0, 2)))),
        controller
            .onNewTopics(
                List.of(new TopicSnapshot("u", topic(Assignment.of(List.of(1, 2))), 0, Map.of())))
            .writes());
  }

  @Test
  void keepsLeadershipOnShuttingDownBrokerIfItIsTheOnlyIsrMember() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    assertTrue(controller.onLeaving(1).writes().isEmpty());
    assertEquals(List.of(T0), controller.ledBy(1));
  }

  @Test
  void electsPreferredLeaderOnlyIfItIsInIsr() {
    start(brokers(1, 2), List.of(1, 2), state(2, 5, 2));
    assertTrue(controller.onElection(ElectionType.PREFERRED, List.of(T0)).writes().isEmpty());
    assertEquals(
        ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE,
        controller.elections().judge(ElectionType.PREFERRED, T0));
    assertNull(ask(2, 5, 12, 2, 1));
    controller.onStateWritten(T0, 13);
    assertEquals(
        List.of(new ControllerWrite.SetState(T0, state(1, 6, 2, 1), 13)),
        controller.onElection(ElectionType.PREFERRED, List.of(T0)).writes());
    controller.onStateWritten(T0, 14);
    assertEquals(
        ErrorCode.ELECTION_NOT_NEEDED, controller.elections().judge(ElectionType.PREFERRED, T0));
  }

  @Test
  void detectsLeaderImbalance() {
    start(brokers(1, 2), List.of(1, 2), state(2, 5, 2, 1));
    assertEquals(List.of(T0), controller.elections().unbalanced(10));
    assertEquals(List.of(), controller.elections().unbalanced(100));
  }

  @Test
  void electsUncleanLeaderOnRequest() {
    start(brokers(2), List.of(1, 2), state(-1, 5, 1));
    assertEquals(
        List.of(
            new ControllerWrite.SetState(
                T0, new PartitionStateZnode(EPOCH, 2, 6, List.of(2), true), 12)),
        controller.onElection(ElectionType.UNCLEAN, List.of(T0)).writes());
  }

  @Test
  void reassignsPartitionStepByStep() {
    start(brokers(1, 2, 3), List.of(1, 2), state(1, 5, 1, 2));
    Assignment moving = new Assignment(List.of(3, 2, 1), List.of(3), List.of(1));
    last = controller.onReassignment(T0, List.of(3, 2));
    assertEquals(List.of(new ControllerWrite.SetTopic("t", topic(moving), 0)), last.writes());
    last = controller.onTopicWritten("t", 1);
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 6, 1, 2), 12)), last.writes());
    assertEquals(Map.of(T0, moving), controller.reassignments());
    last = controller.onStateWritten(T0, 13);
    assertEquals(Set.of(1, 2, 3), last.decisions().keySet());
    assertTrue(requireNonNull(last.decisions().get(3)).get(0).isNew());

    assertNull(ask(1, 6, 13, 1, 2, 3));
    last = controller.onStateWritten(T0, 14);
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(3, 7, 2, 3), 14)), last.writes());
    last = controller.onStateWritten(T0, 15);
    assertEquals(Set.of(2, 3), last.decisions().keySet());
    assertEquals(List.of(3, 2), requireNonNull(last.decisions().get(3)).get(0).replicas());
    assertEquals(
        List.of(new StopReplica(1, T0, 7, false), new StopReplica(1, T0, 7, true)), last.stops());
    assertEquals(
        List.of(new ControllerWrite.SetTopic("t", topic(Assignment.of(List.of(3, 2))), 1)),
        last.writes());
    assertTrue(controller.onTopicWritten("t", 2).writes().isEmpty());
    assertEquals(Map.of(), controller.reassignments());
  }

  @Test
  void cancellingReassignmentDeletesAddedReplicas() {
    start(brokers(1, 2, 3), List.of(1, 2), state(1, 5, 1, 2));
    controller.onReassignment(T0, List.of(3, 2));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    assertEquals(
        ErrorCode.NONE,
        controller.judge(T0, null) == null ? ErrorCode.NONE : ErrorCode.UNKNOWN_SERVER_ERROR);
    last = controller.onReassignment(T0, null);
    assertEquals(
        List.of(new ControllerWrite.SetTopic("t", topic(Assignment.of(List.of(2, 1))), 1)),
        last.writes());
    last = controller.onTopicWritten("t", 2);
    assertEquals(List.of(), last.stops(), "the added replica is kept until a new state is stored");
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 7, 1, 2), 13)), last.writes());
    last = controller.onStateWritten(T0, 14);
    assertEquals(
        List.of(new StopReplica(3, T0, 7, false), new StopReplica(3, T0, 7, true)), last.stops());
    assertEquals(
        ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, requireNonNull(controller.judge(T0, null)).error());
  }

  /**
   * The previous controller cancelled the reassignment but stopped before it removed broker 3 from
   * the ISR.
   */
  @Test
  void deletesReplicasOfReassignmentCancelledByPreviousController() {
    last =
        controller.start(
            brokers(1, 2, 3),
            List.of(
                new TopicSnapshot(
                    "t",
                    topic(Assignment.of(List.of(1, 2))),
                    3,
                    Map.of(0, new TopicSnapshot.VersionedState(state(1, 5, 1, 2, 3), 12)))),
            Set.of());
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 6, 1, 2), 12)), last.writes());
    assertEquals(List.of(), last.stops());
    last = controller.onStateWritten(T0, 13);
    assertEquals(
        List.of(new StopReplica(3, T0, 6, false), new StopReplica(3, T0, 6, true)), last.stops());
  }

  /** Otherwise every ISR change of the partition would wait forever for the assignment write. */
  @Test
  void dropsReassignmentThatExceedsZnodeSizeLimit() {
    start(brokers(1, 2, 3), List.of(1, 2), state(1, 5, 1, 2));
    controller.onReassignmentZnode(Map.of(T0, List.of(3, 2)));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    // Removes broker 3, so leadership is frozen meanwhile.
    controller.onReassignment(T0, null);
    assertTrue(controller.onBrokers(brokers(2, 3)).writes().isEmpty());
    assertNull(ask(1, 6, 13, 1));
    last = controller.onTopicTooLong("t");
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(2, 7, 2), 13)), last.writes());
    assertEquals(ErrorCode.POLICY_VIOLATION, requireNonNull(controller.refusal(T0)).error());
    last = controller.onStateWritten(T0, 14);
    assertEquals(List.of(T0), last.settled());
    assertEquals(ErrorCode.NONE, error(2, 7, 14, 2));

    last = controller.onReassignment(T0, List.of(2));
    assertEquals(1, last.writes().size(), "the next reassignment is attempted immediately");
    assertNull(controller.refusal(T0));
  }

  @Test
  void removesOversizedReassignmentFromReassignmentZnode() {
    start(brokers(1, 2), List.of(1), state(1, 5, 1));
    controller.onReassignmentZnode(Map.of(T0, List.of(2)));
    last = controller.onTopicTooLong("t");
    assertEquals(List.of(new ControllerWrite.SetReassignments(Map.of())), last.writes());
    assertEquals(List.of(T0), last.settled());
    assertEquals(Map.of(), controller.reassignments());
  }

  @Test
  void rejectsCancellationThatWouldDeleteAllIsrMembers() {
    Assignment moving = new Assignment(List.of(3, 2, 1), List.of(3, 2), List.of(1));
    TopicSnapshot.VersionedState state = new TopicSnapshot.VersionedState(state(3, 5, 3), 12);
    controller.start(
        brokers(2, 3, 4),
        List.of(new TopicSnapshot("t", topic(moving), 3, Map.of(0, state))),
        Set.of());
    for (@Nullable List<Integer> target : Arrays.asList(null, List.of(4), List.of(2))) {
      assertEquals(
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          requireNonNull(controller.judge(T0, target)).error());
      assertTrue(controller.onReassignment(T0, target).writes().isEmpty());
    }
    assertNull(controller.judge(T0, List.of(3)));
  }

  /** The target broker fails while the state that adds it to the ISR is being written. */
  @Test
  void keepsOldReplicasWhenTargetBrokerFailsWhileJoiningIsr() {
    start(brokers(1, 2), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(2));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    assertNull(ask(1, 6, 13, 1, 2));
    controller.onBrokers(brokers(1));
    last = controller.onStateWritten(T0, 14);
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 7, 1), 14)), last.writes());
    last = controller.onStateWritten(T0, 15);
    assertEquals(List.of(), last.stops());
    assertEquals(List.of(), last.writes());
  }

  /** The target broker fails while the state that makes it the only ISR member is being written. */
  @Test
  void keepsOldReplicasUntilFailedTargetBrokerReturns() {
    start(brokers(1, 2), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(2));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    assertNull(ask(1, 6, 13, 1, 2));
    last = controller.onStateWritten(T0, 14);
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(2, 7, 2), 14)), last.writes());
    controller.onBrokers(brokers(1));
    last = controller.onStateWritten(T0, 15);
    assertEquals(List.of(), last.stops());
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(-1, 8, 2), 15)), last.writes());
    controller.onStateWritten(T0, 16);
    controller.onBrokers(brokers(1, 2));
    last = controller.onStateWritten(T0, 17);
    assertEquals(
        List.of(new StopReplica(1, T0, 9, false), new StopReplica(1, T0, 9, true)), last.stops());
  }

  @Test
  void restoresAddedReplicaAfterCancellationWhenOtherIsrMembersAreOffline() {
    start(brokers(1, 2, 4), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(4, 2));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    assertNull(ask(1, 6, 13, 1, 4));
    controller.onStateWritten(T0, 14);
    last = controller.onReassignment(T0, null);
    assertEquals(
        List.of(new ControllerWrite.SetTopic("t", topic(Assignment.of(List.of(1))), 1)),
        last.writes());
    assertEquals(
        List.of(),
        controller.onBrokers(brokers(2, 4)).writes(),
        "broker 4 is not elected while it is being removed");

    last = controller.onTopicWritten("t", 2);
    assertEquals(List.of(), last.stops());
    Assignment back = new Assignment(List.of(1, 4), List.of(), List.of(4));
    assertEquals(List.of(new ControllerWrite.SetTopic("t", topic(back), 2)), last.writes());
    last = controller.onTopicWritten("t", 3);
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(4, 7, 4), 14)), last.writes());
    last = controller.onStateWritten(T0, 15);
    assertEquals(
        List.of(new StopReplica(2, T0, 7, false), new StopReplica(2, T0, 7, true)), last.stops());

    controller.onBrokers(brokers(1, 2, 4));
    assertNull(ask(4, 7, 15, 4, 1));
    last = controller.onStateWritten(T0, 16);
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 8, 1), 16)), last.writes());
    last = controller.onStateWritten(T0, 17);
    assertEquals(
        List.of(new StopReplica(4, T0, 8, false), new StopReplica(4, T0, 8, true)), last.stops());
  }

  /**
   * A leader that writes its ISR directly (before KIP-497) does not wait for a pending assignment.
   */
  @Test
  void doesNotDeleteReplicaThatBecameTheOnlyIsrMember() {
    start(brokers(1, 2, 4), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(4, 2));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    controller.onIsrRead(T0, new TopicSnapshot.VersionedState(state(1, 6, 1, 4), 14));
    controller.onElection(ElectionType.PREFERRED, List.of(T0));
    controller.onStateWritten(T0, 15);
    controller.onReassignment(T0, null);
    last = controller.onTopicWritten("t", 2);
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 8, 1), 15)), last.writes());
    last = controller.onStateConflict(T0, new TopicSnapshot.VersionedState(state(4, 7, 4), 16));
    assertEquals(List.of(), last.stops());
    assertEquals(
        List.of(
            new ControllerWrite.SetTopic(
                "t", topic(new Assignment(List.of(1, 4), List.of(), List.of(4))), 2)),
        last.writes());
  }

  /** Otherwise the next controller would not know about the first reassignment. */
  @Test
  void secondAssignmentWritePreservesFirstReassignment() {
    Assignment one = Assignment.of(List.of(1));
    TopicPartition second = new TopicPartition("t", 1);
    controller.start(
        brokers(1, 2),
        List.of(
            new TopicSnapshot(
                "t", new TopicZnode(new TreeMap<>(Map.of(0, one, 1, one)), ID), 0, Map.of())),
        Set.of());
    controller.onReassignment(T0, List.of(2));
    controller.onReassignment(second, List.of(2));
    Assignment moving = new Assignment(List.of(2, 1), List.of(2), List.of(1));
    assertTrue(
        controller
            .onTopicWritten("t", 1)
            .writes()
            .contains(
                new ControllerWrite.SetTopic(
                    "t", new TopicZnode(new TreeMap<>(Map.of(0, moving, 1, moving)), ID), 1)));
  }

  @Test
  void resumesReassignmentStartedByPreviousController() {
    Assignment moving = new Assignment(List.of(2, 1), List.of(2), List.of(1));
    last =
        controller.start(
            brokers(1, 2),
            List.of(
                new TopicSnapshot(
                    "t",
                    topic(moving),
                    3,
                    Map.of(0, new TopicSnapshot.VersionedState(state(1, 5, 1, 2), 12)))),
            Set.of());
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(2, 6, 2), 12)), last.writes());
  }

  /** A leader that was not notified of the reassignment ignores the added replicas. */
  @Test
  void bumpsLeaderEpochForOngoingReassignmentAfterFailover() {
    Assignment moving = new Assignment(List.of(2, 1), List.of(2), List.of(1));
    last =
        controller.start(
            brokers(1, 2),
            List.of(
                new TopicSnapshot(
                    "t",
                    topic(moving),
                    3,
                    Map.of(0, new TopicSnapshot.VersionedState(state(1, 5, 1), 12)))),
            Set.of());
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 6, 1), 12)), last.writes());
    last = controller.onStateWritten(T0, 13);
    assertEquals(Set.of(1, 2), last.decisions().keySet());
    assertTrue(requireNonNull(last.decisions().get(2)).get(0).isNew());
  }

  /**
   * If it were marked as new, a replica with an empty disk would create a log and make the others
   * truncate theirs.
   */
  @Test
  void addedReplicaIsNotMarkedNewOnceItIsInIsr() {
    start(brokers(1, 2, 3), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(2, 3));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    ask(1, 6, 13, 1, 2);
    controller.onStateWritten(T0, 14);
    controller.onBrokers(brokers(2, 3));
    last = controller.onStateWritten(T0, 15);
    assertFalse(requireNonNull(last.decisions().get(2)).get(0).isNew());
    assertTrue(requireNonNull(last.decisions().get(3)).get(0).isNew());
  }

  @Test
  void removesFinishedAndInvalidEntriesFromReassignmentZnode() {
    start(brokers(1, 2), List.of(1), state(1, 5, 1));
    TopicPartition unknown = new TopicPartition("t", 9);
    Map<TopicPartition, List<Integer>> wish = Map.of(T0, List.of(2), unknown, List.of(2));
    last = controller.onReassignmentZnode(wish);
    assertTrue(
        last.writes().contains(new ControllerWrite.SetReassignments(Map.of(T0, List.of(2)))));
    assertTrue(controller.onReassignmentZnode(Map.of(T0, List.of(2))).writes().isEmpty());
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    ask(1, 6, 13, 1, 2);
    controller.onStateWritten(T0, 14);
    controller.onStateWritten(T0, 15);
    assertEquals(
        List.of(new ControllerWrite.SetReassignments(Map.of())),
        controller.onTopicWritten("t", 2).writes());
  }

  @Test
  void removesReplicaInFailedLogDirFromIsr() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1, 2));
    last = controller.onDirectoryFailed(1);
    assertEquals(Set.of(1), last.decisions().keySet());
    last = controller.onReplicasAnswered(1, Map.of(T0, true));
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(2, 6, 2), 12)), last.writes());
    assertEquals(List.of(1), shown().failed());
  }

  /** Models a log that could not be created for lack of disk space and later recovers. */
  @Test
  void reelectsReplicaAfterItsLogRecovers() {
    start(brokers(1), List.of(1), state(1, 5, 1));
    last = controller.onReplicasAnswered(1, Map.of(T0, true));
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(-1, 6, 1), 12)), last.writes());
    controller.onStateWritten(T0, 13);
    last = controller.onDirectoryFailed(1);
    assertEquals(Set.of(1), last.decisions().keySet());
    last = controller.onReplicasAnswered(1, Map.of(T0, false));
    assertEquals(List.of(new ControllerWrite.SetState(T0, state(1, 7, 1), 13)), last.writes());
  }

  private ControllerOutput last = new ControllerOutput();

  private void start(
      Map<Integer, BrokerImage> brokers, List<Integer> replicas, PartitionStateZnode state) {
    last =
        controller.start(
            brokers,
            List.of(
                new TopicSnapshot(
                    "t",
                    topic(Assignment.of(replicas)),
                    0,
                    Map.of(0, new TopicSnapshot.VersionedState(state, 12)))),
            Set.of());
    assertEquals(List.of(), last.writes());
  }

  /** Returns the partition image that the last event published. */
  private PartitionImage shown() {
    return requireNonNull(last.delta().topics().get("t")).partitions().get(0);
  }

  private @Nullable IsrVerdict ask(
      int leader, int leaderEpoch, int partitionEpoch, Integer... isr) {
    @Nullable IsrVerdict[] verdict = new IsrVerdict[1];
    last =
        controller.onIsrAsked(
            List.of(
                new IsrAsk(
                    T0,
                    leader,
                    List.of(isr),
                    List.of(),
                    leaderEpoch,
                    partitionEpoch,
                    false,
                    false)),
            (asked, given) -> verdict[0] = given);
    return verdict[0];
  }

  private ErrorCode error(int leader, int leaderEpoch, int partitionEpoch, Integer... isr) {
    return requireNonNull(ask(leader, leaderEpoch, partitionEpoch, isr)).error();
  }

  private static Map<Integer, BrokerImage> brokers(int... ids) {
    Map<Integer, BrokerImage> brokers = new TreeMap<>();
    for (int id : ids) {
      brokers.put(id, new BrokerImage(id, 100 + id, List.of(), null));
    }
    return brokers;
  }

  private static PartitionStateZnode state(int leader, int leaderEpoch, Integer... isr) {
    return new PartitionStateZnode(EPOCH, leader, leaderEpoch, List.of(isr), false);
  }

  private static TopicZnode topic(Assignment assignment) {
    return new TopicZnode(new TreeMap<>(Map.of(0, assignment)), ID);
  }
}
