package io.castellan.compat.bench;

import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.ClusterLoad.Share;
import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.PlanLimits;
import io.castellan.server.balance.core.RandomClusters;
import io.castellan.server.balance.core.ReassignmentPlanner;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;

/** Runs the reassignment planner on 200,000 replicas, in the benchmark's own heap of 512 MB. */
final class PlannerBenchmark {
  private static final int BROKERS = 200;
  private static final int RACKS = 5;
  private static final int PARTITIONS = 66_667;

  private PlannerBenchmark() {}

  static void measure() {
    System.out.println(
        "plan for 200,000 replicas      seconds  partitions  copied/least  disk  traffic  replicas");
    ClusterLoad balanced =
        plan("200 brokers, placed at random", random(BROKERS), RandomClusters::balance);
    plan("the same, once balanced", balanced, RandomClusters::balance);
    plan("one broker added", grown(balanced, BROKERS + 1), RandomClusters::balance);
    plan("100 brokers added", grown(balanced, BROKERS + 100), RandomClusters::balance);
    plan(
        "one broker drained",
        new ClusterLoad(balanced.brokers().tailMap(1), balanced.partitions()),
        cluster -> ReassignmentPlanner.drain(cluster, Set.of(0), PlanLimits.DEFAULT));
  }

  private static ClusterLoad random(int brokers) {
    return RandomClusters.fill(
        RandomClusters.brokers(brokers, RACKS), new Random(1), PARTITIONS, 3);
  }

  private static ClusterLoad grown(ClusterLoad cluster, int brokers) {
    return new ClusterLoad(RandomClusters.brokers(brokers, RACKS).brokers(), cluster.partitions());
  }

  /** Prints the plan's cost, and how far the most uneven broker then is from the mean. */
  private static ClusterLoad plan(
      String name, ClusterLoad cluster, Function<ClusterLoad, List<Move>> planner) {
    long startNanos = System.nanoTime();
    List<Move> moves = planner.apply(cluster);
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    ClusterLoad after = cluster.after(moves);
    boolean grows = cluster.brokers().size() > BROKERS;
    System.out.printf(
        Locale.ROOT,
        "%-30s %7.1f %,11d %13s %4.0f%% %7.0f%% %8.0f%%%n",
        name,
        seconds,
        moves.size(),
        grows
            ? BenchmarkResult.formatValue(
                cluster.bytesToCopy(moves) / RandomClusters.leastBytes(cluster))
            : "",
        100 * RandomClusters.imbalance(after, Share::bytes),
        100 * RandomClusters.imbalance(after, Share::bytesPerSecond),
        100 * RandomClusters.imbalance(after, Share::replicas));
    return after;
  }
}
