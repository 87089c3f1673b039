package io.castellan.compat.bench;

import io.castellan.compat.bench.WebConsoleComparisonGroup.Values;
import io.castellan.compat.harness.TempServerDirectories;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** Measures the startup time and memory that an enabled console costs while nobody has it open. */
final class IdleWebConsoleOverheadBenchmark {
  private static final int STARTUP_GROUPS = 9;
  private static final int MEMORY_GROUPS = 3;
  private static final double GOAL = 1.1;
  private static final String TOPIC = "bench";
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(8);

  /** The default of {@code castellan.console.history.interval.ms}. */
  static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(30);

  private final BenchmarkLoadGenerator loadGenerator;

  IdleWebConsoleOverheadBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  void run() {
    System.out.printf(
        "%-44s %9s %9s  %-22s  %-22s  %s%n",
        "Idle console: median (range)",
        "disabled",
        "enabled",
        "enabled/disabled",
        "disabled/disabled",
        "goal");
    measureStartupTime();
    List<WebConsoleComparisonGroup> groups = new ArrayList<>();
    try {
      for (int i = 0; i < MEMORY_GROUPS; i++) {
        groups.add(newGroup());
        groups.get(i).start(i, List.of(), server -> {});
      }
      measureMemory(groups);
    } finally {
      groups.forEach(WebConsoleComparisonGroup::close);
    }
  }

  private static WebConsoleComparisonGroup newGroup() {
    return new WebConsoleComparisonGroup(new TempServerDirectories("bench-console"));
  }

  private static void measureStartupTime() {
    List<Values> seconds = new ArrayList<>();
    for (int i = 0; i < STARTUP_GROUPS; i++) {
      try (WebConsoleComparisonGroup group = newGroup()) {
        // A server that kept running would compete for CPU time with the next one's startup.
        group.start(i, List.of(), server -> server.servers().kafka().kill());
        seconds.add(group.measure(server -> BenchmarkTarget.seconds(server.servers().startTime())));
      }
    }
    print("startup until both protocols respond, s", seconds);
  }

  /** Measures twice, because the console samples its history only once the cluster has a topic. */
  private void measureMemory(List<WebConsoleComparisonGroup> groups) {
    BenchmarkMain.sleep(IDLE_PERIOD);
    printMemory("resident memory without topics, MiB", groups);
    for (WebConsoleComparisonGroup group : groups) {
      group.servers().forEach(server -> loadGenerator.timeCreation(server, TOPIC, 1));
    }
    BenchmarkMain.sleep(SAMPLE_INTERVAL.plus(IDLE_PERIOD));
    printMemory("resident memory with a topic, MiB", groups);
  }

  private static void printMemory(String label, List<WebConsoleComparisonGroup> groups) {
    print(
        label, groups.stream().map(group -> group.measure(BenchmarkTarget::residentMib)).toList());
  }

  private static void print(String label, List<Values> groups) {
    double[] ratios = sorted(groups, group -> group.enabled() / group.disabled());
    System.out.printf(
        Locale.ROOT,
        "%-44s %9s %9s  %-22s  %-22s  <= %.2f %s%n",
        label,
        BenchmarkResult.formatValue(median(sorted(groups, Values::disabled))),
        BenchmarkResult.formatValue(median(sorted(groups, Values::enabled))),
        medianAndRange(ratios),
        medianAndRange(sorted(groups, group -> group.disabledAgain() / group.disabled())),
        GOAL,
        median(ratios) <= GOAL ? "met" : "MISSED");
  }

  private static double[] sorted(List<Values> groups, ToDoubleFunction<Values> value) {
    return groups.stream().mapToDouble(value).sorted().toArray();
  }

  private static String medianAndRange(double[] sorted) {
    return String.format(
        Locale.ROOT, "%.3f (%.2f to %.2f)", median(sorted), sorted[0], sorted[sorted.length - 1]);
  }

  static double median(double[] sorted) {
    return sorted[sorted.length / 2];
  }
}
