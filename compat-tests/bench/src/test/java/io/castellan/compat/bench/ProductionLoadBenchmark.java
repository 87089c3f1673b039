package io.castellan.compat.bench;

import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.TempServerDirectories;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Measures the server CPU time of encrypted, compressed and plaintext traffic, on a freshly started
 * broker and on a warm one.
 *
 * <p>For each load and broker, a new process gets several equal rounds. The first round is the
 * fresh figure, and the mean of the last {@link #WARM_ROUNDS} is the warm figure. Only one broker
 * runs at a time.
 */
final class ProductionLoadBenchmark implements AutoCloseable {
  static final int WARM_ROUNDS = 2;
  private static final int RECORDS = 500_000;
  private static final long ROUND_BYTES = (long) RECORDS * BenchmarkLoadGenerator.RECORD_SIZE;
  private static final double GIGABYTES = 1e-9 * ROUND_BYTES;
  private static final int HANDSHAKES = 400;

  /** Enough that a batch rarely contains the same record twice, which would compress too well. */
  private static final int DISTINCT_RECORDS = 8192;

  /** A broker counts as idle if it uses at most one 10 ms clock tick in this time. */
  private static final Duration IDLE_WINDOW = Duration.ofMillis(100);

  private static final int MAX_IDLE_WINDOWS = 30;

  /** The kinds of work that a round can contain. Each has its own rows in the table. */
  private enum Operation {
    PRODUCE("s/GB", GIGABYTES),
    CONSUME("s/GB", GIGABYTES),
    HANDSHAKE("ms", HANDSHAKES / 1000.0);

    final String unit;

    /** Converts a round's CPU seconds to the unit. */
    final double divisor;

    Operation(String unit, double divisor) {
      this.unit = unit;
      this.divisor = divisor;
    }
  }

  /** A measured operation of a load. */
  private record Step(String label, Operation operation) {}

  private final BenchmarkRun run;
  private final TempServerDirectories workspace = new TempServerDirectories("bench-production");
  private final SelfSignedKeyStore key =
      SelfSignedKeyStore.generate(workspace.directory("key"), "broker");
  private final ProductionLoadClient client;
  private int topicCounter;

  private ProductionLoadBenchmark(BenchmarkRun run) {
    this.run = run;
    List<String> records = JsonRecordGenerator.generate(DISTINCT_RECORDS);
    this.client = new ProductionLoadClient(workspace.directory("client"), records, key);
  }

  static void measure(BenchmarkRun run) {
    try (ProductionLoadBenchmark benchmark = new ProductionLoadBenchmark(run)) {
      benchmark.warmUpClient();
      run.options().loads().forEach(benchmark::compareBrokers);
    }
  }

  private List<Step> steps(ProductionBenchmarkWorkload load) {
    return switch (load) {
      case TLS ->
          List.of(
              new Step("produce over TLS", Operation.PRODUCE),
              new Step("consume over TLS", Operation.CONSUME));
      case LZ4, ZSTD -> List.of(new Step("produce " + load.compressionType(), Operation.PRODUCE));
      case PLAINTEXT ->
          List.of(
              new Step("produce plaintext", Operation.PRODUCE),
              new Step("consume plaintext backlog", Operation.CONSUME));
      case HANDSHAKE -> List.of(new Step("full TLS handshake", Operation.HANDSHAKE));
    };
  }

  /**
   * Runs one round of each load against a broker that is then discarded. Otherwise the first
   * measured broker would get a slower client than the others.
   */
  private void warmUpClient() {
    try (BrokerUnderTest.Running tlsBroker = BrokerUnderTest.CASTELLAN.start(key)) {
      BrokerUnderTest.Running plaintextBroker =
          new BrokerUnderTest.Running(
              tlsBroker.target(),
              tlsBroker.target().servers().kafkaPort(),
              tlsBroker.directory(),
              tlsBroker.workspace());
      for (ProductionBenchmarkWorkload load : run.options().loads()) {
        String topic = createTopic(tlsBroker);
        for (Step step : steps(load)) {
          perform(step.operation(), load.usesTls() ? tlsBroker : plaintextBroker, load, topic);
        }
      }
    }
  }

  private void compareBrokers(ProductionBenchmarkWorkload load) {
    List<Step> steps = steps(load);
    Map<BrokerUnderTest, double[][]> costs = new EnumMap<>(BrokerUnderTest.class);
    for (BrokerUnderTest broker : run.options().servers()) {
      pause();
      costs.put(broker, measureRounds(broker, load, steps));
    }
    for (int i = 0; i < steps.size(); i++) {
      int index = i;
      Step step = steps.get(i);
      String unit = ", " + step.operation().unit;
      addRow(step.label() + ", fresh" + unit, costs, cost -> cost[index][0]);
      addRow(step.label() + ", warm" + unit, costs, cost -> warmMean(cost[index]));
    }
  }

  /**
   * Gives a virtual machine time to return the page cache of the deleted logs to its host. Without
   * a pause, the next measurement may reuse that memory, which is several times cheaper than the
   * new memory that a growing log needs.
   */
  private void pause() {
    BenchmarkMain.sleep(Duration.ofSeconds(run.options().pauseSeconds()));
  }

  private static double warmMean(double[] rounds) {
    return Arrays.stream(rounds, rounds.length - WARM_ROUNDS, rounds.length).sum() / WARM_ROUNDS;
  }

  private void addRow(
      String label, Map<BrokerUnderTest, double[][]> costs, ToDoubleFunction<double[][]> figure) {
    ToDoubleFunction<BrokerUnderTest> column =
        broker -> costs.containsKey(broker) ? figure.applyAsDouble(costs.get(broker)) : Double.NaN;
    run.add(
        new ProductionLoadBenchmarkRow(
            label,
            column.applyAsDouble(BrokerUnderTest.KAFKA_3_4_1),
            column.applyAsDouble(BrokerUnderTest.KAFKA_4_4_0),
            column.applyAsDouble(BrokerUnderTest.CASTELLAN)));
  }

  /** Starts a broker and returns the cost of each step (first index) in each round. */
  private double[][] measureRounds(
      BrokerUnderTest kind, ProductionBenchmarkWorkload load, List<Step> steps) {
    int rounds = run.options().rounds();
    double[][] costs = new double[steps.size()][rounds];
    try (BrokerUnderTest.Running broker = kind.start(load.usesTls() ? key : null)) {
      for (int round = 0; round < rounds; round++) {
        // With a new topic in each round, every consumer is the first to read its backlog.
        String topic = createTopic(broker);
        awaitIdle(broker.target());
        for (int i = 0; i < steps.size(); i++) {
          costs[i][round] = measureStep(broker, load, steps.get(i), topic, round + 1);
        }
      }
    }
    return costs;
  }

  /**
   * Runs one benchmark step and returns its cost. Also prints that cost and the share of it that
   * JIT compilation took.
   */
  private double measureStep(
      BrokerUnderTest.Running broker,
      ProductionBenchmarkWorkload load,
      Step step,
      String topic,
      int round) {
    BenchmarkTarget target = broker.target();
    long pid = target.servers().kafka().pid();
    double jitBefore = LinuxBenchmarkEnvironment.jitCpuSeconds(pid);
    long startNanos = System.nanoTime();
    double cpuSeconds =
        target.cpuSecondsOf(
            () -> {
              perform(step.operation(), broker, load, topic);
              // Include the JIT compilation and garbage collection that the step caused.
              awaitIdle(target);
            });
    double cost = cpuSeconds / step.operation().divisor;
    System.err.printf(
        Locale.ROOT,
        "  %s (pid %d), %s, round %d: %.3f %s, of which JIT %.3f; %.1f s elapsed%n",
        target.name(),
        pid,
        step.label(),
        round,
        cost,
        step.operation().unit,
        Math.max(0, LinuxBenchmarkEnvironment.jitCpuSeconds(pid) - jitBefore)
            / step.operation().divisor,
        (System.nanoTime() - startNanos) / 1e9);
    return cost;
  }

  /**
   * Creates a topic with a name that the client has not seen. The producer remembers each topic's
   * compression ratio, which determines how many records it puts in a batch.
   */
  private String createTopic(BrokerUnderTest.Running broker) {
    String topic = "load-" + ++topicCounter;
    client.createTopic(broker, topic);
    return topic;
  }

  private void perform(
      Operation operation,
      BrokerUnderTest.Running broker,
      ProductionBenchmarkWorkload load,
      String topic) {
    switch (operation) {
      case PRODUCE -> client.produce(broker, load, topic, RECORDS);
      case CONSUME -> client.consume(broker, load, topic, RECORDS);
      case HANDSHAKE -> client.connect(broker, HANDSHAKES);
    }
  }

  private static void awaitIdle(BenchmarkTarget target) {
    for (int i = 0; i < MAX_IDLE_WINDOWS; i++) {
      if (target.cpuSecondsOf(() -> BenchmarkMain.sleep(IDLE_WINDOW)) <= 0.01) {
        return;
      }
    }
  }

  @Override
  public void close() {
    try (workspace) {
      client.close();
    }
  }
}
