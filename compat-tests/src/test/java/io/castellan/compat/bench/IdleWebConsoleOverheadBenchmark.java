package io.castellan.compat.bench;

import io.castellan.compat.client.MultiClusterProducer;
import io.castellan.compat.harness.PortAllocator;
import io.castellan.compat.harness.SingleBrokerClusterProcesses;
import io.castellan.compat.harness.TempServerDirectories;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Measures what an enabled console costs while nobody has it open.
 *
 * <p>Each round compares three servers: one with the console, and two without. The ratio between
 * the latter two shows the noise of the measurement.
 */
final class IdleWebConsoleOverheadBenchmark {
  private static final int START_ROUNDS = 9;
  private static final int RUNNING_ROUNDS = 3;
  private static final String TOPIC = "bench";
  private static final int RECORDS_PER_SECOND = 40_000;
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(8);
  private static final Duration WARM_UP = Duration.ofSeconds(10);

  /** The default of {@code castellan.console.history.interval.ms}. */
  static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(30);

  private enum Variant {
    DISABLED,
    ENABLED,
    DISABLED_AGAIN
  }

  /** One server of each variant, with its own empty directories. */
  private static final class Round implements AutoCloseable {
    final TempServerDirectories workspace = new TempServerDirectories("bench-console");
    final Map<Variant, BenchmarkTarget> servers = new LinkedHashMap<>();

    BenchmarkTarget start(Variant variant) {
      List<String> config =
          variant == Variant.ENABLED
              ? List.of("castellan.console.listener=127.0.0.1:" + PortAllocator.free())
              : List.of();
      BenchmarkTarget server =
          new BenchmarkTarget(
              variant.name(),
              SingleBrokerClusterProcesses.castellan(
                  workspace.directory(variant.name()), config, List.of()));
      servers.put(variant, server);
      return server;
    }

    Map<Variant, Double> measure(ToDoubleFunction<BenchmarkTarget> measurement) {
      Map<Variant, Double> values = new EnumMap<>(Variant.class);
      servers.forEach((variant, server) -> values.put(variant, measurement.applyAsDouble(server)));
      return values;
    }

    /** Returns a supplier of the CPU seconds that each server has used since this call. */
    Supplier<Map<Variant, Double>> startMeasuringCpuWithoutJit() {
      Map<String, ThreadCpuSnapshot> before = new HashMap<>();
      servers.values().forEach(server -> before.put(server.name(), threadCpu(server)));
      return () ->
          measure(
              server ->
                  threadCpu(server)
                      .secondsSince(Objects.requireNonNull(before.get(server.name()))));
    }

    private static ThreadCpuSnapshot threadCpu(BenchmarkTarget server) {
      return ThreadCpuSnapshot.of(server.servers().kafka().pid());
    }

    @Override
    public void close() {
      servers.values().forEach(server -> server.servers().kafka().kill());
      workspace.close();
    }
  }

  /** The CPU seconds that each server of a round used to receive the same records. */
  private record ProduceCpu(
      double gigabytes, Map<Variant, Double> total, Map<Variant, Double> withoutJit) {
    Map<Variant, Double> perGigabyte(Map<Variant, Double> seconds) {
      Map<Variant, Double> costs = new EnumMap<>(seconds);
      costs.replaceAll((variant, cpu) -> cpu / gigabytes);
      return costs;
    }

    /**
     * Adds each server's extra idle CPU time to the same baseline: the produce CPU time without a
     * console. The result leaves out the variation of the produce path between JVMs.
     */
    Map<Variant, Double> baselinePlus(Map<Variant, Double> idleSeconds) {
      double baseline = value(withoutJit, Variant.DISABLED) - value(idleSeconds, Variant.DISABLED);
      Map<Variant, Double> seconds = new EnumMap<>(idleSeconds);
      seconds.replaceAll((variant, idle) -> baseline + idle);
      return perGigabyte(seconds);
    }
  }

  private final BenchmarkLoadGenerator loadGenerator;

  IdleWebConsoleOverheadBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  void run() {
    System.out.printf(
        "%-44s %9s %9s  %-21s  %-21s  %s%n",
        "Idle console", "disabled", "enabled", "enabled/disabled", "disabled/disabled", "goal");
    measureStartupTime();
    List<Round> rounds = new ArrayList<>();
    try {
      for (int i = 0; i < RUNNING_ROUNDS; i++) {
        Round round = new Round();
        rounds.add(round);
        startOrder(i).forEach(round::start);
      }
      measureMemory(rounds);
      List<Map<Variant, Double>> idleSeconds = idleCpu(rounds);
      List<ProduceCpu> produceCosts = new ArrayList<>();
      while (!rounds.isEmpty()) {
        // Close each round when it is done, to free its disk space for the next one.
        try (Round round = rounds.remove(0)) {
          produceCosts.add(produceCpu(round));
        }
      }
      printProduceCpu(produceCosts, idleSeconds);
    } finally {
      rounds.forEach(Round::close);
    }
  }

  /** Rotates the variants, so that each takes every position equally often. */
  private static List<Variant> startOrder(int round) {
    List<Variant> order = new ArrayList<>(List.of(Variant.values()));
    Collections.rotate(order, round);
    return order;
  }

