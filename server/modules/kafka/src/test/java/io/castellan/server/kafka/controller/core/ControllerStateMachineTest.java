package io.castellan.server.kafka.controller.core;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ControllerEventSideEffects.StopReplica;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Feeds events to the controller state machine and checks the resulting writes and broker requests.
 */
final class ControllerStateMachineTest {
  private static final Uuid ID = new Uuid(1, 2);
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final int EPOCH = 7;

  private final Set<String> uncleanTopics = new HashSet<>();
  private int minIsr = 1;
  private final ControllerStateMachine controller =
      new ControllerStateMachine(
          new ControllerConfig(
              1,
              EPOCH,
              true,
              true,
              uncleanTopics::contains,
              (topic, replicas) -> minIsr,
              () -> ID));
  private ClusterImage image = ClusterImage.empty("c");

  @Test
  void electsLeaderForNewTopicAndNotifiesReplicas() {
    start(brokers(1, 2), List.of());
    ControllerEventSideEffects output =
        applyToImage(controller.onNewTopics(List.of(topic("t", ID, Map.of(0, List.of(2, 1, 3))))));
    assertEquals(
        List.of(new MetadataWrite.CreateStates("t", Map.of(0, state(2, 0, 2, 1)))),
        output.writes());
    assertNull(image.topic("t"), "topic must not be visible before it has a leader");

    ControllerEventSideEffects written = applyToImage(controller.onStateWritten(T0, 0));
    assertEquals(Set.of(1, 2), written.leaderAndIsrUpdates().keySet());
    LeaderAndIsrUpdate update = firstUpdate(written, 1);
    assertTrue(update.isNew());
    assertEquals(ID, update.topicId());
    assertEquals(List.of(2, 1, 3), update.replicas());
    assertEquals(2, leader(T0));
    assertEquals("t", requireNonNull(image.topic(ID)).name());
  }

  @Test
  void reportsOfflineBrokerThatBlocksElectionOrTopicDeletion() {
    start(brokers(1), List.of(topicWithState("t", List.of(2), state(-1, 5, 2), 12)));
    assertEquals(
        List.of(
            new StalledControllerOperation(
                StalledControllerOperation.Kind.NO_LEADER, Set.of(2), List.of(T0))),
        controller.stalledOperations());
    applyToImage(controller.onDeleteRequests(List.of("t")));
    assertEquals(
        List.of(
            new StalledControllerOperation(
                StalledControllerOperation.Kind.DELETION, Set.of(2), List.of(T0))),
        controller.stalledOperations());
    applyToImage(controller.onBrokersChanged(brokers(1, 2)));
    assertEquals(List.of(), controller.stalledOperations());
  }

  @Test
  void reportsOfflineBrokerThatBlocksReassignment() {
    start(brokers(1, 2), List.of(topicWithState("t", List.of(1), state(1, 5, 1), 12)));
    applyToImage(controller.onReassignment(T0, List.of(2)));
    applyToImage(controller.onTopicWritten("t", 1));
    applyToImage(controller.onStateWritten(T0, 13));
    assertEquals(List.of(), controller.stalledOperations());
    applyToImage(controller.onBrokersChanged(brokers(1)));
    assertEquals(
        List.of(
            new StalledControllerOperation(
                StalledControllerOperation.Kind.REASSIGNMENT, Set.of(2), List.of(T0))),
        controller.stalledOperations());
  }

  @Test
  void createsPartitionStateOnceAReplicaIsLive() {
    start(brokers(1), List.of());
    assertTrue(
        applyToImage(controller.onNewTopics(List.of(topic("t", ID, Map.of(0, List.of(2))))))
            .writes()
            .isEmpty());
    assertEquals(
        List.of(new MetadataWrite.CreateStates("t", Map.of(0, state(2, 0, 2)))),
        applyToImage(controller.onBrokersChanged(brokers(1, 2))).writes());
  }

