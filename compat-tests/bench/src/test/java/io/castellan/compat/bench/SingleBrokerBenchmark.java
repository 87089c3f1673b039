package io.castellan.compat.bench;

import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;

/**
 * Compares a single Castellan broker with the better of two Apache Kafka releases: 3.4.1 with
 * ZooKeeper, and 4.4.0 in KRaft mode.
 */
final class SingleBrokerBenchmark implements AutoCloseable {
  private static final int ROUNDS = 2;

  /**
   * The number of produce rounds: enough for JIT compilation to finish, so that the steady-state
   * cost is measured.
   */
  private static final int PRODUCE_ROUNDS = 3;

  /**
   * The number of rounds in the consume benchmark. It needs more rounds than the produce benchmark
   * for JIT compilation to finish, because each round sends only about 600 fetches.
   */
  private static final int CONSUME_ROUNDS = 10;

  private static final int WARM_UP_RECORDS = 300_000;
  private static final int RECORDS = 600_000;
  private static final int MORE_CONNECTIONS = 4_000;

  private final BenchmarkLoadGenerator loadGenerator;
  private final Consumer<BenchmarkResult> rows;
  private final TempServerDirectories workspace = new TempServerDirectories("bench-brokers");
  private final BenchmarkTarget castellan;
  private final List<BenchmarkTarget> targets;

  SingleBrokerBenchmark(BenchmarkLoadGenerator loadGenerator, Consumer<BenchmarkResult> rows) {
    this.loadGenerator = loadGenerator;
    this.rows = rows;
    SingleBroker older = BenchmarkMain.startApache(workspace);
    SingleBroker newer = BenchmarkMain.startApacheKraft(workspace.directory("4.4.0"));
    this.castellan = new BenchmarkTarget("castellan", BenchmarkMain.startCastellan(workspace));
    this.targets =
        List.of(
            new BenchmarkTarget("3.4.1", older), new BenchmarkTarget("4.4.0", newer), castellan);
  }

  void run(Set<BenchmarkPhase> phases) {
    if (phases.contains(BenchmarkPhase.IDLE)) {
      // Measure the memory cost of idle connections first. After a load test, the connections could
      // reuse freed memory, which would hide their cost.
      measureIdleConnections();
    }
    if (phases.contains(BenchmarkPhase.PRODUCE) || phases.contains(BenchmarkPhase.CONSUME)) {
      produce("bench", BenchmarkLoadGenerator.RECORD_SIZE, "produce, server CPU s/GB");
    }
    if (phases.contains(BenchmarkPhase.SMALL)) {
      produce(
          "small", BenchmarkLoadGenerator.SMALL_RECORD_SIZE, "produce 100 bytes, server CPU s/GB");
    }
    if (phases.contains(BenchmarkPhase.ACKSALL)) {
      produceAcksAll();
    }
    if (phases.contains(BenchmarkPhase.CONSUME)) {
      consume();
    }
    if (phases.contains(BenchmarkPhase.PRODUCE) || phases.contains(BenchmarkPhase.CONSUME)) {
      compare(Math::min, 1, "resident memory under load, MiB", BenchmarkTarget::residentMib);
    }
  }

  /**
   * Measures resident memory with 1,000 idle connections, and then the memory that each further
   * connection adds.
   */
  private void measureIdleConnections() {
    double[] kibPerConnection = new double[targets.size()];
    compare(
        Math::min,
        1,
        "resident memory with 1,000 idle connections, MiB",
        target -> {
          try (IdleConnectionLoadGenerator idle = new IdleConnectionLoadGenerator(target)) {
            idle.open(1_000);
            double withThousand = target.residentMib();
            idle.open(MORE_CONNECTIONS);
            kibPerConnection[targets.indexOf(target)] =
                Math.max(0, target.residentMib() - withThousand) * 1024 / MORE_CONNECTIONS;
            return withThousand;
          }
        });
    rows.accept(
        new BenchmarkResult(
            "resident memory per extra connection, KiB",
            Math.min(kibPerConnection[0], kibPerConnection[1]),
            kibPerConnection[2]));
  }

  private void produce(String topic, int recordSize, String description) {
    int warmUp = WARM_UP_RECORDS / 1000 * BenchmarkLoadGenerator.RECORD_SIZE / recordSize * 1000;
    int records = RECORDS / 1000 * BenchmarkLoadGenerator.RECORD_SIZE / recordSize * 1000;
    for (BenchmarkTarget target : targets) {
      BenchmarkMain.requireSuccess(loadGenerator.createTopic(target, topic));
      BenchmarkMain.requireSuccess(loadGenerator.produce(target, topic, warmUp, recordSize, "1"));
    }
    compare(
        Math::min,
        PRODUCE_ROUNDS,
        description,
        target ->
            target.cpuSeconds(() -> loadGenerator.produce(target, topic, records, recordSize, "1"))
                / gigabytes(records, recordSize));
  }

  private void produceAcksAll() {
    Path payload = workspace.directory("payload").resolve("record");
    try {
      Files.writeString(payload, "x".repeat(BenchmarkLoadGenerator.RECORD_SIZE));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    for (BenchmarkTarget target : targets) {
      BenchmarkMain.requireSuccess(loadGenerator.createTopic(target, "acksall"));
      BenchmarkMain.requireSuccess(
          loadGenerator.produceLines(target, "acksall", WARM_UP_RECORDS, payload));
    }
    compare(
        Math::max,
        ROUNDS,
        "produce acks=all, MB/s",
        target ->
            megabytesPerSecond(
                BenchmarkMain.requireSuccess(
                    loadGenerator.produceLines(target, "acksall", 2 * RECORDS, payload))));
  }

  /**
   * Parses the throughput from producer-perf-test output, which ends with {@code … records/sec
   * (12.34 MB/sec), …}.
   */
  static double megabytesPerSecond(CliToolResult run) {
    String out = run.out();
    int end = out.lastIndexOf(" MB/sec");
    return Double.parseDouble(out.substring(out.lastIndexOf('(', end) + 1, end));
  }

  private void consume() {
    for (BenchmarkTarget target : targets) {
      BenchmarkMain.requireSuccess(loadGenerator.consume(target, "bench", WARM_UP_RECORDS));
    }
    compare(
        Math::min,
        CONSUME_ROUNDS,
        "consume, server CPU s/GB",
        target ->
            target.cpuSeconds(() -> loadGenerator.consume(target, "bench", RECORDS))
                / gigabytes(RECORDS, BenchmarkLoadGenerator.RECORD_SIZE));
  }

  /**
   * Measures each broker under test in turn and reports its best result over several rounds,
   * because noise can only increase a measured cost.
   */
  private void compare(
      BiFunction<Double, Double, Double> better,
      int rounds,
      String description,
      ToDoubleFunction<BenchmarkTarget> measure) {
    double[] best = new double[targets.size()];
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < best.length; i++) {
        double value = measure.applyAsDouble(targets.get(i));
        best[i] = round == 0 ? value : better.apply(best[i], value);
      }
    }
    double bestApache = better.apply(best[0], best[1]);
    String text = description + (bestApache == best[0] ? " [3.4.1]" : " [4.4.0]");
    rows.accept(new BenchmarkResult(text, bestApache, best[2]));
  }

  private static double gigabytes(int records, int recordSize) {
    return (double) records * recordSize / 1e9;
  }

  @Override
  public void close() {
    try (workspace) {
      targets.forEach(target -> target.servers().close());
    }
  }
}
