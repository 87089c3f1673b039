package io.castellan.compat.bench;

import io.castellan.compat.harness.TestServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The CPU time of equal rounds of a load, repeated until it is steady: until the JIT compiler has
 * had less than a tenth of it in each of the last {@link #STEADY_ROUNDS} rounds.
 *
 * @param cpuSeconds the servers' CPU time in each round
 */
record WarmUp(List<Double> cpuSeconds, boolean isSteady) {
  private static final int STEADY_ROUNDS = 3;
  private static final int MAX_ROUNDS = 40;
  private static final double STEADY_JIT_SHARE = 0.1;

  /** Repeats the round, and prints each one's CPU time as progress. */
  static WarmUp of(String label, List<TestServer> servers, Runnable round) {
    return of(label, servers, STEADY_ROUNDS, round);
  }

  static WarmUp of(String label, List<TestServer> servers, int minRounds, Runnable round) {
    List<Double> cpuSeconds = new ArrayList<>();
    int steady = 0;
    while (cpuSeconds.size()
        < (steady < STEADY_ROUNDS ? Math.max(minRounds, MAX_ROUNDS) : minRounds)) {
      double cpuBefore = totalSeconds(servers);
      double jitBefore = jitSeconds(servers);
      round.run();
      double cpu = totalSeconds(servers) - cpuBefore;
      double jit = jitSeconds(servers) - jitBefore;
      cpuSeconds.add(cpu);
      steady = jit < STEADY_JIT_SHARE * cpu ? steady + 1 : 0;
      System.err.printf(
          Locale.ROOT,
          "  %s, round %d: CPU %.2f s, JIT %.2f s%n",
          label,
          cpuSeconds.size(),
          cpu,
          jit);
    }
    if (steady < STEADY_ROUNDS) {
      System.err.println("  " + label + " is not steady after " + cpuSeconds.size() + " rounds");
    }
    return new WarmUp(cpuSeconds, steady >= STEADY_ROUNDS);
  }

  private static double totalSeconds(List<TestServer> servers) {
    return servers.stream().mapToDouble(each -> BenchmarkTarget.seconds(each.usage().cpu())).sum();
  }

  private static double jitSeconds(List<TestServer> servers) {
    return servers.stream()
        .mapToDouble(each -> LinuxBenchmarkEnvironment.jitCpuSeconds(each.pid()))
        .sum();
  }

  /** Returns the mean CPU seconds of the steady rounds, or NaN if the load never became steady. */
  double steadySeconds() {
    if (!isSteady) {
      return Double.NaN;
    }
    return sum(cpuSeconds.subList(cpuSeconds.size() - STEADY_ROUNDS, cpuSeconds.size()))
        / STEADY_ROUNDS;
  }

  /** Returns the CPU seconds that the earlier rounds took beyond what steady ones would have. */
  double extraSeconds() {
    List<Double> earlier = cpuSeconds.subList(0, cpuSeconds.size() - STEADY_ROUNDS);
    return Math.max(0, sum(earlier) - earlier.size() * steadySeconds());
  }

  /** Returns the steady rounds' median of another figure, given its value in each round. */
  static double steadyMedian(List<Double> rounds) {
    return rounds.stream()
        .skip(rounds.size() - STEADY_ROUNDS)
        .sorted()
        .toList()
        .get(STEADY_ROUNDS / 2);
  }

  private static double sum(List<Double> values) {
    return values.stream().mapToDouble(Double::doubleValue).sum();
  }
}
