package io.castellan.compat.bench;

import static io.castellan.compat.bench.IdleWebConsoleOverheadBenchmark.SAMPLE_INTERVAL;

import io.castellan.compat.bench.WebConsoleComparisonGroup.Values;
import io.castellan.compat.harness.TempServerDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;

/**
 * Measures how much an enabled console adds to the CPU time for producing, while nobody has it
 * open.
 *
 * <p>The goal is about as small as the variation between two identical JVMs, so the result is a
 * mean over many JVMs. The servers of a round are loaded at the same time, so that other activity
 * on the machine affects them equally.
 */
final class IdleWebConsoleProduceCpuBenchmark {
  private static final double GOAL = 1.02;
  private static final int ROUNDS = 4;
  private static final int GROUPS_PER_ROUND = 3;

  /**
   * The 97.5th percentile of Student's t distribution for the 12 groups (11 degrees of freedom).
   */
  private static final double T_QUANTILE = 2.201;

  /** Covers the console's first two history samples, which load its classes. */
  private static final Duration MIN_WARM_UP = Duration.ofSeconds(40);

  private static final Duration MAX_WARM_UP = Duration.ofSeconds(60);
  private static final Duration WARM_UP_STEP = Duration.ofSeconds(5);

  /** The JIT compilers count as idle if they use less than this share of the servers' CPU time. */
  private static final double IDLE_JIT_SHARE = 0.02;

  /** A round writes tens of gigabytes, of which retention keeps about one. */
  private static final List<String> SHORT_RETENTION =
      List.of(
          "log.segment.bytes=" + (32 << 20),
          "log.retention.bytes=" + (32 << 20),
          "log.retention.check.interval.ms=500",
          "log.initial.task.delay.ms=0",
          "log.segment.delete.delay.ms=0");

  private static final Path TMPFS = Path.of("/dev/shm");
  private static final long MIN_TMPFS_BYTES = 4L << 30;

  /** The CPU seconds per gigabyte that a server used during one interval. */
  private record CpuCost(double jit, double withoutJit) {
    double total() {
      return jit + withoutJit;
    }
  }

  /** The geometric mean of one ratio from each group, with its 95 % confidence interval. */
  private record MeanRatio(double mean, double low, double high) {
    static MeanRatio of(List<Values> groups, ToDoubleFunction<Values> ratio) {
      double[] logs = groups.stream().mapToDouble(ratio).map(Math::log).toArray();
      double mean = Arrays.stream(logs).average().orElseThrow();
      double variance =
          Arrays.stream(logs).map(log -> (log - mean) * (log - mean)).sum() / (logs.length - 1);
      double margin = T_QUANTILE * Math.sqrt(variance / logs.length);
      return new MeanRatio(Math.exp(mean), Math.exp(mean - margin), Math.exp(mean + margin));
    }

    String format() {
      return String.format(Locale.ROOT, "%.3f (%.3f to %.3f)", mean, low, high);
    }
  }

  private final List<Values> total = new ArrayList<>();
  private final List<Values> withoutJit = new ArrayList<>();

