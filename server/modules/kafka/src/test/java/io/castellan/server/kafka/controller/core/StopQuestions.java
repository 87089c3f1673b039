package io.castellan.server.kafka.controller.core;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopSurvey;
import io.castellan.server.health.StopSurvey.Controller;
import io.castellan.server.health.StopVerdict;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Asks the real {@link StopRule} and {@link StopSurvey} about the nodes of the controllers'
 * simulations, with reports that are made from the simulated links, and counts the answers.
 */
public final class StopQuestions {
  /** The {@code min.insync.replicas} of all partitions. */
  public static final int MIN_ISR = SimulatedPartitionReplica.MIN_ISR;

  public record Partition(String name, int leader, List<Integer> replicas, List<Integer> isr) {}

  /**
   * A cluster whose nodes all run.
   *
   * @param controller with all voters
   * @param live the brokers that the controller takes to be running
   */
  public record State(
      LinkFault links, Controller controller, List<Integer> live, List<Partition> partitions) {

    /**
     * Returns whether a partition must take writes after a stop. One that has no replica on the
     * node, and needs a broken link, may stall with or without the stop.
     */
    public boolean mustTakeWrites(Partition partition, int stopped) {
      List<Integer> needed =
          Stream.concat(partition.replicas.stream(), Stream.of(controller.id())).toList();
      return partition.replicas.contains(stopped)
          || needed.stream().allMatch(id -> unreachable(id, needed).isEmpty());
    }

    private Set<Long> unreachable(int from, Collection<Integer> peers) {
      return peers.stream()
          .filter(to -> !links.allows(from, to))
          .map(Integer::longValue)
          .collect(Collectors.toSet());
    }
  }

  private final boolean reportsLinks;
  private int allowed;
  private int refused;
  private int unknown;

  /**
   * Creates an instance.
   *
   * @param reportsLinks false to inject the bug that every link is reported as working
   */
  public StopQuestions(boolean reportsLinks) {
    this.reportsLinks = reportsLinks;
  }

  /** Returns a random fault between two of the nodes, or now and then none. */
  public static LinkFault randomFault(Random random, List<Integer> nodes) {
    List<Integer> ends = shuffled(random, nodes);
    List<LinkFault> faults = LinkFault.all(ends.get(0), ends.get(1)).toList();
    return random.nextInt(10) == 0 ? LinkFault.NONE : faults.get(random.nextInt(faults.size()));
  }

  /** Returns three or four of the brokers, so that a partition has a replica to spare. */
  public static List<Integer> randomReplicas(Random random, List<Integer> brokers) {
    return shuffled(random, brokers).stream().limit(3L + random.nextInt(2)).toList();
  }

  /**
   * Returns a random node that may stop, if there is one. It asks as a client that reaches every
   * node. The node itself must give the same answer, or say that it cannot know.
   */
  public OptionalInt findStoppable(Random random, List<Integer> nodes, State state) {
    int underFault = state.links.equals(LinkFault.NONE) ? 0 : 1;
    for (int node : shuffled(random, nodes)) {
      StopVerdict verdict = ask(state, node, peer -> true);
      StopVerdict own = ask(state, node, peer -> state.links.allows(node, peer));
      if (own.answer() != verdict.answer()) {
        assertTrue(
            own.basis() != StopVerdict.Basis.KNOWN,
            () -> state + ": node " + node + " says " + own + ", and a client " + verdict);
        unknown++;
      }
      if (verdict.isSafe()) {
        allowed += underFault;
        return OptionalInt.of(node);
      }
      refused += underFault;
    }
    return OptionalInt.empty();
  }

  /** Checks that neither a constant yes nor a constant no would have passed so many runs. */
  public void assertAllAnswersOccurred(int runs) {
    assertTrue(
        allowed >= runs / 2 && refused >= runs / 4 && unknown >= runs / 20,
        "under faults: %d allowed, %d refused, and %d unknown only to the node"
            .formatted(allowed, refused, unknown));
  }

  private StopVerdict ask(State state, int node, Predicate<Integer> reaches) {
    Controller controller = state.controller;
    StopVerdict verdict = StopVerdict.SAFE;
    if (!controller.isBroker()) {
      Collection<Integer> voters = controller.voters();
      List<Integer> caughtUp =
          voters.stream().filter(id -> state.links.allows(id, state.controller.id())).toList();
      if (2 * caughtUp.size() <= voters.size() || !reaches.test(controller.id())) {
        return StopVerdict.unknown("no leader");
      }
      List<PeerReport> reports =
          voters.stream()
              .map(id -> reaches.test(id) ? report(state, id) : PeerReport.silent(id))
              .toList();
      verdict = StopRule.majority(node, controller.id(), voters, caughtUp, PeerReports.of(reports));
      controller =
          Controller.quorumLeader(controller.id(), caughtUp.stream().filter(reaches).toList());
    }
    List<Integer> responding = state.live.stream().filter(reaches).toList();
    var survey =
        new StopSurvey(
            node,
            controller,
            state.live,
            responding,
            PeerReports.of(responding.stream().map(id -> report(state, id)).toList()),
            Map.of());
    return state.partitions.stream()
        .map(each ->
            survey.partition(each.name, each.leader, each.replicas, each.isr, id -> MIN_ISR))
        .reduce(verdict, StopVerdict::and)
        .and(survey.controller());
  }

  /** A broker notices only later that it has lost its session, so it always claims one. */
  private PeerReport report(State state, int id) {
    Set<Long> brokers = reportsLinks ? state.unreachable(id, state.live) : Set.of();
    Set<Long> voters = reportsLinks ? state.unreachable(id, state.controller.voters()) : Set.of();
    return PeerReport.ofBroker(id, true, brokers, voters, "", MIN_ISR);
  }

  private static List<Integer> shuffled(Random random, List<Integer> ids) {
    List<Integer> order = new ArrayList<>(ids);
    Collections.shuffle(order, random);
    return order;
  }
}