  private static void measureStartupTime() {
    List<Map<Variant, Double>> seconds = new ArrayList<>();
    for (int i = 0; i < START_ROUNDS; i++) {
      try (Round round = new Round()) {
        // A server that kept running would compete for CPU time with the next one's startup.
        startOrder(i).forEach(variant -> round.start(variant).servers().kafka().kill());
        seconds.add(round.measure(server -> BenchmarkTarget.seconds(server.servers().startTime())));
      }
    }
    print("startup until both protocols respond, s", 1.1, seconds);
  }

  /** Measures twice, because the console samples its history only once the cluster has a topic. */
  private void measureMemory(List<Round> rounds) {
    BenchmarkMain.sleep(IDLE_PERIOD);
    printMemory("resident memory without topics, MiB", rounds);
    for (Round round : rounds) {
      round.servers.values().forEach(server -> loadGenerator.timeCreation(server, TOPIC, 1));
    }
    BenchmarkMain.sleep(SAMPLE_INTERVAL.plus(IDLE_PERIOD));
    printMemory("resident memory with a topic, MiB", rounds);
  }

  private static void printMemory(String label, List<Round> rounds) {
    print(
        label,
        1.1,
        rounds.stream().map(round -> round.measure(BenchmarkTarget::residentMib)).toList());
  }

  /** Measures one sampling interval without clients, which includes one history sample. */
  private static List<Map<Variant, Double>> idleCpu(List<Round> rounds) {
    List<Supplier<Map<Variant, Double>>> measurements =
        rounds.stream().map(Round::startMeasuringCpuWithoutJit).toList();
    BenchmarkMain.sleep(SAMPLE_INTERVAL);
    return measurements.stream().map(Supplier::get).toList();
  }

  private static void printProduceCpu(
      List<ProduceCpu> rounds, List<Map<Variant, Double>> idleSeconds) {
    print(
        "produce, server CPU s/GB",
        1.02,
        rounds.stream().map(cpu -> cpu.perGigabyte(cpu.total())).toList());
    print(
        "  without the JIT compiler's threads",
        1.02,
        rounds.stream().map(cpu -> cpu.perGigabyte(cpu.withoutJit())).toList());
    print(
        "  disabled, plus the extra idle CPU",
        1.02,
        IntStream.range(0, rounds.size())
            .mapToObj(i -> rounds.get(i).baselinePlus(idleSeconds.get(i)))
            .toList());
  }

  /**
   * Loads a round's servers at the same time, so that other activity on the machine affects them
   * equally. The measurement lasts one sampling interval, and so includes one history sample.
   */
  private ProduceCpu produceCpu(Round round) {
    produce(round, WARM_UP);
    Map<Variant, Double> before = round.measure(IdleWebConsoleOverheadBenchmark::cpuSeconds);
    Supplier<Map<Variant, Double>> withoutJit = round.startMeasuringCpuWithoutJit();
    double gigabytes = produce(round, SAMPLE_INTERVAL) / 1e9;
    Map<Variant, Double> costs = round.measure(IdleWebConsoleOverheadBenchmark::cpuSeconds);
    before.forEach((variant, cpu) -> costs.merge(variant, cpu, (end, start) -> end - start));
    return new ProduceCpu(gigabytes, costs, withoutJit.get());
  }

  private static double cpuSeconds(BenchmarkTarget server) {
    return BenchmarkTarget.seconds(server.servers().kafka().usage().cpu());
  }

  /** Returns the bytes that each server has received. */
  private long produce(Round round, Duration duration) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                TOPIC, Long.toString(duration.toSeconds()), Integer.toString(RECORDS_PER_SECOND)));
    // The client serves its clusters in argument order, so use the rotated start order.
    round.servers.values().forEach(server -> arguments.add(server.servers().bootstrap()));
    return Long.parseLong(
        loadGenerator.runKafkaClient(MultiClusterProducer.class, arguments.toArray(String[]::new)));
  }

  private static void print(String label, double goal, List<Map<Variant, Double>> rounds) {
    double[] ratios = sortedRatios(rounds, Variant.ENABLED);
    System.out.printf(
        Locale.ROOT,
        "%-44s %9s %9s  %-21s  %-21s  <= %.2f %s%n",
        label,
        medianValue(rounds, Variant.DISABLED),
        medianValue(rounds, Variant.ENABLED),
        medianAndRange(ratios),
        medianAndRange(sortedRatios(rounds, Variant.DISABLED_AGAIN)),
        goal,
        median(ratios) <= goal ? "met" : "MISSED");
  }

  private static String medianValue(List<Map<Variant, Double>> rounds, Variant variant) {
    return BenchmarkResult.formatValue(
        median(rounds.stream().mapToDouble(round -> value(round, variant)).sorted().toArray()));
  }

  private static double[] sortedRatios(List<Map<Variant, Double>> rounds, Variant variant) {
    return rounds.stream()
        .mapToDouble(round -> value(round, variant) / value(round, Variant.DISABLED))
        .sorted()
        .toArray();
  }

  private static double value(Map<Variant, Double> round, Variant variant) {
    return Objects.requireNonNull(round.get(variant));
  }

  private static String medianAndRange(double[] sorted) {
    return String.format(
        Locale.ROOT, "%.3f (%.2f to %.2f)", median(sorted), sorted[0], sorted[sorted.length - 1]);
  }

  static double median(double[] sorted) {
    return sorted[sorted.length / 2];
  }
}