  @Test
  void assignsMissingTopicIdBeforeNotifyingBrokers() {
    start(brokers(1), List.of());
    StoredTopic old = topic("t", null, Map.of(0, List.of(1)));
    ControllerEventSideEffects output = applyToImage(controller.onNewTopics(List.of(old)));
    assertEquals(
        List.of(
            new MetadataWrite.SetTopic(
                "t", new TopicAssignment(old.assignment().partitions(), ID), 0)),
        output.writes());
    ControllerEventSideEffects afterIdWritten = applyToImage(controller.onTopicWritten("t", 1));
    assertEquals(
        List.of(new MetadataWrite.CreateStates("t", Map.of(0, state(1, 0, 1)))),
        afterIdWritten.writes());
    assertEquals(ID, firstUpdate(applyToImage(controller.onStateWritten(T0, 0)), 1).topicId());
  }

  @Test
  void usesTopicIdAlreadyStoredInZooKeeperAfterVersionConflict() {
    start(brokers(1), List.of());
    applyToImage(controller.onNewTopics(List.of(topic("t", null, Map.of(0, List.of(1))))));
    assertTrue(applyToImage(controller.onTopicWritten("t", -1)).writes().isEmpty());
    Uuid otherId = new Uuid(9, 9);
    applyToImage(
        controller.onTopicChanged("t", topic("t", otherId, Map.of(0, List.of(1))).assignment(), 1));
    assertEquals(otherId, firstUpdate(applyToImage(controller.onStateWritten(T0, 0)), 1).topicId());
  }

  @Test
  void newControllerSendsExistingPartitionStatesWithoutWritingToZooKeeper() {
    StoredTopic existing = topicWithState("t", List.of(1, 2), state(1, 5, 1, 2), 12);
    ControllerEventSideEffects output = start(brokers(1, 2), List.of(existing));
    assertTrue(output.writes().isEmpty());
    LeaderAndIsrUpdate update = firstUpdate(output, 2);
    assertFalse(update.isNew());
    assertEquals(12, update.partitionEpoch());
    assertEquals(1, leader(T0));
    assertEquals(1, image.controllerId());
  }

