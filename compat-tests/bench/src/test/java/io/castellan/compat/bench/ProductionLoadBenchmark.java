package io.castellan.compat.bench;

import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.TempServerDirectories;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Measures the server CPU time of encrypted, compressed and plaintext traffic, on a freshly started
 * broker and on a warm one.
 *
 * <p>For each load and broker, a new process gets equal rounds until it is steady. The first round
 * is the fresh figure, and the mean of the last {@link #WARM_ROUNDS} is the warm figure. Only one
 * broker runs at a time.
 */
final class ProductionLoadBenchmark implements AutoCloseable {
  static final int WARM_ROUNDS = 2;
  private static final int RECORDS = 500_000;
  private static final long ROUND_BYTES = (long) RECORDS * BenchmarkLoadGenerator.RECORD_SIZE;
  private static final double GIGABYTES = 1e-9 * ROUND_BYTES;
  private static final int HANDSHAKES = 400;

  /** Enough that a batch rarely contains the same record twice, which would compress too well. */
  private static final int DISTINCT_RECORDS = 8192;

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
    List<double[]> rounds = new ArrayList<>();
    try (BrokerUnderTest.Running broker = kind.start(load.usesTls() ? key : null)) {
      var _ =
          WarmUp.of(
              kind.label(),
              List.of(broker.target().servers().kafka()),
              run.options().rounds(),
              () -> rounds.add(measureRound(broker, load, steps)));
    }
    double[][] costs = new double[steps.size()][];
    Arrays.setAll(costs, step -> rounds.stream().mapToDouble(round -> round[step]).toArray());
    return costs;
  }

  private double[] measureRound(
      BrokerUnderTest.Running broker, ProductionBenchmarkWorkload load, List<Step> steps) {
    // With a new topic in each round, every consumer is the first to read its backlog.
    String topic = createTopic(broker);
    broker.target().awaitIdle();
    return steps.stream().mapToDouble(step -> measureStep(broker, load, step, topic)).toArray();
  }

  private double measureStep(
      BrokerUnderTest.Running broker, ProductionBenchmarkWorkload load, Step step, String topic) {
    BenchmarkTarget target = broker.target();
    double cpuSeconds =
        target.cpuSecondsOf(() -> {
          perform(step.operation(), broker, load, topic);
          // Include the JIT compilation and garbage collection that the step caused.
          target.awaitIdle();
        });
    return cpuSeconds / step.operation().divisor;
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

  @Override
  public void close() {
    try (workspace) {
      client.close();
    }
  }
}
