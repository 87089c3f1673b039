package io.castellan.server.kafka.kraft.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.health.StopSurvey.Controller;
import io.castellan.server.kafka.controller.core.EarlyFailover;
import io.castellan.server.kafka.controller.core.EarlyFailover.Outcome;
import io.castellan.server.kafka.controller.core.LinkFault;
import io.castellan.server.kafka.controller.core.LinkFault.Shape;
import io.castellan.server.kafka.controller.core.StopQuestions;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.simulation.DiscreteEventSimulation;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Runs the active controller and its early failover with modelled brokers, on links that drop,
 * reject or work in one direction. A connected majority with in-sync replicas must take writes
 * again within a bound, and so must every partition after a stop that was allowed. Elections are
 * only modelled here; {@code RaftSimulationTest} runs the real ones.
 */
class BadLinkSimulationTest {
  private static final int SEEDS = Seeds.count(6);
  private static final int STOP_SEEDS = Seeds.count(300);
  private static final int SESSION_MS = 9000;
  private static final int HEARTBEAT_MS = 2000;
  private static final int LAG_MS = 3000;
  private static final int TICK_MS = 250;
  private static final int MIN_ISR = StopQuestions.MIN_ISR;

  @Test
  void aConnectedMajorityTakesWritesAgain() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      for (LinkFault fault : faults(controllerId(seed))) {
        new Cluster(seed, true).survive(fault);
      }
    }
  }

  /** Checks the simulation itself. */
  @Test
  void ignoringABrokersOwnConnectionsMovesLeadersForNothing() {
    var fault = new LinkFault(Shape.ONE_WAY, true, 1, 2);
    AssertionError violation =
        assertThrows(AssertionError.class, () -> new Cluster(1, false).survive(fault));
    assertTrue(String.valueOf(violation.getMessage()).contains("moved"), violation::getMessage);
  }

  @Test
  void aKilledBrokerFailsOverInATenthOfItsSession() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      new Cluster(seed, true).surviveKill(2);
    }
  }

  /** The question comes at a random moment of a link fault, which lasts beyond the stop. */
  @Test
  void anAllowedStopLosesNoQuorumAndNoMinimumIsr() {
    var questions = new StopQuestions(true);
    runStops(questions, STOP_SEEDS);
    questions.assertAllAnswersOccurred(STOP_SEEDS);
  }

  /** Checks the simulation itself. */
  @Test
  void aStopThatIgnoresTheLinksIsNoticed() {
    AssertionError violation =
        assertThrows(AssertionError.class, () -> runStops(new StopQuestions(false), 300));
    assertTrue(
        String.valueOf(violation.getMessage()).matches("(?s).*(takes no writes|no quorum) after.*"),
        violation::getMessage);
  }

  private static void runStops(StopQuestions questions, int seeds) {
    for (long seed = 1; seed <= seeds; seed++) {
      new Cluster(seed, true, Cluster::createRandomTopics).surviveStop(questions);
    }
  }

  /** The first controller shares its node with broker 1, or has node 0 to itself. */
  private static int controllerId(long seed) {
    return (int) (seed % 2);
  }

  private static List<LinkFault> faults(int controller) {
    return Stream.of(
            LinkFault.all(controller, 2)
                .filter(fault -> fault.shape() != Shape.ISOLATED)
                .filter(fault -> fault.shape() != Shape.NO_WAY_IN),
            LinkFault.all(2, controller),
            LinkFault.all(2, 3))
        .flatMap(faults -> faults)
        .toList();
  }

  private static final class Cluster implements EarlyFailover.Network {
    private final DiscreteEventSimulation sim;
    private final ControllerFixture controller = new ControllerFixture(MetadataVersion.LATEST);
    private final long seed;
    private final List<Integer> brokers;
    private final List<Integer> voters;
    private final boolean seesInbound;

    /** For each topic, which has one partition, when each replica last fetched. */
    private final Map<String, Map<Integer, Long>> fetchedMs = new HashMap<>();

    private EarlyFailover failover = new EarlyFailover(true, this, this::onDown);
    private LinkFault links = LinkFault.NONE;
    private int killed = -1;
    private int shuttingDown = -1;

    /** The active controller, or the last one while there is no quorum. */
    private int self;

    Cluster(long seed, boolean seesInbound) {
      this(seed, seesInbound, Cluster::createTopicsOnEachBroker);
    }

    Cluster(long seed, boolean seesInbound, Consumer<Cluster> topics) {
      this.seed = seed;
      this.sim = new DiscreteEventSimulation(seed);
      this.self = controllerId(seed);
      this.brokers = IntStream.rangeClosed(1, 3 + (int) (seed % 3)).boxed().toList();
      this.voters = self == 0 ? List.of(0, 10, 20) : brokers.subList(0, brokers.size() < 5 ? 3 : 5);
      this.seesInbound = seesInbound;
      for (int id : brokers) {
        controller.start(id, false);
        sim.after(sim.between(0, HEARTBEAT_MS), () -> heartbeat(id));
      }
      topics.accept(this);
      tick();
      sim.runFor(sim.between(HEARTBEAT_MS, 2 * HEARTBEAT_MS));
    }

    private void createTopicsOnEachBroker() {
      for (int first : brokers) {
        for (int size : List.of(2, 3)) {
          create(
              first + "-" + size,
              IntStream.range(0, size)
                  .mapToObj(i -> (first + i - 1) % brokers.size() + 1)
                  .toList());
        }
      }
    }

    private void createRandomTopics() {
      List.of("a", "b")
          .forEach(topic -> create(topic, StopQuestions.randomReplicas(sim.random(), brokers)));
    }

    private void create(String topic, List<Integer> replicas) {
      controller.create(topic, replicas, Map.of("min.insync.replicas", Integer.toString(MIN_ISR)));
      fetchedMs.put(topic, new HashMap<>());
    }

    void survive(LinkFault fault) {
      Map<String, PartitionImage> before = partitions();
      links = fault;
      // The fault also resets the connections, so that the controller probes every broker.
      brokers.forEach(failover::suspect);
      sim.runFor(SESSION_MS + LAG_MS + 2 * TICK_MS);
      before.forEach((topic, old) -> {
        PartitionImage now = controller.partition(topic);
        String state = fault + ": " + old + " became " + now;
        boolean keepsSession = fault.allows(old.leader(), self);
        assertTrue(!keepsSession || now.leader() == old.leader(), "moved by " + state);
        // As in Apache Kafka, a leader that keeps its session leads without its followers too.
        boolean isStranded =
            keepsSession
                && old.isr().stream().filter(id -> fault.allows(id, old.leader())).count()
                    < MIN_ISR;
        long inMajority =
            old.isr().stream().filter(id -> id != fault.victim() && fault.allows(id, self)).count();
        assertTrue(inMajority < MIN_ISR || isStranded || takesWrites(now), state);
      });
      links = LinkFault.NONE;
      sim.runFor(HEARTBEAT_MS + 3 * TICK_MS);
      partitions().values().forEach(p -> assertEquals(p.replicas().size(), p.isr().size()));
    }

    void surviveKill(int broker) {
      killed = broker;
      failover.suspect(broker);
      sim.runFor(SESSION_MS / 10);
      for (PartitionImage partition : partitions().values()) {
        assertTrue(partition.replicas().size() < 3 || takesWrites(partition), partition::toString);
      }
    }

    void surviveStop(StopQuestions questions) {
      List<Integer> nodes = Stream.concat(brokers.stream(), voters.stream()).distinct().toList();
      links = StopQuestions.randomFault(sim.random(), nodes);
      brokers.forEach(failover::suspect);
      // Early failover acts within a few hundred milliseconds, and the sessions much later.
      sim.runFor(sim.between(0, sim.chance(0.5) ? 1000 : SESSION_MS + LAG_MS + 1000));

      List<StopQuestions.Partition> states = new ArrayList<>();
      partitions()
          .forEach((topic, p) ->
              states.add(new StopQuestions.Partition(topic, p.leader(), p.replicas(), p.isr())));
      var asked =
          new StopQuestions.State(
              links,
              Controller.quorumLeader(self, voters),
              List.copyOf(controller.image().cluster().brokers().keySet()),
              states);
      OptionalInt found = questions.findStoppable(sim.random(), nodes, asked);
      if (found.isEmpty()) {
        return;
      }
      int node = found.getAsInt();
      boolean isClean = brokers.contains(node) && sim.chance(0.5);
      if (isClean) {
        shuttingDown = node;
        sim.runFor(3 * HEARTBEAT_MS);
      }
      killed = node;
      failover.suspect(node);
      sim.runFor(SESSION_MS + LAG_MS + 4 * TICK_MS);

      String history =
          " after a %s of %d with seed %d in %s"
              .formatted(isClean ? "stop" : "kill", node, seed, asked);
      assertTrue(hasQuorum(), "there is no quorum" + history);
      for (StopQuestions.Partition old : states) {
        PartitionImage now = controller.partition(old.name());
        assertTrue(
            !asked.mustTakeWrites(old, node) || takesWrites(now),
            () -> now + " takes no writes" + history);
      }
    }

    private Map<String, PartitionImage> partitions() {
      Map<String, PartitionImage> all = new HashMap<>();
      fetchedMs.keySet().forEach(topic -> all.put(topic, controller.partition(topic)));
      return all;
    }

    private boolean takesWrites(PartitionImage partition) {
      return partition.isr().size() >= MIN_ISR
          && partition.isr().stream().allMatch(id -> fetches(id, partition.leader()));
    }

    /** A broker that lacks the current metadata is assumed to be of no use. */
    private boolean fetches(int follower, int leader) {
      return leader >= 0 && calls(leader, self) && calls(follower, self) && calls(follower, leader);
    }

    private boolean calls(int from, int to) {
      return from != killed && to != killed && links.allows(from, to);
    }

    private boolean hasQuorum() {
      return isMajority(id -> calls(id, self));
    }

    private boolean isMajority(Predicate<Integer> test) {
      return 2 * voters.stream().filter(test).count() > voters.size();
    }

    /** Elects any voter that has links in both directions with a majority, if there is one. */
    private void elect() {
      List<Integer> able =
          voters.stream()
              .filter(voter -> isMajority(id -> calls(voter, id) && calls(id, voter)))
              .toList();
      if (!able.isEmpty()) {
        self = able.get(sim.random().nextInt(able.size()));
        failover.setPeers(List.of());
        failover = new EarlyFailover(true, this, this::onDown);
        controller.failOver(0);
      }
    }

    private void heartbeat(int id) {
      if (hasQuorum()
          && calls(id, self)
          && controller.heartbeat(id, id == shuttingDown, List.of()).shouldShutDown()) {
        killed = id;
      }
      sim.after(HEARTBEAT_MS, () -> heartbeat(id));
    }

    private void tick() {
      controller.clock.advanceMs(TICK_MS);
      sim.after(TICK_MS, this::tick);
      if (!hasQuorum()) {
        elect();
        return;
      }
      controller.cluster.expireSessions();
      controller.commit();
      failover.setPeers(
          controller.image().cluster().brokers().values().stream()
              .filter(broker -> broker.id() != self)
              .toList());
      fetchedMs.forEach(this::maintainIsr);
    }

    private void maintainIsr(String topic, Map<Integer, Long> lastMs) {
      PartitionImage partition = controller.partition(topic);
      int leader = partition.leader();
      if (leader < 0 || !calls(leader, self)) {
        return;
      }
      List<Integer> fetching =
          partition.replicas().stream().filter(id -> fetches(id, leader)).toList();
      fetching.forEach(id -> lastMs.put(id, sim.nowMs()));
      List<Integer> isr =
          partition.replicas().stream()
              .filter(id ->
                  partition.isr().contains(id)
                      ? sim.nowMs() - lastMs.getOrDefault(id, 0L) <= LAG_MS
                      : fetching.contains(id) && controller.image().cluster().broker(id) != null)
              .toList();
      if (isr.size() != partition.isr().size() || !isr.containsAll(partition.isr())) {
        controller.alterIsr(topic, isr);
      }
    }

    private void onDown(BrokerImage broker) {
      failover.clear(broker.id());
      if (hasQuorum()) {
        controller.fence(broker.id());
      }
    }

    @Override
    public void probe(BrokerImage broker, Consumer<Outcome> done) {
      Outcome outcome = links.connect(self, broker.id(), broker.id() != killed);
      sim.after(outcome == Outcome.UNKNOWN ? 2000 : sim.between(1, 5), () -> done.accept(outcome));
    }

    @Override
    public boolean hasConnectionFrom(int broker) {
      return seesInbound && calls(broker, self);
    }

    @Override
    public void schedule(long delayMs, Runnable task) {
      sim.after(delayMs, task);
    }
  }
}
