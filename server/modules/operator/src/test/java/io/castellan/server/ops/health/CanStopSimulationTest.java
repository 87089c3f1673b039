package io.castellan.server.ops.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopSurvey;
import io.castellan.server.health.StopSurvey.Controller;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.ops.health.SimulatedCluster.Image;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * After "can stop", stopping that node loses no quorum, and each of its partitions takes writes.
 * The question comes at a random moment of a series of faults, from the node or from a client.
 *
 * <p>The controllers' simulations check the same under one link fault. Only this model has several
 * faults at once, stopped nodes, full disks, stale metadata and a ZooKeeper ensemble.
 */
class CanStopSimulationTest {
  /** What the checks leave out, to show that the simulation notices. */
  enum Bug {
    NONE,
    NO_BROKER_REPORTS,
    NO_VOTER_REPORTS,
    OWN_METADATA
  }

  private final List<String> violations = new ArrayList<>();
  private int allowedDespiteFaults;

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void anAllowedStopLosesNoQuorumAndNoMinimumIsr(boolean isKraft, boolean asksNode) {
    int seeds = Seeds.count(2_000);
    for (int seed = 0; seed < seeds; seed++) {
      run(seed, isKraft, asksNode, Bug.NONE);
    }

    assertEquals(List.of(), violations);
    assertTrue(allowedDespiteFaults >= seeds / 10, "a fault alone is no reason to refuse");
  }

  @ParameterizedTest
  @CsvSource({
    "true, NO_BROKER_REPORTS",
    "false, NO_BROKER_REPORTS",
    "false, NO_VOTER_REPORTS",
    "false, OWN_METADATA"
  })
  void simulationNoticesACheckThatIsLeftOut(boolean isKraft, Bug bug) {
    for (int seed = 0; seed < 20_000 && violations.isEmpty(); seed++) {
      run(seed, isKraft, true, bug);
    }

    assertEquals(1, violations.size());
  }

  private void run(int seed, boolean isKraft, boolean asksNode, Bug bug) {
    Random random = new Random(seed * 0x9e3779b97f4a7c15L);
    var cluster = new SimulatedCluster(random, isKraft);
    for (int round = 0; round < 6; round++) {
      cluster.injectFault();
      for (int steps = random.nextInt(5); steps > 0; steps--) {
        cluster.step(0.5);
      }
      int node = cluster.pick(cluster.nodes);
      if (cluster.runs(node) && new Question(cluster, node, asksNode, bug).answer().isSafe()) {
        allowedDespiteFaults += cluster.isFaulty() ? 1 : 0;
        cluster.stop(node);
        cluster.settle();
        if (!worksWithout(cluster, node)) {
          violations.add("seed " + seed + " stops " + node + ": " + cluster.store);
          return;
        }
      }
    }
    cluster.heal();
    cluster.settle();
    for (int node : cluster.nodes) {
      StopVerdict verdict = new Question(cluster, node, asksNode, bug).answer();
      assertTrue(verdict.isSafe(), () -> "seed " + seed + " has healed, but " + verdict.text());
    }
  }

  private static boolean worksWithout(SimulatedCluster cluster, int node) {
    for (int index = 0; index < cluster.store.partitions().size(); index++) {
      if (cluster.store.partitions().get(index).replicas().contains(node)
          && !cluster.takesWrites(index)) {
        return false;
      }
    }
    return cluster.hasQuorum();
  }

  /**
   * Gathers what the node or a client can find out over the present links, and applies the rule.
   */
  private record Question(SimulatedCluster cluster, int node, boolean asksNode, Bug bug) {
    StopVerdict answer() {
      if (!cluster.hasQuorum() || (asksNode && !cluster.hasSession(node))) {
        return StopVerdict.unknown("no quorum");
      } else if (asksNode) {
        Image image = bug == Bug.OWN_METADATA ? cluster.images.get(node) : cluster.store;
        List<Integer> live =
            cluster.images.get(cluster.isKraft ? cluster.quorumLeader : node).live();
        List<Integer> responding =
            cluster.where(id -> live.contains(id) && cluster.calls(node, id));
        return quorum(node).and(brokers(image, live, responding, Map.of()));
      }
      Map<Integer, MetadataView> views = new HashMap<>();
      Map<Integer, Long> offsets = new HashMap<>();
      for (int id : cluster.where(cluster::runs)) {
        views.put(id, MetadataView.of(cluster.images.get(id).toResponse(), !cluster.isKraft));
        offsets.put(id, cluster.isKraft ? cluster.images.get(id).offset() : -1);
      }
      var comparison = new MetadataComparison(views, offsets);
      Image image = cluster.images.get(comparison.reference());
      List<Integer> responding = image.live().stream().filter(cluster::runs).toList();
      return quorum(comparison.reference())
          .and(brokers(image, image.live(), responding, comparison.differences()));
    }

    private StopVerdict quorum(int asker) {
      // One election connection serves both directions.
      IntPredicate isPolled = id -> !asksNode || cluster.calls(node, id) || cluster.calls(id, node);
      List<Integer> inSync =
          cluster.isKraft
              ? caughtUp()
              : cluster.where(
                  id -> cluster.runs(id) && cluster.following.contains(id) && isPolled.test(id));
      List<PeerReport> reports = new ArrayList<>();
      for (int id : bug == Bug.NO_VOTER_REPORTS ? List.<Integer>of() : inSync) {
        reports.add(
            cluster.isKraft && !cluster.calls(asker, id)
                ? PeerReport.silent(id)
                : PeerReport.ofVoter(id, unreachable(id), ""));
      }
      return StopRule.majority(
          node, cluster.quorumLeader, cluster.nodes, inSync, PeerReports.of(reports));
    }

    private StopVerdict brokers(
        Image image, List<Integer> live, List<Integer> responding, Map<Integer, String> stale) {
      List<PeerReport> reports = new ArrayList<>();
      for (int id : bug == Bug.NO_BROKER_REPORTS ? List.<Integer>of() : responding) {
        reports.add(
            PeerReport.ofBroker(
                id,
                true, // The end of a session is noticed only later.
                unreachable(id),
                cluster.isKraft ? unreachable(id) : Set.of(),
                cluster.fullDisks.contains(id) ? "a log directory is full" : "",
                cluster.minIsr));
      }
      Controller controller =
          cluster.isKraft
              ? Controller.quorumLeader(
                  cluster.quorumLeader,
                  asksNode ? cluster.where(id -> cluster.calls(node, id)) : caughtUp())
              : Controller.broker(image.controller());
      var survey =
          new StopSurvey(node, controller, live, responding, PeerReports.of(reports), stale);
      return StopCheck.checkTopics(
              survey,
              image.toResponse().topics(),
              new MinIsrValues(Map.of("t", cluster.minIsr), Set.of(), Map.of()))
          .and(survey.controller());
    }

    private List<Integer> caughtUp() {
      return cluster.where(id -> cluster.calls(id, cluster.quorumLeader));
    }

    private Set<Long> unreachable(int from) {
      return cluster.where(to -> !cluster.calls(from, to)).stream()
          .map(Integer::longValue)
          .collect(Collectors.toSet());
    }
  }
}
