package io.castellan.server.kafka.controller.core;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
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
final class ControllerIsrAndReassignmentTest {
  private static final Uuid ID = new Uuid(1, 2);
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final int EPOCH = 7;

  private final ControllerStateMachine controller =
      new ControllerStateMachine(
          new ControllerConfig(
              1, EPOCH, true, true, topic -> false, (topic, replicas) -> 1, () -> ID));

  @Test
  void acceptsIsrChangeWithoutSendingLeaderAndIsr() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    assertNull(requestIsrChange(1, 5, 12, 1, 2));
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 5, 1, 2), 12)), lastOutput.writes());
    lastOutput = controller.onStateWritten(T0, 13);
    assertEquals(List.of(T0), lastOutput.completedWrites());
    assertTrue(lastOutput.leaderAndIsrUpdates().isEmpty());
    assertEquals(List.of(1, 2), publishedPartition().isr());
    IsrChangeResult result = requireNonNull(requestIsrChange(1, 5, 12, 1, 2));
    assertEquals(ErrorCode.NONE, result.error());
    assertEquals(13, result.partitionEpoch());
  }

  @Test
  void rejectsStaleOrInvalidIsrChange() {
    start(brokers(1, 2), List.of(1, 2, 3), state(1, 5, 1));
    assertEquals(ErrorCode.FENCED_LEADER_EPOCH, isrChangeError(1, 4, 12, 1, 2));
    assertEquals(ErrorCode.NOT_CONTROLLER, isrChangeError(1, 6, 12, 1, 2));
    assertEquals(ErrorCode.NOT_CONTROLLER, isrChangeError(1, 5, 13, 1, 2));
    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, isrChangeError(1, 5, 11, 1, 2));
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, isrChangeError(1, 5, 12, 1, 3));
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, isrChangeError(1, 5, 12, 1, 4));
    assertEquals(ErrorCode.INVALID_REQUEST, isrChangeError(2, 5, 12, 1, 2));
    controller.onControlledShutdown(2);
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, isrChangeError(1, 5, 12, 1, 2));
  }

  /**
   * The controller must not return UNKNOWN_TOPIC_OR_PARTITION here. An Apache Kafka leader that
   * gets this error does not retry AlterPartition until the leader epoch changes.
   */
  @Test
  void rejectsAlterPartitionUntilTopicIdIsWrittenToZooKeeper() {
    controller.start(
        brokers(1, 2),
        List.of(
            new StoredTopic(
                "t",
                new TopicAssignment(
                    new TreeMap<>(Map.of(0, ReplicaAssignment.of(List.of(1, 2)))), null),
                0,
                Map.of(0, new StoredTopic.VersionedState(state(1, 5, 1), 12)))),
        Set.of());
    assertEquals(ErrorCode.NOT_CONTROLLER, isrChangeError(1, 5, 12, 1, 2));
    controller.onTopicWritten("t", 1);
    assertEquals(Map.of(ID, "t"), controller.topicNamesById(Set.of(ID, new Uuid(404, 404))));
    assertNull(requestIsrChange(1, 5, 12, 1, 2));
  }

  @Test
  void rejectsIsrMemberWithStaleBrokerEpoch() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    @Nullable IsrChangeResult[] result = new IsrChangeResult[1];
    lastOutput =
        controller.onAlterPartition(
            List.of(
                new IsrChangeRequest(T0, 1, List.of(1, 2), List.of(-1L, 55L), 5, 12, false, false)),
            (submitted, response) -> result[0] = response);
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, requireNonNull(result[0]).error());
    assertEquals(List.of(T0), lastOutput.rejectedIsrExpansions());
  }

  @Test
  void controllerAdoptsIsrThatLeaderWroteToZooKeeper() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    lastOutput =
        controller.onIsrChangeNotification(
            T0, new StoredTopic.VersionedState(state(1, 5, 1, 2), 13));
    assertTrue(lastOutput.leaderAndIsrUpdates().isEmpty());
    assertEquals(List.of(1, 2), publishedPartition().isr());
  }

  @Test
  void movesLeadershipOnControlledShutdown() {
    start(brokers(1, 2, 3), List.of(1, 2, 3), state(1, 5, 1, 2, 3));
    lastOutput = controller.onControlledShutdown(1);
    assertEquals(List.of(T0), controller.partitionsWithPendingWrite(1));
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(2, 6, 2, 3), 12)), lastOutput.writes());
    lastOutput = controller.onStateWritten(T0, 13);
    assertEquals(
        Set.of(1, 2, 3),
        lastOutput.leaderAndIsrUpdates().keySet(),
        "the previous leader must be notified");
    assertEquals(List.of(), lastOutput.stopReplicas());
    assertEquals(List.of(), controller.partitionsLedBy(1));
  }

  @Test
  void stopsFollowerReplicasOnControlledShutdown() {
    start(brokers(1, 2, 3), List.of(1, 2, 3), state(1, 5, 1, 2, 3));
    controller.onControlledShutdown(2);
    lastOutput = controller.onStateWritten(T0, 13);
    assertEquals(Set.of(1, 3), lastOutput.leaderAndIsrUpdates().keySet());
    assertEquals(List.of(new StopReplica(2, T0, 6, false)), lastOutput.stopReplicas());
  }

  /**
   * After the controller rejects its ISR change, a partition leader running Apache Kafka older than
   * 3.3 proposes no more ISR changes until the leader epoch is bumped.
   */
  @Test
  void bumpsLeaderEpochAfterRejectingIsrChangeFromLegacyBroker() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    controller.onControlledShutdown(2);
    IsrChangeRequest request =
        new IsrChangeRequest(T0, 1, List.of(1, 2), List.of(), 5, 12, false, true);
    lastOutput =
        controller.onAlterPartition(List.of(request), (submitted, result) -> assertNull(result));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(1, 6, 1), 12)), lastOutput.writes());
    lastOutput = controller.onStateWritten(T0, 13);
    assertEquals(Set.of(1), lastOutput.leaderAndIsrUpdates().keySet());
    assertEquals(List.of(new StopReplica(2, T0, 6, false)), lastOutput.stopReplicas());
  }

  @Test
  void resendsLeaderAndIsrToBrokerThatCancelsControlledShutdown() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1, 2));
    controller.onControlledShutdown(1);
    controller.onStateWritten(T0, 13);
    lastOutput = controller.onControlledShutdownCancelled(1);
    assertEquals(Set.of(1), lastOutput.leaderAndIsrUpdates().keySet());
    assertEquals(
        2, requireNonNull(lastOutput.leaderAndIsrUpdates().get(1)).get(0).state().leader());
    assertNull(requestIsrChange(2, 6, 13, 2, 1));
    assertTrue(
        controller.onControlledShutdownCancelled(1).leaderAndIsrUpdates().isEmpty(),
        "a repeated cancellation sends nothing");
  }

  @Test
  void doesNotElectShuttingDownBrokerForNewPartition() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1, 2));
    controller.onControlledShutdown(1);
    assertEquals(
        List.of(new MetadataWrite.CreateStates("u", Map.of(0, state(2, 0, 2)))),
        controller
            .onNewTopics(
                List.of(
                    new StoredTopic("u", topic(ReplicaAssignment.of(List.of(1, 2))), 0, Map.of())))
            .writes());
  }

  @Test
  void keepsLeadershipOnShuttingDownBrokerIfItIsTheOnlyIsrMember() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1));
    assertTrue(controller.onControlledShutdown(1).writes().isEmpty());
    assertEquals(List.of(T0), controller.partitionsLedBy(1));
  }

  @Test
  void electsPreferredLeaderOnlyIfItIsInIsr() {
    start(brokers(1, 2), List.of(1, 2), state(2, 5, 2));
    assertTrue(controller.onElection(ElectionType.PREFERRED, List.of(T0)).writes().isEmpty());
    assertEquals(
        ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE,
        controller.elections().electionStatus(ElectionType.PREFERRED, T0));
    assertNull(requestIsrChange(2, 5, 12, 2, 1));
    controller.onStateWritten(T0, 13);
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 6, 2, 1), 13)),
        controller.onElection(ElectionType.PREFERRED, List.of(T0)).writes());
    controller.onStateWritten(T0, 14);
    assertEquals(
        ErrorCode.ELECTION_NOT_NEEDED,
        controller.elections().electionStatus(ElectionType.PREFERRED, T0));
  }

  @Test
  void detectsLeaderImbalance() {
    start(brokers(1, 2), List.of(1, 2), state(2, 5, 2, 1));
    assertEquals(List.of(T0), controller.elections().imbalancedPartitions(10));
    assertEquals(List.of(), controller.elections().imbalancedPartitions(100));
  }

  @Test
  void electsUncleanLeaderOnRequest() {
    start(brokers(2), List.of(1, 2), state(-1, 5, 1));
    assertEquals(
        List.of(
            new MetadataWrite.SetState(T0, new PartitionState(EPOCH, 2, 6, List.of(2), true), 12)),
        controller.onElection(ElectionType.UNCLEAN, List.of(T0)).writes());
  }

  @Test
  void reassignmentAddsNewReplicaToIsrBeforeRemovingOldOne() {
    start(brokers(1, 2, 3), List.of(1, 2), state(1, 5, 1, 2));
    ReplicaAssignment reassigning = new ReplicaAssignment(List.of(3, 2, 1), List.of(3), List.of(1));
    lastOutput = controller.onReassignment(T0, List.of(3, 2));
    assertEquals(
        List.of(new MetadataWrite.SetTopic("t", topic(reassigning), 0)), lastOutput.writes());
    lastOutput = controller.onTopicWritten("t", 1);
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 6, 1, 2), 12)), lastOutput.writes());
    assertEquals(Map.of(T0, reassigning), controller.reassignments());
    lastOutput = controller.onStateWritten(T0, 13);
    assertEquals(Set.of(1, 2, 3), lastOutput.leaderAndIsrUpdates().keySet());
    assertTrue(requireNonNull(lastOutput.leaderAndIsrUpdates().get(3)).get(0).isNew());

    assertNull(requestIsrChange(1, 6, 13, 1, 2, 3));
    lastOutput = controller.onStateWritten(T0, 14);
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(3, 7, 2, 3), 14)), lastOutput.writes());
    lastOutput = controller.onStateWritten(T0, 15);
    assertEquals(Set.of(2, 3), lastOutput.leaderAndIsrUpdates().keySet());
    assertEquals(
        List.of(3, 2), requireNonNull(lastOutput.leaderAndIsrUpdates().get(3)).get(0).replicas());
    assertEquals(
        List.of(new StopReplica(1, T0, 7, false), new StopReplica(1, T0, 7, true)),
        lastOutput.stopReplicas());
    assertEquals(
        List.of(new MetadataWrite.SetTopic("t", topic(ReplicaAssignment.of(List.of(3, 2))), 1)),
        lastOutput.writes());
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
        controller.validateReassignment(T0, null) == null
            ? ErrorCode.NONE
            : ErrorCode.UNKNOWN_SERVER_ERROR);
    lastOutput = controller.onReassignment(T0, null);
    assertEquals(
        List.of(new MetadataWrite.SetTopic("t", topic(ReplicaAssignment.of(List.of(2, 1))), 1)),
        lastOutput.writes());
    lastOutput = controller.onTopicWritten("t", 2);
    assertEquals(
        List.of(),
        lastOutput.stopReplicas(),
        "the added replica is kept until a new state is stored");
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 7, 1, 2), 13)), lastOutput.writes());
    lastOutput = controller.onStateWritten(T0, 14);
    assertEquals(
        List.of(new StopReplica(3, T0, 7, false), new StopReplica(3, T0, 7, true)),
        lastOutput.stopReplicas());
    assertEquals(
        ErrorCode.NO_REASSIGNMENT_IN_PROGRESS,
        requireNonNull(controller.validateReassignment(T0, null)).error());
  }

  /**
   * The previous controller cancelled the reassignment but stopped before it removed broker 3 from
   * the ISR.
   */
  @Test
  void newControllerDeletesReplicasLeftByCancelledReassignment() {
    lastOutput =
        controller.start(
            brokers(1, 2, 3),
            List.of(
                new StoredTopic(
                    "t",
                    topic(ReplicaAssignment.of(List.of(1, 2))),
                    3,
                    Map.of(0, new StoredTopic.VersionedState(state(1, 5, 1, 2, 3), 12)))),
            Set.of());
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 6, 1, 2), 12)), lastOutput.writes());
    assertEquals(List.of(), lastOutput.stopReplicas());
    lastOutput = controller.onStateWritten(T0, 13);
    assertEquals(
        List.of(new StopReplica(3, T0, 6, false), new StopReplica(3, T0, 6, true)),
        lastOutput.stopReplicas());
  }

  /**
   * The controller must drop a reassignment that does not fit in the topic znode. Otherwise every
   * ISR change of the partition would wait forever for that znode to be written.
   */
  @Test
  void dropsReassignmentThatExceedsZnodeSizeLimit() {
    start(brokers(1, 2, 3), List.of(1, 2), state(1, 5, 1, 2));
    controller.onReassignmentRequest(Map.of(T0, List.of(3, 2)));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    // Cancelling the reassignment removes broker 3 from the replicas. The controller holds back
    // leader and ISR changes until that new assignment is written to ZooKeeper.
    controller.onReassignment(T0, null);
    assertTrue(controller.onBrokersChanged(brokers(2, 3)).writes().isEmpty());
    assertNull(requestIsrChange(1, 6, 13, 1));
    lastOutput = controller.onTopicTooLarge("t");
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(2, 7, 2), 13)), lastOutput.writes());
    assertEquals(
        ErrorCode.POLICY_VIOLATION, requireNonNull(controller.reassignmentFailure(T0)).error());
    lastOutput = controller.onStateWritten(T0, 14);
    assertEquals(List.of(T0), lastOutput.completedWrites());
    assertEquals(ErrorCode.NONE, isrChangeError(2, 7, 14, 2));

    lastOutput = controller.onReassignment(T0, List.of(2));
    assertEquals(1, lastOutput.writes().size(), "the next reassignment is attempted immediately");
    assertNull(controller.reassignmentFailure(T0));
  }

  @Test
  void removesReassignmentRequestIfTopicZnodeWouldBecomeTooLarge() {
    start(brokers(1, 2), List.of(1), state(1, 5, 1));
    controller.onReassignmentRequest(Map.of(T0, List.of(2)));
    lastOutput = controller.onTopicTooLarge("t");
    assertEquals(List.of(new MetadataWrite.SetReassignments(Map.of())), lastOutput.writes());
    assertEquals(List.of(T0), lastOutput.completedWrites());
    assertEquals(Map.of(), controller.reassignments());
  }

  @Test
  void rejectsChangeToOngoingReassignmentThatWouldDeleteEveryIsrMember() {
    ReplicaAssignment reassigning =
        new ReplicaAssignment(List.of(3, 2, 1), List.of(3, 2), List.of(1));
    StoredTopic.VersionedState state = new StoredTopic.VersionedState(state(3, 5, 3), 12);
    controller.start(
        brokers(2, 3, 4),
        List.of(new StoredTopic("t", topic(reassigning), 3, Map.of(0, state))),
        Set.of());
    for (@Nullable List<Integer> target : Arrays.asList(null, List.of(4), List.of(2))) {
      assertEquals(
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          requireNonNull(controller.validateReassignment(T0, target)).error());
      assertTrue(controller.onReassignment(T0, target).writes().isEmpty());
    }
    assertNull(controller.validateReassignment(T0, List.of(3)));
  }

  /**
   * The reassignment's target broker fails while the controller is writing the partition state that
   * adds this broker to the ISR.
   */
  @Test
  void keepsOldReplicasWhenTargetBrokerFailsWhileJoiningIsr() {
    start(brokers(1, 2), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(2));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    assertNull(requestIsrChange(1, 6, 13, 1, 2));
    controller.onBrokersChanged(brokers(1));
    lastOutput = controller.onStateWritten(T0, 14);
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(1, 7, 1), 14)), lastOutput.writes());
    lastOutput = controller.onStateWritten(T0, 15);
    assertEquals(List.of(), lastOutput.stopReplicas());
    assertEquals(List.of(), lastOutput.writes());
  }

  /**
   * The reassignment's target broker fails while the controller is writing the partition state that
   * makes this broker the only ISR member.
   */
  @Test
  void reassignmentKeepsOldReplicasWhileItsTargetBrokerIsDown() {
    start(brokers(1, 2), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(2));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    assertNull(requestIsrChange(1, 6, 13, 1, 2));
    lastOutput = controller.onStateWritten(T0, 14);
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(2, 7, 2), 14)), lastOutput.writes());
    controller.onBrokersChanged(brokers(1));
    lastOutput = controller.onStateWritten(T0, 15);
    assertEquals(List.of(), lastOutput.stopReplicas());
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(-1, 8, 2), 15)), lastOutput.writes());
    controller.onStateWritten(T0, 16);
    controller.onBrokersChanged(brokers(1, 2));
    lastOutput = controller.onStateWritten(T0, 17);
    assertEquals(
        List.of(new StopReplica(1, T0, 9, false), new StopReplica(1, T0, 9, true)),
        lastOutput.stopReplicas());
  }

  @Test
  void cancelledReassignmentKeepsAddedReplicaIfItIsOnlyLiveIsrMember() {
    start(brokers(1, 2, 4), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(4, 2));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    assertNull(requestIsrChange(1, 6, 13, 1, 4));
    controller.onStateWritten(T0, 14);
    lastOutput = controller.onReassignment(T0, null);
    assertEquals(
        List.of(new MetadataWrite.SetTopic("t", topic(ReplicaAssignment.of(List.of(1))), 1)),
        lastOutput.writes());
    assertEquals(
        List.of(),
        controller.onBrokersChanged(brokers(2, 4)).writes(),
        "broker 4 is not elected while it is being removed");

    lastOutput = controller.onTopicWritten("t", 2);
    assertEquals(List.of(), lastOutput.stopReplicas());
    ReplicaAssignment restored = new ReplicaAssignment(List.of(1, 4), List.of(), List.of(4));
    assertEquals(List.of(new MetadataWrite.SetTopic("t", topic(restored), 2)), lastOutput.writes());
    lastOutput = controller.onTopicWritten("t", 3);
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(4, 7, 4), 14)), lastOutput.writes());
    lastOutput = controller.onStateWritten(T0, 15);
    assertEquals(
        List.of(new StopReplica(2, T0, 7, false), new StopReplica(2, T0, 7, true)),
        lastOutput.stopReplicas());

    controller.onBrokersChanged(brokers(1, 2, 4));
    assertNull(requestIsrChange(4, 7, 15, 4, 1));
    lastOutput = controller.onStateWritten(T0, 16);
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(1, 8, 1), 16)), lastOutput.writes());
    lastOutput = controller.onStateWritten(T0, 17);
    assertEquals(
        List.of(new StopReplica(4, T0, 8, false), new StopReplica(4, T0, 8, true)),
        lastOutput.stopReplicas());
  }

  /**
   * Before KIP-497, a leader writes the ISR to ZooKeeper itself, so it can change the ISR while the
   * controller is still writing a new replica assignment.
   */
  @Test
  void cancellingReassignmentNeverDeletesLastInSyncReplica() {
    start(brokers(1, 2, 4), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(4, 2));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    controller.onIsrChangeNotification(T0, new StoredTopic.VersionedState(state(1, 6, 1, 4), 14));
    controller.onElection(ElectionType.PREFERRED, List.of(T0));
    controller.onStateWritten(T0, 15);
    controller.onReassignment(T0, null);
    lastOutput = controller.onTopicWritten("t", 2);
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(1, 8, 1), 15)), lastOutput.writes());
    lastOutput = controller.onStateConflict(T0, new StoredTopic.VersionedState(state(4, 7, 4), 16));
    assertEquals(List.of(), lastOutput.stopReplicas());
    assertEquals(
        List.of(
            new MetadataWrite.SetTopic(
                "t", topic(new ReplicaAssignment(List.of(1, 4), List.of(), List.of(4))), 2)),
        lastOutput.writes());
  }

  /**
   * Two partitions of one topic are reassigned in turn. If the second write of the topic's znode
   * dropped the first reassignment, the next controller would not know about it.
   */
  @Test
  void reassigningSecondPartitionKeepsFirstReassignmentInTopicZnode() {
    ReplicaAssignment onBroker1 = ReplicaAssignment.of(List.of(1));
    TopicPartition second = new TopicPartition("t", 1);
    controller.start(
        brokers(1, 2),
        List.of(
            new StoredTopic(
                "t",
                new TopicAssignment(new TreeMap<>(Map.of(0, onBroker1, 1, onBroker1)), ID),
                0,
                Map.of())),
        Set.of());
    controller.onReassignment(T0, List.of(2));
    controller.onReassignment(second, List.of(2));
    ReplicaAssignment reassigning = new ReplicaAssignment(List.of(2, 1), List.of(2), List.of(1));
    assertTrue(
        controller
            .onTopicWritten("t", 1)
            .writes()
            .contains(
                new MetadataWrite.SetTopic(
                    "t",
                    new TopicAssignment(new TreeMap<>(Map.of(0, reassigning, 1, reassigning)), ID),
                    1)));
  }

  @Test
  void resumesReassignmentStartedByPreviousController() {
    ReplicaAssignment reassigning = new ReplicaAssignment(List.of(2, 1), List.of(2), List.of(1));
    lastOutput =
        controller.start(
            brokers(1, 2),
            List.of(
                new StoredTopic(
                    "t",
                    topic(reassigning),
                    3,
                    Map.of(0, new StoredTopic.VersionedState(state(1, 5, 1, 2), 12)))),
            Set.of());
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(2, 6, 2), 12)), lastOutput.writes());
  }

  /**
   * The previous controller may have failed before it notified the partition leader of the
   * reassignment. Until the leader is notified, it ignores the added replicas.
   */
  @Test
  void bumpsLeaderEpochForOngoingReassignmentAfterFailover() {
    ReplicaAssignment reassigning = new ReplicaAssignment(List.of(2, 1), List.of(2), List.of(1));
    lastOutput =
        controller.start(
            brokers(1, 2),
            List.of(
                new StoredTopic(
                    "t",
                    topic(reassigning),
                    3,
                    Map.of(0, new StoredTopic.VersionedState(state(1, 5, 1), 12)))),
            Set.of());
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(1, 6, 1), 12)), lastOutput.writes());
    lastOutput = controller.onStateWritten(T0, 13);
    assertEquals(Set.of(1, 2), lastOutput.leaderAndIsrUpdates().keySet());
    assertTrue(requireNonNull(lastOutput.leaderAndIsrUpdates().get(2)).get(0).isNew());
  }

  /**
   * If LeaderAndIsr set isNew for an ISR member that has lost its disk, that broker would create an
   * empty log. As leader, it would then make the other replicas truncate their logs.
   */
  @Test
  void isNewFlagIsClearedOnceAddedReplicaHasJoinedIsr() {
    start(brokers(1, 2, 3), List.of(1), state(1, 5, 1));
    controller.onReassignment(T0, List.of(2, 3));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    requestIsrChange(1, 6, 13, 1, 2);
    controller.onStateWritten(T0, 14);
    controller.onBrokersChanged(brokers(2, 3));
    lastOutput = controller.onStateWritten(T0, 15);
    assertFalse(requireNonNull(lastOutput.leaderAndIsrUpdates().get(2)).get(0).isNew());
    assertTrue(requireNonNull(lastOutput.leaderAndIsrUpdates().get(3)).get(0).isNew());
  }

  @Test
  void reassignmentFromZnodeWaitsForBrokerThatIsDown() {
    start(brokers(1), List.of(1), state(1, 5, 1));
    controller.onReassignmentRequest(Map.of(T0, List.of(2)));
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    assertEquals(
        Map.of(T0, new ReplicaAssignment(List.of(2, 1), List.of(2), List.of(1))),
        controller.reassignments());
  }

  @Test
  void removesFinishedAndInvalidEntriesFromReassignmentZnode() {
    start(brokers(1, 2), List.of(1), state(1, 5, 1));
    TopicPartition unknown = new TopicPartition("t", 9);
    Map<TopicPartition, List<Integer>> targets = Map.of(T0, List.of(2), unknown, List.of(2));
    lastOutput = controller.onReassignmentRequest(targets);
    assertTrue(
        lastOutput.writes().contains(new MetadataWrite.SetReassignments(Map.of(T0, List.of(2)))));
    assertTrue(controller.onReassignmentRequest(Map.of(T0, List.of(2))).writes().isEmpty());
    controller.onTopicWritten("t", 1);
    controller.onStateWritten(T0, 13);
    requestIsrChange(1, 6, 13, 1, 2);
    controller.onStateWritten(T0, 14);
    controller.onStateWritten(T0, 15);
    assertEquals(
        List.of(new MetadataWrite.SetReassignments(Map.of())),
        controller.onTopicWritten("t", 2).writes());
  }

  @Test
  void removesReplicaInFailedLogDirFromIsr() {
    start(brokers(1, 2), List.of(1, 2), state(1, 5, 1, 2));
    lastOutput = controller.onLogDirEvent(1);
    assertEquals(Set.of(1), lastOutput.leaderAndIsrUpdates().keySet());
    lastOutput = controller.onLeaderAndIsrResponse(1, Map.of(T0, true));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(2, 6, 2), 12)), lastOutput.writes());
    assertEquals(List.of(1), publishedPartition().failedReplicas());
  }

  /**
   * A replica's log cannot be created because the disk is full. Later the broker stops reporting
   * the storage error.
   */
  @Test
  void reelectsReplicaOnceItNoLongerReportsStorageError() {
    start(brokers(1), List.of(1), state(1, 5, 1));
    lastOutput = controller.onLeaderAndIsrResponse(1, Map.of(T0, true));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(-1, 6, 1), 12)), lastOutput.writes());
    controller.onStateWritten(T0, 13);
    lastOutput = controller.onLogDirEvent(1);
    assertEquals(Set.of(1), lastOutput.leaderAndIsrUpdates().keySet());
    lastOutput = controller.onLeaderAndIsrResponse(1, Map.of(T0, false));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(1, 7, 1), 13)), lastOutput.writes());
  }

  private ControllerEventSideEffects lastOutput = new ControllerEventSideEffects();

  private void start(
      Map<Integer, BrokerImage> brokers, List<Integer> replicas, PartitionState state) {
    lastOutput =
        controller.start(
            brokers,
            List.of(
                new StoredTopic(
                    "t",
                    topic(ReplicaAssignment.of(replicas)),
                    0,
                    Map.of(0, new StoredTopic.VersionedState(state, 12)))),
            Set.of());
    assertEquals(List.of(), lastOutput.writes());
  }

  /** Returns the partition metadata that the controller published for the last event. */
  private PartitionImage publishedPartition() {
    return requireNonNull(lastOutput.delta().topics().get("t")).partitions().get(0);
  }

  private @Nullable IsrChangeResult requestIsrChange(
      int leader, int leaderEpoch, int partitionEpoch, Integer... isr) {
    @Nullable IsrChangeResult[] result = new IsrChangeResult[1];
    lastOutput =
        controller.onAlterPartition(
            List.of(
                new IsrChangeRequest(
                    T0,
                    leader,
                    List.of(isr),
                    List.of(),
                    leaderEpoch,
                    partitionEpoch,
                    false,
                    false)),
            (submitted, response) -> result[0] = response);
    return result[0];
  }

  private ErrorCode isrChangeError(
      int leader, int leaderEpoch, int partitionEpoch, Integer... isr) {
    return requireNonNull(requestIsrChange(leader, leaderEpoch, partitionEpoch, isr)).error();
  }

  private static Map<Integer, BrokerImage> brokers(int... ids) {
    Map<Integer, BrokerImage> brokers = new TreeMap<>();
    for (int id : ids) {
      brokers.put(id, new BrokerImage(id, 100 + id, List.of(), null));
    }
    return brokers;
  }

  private static PartitionState state(int leader, int leaderEpoch, Integer... isr) {
    return new PartitionState(EPOCH, leader, leaderEpoch, List.of(isr), false);
  }

  private static TopicAssignment topic(ReplicaAssignment assignment) {
    return new TopicAssignment(new TreeMap<>(Map.of(0, assignment)), ID);
  }
}
