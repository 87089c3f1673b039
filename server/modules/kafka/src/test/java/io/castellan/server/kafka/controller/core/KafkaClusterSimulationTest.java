package io.castellan.server.kafka.controller.core;

import static io.castellan.server.kafka.controller.core.KafkaClusterSimulationInvariants.check;
import static io.castellan.server.kafka.controller.core.SimulatedPartitionReplica.MIN_ISR;
import static io.castellan.server.kafka.controller.core.SimulationEventScheduler.LONG_SESSION_MS;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.health.StopSurvey.Controller;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates whole clusters on one thread from a seed, with crashes, zombie brokers, and lost and
 * delayed requests, while topics are created, deleted and reassigned. Checks that acknowledged
 * records survive, that consumers read each committed record once and in order, and that after the
 * faults every partition has a leader, a full ISR and its target assignment.
 */
final class KafkaClusterSimulationTest {
  private static final int SEEDS = Seeds.count(25);
  private static final int LINK_SEEDS = Seeds.count(4);
  private static final int STOP_SEEDS = Seeds.count(200);
  private static final long FIRST_SEED = Long.getLong("castellan.simulation.seed", 1);
  private static final int FAULTS_MS = 4_000;
  private static final int RECOVERY_MS = 4_000;
  private static final int BROKERS = 4;
  private static final int FIRST_CONTROLLER = 1;

