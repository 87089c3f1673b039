package io.castellan.compat.bench;

import io.castellan.compat.client.OffsetCommitBenchmarkClient;
import io.castellan.compat.client.TransactionBenchmarkClient;
import io.castellan.compat.harness.TempServerDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.DoubleBinaryOperator;
import java.util.function.ToDoubleFunction;

/** Compares the group and transaction coordinators of Castellan and Apache Kafka 3.4.1. */
final class CoordinatorBenchmark implements AutoCloseable {
  private static final int ROUNDS = 3;
  private static final int COMMITTING_GROUPS = 8;
  private static final int COMMITS = 20_000;
  private static final int TRANSACTIONS = 1_000;
  private static final int RECORDS = 100;
  private static final int MEMBERS = 300;
  private static final int REBALANCES = 100;

  /**
   * The number of measured rebalance rounds. It is high because JIT compilation in both brokers
   * affects the first few.
   */
  private static final int REBALANCE_ROUNDS = 12;

  private final BenchmarkLoadGenerator loadGenerator;
  private final TempServerDirectories workspace = new TempServerDirectories("bench-coordinators");
  private final BenchmarkTarget apache;
  private final BenchmarkTarget castellan;

  /**
   * Starts the Apache and Castellan servers, and creates a test topic and the offsets topic on
   * each.
   */
  CoordinatorBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
    this.apache = new BenchmarkTarget("apache", BenchmarkMain.startApache(workspace));
    this.castellan = new BenchmarkTarget("castellan", BenchmarkMain.startCastellan(workspace));
    for (BenchmarkTarget target : List.of(apache, castellan)) {
      BenchmarkMain.requireSuccess(loadGenerator.createTopic(target, "t"));
      loadGenerator.runKafkaClient(
          OffsetCommitBenchmarkClient.class, target.servers().bootstrap(), "t", "1", "1");
    }
  }

  void run(Set<BenchmarkPhase> phases, Consumer<BenchmarkResult> rows) {
    if (phases.contains(BenchmarkPhase.COMMITS)) {
      double[] minimum =
          best(
              ROUNDS,
              Math::min,
              target -> target.cpuSecondsOf(() -> commit(target)) * 1e6 / COMMITS);
      rows.accept(new BenchmarkResult("offset commit, server CPU µs", minimum[0], minimum[1]));
    }
    if (phases.contains(BenchmarkPhase.TRANSACTIONS)) {
      double[] maximum = best(ROUNDS, Math::max, this::transactionsPerSecond);
      rows.accept(
          new BenchmarkResult("transactions of 100 records, per second", maximum[0], maximum[1]));
    }
    if (phases.contains(BenchmarkPhase.REBALANCE)) {
      Map<BenchmarkTarget, Double> fastestMs = new HashMap<>();
      double[] minimum =
          best(
              REBALANCE_ROUNDS,
              Math::min,
              target ->
                  target.cpuSecondsOf(() -> fastestMs.merge(target, rebalance(target), Math::min)));
      double toMillis = 1e3 / REBALANCES;
      rows.accept(
          new BenchmarkResult(
              "rebalance of 300 members, server CPU ms",
              minimum[0] * toMillis,
              minimum[1] * toMillis));
      rows.accept(
          new BenchmarkResult(
              "rebalance of 300 members, elapsed ms",
              fastestMs.getOrDefault(apache, 0.0),
              fastestMs.getOrDefault(castellan, 0.0)));
    }
  }

  /**
   * Generates offset commit load from several consumer groups. Each group has one consumer, which
   * commits synchronously in a loop.
   */
  private void commit(BenchmarkTarget target) {
    loadGenerator.runKafkaClient(
        OffsetCommitBenchmarkClient.class,
        target.servers().bootstrap(),
        "t",
        Integer.toString(COMMITTING_GROUPS),
        Integer.toString(COMMITS));
  }

  private double transactionsPerSecond(BenchmarkTarget target) {
    return Double.parseDouble(
        loadGenerator.runKafkaClient(
            TransactionBenchmarkClient.class,
            target.servers().bootstrap(),
            "t",
            Integer.toString(TRANSACTIONS),
            Integer.toString(RECORDS)));
  }

  /** Runs many rebalances of one group and returns the duration of the fastest, in milliseconds. */
  private static double rebalance(BenchmarkTarget target) {
    String group = "crowd-" + System.nanoTime();
    try (ClassicGroupLoadGenerator members =
        new ClassicGroupLoadGenerator(target.servers().kafkaPort(), group, MEMBERS)) {
      double minimum = Double.MAX_VALUE;
      for (int i = 0; i < REBALANCES; i++) {
        minimum = Math.min(minimum, members.rebalance() * 1_000);
      }
      return minimum;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Measures Apache Kafka and Castellan alternately for several rounds, and returns each server's
   * best result. The first round is a warm-up and is discarded.
   */
  private double[] best(
      int rounds, DoubleBinaryOperator better, ToDoubleFunction<BenchmarkTarget> measure) {
    double[] best = new double[2];
    for (int round = 0; round <= rounds; round++) {
      double[] current = {measure.applyAsDouble(apache), measure.applyAsDouble(castellan)};
      for (int i = 0; i < current.length; i++) {
        best[i] = round <= 1 ? current[i] : better.applyAsDouble(best[i], current[i]);
      }
    }
    return best;
  }

  @Override
  public void close() {
    try (workspace) {
      apache.servers().close();
      castellan.servers().close();
    }
  }
}