  void run() {
    for (int round = 1; round <= ROUNDS; round++) {
      try {
        runRound(round);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    System.out.printf(
        "%-44s %9s %9s  %-22s  %-22s  %s%n",
        "Idle console: mean (95 % confidence)",
        "disabled",
        "enabled",
        "enabled/disabled",
        "disabled/disabled",
        "goal");
    print("produce, server CPU s/GB", total);
    print("  without the JIT compiler's threads", withoutJit);
  }

  private void runRound(int round) throws IOException {
    List<WebConsoleComparisonGroup> groups = new ArrayList<>();
    try (LockstepProducer producer = new LockstepProducer()) {
      for (int i = 0; i < GROUPS_PER_ROUND; i++) {
        groups.add(new WebConsoleComparisonGroup(newWorkspace()));
        groups
            .get(i)
            .start(i, SHORT_RETENTION, server -> producer.connect(server.servers().kafkaPort()));
      }
      List<BenchmarkTarget> servers =
          groups.stream().flatMap(group -> group.servers().stream()).toList();
      Duration warmUp = warmUp(producer, servers);
      // Any period of this length includes one history sample.
      Interval measured = Interval.measure(producer, servers, SAMPLE_INTERVAL);
      for (WebConsoleComparisonGroup group : groups) {
        total.add(group.measure(server -> measured.cost(server).total()));
        withoutJit.add(group.measure(server -> measured.cost(server).withoutJit()));
      }
      System.err.printf(
          Locale.ROOT,
          "Produce round %d of %d: %d s of warm-up, then %.1f MB/s per server, JIT %.1f %% of CPU%n",
          round,
          ROUNDS,
          warmUp.toSeconds(),
          measured.bytes() / 1e6 / SAMPLE_INTERVAL.toSeconds(),
          100 * measured.jitShare());
    } finally {
      groups.forEach(WebConsoleComparisonGroup::close);
    }
  }

  /** Prefers tmpfs, because a disk's writeback would add noise and limit the total throughput. */
  private static TempServerDirectories newWorkspace() {
    return TMPFS.toFile().getUsableSpace() >= MIN_TMPFS_BYTES
        ? new TempServerDirectories(TMPFS, "bench-console")
        : new TempServerDirectories("bench-console");
  }

  /** Produces until the JIT compilers are idle, and returns how long that took. */
  private static Duration warmUp(LockstepProducer producer, List<BenchmarkTarget> servers)
      throws IOException {
    Duration elapsed = Duration.ZERO;
    boolean isWarm = false;
    while (!isWarm && elapsed.compareTo(MAX_WARM_UP) < 0) {
      double jitShare = Interval.measure(producer, servers, WARM_UP_STEP).jitShare();
      elapsed = elapsed.plus(WARM_UP_STEP);
      isWarm = elapsed.compareTo(MIN_WARM_UP) >= 0 && jitShare < IDLE_JIT_SHARE;
    }
    return elapsed;
  }

  /** A period of producing, in which each server has received the same number of bytes. */
  private record Interval(long bytes, Map<BenchmarkTarget, CpuCost> costs) {
    static Interval measure(
        LockstepProducer producer, List<BenchmarkTarget> servers, Duration duration)
        throws IOException {
      Map<BenchmarkTarget, ThreadCpuSnapshot> before = new HashMap<>();
      servers.forEach(server -> before.put(server, ThreadCpuSnapshot.of(server)));
      long bytes = producer.produce(duration);
      Map<BenchmarkTarget, CpuCost> costs = new HashMap<>();
      before.forEach(
          (server, start) -> {
            ThreadCpuSnapshot end = ThreadCpuSnapshot.of(server);
            double jit = end.jitSecondsSince(start);
            double other = end.otherSecondsSince(start);
            costs.put(server, new CpuCost(jit * 1e9 / bytes, other * 1e9 / bytes));
          });
      return new Interval(bytes, costs);
    }

    CpuCost cost(BenchmarkTarget server) {
      return Objects.requireNonNull(costs.get(server));
    }

    double jitShare() {
      return costs.values().stream().mapToDouble(CpuCost::jit).sum()
          / costs.values().stream().mapToDouble(CpuCost::total).sum();
    }
  }

  private static void print(String label, List<Values> groups) {
    MeanRatio ratio = MeanRatio.of(groups, group -> group.enabled() / baseline(group));
    System.out.printf(
        Locale.ROOT,
        "%-44s %9.3f %9.3f  %-22s  %-22s  <= %.2f %s%s%n",
        label,
        groups.stream().mapToDouble(group -> baseline(group)).average().orElseThrow(),
        groups.stream().mapToDouble(Values::enabled).average().orElseThrow(),
        ratio.format(),
        MeanRatio.of(groups, group -> group.disabledAgain() / group.disabled()).format(),
        GOAL,
        ratio.mean() <= GOAL ? "met" : "MISSED",
        ratio.low() <= GOAL && GOAL < ratio.high() ? ", but within the noise" : "");
  }

  /** Uses both servers without a console, which halves the variance of the baseline. */
  private static double baseline(Values group) {
    return Math.sqrt(group.disabled() * group.disabledAgain());
  }
}