  @Test
  void clusterLosesNoAcknowledgedRecordsUnderRandomFaults() {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      try {
        new SimulatedCluster(seed, KafkaSimulationInjectedBug.NONE).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  /**
   * All brokers lose power at once. Unflushed records are unavoidably lost, but the replicas of
   * each partition must end up identical.
   */
  @Test
  void replicasConvergeAfterClusterWidePowerLoss() {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      try {
        new SimulatedCluster(seed, KafkaSimulationInjectedBug.NONE).runWithPowerOutages();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  /**
   * The links of one broker drop, reject or work in one direction. The other brokers must take
   * writes again within a bound, wherever they have enough in-sync replicas.
   */
  @Test
  void connectedMajorityTakesWritesAgainOnBadLinks() {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + LINK_SEEDS; seed++) {
      // The fault is the controller's, ends at the controller, or passes it by.
      for (LinkFault fault :
          Stream.of(LinkFault.all(1, 2), LinkFault.all(2, 1), LinkFault.all(2, 3))
              .flatMap(faults -> faults)
              .toList()) {
        try {
          new SimulatedCluster(seed, KafkaSimulationInjectedBug.NONE, 3 + (int) (seed % 2))
              .runWithBadLinks(fault);
        } catch (AssertionError | RuntimeException e) {
          throw new AssertionError("seed " + seed + ", " + fault + ": " + e.getMessage(), e);
        }
      }
    }
  }

  /** The question comes at a random moment of a link fault, which lasts beyond the stop. */
  @Test
  void allowedStopLosesNoControllerAndNoMinimumIsr() {
    var questions = new StopQuestions(true);
    runStops(questions, STOP_SEEDS);
    questions.assertAllAnswersOccurred(STOP_SEEDS);
  }

  /** Checks the simulation itself. */
  @Test
  void stopThatIgnoresTheLinksStallsAPartition() {
    AssertionError violation =
        assertThrows(AssertionError.class, () -> runStops(new StopQuestions(false), 200));
    assertTrue(
        String.valueOf(violation.getMessage()).contains("takes no writes"), violation::getMessage);
  }

  private static void runStops(StopQuestions questions, int seeds) {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + seeds; seed++) {
      try {
        new SimulatedCluster(seed, KafkaSimulationInjectedBug.NONE, 3 + (int) (seed % 3))
            .runWithStop(questions);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void killedControllerOrBrokerFailsOverInATenthOfItsSession(int victim) {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + LINK_SEEDS; seed++) {
      new SimulatedCluster(seed, KafkaSimulationInjectedBug.NONE, 3).runWithKill(victim);
    }
  }

  /**
   * Checks the simulation itself: each injected bug must make at least one random seed fail. Most
   * bugs are found within a few seeds. The bug in which brokers accept requests from a stale
   * controller needs many seeds, because a stale controller usually sends the same requests as the
   * new one.
   */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void simulationDetectsEachInjectedBug(KafkaSimulationInjectedBug injectedBug) {
    Throwable failure = null;
    for (long seed = 1; seed <= 1000 && failure == null; seed++) {
      try {
        SimulatedCluster cluster = new SimulatedCluster(seed, injectedBug);
        if (injectedBug == KafkaSimulationInjectedBug.IGNORES_INBOUND_CONNECTIONS) {
          cluster.runWithBadLinks(new LinkFault(LinkFault.Shape.ONE_WAY, true, 1, 2));
        } else {
          cluster.run();
        }
      } catch (AssertionError | RuntimeException e) {
        failure = e;
      }
    }
    assertNotNull(failure, () -> injectedBug + " was not detected by any seed");
  }

  /** The simulated cluster for one seed. */
  private static final class SimulatedCluster {
    private final SimulationEventScheduler scheduler;
    private final SimulatedZkMetadataStore zooKeeper;
    private final Map<Integer, SimulatedBroker> brokers = new TreeMap<>();
    private final List<SimulatedIdempotentProducer> producers = new ArrayList<>();
    private final List<SimulatedPartitionConsumer> consumers = new ArrayList<>();
    private int createdTopicCount;

    SimulatedCluster(long seed, KafkaSimulationInjectedBug injectedBug) {
      this(seed, injectedBug, BROKERS);
    }

    SimulatedCluster(long seed, KafkaSimulationInjectedBug injectedBug, int brokerCount) {
      scheduler = new SimulationEventScheduler(seed, injectedBug);
      zooKeeper = new SimulatedZkMetadataStore(scheduler, new KafkaClusterSimulationInvariants());
      for (int id = 1; id <= brokerCount; id++) {
        brokers.put(id, new SimulatedBroker(id, scheduler, zooKeeper, brokers));
      }
    }

    void run() {
      brokers.values().forEach(SimulatedBroker::start);
      createTopic();
      createTopic();
      scheduleFaults();
      scheduler.runUntil(FAULTS_MS);
      brokers.values().forEach(SimulatedBroker::start);
      scheduler.runUntil(FAULTS_MS + RECOVERY_MS / 2);
      scheduler.producersStopped = true;
      scheduler.runUntil(FAULTS_MS + RECOVERY_MS);
      zooKeeper.topics.forEach(this::assertConverged);
      producers.forEach(producer -> producer.verify(leaderOf(producer.partition())));
      consumers.forEach(consumer -> consumer.verify(leaderOf(consumer.partition())));
      check(zooKeeper.deleteRequests.isEmpty(), "topics not deleted: " + zooKeeper.deleteRequests);
    }

    void runWithPowerOutages() {
      brokers.values().forEach(SimulatedBroker::start);
      createTopic();
      createTopic();
      for (int i = 0; i < 3; i++) {
        scheduler.runUntil(scheduler.nowMs() + 1_000);
        brokers.values().forEach(SimulatedBroker::losePower);
        zooKeeper.invariants.forgetRecords();
        scheduler.runUntil(scheduler.nowMs() + 300);
        brokers.values().forEach(SimulatedBroker::start);
      }
      scheduler.runUntil(scheduler.nowMs() + RECOVERY_MS / 2);
      scheduler.producersStopped = true;
      scheduler.runUntil(scheduler.nowMs() + RECOVERY_MS / 2);
      zooKeeper.topics.forEach(this::assertConverged);
    }

    void runWithBadLinks(LinkFault fault) {
      Map<TopicPartition, PartitionState> before = startWithEarlyFailover();
      SimulatedBroker victim = requireNonNull(brokers.get(fault.victim()));
      boolean isolated = fault.shape() == LinkFault.Shape.ISOLATED;
      scheduler.links = fault;
      if (isolated) {
        victim.cutOffFromZooKeeper();
      }
      scheduler.runUntil(scheduler.nowMs() + boundMs(fault));

      Map<TopicPartition, Long> committed = new HashMap<>();
      before.keySet().forEach(partition -> committed.put(partition, highWatermark(partition)));
      scheduler.runUntil(scheduler.nowMs() + 1_000);
      before.forEach((partition, old) -> {
        PartitionState now = state(partition);
        check(
            !fault.isOneDirectional() || now.leader() == old.leader(),
            partition + " has moved from a running leader: " + now);
        check(
            old.isr().stream().filter(id -> id != fault.victim()).count() < MIN_ISR
                || (!isolated && isStranded(old, fault))
                || highWatermark(partition) > requireNonNull(committed.get(partition)),
            partition + " takes no writes: " + old + " became " + now);
      });

      scheduler.links = LinkFault.NONE;
      if (isolated) {
        victim.loseSession();
      }
      scheduler.runUntil(scheduler.nowMs() + RECOVERY_MS / 4);
      scheduler.producersStopped = true;
      scheduler.runUntil(scheduler.nowMs() + RECOVERY_MS / 4);
      zooKeeper.topics.forEach(this::assertConverged);
    }

    /** Returns the time in which the majority must take writes again. */
    private static int boundMs(LinkFault fault) {
      if (fault.shape() == LinkFault.Shape.ISOLATED && !fault.rejects()) {
        return LONG_SESSION_MS + 1_000;
      }
      // Both ends of such a link take the other for dead, and each may be the controller once.
      return fault.shape() == LinkFault.Shape.BOTH_WAYS && fault.rejects()
          ? 2 * (SimulatedFailover.HAND_OVER_MS + 1_000)
          : 1_000;
    }

    /**
     * Returns whether a leader that keeps its session takes no writes in Apache Kafka either: too
     * few followers reach it, or it cannot tell the controller of one that does not.
     */
    private static boolean isStranded(PartitionState state, LinkFault fault) {
      long fetching = state.isr().stream().filter(id -> fault.allows(id, state.leader())).count();
      return fetching < MIN_ISR
          || (fetching < state.isr().size() && !fault.allows(state.leader(), FIRST_CONTROLLER));
    }

    void runWithStop(StopQuestions questions) {
      Random random = scheduler.random;
      List<Integer> ids = List.copyOf(brokers.keySet());
      startWithEarlyFailover(
          Stream.generate(() -> StopQuestions.randomReplicas(random, ids)).limit(2).toList());
      LinkFault fault = StopQuestions.randomFault(random, ids);
      scheduler.links = fault;
      if (fault.shape() == LinkFault.Shape.ISOLATED && ids.contains(fault.victim())) {
        requireNonNull(brokers.get(fault.victim())).cutOffFromZooKeeper();
      }
      // Early failover acts within a few hundred milliseconds, and the sessions much later.
      scheduler.runUntil(
          scheduler.nowMs() + random.nextInt(scheduler.chance(50) ? 400 : LONG_SESSION_MS + 2_000));

      var asked =
          new StopQuestions.State(
              fault,
              Controller.broker(zooKeeper.controller),
              List.copyOf(zooKeeper.brokers.keySet()),
              partitions().stream().map(this::describe).toList());
      OptionalInt node = questions.findStoppable(random, ids, asked);
      if (node.isEmpty()) {
        return;
      }
      boolean isKilled = scheduler.chance(50);
      stop(requireNonNull(brokers.get(node.getAsInt())), isKilled);
      scheduler.runUntil(scheduler.nowMs() + Math.max(LONG_SESSION_MS + 1_000, boundMs(fault)));

      List<Long> committed = partitions().stream().map(this::highWatermark).toList();
      scheduler.runUntil(scheduler.nowMs() + 1_000);
      String history =
          (isKilled ? " after a kill of " : " after a stop of ") + node + " in " + asked;
      check(electedController() != null, "there is no controller" + history);
      for (TopicPartition id : partitions()) {
        check(
            !asked.mustTakeWrites(asked.partitions().get(id.partition()), node.getAsInt())
                || highWatermark(id) > committed.get(id.partition()),
            describe(id) + " takes no writes" + history);
      }
    }

    /** A broker that does not reach the controller gives up its controlled shutdown. */
    private void stop(SimulatedBroker broker, boolean isKilled) {
      SimulatedController controller = electedController();
      if (isKilled) {
        broker.crashWithLongSession();
        return;
      } else if (controller != null && scheduler.links.allows(broker.id, zooKeeper.controller)) {
        controller.execute(controller.stateMachine.onControlledShutdown(broker.id));
      }
      scheduler.schedule(20, 200, broker::crash);
    }

    private @Nullable SimulatedController electedController() {
      SimulatedBroker host = brokers.get(zooKeeper.controller);
      SimulatedController controller = host == null ? null : host.controller;
      return controller != null && controller.isActive() ? controller : null;
    }

    private StopQuestions.Partition describe(TopicPartition id) {
      TopicAssignment topic = requireNonNull(zooKeeper.topics.get(id.topic())).assignment();
      return new StopQuestions.Partition(
          id.toString(),
          state(id).leader(),
          requireNonNull(topic.partitions().get(id.partition())).replicas(),
          state(id).isr());
    }

    void runWithKill(int victim) {
      Set<TopicPartition> partitions = startWithEarlyFailover().keySet();
      requireNonNull(brokers.get(victim)).crashWithLongSession();
      scheduler.runUntil(scheduler.nowMs() + LONG_SESSION_MS / 10);
      check(zooKeeper.brokers.containsKey(victim), "the session has expired");
      for (TopicPartition partition : partitions) {
        check(!state(partition).isr().contains(victim), partition + " is " + state(partition));
      }
    }

    /** Returns once each broker leads a partition of two replicas and one of three. */
    private Map<TopicPartition, PartitionState> startWithEarlyFailover() {
      List<List<Integer>> assignment = new ArrayList<>();
      List<Integer> ids = new ArrayList<>(brokers.keySet());
      for (int i = 0; i < brokers.size(); i++) {
        assignment.add(List.copyOf(ids.subList(0, 2)));
        assignment.add(List.copyOf(ids.subList(0, 3)));
        Collections.rotate(ids, 1);
      }
      return startWithEarlyFailover(assignment);
    }

    private Map<TopicPartition, PartitionState> startWithEarlyFailover(
        List<List<Integer>> assignment) {
      requireNonNull(brokers.get(FIRST_CONTROLLER)).start();
      scheduler.runUntil(100);
      brokers.values().forEach(SimulatedBroker::start);
      scheduler.runUntil(200);
      TreeMap<Integer, ReplicaAssignment> partitions = new TreeMap<>();
      assignment.forEach(ids -> partitions.put(partitions.size(), ReplicaAssignment.of(ids)));
      brokers.values().forEach(broker -> new SimulatedFailover(broker, zooKeeper, brokers).tick());
      zooKeeper.createTopic("t", new TopicAssignment(partitions, new Uuid(9, 9)));
      scheduler.runUntil(1_000);
      Map<TopicPartition, PartitionState> states = new HashMap<>();
      partitions().forEach(partition -> states.put(partition, state(partition)));
      check(states.size() == partitions.size(), "the topic was not created");
      return states;
    }

    private PartitionState state(TopicPartition partition) {
      return requireNonNull(zooKeeper.states.get(partition)).state();
    }

    private long highWatermark(TopicPartition partition) {
      SimulatedPartitionReplica leader = leaderOf(partition);
      return leader == null ? -1 : leader.log.highWatermark();
    }

    private void scheduleFaults() {
      scheduler.schedule(
          10,
          250,
          () -> {
            if (scheduler.nowMs() < FAULTS_MS) {
              injectRandomEvent();
              scheduleFaults();
            }
          });
    }

    private void injectRandomEvent() {
      SimulatedBroker broker = requireNonNull(brokers.get(1 + scheduler.random.nextInt(BROKERS)));
      switch (scheduler.random.nextInt(13)) {
        case 0, 1, 2 -> {
          broker.crash();
          scheduler.schedule(1, 600, broker::start);
        }
        case 3 -> broker.loseSession();
        case 4 -> createTopic();
        case 5 -> deleteTopic();
        case 6 -> reassign();
        case 7 -> elect();
        case 8 -> zooKeeper.deleteControllerZnode();
        case 9 -> falselySuspect(broker);
        case 10 -> cutPower(broker);
        case 11 -> cancelReassignment();
        default -> {
          SimulatedController controller = controller();
          if (controller != null && broker.up) {
            controller.execute(controller.stateMachine.onControlledShutdown(broker.id));
            scheduler.schedule(20, 200, broker::crash);
            scheduler.schedule(250, 600, broker::start);
          }
        }
      }
    }

    /**
     * Cuts a broker's power, so that it restarts without its unflushed data. Skipped if the broker
     * may hold the only copy of a record, which would be lost unavoidably.
     */
    private void cutPower(SimulatedBroker victim) {
      if (brokers.values().stream().noneMatch(SimulatedBroker::hasPossibleDataLoss)
          && zooKeeper.states.values().stream()
              .map(StoredTopic.VersionedState::state)
              .allMatch(state -> hasOtherSafeReplica(state, victim.id))) {
        victim.losePower();
        scheduler.schedule(1, 600, victim::start);
      }
    }

    private static boolean hasOtherSafeReplica(PartitionState state, int broker) {
      return Stream.concat(state.isr().stream(), state.eligible().stream())
          .anyMatch(id -> id != broker);
    }

    /** Cancels a reassignment and crashes one of the original replicas at the same moment. */
    private void cancelReassignment() {
      SimulatedController controller = controller();
      if (controller == null || controller.stateMachine.reassignments().isEmpty()) {
        return;
      }
      var reassignment = controller.stateMachine.reassignments().entrySet().iterator().next();
      ReplicaAssignment assignment = reassignment.getValue();
      List<Integer> originalReplicas = new ArrayList<>(assignment.replicas());
      originalReplicas.removeAll(assignment.adding());
      SimulatedBroker victim = requireNonNull(brokers.get(originalReplicas.get(0)));
      controller.execute(controller.stateMachine.onReassignment(reassignment.getKey(), null));
      if (victim.up && controller.isActive() && !victim.equals(controller.host())) {
        controller.execute(controller.stateMachine.onControlledShutdown(victim.id));
        victim.crash();
        scheduler.schedule(1, 600, victim::start);
      }
    }

    /** Makes the controller treat a healthy broker as shutting down for a while. */
    private void falselySuspect(SimulatedBroker broker) {
      SimulatedController controller = controller();
      if (controller != null) {
        controller.execute(controller.stateMachine.onControlledShutdown(broker.id));
        scheduler.schedule(
            20,
            400,
            () ->
                controller.execute(
                    controller.stateMachine.onControlledShutdownCancelled(broker.id)));
      }
    }

    private void createTopic() {
      Map<Integer, ReplicaAssignment> partitions = new TreeMap<>();
      for (int partition = 0; partition < 2; partition++) {
        partitions.put(partition, ReplicaAssignment.of(randomReplicas()));
      }
      // Topic names are reused, so that the simulation detects any state of a deleted topic that
      // leaks into a new topic with the same name.
      String name = "t" + ++createdTopicCount % 3;
      Uuid id = new Uuid(9, zooKeeper.nextZxid());
      if (zooKeeper.createTopic(name, new TopicAssignment(new TreeMap<>(partitions), id))) {
        for (int number : partitions.keySet()) {
          TopicPartition partition = new TopicPartition(name, number);
          producers.add(new SimulatedIdempotentProducer(scheduler, partition, id, brokers));
          for (SimulatedConsumerIsolationLevel isolation :
              SimulatedConsumerIsolationLevel.values()) {
            consumers.add(
                new SimulatedPartitionConsumer(zooKeeper, partition, id, brokers, isolation));
          }
        }
      }
    }

    private List<Integer> randomReplicas() {
      List<Integer> ids = new ArrayList<>(brokers.keySet());
      Collections.shuffle(ids, scheduler.random);
      return List.copyOf(ids.subList(0, 2 + scheduler.random.nextInt(2)));
    }

    private void deleteTopic() {
      if (zooKeeper.topics.size() > 1) {
        zooKeeper.deleteRequests.add(zooKeeper.topics.keySet().iterator().next());
        zooKeeper.notifyWatchers("deletions");
      }
    }

    private void reassign() {
      SimulatedController controller = controller();
      List<TopicPartition> all = partitions();
      if (controller != null && !all.isEmpty()) {
        TopicPartition partition = all.get(scheduler.random.nextInt(all.size()));
        List<Integer> target = scheduler.chance(20) ? null : randomReplicas();
        controller.execute(controller.stateMachine.onReassignment(partition, target));
      }
    }

    private void elect() {
      SimulatedController controller = controller();
      if (controller != null) {
        controller.execute(
            controller.stateMachine.onElection(ElectionType.PREFERRED, partitions()));
      }
    }

    private @Nullable SimulatedController controller() {
      return brokers.values().stream()
          .map(broker -> broker.controller)
          .filter(controller -> controller != null && controller.isActive())
          .findFirst()
          .orElse(null);
    }

    private List<TopicPartition> partitions() {
      return zooKeeper.states.keySet().stream()
          .sorted((first, second) -> first.toString().compareTo(second.toString()))
          .toList();
    }

    private @Nullable SimulatedPartitionReplica leaderOf(TopicPartition partition) {
      StoredTopic.VersionedState stored = zooKeeper.states.get(partition);
      SimulatedBroker leader = stored == null ? null : brokers.get(stored.state().leader());
      return leader == null ? null : leader.replicas().get(partition);
    }

    private void assertConverged(String name, StoredTopic topic) {
      topic
          .assignment()
          .partitions()
          .forEach((number, assignment) -> {
            TopicPartition partition = new TopicPartition(name, number);
            StoredTopic.VersionedState stored = zooKeeper.states.get(partition);
            PartitionState state =
                requireNonNull(stored, partition + " never had a leader").state();
            check(
                !assignment.isBeingReassigned(),
                partition + " is still being reassigned: " + assignment);
            check(
                new HashSet<>(state.isr()).equals(new HashSet<>(assignment.replicas())),
                partition
                    + " has an incomplete ISR: "
                    + stored
                    + ", assigned to "
                    + assignment
                    + brokers.values().stream()
                        .map(broker -> "\n" + broker.id + broker.replicas().get(partition))
                        .toList());
            SimulatedPartitionReplica leader =
                requireNonNull(brokers.get(state.leader()), partition + " has no leader: " + state)
                    .replicas()
                    .get(partition);
            check(
                leader != null && leader.leader == state.leader(),
                partition + " has a leader that is not acting as leader: " + state);
            for (int id : assignment.replicas()) {
              SimulatedPartitionReplica replica =
                  requireNonNull(brokers.get(id)).replicas().get(partition);
              check(
                  replica != null
                      && replica.log.entries().equals(requireNonNull(leader).log.entries()),
                  partition + " has a log on broker " + id + " that differs from the leader's");
            }
          });
    }
  }
}
