package io.castellan.compat.bench;

import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Measures the time from a record's scheduled send time to its consumption. Only one server runs at
 * a time, so that the background activity of idle servers does not disturb the measurement.
 */
final class EndToEndLatencyBenchmark {
  private static final int RATE = 2_000;
  private static final int ROUNDS = 3;
  private static final int SECONDS = 40;

  /**
   * The warm-up period at the start of each round. It is not measured, because JIT compilation in
   * the client JVM competes with the client and the server for CPU during this time.
   */
  private static final int WARM_UP_SECONDS = 28;

  private final BenchmarkLoadGenerator loadGenerator;

  /**
   * The p99 and p99.9 latencies of one server. Each value is the median over several benchmark
   * rounds; the best round would hide the server's pauses.
   *
   * @param machineP99Micros the machine's baseline p99, measured with {@link
   *     LoopbackLatencyBenchmark} immediately afterwards
   */
  record TailLatency(double p99Micros, double p999Micros, double machineP99Micros) {}

  EndToEndLatencyBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  /**
   * Compares Castellan's end-to-end latency at acks=1 with that of Apache Kafka 3.4.1 or 4.4.0,
   * whichever is better.
   */
  void run(Consumer<BenchmarkResult> rows) {
    TailLatency older = measureInIsolation(BenchmarkMain::startApache);
    TailLatency newer = measureInIsolation(BenchmarkMain::startApacheKraft);
    TailLatency castellan = measureInIsolation(BenchmarkMain::startCastellan);
    boolean olderIsBetter = older.p99Micros <= newer.p99Micros;
    TailLatency apache = olderIsBetter ? older : newer;
    rows.accept(
        new BenchmarkResult(
            "end to end at 2,000/s, p99 µs " + (olderIsBetter ? "[3.4.1]" : "[4.4.0]"),
            apache.p99Micros,
            castellan.p99Micros));
    rows.accept(
        new BenchmarkResult("end to end, p99.9 µs", apache.p999Micros, castellan.p999Micros));
    rows.accept(baselineResult(apache, castellan));
  }

  /**
   * Returns a report row with the machine's loopback latency, as measured during the Apache run and
   * during the Castellan run. No server can have a lower latency than this baseline.
   */
  static BenchmarkResult baselineResult(TailLatency apache, TailLatency castellan) {
    return new BenchmarkResult(
        "loopback baseline, p99 µs", apache.machineP99Micros, castellan.machineP99Micros);
  }

  private TailLatency measureInIsolation(Function<Path, SingleBroker> start) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-latency");
        SingleBroker servers = start.apply(workspace.directory("servers"))) {
      return measure(servers.bootstrap(), "1");
    }
  }

  /** Measures the end-to-end latency of the cluster at the bootstrap address, using a new topic. */
  TailLatency measure(String bootstrap, String acks) {
    BenchmarkMain.requireSuccess(loadGenerator.createTopic(bootstrap, "latency", 1));
    runRound(bootstrap, acks); // Run one unmeasured round to warm up the servers.
    double[][] rounds = new double[ROUNDS][];
    Arrays.setAll(rounds, round -> runRound(bootstrap, acks));
    return new TailLatency(
        median(rounds, round -> round[1]),
        median(rounds, round -> round[2]),
        LoopbackLatencyBenchmark.p99(RATE, SECONDS - WARM_UP_SECONDS));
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