  @Test
  void electsAnotherIsrMemberWhenLeaderFails() {
    start(brokers(1, 2, 3), List.of(topicWithState("t", List.of(1, 2, 3), state(1, 5, 1, 3), 12)));
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(3, 6, 3), 12)),
        applyToImage(controller.onBrokersChanged(brokers(2, 3))).writes());
    assertEquals(1, leader(T0), "new leader must not be published before it is written");
    applyToImage(controller.onStateWritten(T0, 13));
    assertEquals(3, leader(T0));
  }

  @Test
  void afterBrokerFailureControllerElectsLeadersBeforeShrinkingIsrs() {
    StoredTopic topic =
        topic("t", ID, Map.of(0, List.of(1, 2), 1, List.of(2, 1), 2, List.of(1, 2)));
    Map<Integer, StoredTopic.VersionedState> states = new TreeMap<>();
    for (int partition = 0; partition < 3; partition++) {
      PartitionState state = state(partition == 1 ? 2 : 1, 5, 1, 2);
      states.put(partition, new StoredTopic.VersionedState(state, 12));
    }
    start(brokers(1, 2), List.of(new StoredTopic("t", topic.assignment(), 0, states)));
    assertEquals(
        List.of(1, 0, 2),
        applyToImage(controller.onBrokersChanged(brokers(1))).writes().stream()
            .map(write -> ((MetadataWrite.SetState) write).topicPartition().partition())
            .toList());
  }

  @Test
  void reelectsLastIsrMemberWhenItsBrokerComesBack() {
    start(brokers(1, 2), List.of(topicWithState("t", List.of(1, 2), state(1, 5, 1), 12)));
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(-1, 6, 1), 12)),
        applyToImage(controller.onBrokersChanged(brokers(2))).writes());
    applyToImage(controller.onStateWritten(T0, 13));
    assertEquals(-1, leader(T0));
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 7, 1), 13)),
        applyToImage(controller.onBrokersChanged(brokers(1, 2))).writes());
  }

  @Test
  void electsUncleanLeaderWhenEnabledForTopic() {
    uncleanTopics.add("t");
    start(brokers(1, 2), List.of(topicWithState("t", List.of(1, 2), state(1, 5, 1), 12)));
    assertEquals(
        List.of(
            new MetadataWrite.SetState(T0, new PartitionState(EPOCH, 2, 6, List.of(2), true), 12)),
        applyToImage(controller.onBrokersChanged(brokers(2))).writes());
  }

  /** Tests how the controller tracks eligible leader replicas (KIP-966). */
  @Test
  void tracksEligibleLeaderReplicasWhileIsrIsBelowMinIsr() {
    minIsr = 2;
    start(
        brokers(1, 2, 3), List.of(topicWithState("t", List.of(1, 2, 3), state(1, 5, 1, 2, 3), 12)));
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 6, 1, 3), 12)),
        applyToImage(controller.onBrokersChanged(brokers(1, 3))).writes());
    applyToImage(controller.onStateWritten(T0, 13));
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 7, 1).withEligible(List.of(3)), 13)),
        applyToImage(controller.onBrokersChanged(brokers(1))).writes(),
        "only broker 3 is eligible: writes were still acknowledged after broker 2 left");
    applyToImage(controller.onStateWritten(T0, 14));
    minIsr = 1;
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 8, 1), 14)),
        applyToImage(controller.onTopicConfigChanged("t")).writes(),
        "the ELR is cleared because broker 1 can now acknowledge alone");
  }

  /**
   * A broker that shut down uncleanly may have lost records, even if it was the last ISR member
   * (KIP-966).
   */
  @Test
  void doesNotElectLastIsrMemberAfterItsUncleanShutdown() {
    minIsr = 2;
    PartitionState lastIsrMember = state(1, 5, 1).withEligible(List.of(2, 3));
    start(brokers(1, 2, 3), List.of(topicWithState("t", List.of(1, 2, 3), lastIsrMember, 12)));
    applyToImage(controller.onBrokersChanged(brokers(2, 3)));
    applyToImage(controller.onStateWritten(T0, 13));
    assertEquals(
        -1, leader(T0), "no leader is elected, because broker 1 may return with more records");

    Map<Integer, BrokerImage> afterRestart = brokers(1, 2, 3);
    afterRestart.put(1, new BrokerImage(1, 999, List.of(), null, true, 1));
    ControllerEventSideEffects output = applyToImage(controller.onBrokersChanged(afterRestart));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(2, 7, 2, 3), 13)), output.writes());
    assertEquals(List.of(T0), output.skippedLeaderCandidates());
  }

  /**
   * After an unclean shutdown, a replica may have lost records that an offline ISR member still has
   * (KIP-966).
   */
  @Test
  void waitsForOfflineIsrMemberInsteadOfElectingReplicaWithPossibleDataLoss() {
    start(brokers(2), List.of(topicWithState("t", List.of(1, 2, 3), state(-1, 5, 1, 3), 12)));
    Map<Integer, BrokerImage> afterRestart = brokers(1, 2);
    afterRestart.put(1, new BrokerImage(1, 999, List.of(), null, true, 1));
    ControllerEventSideEffects output = applyToImage(controller.onBrokersChanged(afterRestart));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(-1, 6, 3), 12)), output.writes());
    assertEquals(List.of(T0), output.skippedLeaderCandidates());
    applyToImage(controller.onStateWritten(T0, 13));
    assertEquals(
        List.of(
            new MetadataWrite.SetState(T0, new PartitionState(EPOCH, 1, 7, List.of(1), true), 13)),
        applyToImage(controller.onElection(ElectionType.UNCLEAN, List.of(T0))).writes());
  }

  @Test
  void electsReplicaThatMayHaveLostDataAsLastResort() {
    PartitionState lastIsrMember = state(-1, 5, 1);
    start(brokers(2), List.of(topicWithState("t", List.of(1, 2), lastIsrMember, 12)));
    Map<Integer, BrokerImage> afterRestart = brokers(1, 2);
    afterRestart.put(1, new BrokerImage(1, 999, List.of(), null, true, 1));
    ControllerEventSideEffects output = applyToImage(controller.onBrokersChanged(afterRestart));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(1, 6, 1), 12)), output.writes());
    assertEquals(List.of(), output.skippedLeaderCandidates());
  }

  /**
   * A broker's registration reports that the broker may have lost records. The new controller must
   * act on that report, because the previous controller may have stopped before doing so.
   */
  @Test
  void newControllerMovesLeadershipAwayFromBrokerThatMayHaveLostData() {
    minIsr = 2;
    Map<Integer, BrokerImage> brokers = brokers(1, 2);
    brokers.put(1, new BrokerImage(1, 101, List.of(), null, true, 1));
    PartitionState lastIsrMember = state(1, 5, 1).withEligible(List.of(2));
    ControllerEventSideEffects output =
        start(brokers, List.of(topicWithState("t", List.of(1, 2), lastIsrMember, 12)));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(2, 6, 2), 12)), output.writes());
  }

  /**
   * Before KIP-497, leaders write the ISR to ZooKeeper themselves and notify the controller later.
   */
  @Test
  void removesReplicaWithPossibleDataLossFromIsrAfterZnodeVersionConflict() {
    Map<Integer, BrokerImage> brokers = brokers(1, 2, 3);
    brokers.put(1, new BrokerImage(1, 101, List.of(), null, true, 1));
    start(brokers, List.of(topicWithState("t", List.of(1, 2, 3), state(1, 5, 1, 2, 3), 12)));
    ControllerEventSideEffects output = conflict(state(1, 5, 1, 2), 13);
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(2, 6, 2), 13)), output.writes());
    assertEquals(Map.of(), output.leaderAndIsrUpdates());
  }

  /**
   * Unless the leader epoch is bumped, the leader would never accept the replica that the
   * reassignment adds.
   */
  @Test
  void bumpsLeaderEpochForReassignmentDespiteZnodeVersionConflict() {
    start(brokers(1, 2, 3), List.of(topicWithState("t", List.of(1, 2), state(1, 5, 1), 12)));
    applyToImage(controller.onReassignment(T0, List.of(1, 3)));
    applyToImage(controller.onTopicWritten("t", 1));
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 6, 1, 2), 13)),
        conflict(state(1, 5, 1, 2), 13).writes());
  }

  @Test
  void electsPreferredLeaderDespiteZnodeVersionConflict() {
    start(brokers(1, 2, 3), List.of(topicWithState("t", List.of(1, 2, 3), state(2, 5, 2, 1), 12)));
    applyToImage(controller.onElection(ElectionType.PREFERRED, List.of(T0)));
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(1, 6, 2, 1, 3), 13)),
        conflict(state(2, 5, 2, 1, 3), 13).writes());
  }

  private ControllerEventSideEffects conflict(PartitionState found, int version) {
    return applyToImage(
        controller.onStateConflict(T0, new StoredTopic.VersionedState(found, version)));
  }

  @Test
  void electsAnotherLeaderIfJustElectedLeaderFails() {
    start(
        brokers(1, 2, 3), List.of(topicWithState("t", List.of(1, 2, 3), state(1, 5, 1, 2, 3), 12)));
    applyToImage(controller.onBrokersChanged(brokers(2, 3)));
    assertTrue(applyToImage(controller.onBrokersChanged(brokers(3))).writes().isEmpty());
    assertEquals(
        List.of(new MetadataWrite.SetState(T0, state(3, 7, 3), 13)),
        applyToImage(controller.onStateWritten(T0, 13)).writes());
  }

  @Test
  void recreatesDeletedStateZnodeWithNextLeaderEpoch() {
    start(brokers(1, 2), List.of(topicWithState("t", List.of(1, 2), state(1, 5, 1, 2), 12)));
    applyToImage(controller.onBrokersChanged(brokers(2)));
    assertEquals(
        List.of(new MetadataWrite.CreateStates("t", Map.of(0, state(2, 6, 2)))),
        applyToImage(controller.onStateConflict(T0, null)).writes());
    ControllerEventSideEffects written = applyToImage(controller.onStateWritten(T0, 0));
    assertEquals(0, firstUpdate(written, 2).partitionEpoch());
    assertFalse(firstUpdate(written, 2).isNew());
    assertEquals(2, leader(T0));
  }

  @Test
  void doesNotRecreateStateZnodeOfTopicMarkedForDeletion() {
    start(brokers(1), List.of(topicWithState("t", List.of(1), state(-1, 5, 1), 12)));
    applyToImage(controller.onDeleteRequests(List.of("t")));
    ControllerEventSideEffects conflict = applyToImage(controller.onStateConflict(T0, null));
    assertTrue(conflict.writes().isEmpty());
    assertEquals(2, conflict.stopReplicas().size());
  }

  @Test
  void resendsPartitionStateToRestartedBroker() {
    start(brokers(1, 2), List.of(topicWithState("t", List.of(1, 2), state(1, 5, 1), 12)));
    Map<Integer, BrokerImage> restarted = brokers(1, 2);
    restarted.put(2, new BrokerImage(2, 999, List.of(), null));
    ControllerEventSideEffects output = applyToImage(controller.onBrokersChanged(restarted));
    assertEquals(Set.of(2), output.leaderAndIsrUpdates().keySet());
    assertEquals(999, requireNonNull(image.broker(2)).epoch());
  }

  /**
   * An Apache Kafka broker that has just started discards the checkpointed high watermark of every
   * partition that is missing from its first LeaderAndIsr request.
   */
  @Test
  void newBrokerReceivesLeaderAndIsrEvenForLeaderlessPartitions() {
    start(brokers(1), List.of(topicWithState("t", List.of(2), state(-1, 5, 2), 12)));
    ControllerEventSideEffects output = applyToImage(controller.onBrokersChanged(brokers(1, 2)));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(2, 6, 2), 12)), output.writes());
    assertEquals(-1, firstUpdate(output, 2).state().leader());
    assertEquals(
        2, firstUpdate(applyToImage(controller.onStateWritten(T0, 13)), 2).state().leader());
  }

  @Test
  void restartedBrokerIsNotToldItStillLeadsItsPartition() {
    start(brokers(1, 2), List.of(topicWithState("t", List.of(1, 2), state(2, 5, 1, 2), 12)));
    Map<Integer, BrokerImage> restarted = brokers(1, 2);
    restarted.put(2, new BrokerImage(2, 999, List.of(), null));
    ControllerEventSideEffects output = applyToImage(controller.onBrokersChanged(restarted));
    assertEquals(List.of(new MetadataWrite.SetState(T0, state(1, 6, 1), 12)), output.writes());
    assertTrue(output.leaderAndIsrUpdates().isEmpty());
  }

  @Test
  void newPartitionUsesLeaderFromAlreadyExistingStateZnode() {
    start(brokers(1, 2), List.of());
    applyToImage(controller.onNewTopics(List.of(topic("t", ID, Map.of(0, List.of(1, 2))))));
    ControllerEventSideEffects output =
        applyToImage(
            controller.onStateConflict(T0, new StoredTopic.VersionedState(state(2, 3, 2), 4)));
    assertEquals(4, firstUpdate(output, 1).partitionEpoch());
    assertEquals(2, leader(T0));
    assertTrue(output.writes().isEmpty());
  }

  @Test
  void addsPartitions() {
    start(brokers(1), List.of(topicWithState("t", List.of(1), state(1, 5, 1), 12)));
    TopicAssignment grown = topic("t", ID, Map.of(0, List.of(1), 1, List.of(1))).assignment();
    ControllerEventSideEffects output = applyToImage(controller.onTopicChanged("t", grown, 1));
    assertEquals(
        List.of(new MetadataWrite.CreateStates("t", Map.of(1, state(1, 0, 1)))), output.writes());
    assertTrue(output.leaderAndIsrUpdates().isEmpty());
    applyToImage(controller.onStateWritten(new TopicPartition("t", 1), 0));
    assertEquals(2, requireNonNull(image.topic("t")).partitions().size());
  }

  @Test
  void deletesTopicZnodesAfterAllReplicasAreDeleted() {
    start(brokers(1, 2), List.of(topicWithState("t", List.of(1, 2), state(1, 5, 1, 2), 12)));
    ControllerEventSideEffects output = applyToImage(controller.onDeleteRequests(Set.of("t")));
    assertNull(image.topic("t"));
    assertEquals(4, output.stopReplicas().size());
    assertEquals(
        List.of(false, false, true, true),
        output.stopReplicas().stream().map(StopReplica::delete).toList());
    assertTrue(output.writes().isEmpty());
    assertTrue(applyToImage(controller.onReplicaDeleted(1, T0, true)).writes().isEmpty());
    assertEquals(
        List.of(new MetadataWrite.DeleteTopic("t", Set.of(0))),
        applyToImage(controller.onReplicaDeleted(2, T0, true)).writes());
    applyToImage(controller.onTopicDeleted("t"));
    assertFalse(controller.knowsTopic("t"));
  }

  @Test
  void completesTopicDeletionWhenOfflineBrokerReturns() {
    start(brokers(1, 2), List.of(topicWithState("t", List.of(1, 2, 3), state(1, 5, 1, 2), 12)));
    ControllerEventSideEffects started = applyToImage(controller.onDeleteRequests(Set.of("t")));
    assertNull(image.topic("t"));
    assertEquals(Map.of("t", Set.of(3)), started.blockedDeletions());
    assertEquals(
        Set.of(1, 2),
        started.stopReplicas().stream().map(StopReplica::brokerId).collect(Collectors.toSet()));
    applyToImage(controller.onReplicaDeleted(1, T0, true));
    assertTrue(applyToImage(controller.onReplicaDeleted(2, T0, true)).writes().isEmpty());
    assertTrue(controller.isDeletionBlocked("t"));
    assertEquals(
        List.of(),
        controller.partitionsLedBy(1),
        "the deleted topic must not block controlled shutdown");

    ControllerEventSideEffects afterRestart =
        applyToImage(controller.onBrokersChanged(brokers(1, 2, 3)));
    assertEquals(
        List.of(new StopReplica(3, T0, ControllerStateMachine.EPOCH_DURING_DELETE, true)),
        afterRestart.stopReplicas());
    assertEquals(
        "t",
        afterRestart.removedTopics().get(0).name(),
        "the broker may still have the topic in its metadata");
    assertTrue(afterRestart.leaderAndIsrUpdates().isEmpty());
    assertFalse(controller.isDeletionBlocked("t"));
    assertEquals(
        List.of(new MetadataWrite.DeleteTopic("t", Set.of(0))),
        applyToImage(controller.onReplicaDeleted(3, T0, true)).writes());
  }

  /**
   * If the new controller sent the partly deleted topic to the brokers, they would recreate the
   * already deleted replicas as empty logs.
   */
  @Test
  void newControllerOmitsPartlyDeletedTopicFromClusterMetadata() {
    StoredTopic partlyDeleted = topicWithState("t", List.of(1, 2, 3), state(1, 5, 1, 2), 12);
    ControllerEventSideEffects output =
        applyToImage(controller.start(brokers(1, 2), List.of(partlyDeleted), Set.of("t")));
    assertTrue(output.leaderAndIsrUpdates().isEmpty());
    assertTrue(output.writes().isEmpty());
    assertEquals(Map.of(), output.delta().topics());
    assertEquals("t", output.removedTopics().get(0).name());
    assertEquals(4, output.stopReplicas().size());
  }

  /**
   * Operators delete a topic's znodes by hand when an offline broker blocks the topic's deletion.
   */
  @Test
  void deletingTopicZnodeByHandCompletesStuckTopicDeletion() {
    start(brokers(1), List.of(topicWithState("t", List.of(1, 2), state(1, 5, 1), 12)));
    applyToImage(controller.onDeleteRequests(Set.of("t")));
    applyToImage(controller.onReplicaDeleted(1, T0, true));
    assertEquals(
        List.of(new MetadataWrite.RemoveDeleteRequest("t")),
        applyToImage(controller.onTopicsRemoved(Set.of("t"))).writes());
    assertFalse(controller.isMarkedForDeletion("t"));
    assertFalse(
        applyToImage(controller.onNewTopics(List.of(topic("t", ID, Map.of(0, List.of(1))))))
            .writes()
            .isEmpty());
  }

  @Test
  void resumesTopicDeletionAfterFailover() {
    ControllerEventSideEffects output =
        applyToImage(
            controller.start(
                brokers(1), List.of(topic("t", null, Map.of(0, List.of(1)))), Set.of("t")));
    assertTrue(output.writes().isEmpty(), "must not write state for a topic being deleted");
    assertEquals(2, output.stopReplicas().size());
    assertNull(image.topic("t"));
  }

  @Test
  void revertsPartitionIncreaseOfTopicBeingDeleted() {
    start(brokers(1), List.of(topicWithState("t", List.of(1, 2), state(1, 5, 1), 12)));
    applyToImage(controller.onDeleteRequests(Set.of("t")));
    TopicAssignment grown = topic("t", ID, Map.of(0, List.of(1, 2), 1, List.of(1))).assignment();
    assertEquals(
        List.of(
            new MetadataWrite.SetTopic(
                "t", topic("t", ID, Map.of(0, List.of(1, 2))).assignment(), 5)),
        applyToImage(controller.onTopicChanged("t", grown, 5)).writes());
  }

  @Test
  void dropsDeleteRequestForUnknownTopicOrWhenDeletionIsDisabled() {
    start(brokers(1), List.of());
    assertEquals(
        List.of(new MetadataWrite.RemoveDeleteRequest("unknown")),
        applyToImage(controller.onDeleteRequests(Set.of("unknown"))).writes());
    ControllerStateMachine deletionDisabled =
        new ControllerStateMachine(
            new ControllerConfig(1, EPOCH, true, false, t -> false, (t, replicas) -> 1, () -> ID));
    ControllerEventSideEffects output =
        deletionDisabled.start(
            brokers(1), List.of(topicWithState("t", List.of(1), state(1, 5, 1), 1)), Set.of("t"));
    assertEquals(List.of(new MetadataWrite.RemoveDeleteRequest("t")), output.writes());
    assertTrue(output.stopReplicas().isEmpty());
  }

  @Test
  void deletingTopicZnodeByHandStopsReplicasButKeepsTheirLogs() {
    start(brokers(1), List.of(topicWithState("t", List.of(1), state(1, 5, 1), 12)));
    ControllerEventSideEffects output = applyToImage(controller.onTopicsRemoved(Set.of("t")));
    assertEquals(
        List.of(new StopReplica(1, T0, ControllerStateMachine.EPOCH_DURING_DELETE, false)),
        output.stopReplicas());
    assertNull(image.topic("t"));
  }

  private ControllerEventSideEffects start(
      Map<Integer, BrokerImage> brokers, List<StoredTopic> topics) {
    return applyToImage(controller.start(brokers, topics, Set.of()));
  }

  private ControllerEventSideEffects applyToImage(ControllerEventSideEffects output) {
    image = image.apply(output.delta());
    return output;
  }

  /** Returns the first LeaderAndIsr update for a broker. */
  private static LeaderAndIsrUpdate firstUpdate(ControllerEventSideEffects output, int broker) {
    return requireNonNull(output.leaderAndIsrUpdates().get(broker)).get(0);
  }

  private int leader(TopicPartition topicPartition) {
    PartitionImage partition = image.partition(topicPartition.topic(), topicPartition.partition());
    return partition == null ? -99 : partition.leader();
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

  private static StoredTopic topic(
      String name, @Nullable Uuid id, Map<Integer, List<Integer>> replicas) {
    Map<Integer, ReplicaAssignment> partitions = new TreeMap<>();
    replicas.forEach((n, ids) -> partitions.put(n, ReplicaAssignment.of(ids)));
    return new StoredTopic(name, new TopicAssignment(new TreeMap<>(partitions), id), 0, Map.of());
  }

  private static StoredTopic topicWithState(
      String name, List<Integer> replicas, PartitionState state, int version) {
    StoredTopic topic = topic(name, ID, Map.of(0, replicas));
    return new StoredTopic(
        name, topic.assignment(), 0, Map.of(0, new StoredTopic.VersionedState(state, version)));
  }
}
