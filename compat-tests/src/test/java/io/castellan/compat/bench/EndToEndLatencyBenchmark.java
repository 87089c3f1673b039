package io.castellan.compat.bench;

import io.castellan.compat.harness.TempWorkspace;
import io.castellan.compat.harness.ZkAndBrokerProcesses;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Measures the time from a record's scheduled send time to its consumption. Only one server runs at
 * a time, because idle servers would wake up more often than the one being measured.
 */
final class EndToEndLatencyBenchmark {
  private static final int RATE = 2_000;
  private static final int ROUNDS = 3;
  private static final int SECONDS = 40;

  /**
   * The warm-up period at the start of each round. It is not measured, because the client's JIT
   * compilation then takes CPU from both the client and the server.
   */
  private static final int WARM_UP_SECONDS = 28;

  private final BenchmarkLoadGenerator loadGenerator;

  /**
   * The median tail latencies over several rounds. The best round is not used, because a server's
   * own pauses are part of its latency.
   *
   * @param machineP99Micros the p99 of a {@link LoopbackLatencyBaseline} run immediately afterwards
   */
  record TailLatency(double p99Micros, double p999Micros, double machineP99Micros) {}

  EndToEndLatencyBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  /** Compares Castellan with the better of two Apache Kafka releases, using acks=1. */
  void run(Consumer<BenchmarkResult> rows) {
    TailLatency older = measureInIsolation(BenchmarkMain::startApache);
    TailLatency newer = measureInIsolation(BenchmarkMain::startApacheKraft);
    TailLatency castellan = measureInIsolation(BenchmarkMain::startCastellan);
    boolean olderIsBetter = older.p99Micros <= newer.p99Micros;
    TailLatency apache = olderIsBetter ? older : newer;
    rows.accept(
        BenchmarkResult.atMost(
            "end to end at 2,000/s, p99 µs " + (olderIsBetter ? "[3.4.1]" : "[4.4.0]"),
            apache.p99Micros,
            castellan.p99Micros,
            0.4));
    rows.accept(
        BenchmarkResult.withoutGoal(
            "end to end, p99.9 µs", apache.p999Micros, castellan.p999Micros));
    rows.accept(baselineResult(apache, castellan));
  }

  /**
   * Returns a result row with the machine's loopback latency at the time of each measurement, which
   * is a lower bound for any server.
   */
  static BenchmarkResult baselineResult(TailLatency apache, TailLatency castellan) {
    return BenchmarkResult.withoutGoal(
        "loopback baseline, p99 µs", apache.machineP99Micros, castellan.machineP99Micros);
  }

  private TailLatency measureInIsolation(Function<Path, ZkAndBrokerProcesses> start) {
    try (TempWorkspace workspace = new TempWorkspace("bench-latency");
        ZkAndBrokerProcesses servers = start.apply(workspace.directory("servers"))) {
      return measure(servers.bootstrap(), "1");
    }
  }

  /** Measures the cluster at the bootstrap address, using a new topic. */
  TailLatency measure(String bootstrap, String acks) {
    BenchmarkMain.requireSuccess(loadGenerator.createTopic(bootstrap, "latency", 1));
    runRound(bootstrap, acks); // Run one unmeasured round to warm up the servers.
    double[][] rounds = new double[ROUNDS][];
    Arrays.setAll(rounds, round -> runRound(bootstrap, acks));
    return new TailLatency(
        median(rounds, round -> round[1]),
        median(rounds, round -> round[2]),
        LoopbackLatencyBaseline.p99(RATE, SECONDS - WARM_UP_SECONDS));
  }

  private double[] runRound(String bootstrap, String acks) {
    String percentiles =
        BenchmarkMain.requireSuccess(
                loadGenerator.measureLatency(
                    bootstrap, "latency", RATE, SECONDS, WARM_UP_SECONDS, acks))
            .out()
            .strip();
    return Arrays.stream(percentiles.split(" ", -1)).mapToDouble(Double::parseDouble).toArray();
  }

  private static double median(double[][] rounds, ToDoubleFunction<double[]> value) {
    return Arrays.stream(rounds).mapToDouble(value).sorted().toArray()[ROUNDS / 2];
  }
}
